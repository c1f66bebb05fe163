// What a model knows about its data: its columns, and the method that learns them.
import {ask, method, server} from './server.js';

const most = 40; // fields

// model has the learned columns, of which there are none in edition 1, and the method's name. The
// method items has no columns, but a most frequent item. example has medians, a center, or a usual datum of tails.
export const model = {columns: [], method: '', items: [], example: {}, declared: new Map()};

// declaration returns what the configuration says about a column, which may be nothing.
export function declaration(key) {
  const declared = model.declared.get(key) ?? {};
  return typeof declared === 'string' ? {kind: declared} : declared;
}

// written returns a value in the notation of its column.
function written(key, value) {
  const hasComma = typeof value === 'number' && declaration(key).notation === '1.234,5';
  return hasComma ? String(value).replace('.', ',') : String(value);
}

// describe asks the server for these. The page also works without them.
export async function describe() {
  try {
    const config = JSON.parse(await ask('get_config'));
    model.method = config.method ?? '';
    model.declared = new Map(Object.entries(config.columns ?? {}));
    if (model.method === 'items') model.items = await ask('recommend_from_datum', {row: {}, size: 1});
    else if (config.edition >= 2 && method('get_columns')) model.columns = (await ask('get_columns')).filter(c => c.count > 0);
    if (method('get_example')) model.example = await ask('get_example').catch(() => ({})); // older servers lack it
    if (method('get_k_center') && await ask('get_revision')) [model.example = {}] = await ask('get_k_center').catch(() => []); // dbscan has none
  } catch {
    model.columns = [];
  }
}

// example returns a value of a column, or nothing if the model keeps none.
function example({key, kind, min, max, values}) {
  if (server.about.redacted) return '';
  if (kind === 'time') return new Date(max * 1000).toISOString().replace(/(T00:00:00)?\.000Z$/, '');
  if (kind !== 'number') return values[0]?.value ?? '';
  const middle = (min + max) / 2;
  const x = [model.example[key], min % 1 || max % 1 ? middle : Math.round(middle)].find(Number.isFinite);
  return written(key, x % 1 ? +x.toPrecision(4) : x);
}

// fields returns one for each of the most frequent columns, with an example. A single
// text stays empty, because the server answers while it is written.
export function fields() {
  if (model.items.length) return model.items.map(item => ({name: item.id, value: '1', type: 'number'}));
  const usual = Object.entries(model.example).sort().map(([name, x]) => ({name, value: written(name, x), type: Number.isFinite(x) ? 'number' : 'text'}));
  if (usual.length && model.method === 'tails') return usual;
  const all = model.columns.filter(c => c.kind !== 'vector' && c.kind !== 'binary').sort((a, b) => b.count - a.count).slice(0, most);
  const long = all.find(c => c.kind === 'text' || c.key === 'text' && c.kind === 'category');
  return all.map(c => ({name: c.key, value: c === long ? '' : example(c), type: c.kind === 'number' ? 'number' : 'text', long: c === long}));
}

// unlearned says so if the model has columns, but none of the keys of a datum.
export function unlearned(datum) {
  const none = model.columns.length > 0 && !model.columns.some(c => Object.hasOwn(datum, c.key));
  return none ? 'None of these fields has been taught.' : '';
}
