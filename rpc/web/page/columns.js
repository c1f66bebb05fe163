// What a model knows about its data: its labels and columns, and examples of their values.
import {askOr, evaluation, method, server, statuses} from './server.js';

const most = 40; // fields

/**
 * @typedef {import('./typed.js').Field} Field
 * @typedef {{key: string, kind: string, count: number, min: number, max: number, values: {value: string}[]}} Column
 * @typedef {object} Learned
 * @property {Record<string, number> | null} labels how often each was taught, if the engine has labels
 * @property {number} [factor] turns the scores of labels into log odds, if the method has probabilities
 * @property {Column[]} columns none in edition 1
 * @property {Record<string, unknown>} example medians, a center, a usual datum of tails, or the most frequent item
 * @property {Record<string, unknown>} [mistake] the datum of one, if there are no columns
 */

// declaration returns what the configuration says about a column, which may be nothing.
export function declaration(key) {
  const {columns} = server.config;
  const declared = columns && Object.hasOwn(columns, key) ? columns[key] : {};
  return typeof declared === 'string' ? {kind: declared} : declared;
}

// targetName returns the name of the column that the model predicts, if it declares one.
export const targetName = () => Object.keys(server.config.columns ?? {}).find(key => declaration(key).target);

// hasColumns reports whether the model answers get_columns.
export function hasColumns() {
  const {edition, method: name} = server.config;
  const lacksThem = server.about.service === 'bandit' ? name !== 'adaptive' : name === 'items';
  return Boolean(method('get_columns')) && edition >= 2 && !lacksThem;
}

// isCalibrated reports whether the model keeps what get_thresholds and estimate_quantiles need.
export function isCalibrated() {
  const {edition, method: name, converter, evaluate} = server.config;
  return edition >= 3 && name === 'adaptive' && (converter ?? 'auto') === 'auto' && evaluate !== false;
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<Learned>}
 */
export async function loadLearned(signal) {
  const [labels, all, example] = await Promise.all([
    askOr(null, 'get_labels', undefined, signal), hasColumns() ? askOr([], 'get_columns', undefined, signal) : [], loadExample(signal)]);
  const learned = {labels, columns: all.filter(c => c.count > 0), example};

  if (labels && server.config.method === 'adaptive') {
    const [status] = await statuses(signal);
    learned.factor = status && Number(status.probability_factor ?? 1);
  }
  if (!learned.columns.length && method('get_evaluation')) learned.mistake = (await evaluation(signal))?.mistakes?.[0]?.data;
  return learned;
}

/** @param {AbortSignal} signal */
async function loadExample(signal) {
  if (server.config.method === 'items') {
    const items = await askOr([], 'recommend_from_datum', {row: {}, size: 1}, signal);
    return Object.fromEntries(items.map(item => [item.id, 1]));
  }
  if (!await askOr(0, 'get_revision', undefined, signal)) return askOr({}, 'get_example', undefined, signal);

  const [center = {}] = await askOr([], 'get_k_center', undefined, signal); // dbscan has none
  return center;
}

// written returns a value in the notation of its column.
function written(key, value) {
  const hasComma = typeof value === 'number' && declaration(key).notation === '1.234,5';
  return hasComma ? String(value).replace('.', ',') : String(value);
}

// exampleOf returns a value of a column, or nothing if the model keeps none.
function exampleOf({key, kind, min, max, values}, example) {
  if (server.about.redacted) return '';
  if (kind === 'time') return new Date(max * 1000).toISOString().replace(/(T00:00:00)?\.000Z$/, '');
  if (kind !== 'number') return values[0]?.value ?? '';
  const middle = (min + max) / 2;
  const x = [example[key], min % 1 || max % 1 ? middle : Math.round(middle)].find(Number.isFinite);
  return written(key, x % 1 ? +x.toPrecision(4) : x);
}

/**
 * fieldsOf returns those of a datum.
 * @param {Record<string, unknown>} datum
 * @returns {Field[]}
 */
export const fieldsOf = datum => Object.entries(datum).map(([name, value]) =>
  ({name, value: String(value), type: typeof value === 'number' ? 'number' : 'text', long: name === 'text' || String(value).length > 30}));

/**
 * startingFields returns one for each of the most frequent columns, with an example. A single text stays empty, because
 * the server answers while it is written.
 * @param {Learned} learned
 * @returns {Field[]}
 */
export function startingFields({columns, example, mistake}) {
  const usual = Object.entries(example).sort().map(([name, x]) => ({name, value: written(name, x), type: Number.isFinite(x) ? 'number' : 'text'}));
  if (usual.length && ['tails', 'items'].includes(server.config.method)) return usual;

  const all = columns.filter(c => c.kind !== 'vector' && c.kind !== 'binary').sort((a, b) => b.count - a.count).slice(0, most);
  const long = all.find(c => c.kind === 'text' || c.key === 'text' && c.kind === 'category');
  const fieldOf = c => ({name: c.key, value: c === long ? '' : exampleOf(c, example), type: c.kind === 'number' ? 'number' : 'text', long: c === long});
  if (all.length) return all.map(fieldOf);

  const hasKeys = Object.keys(mistake ?? {}).length > 0;
  return fieldsOf(hasKeys ? mistake : {text: ''}).map(field => ({...field, value: ''}));
}

/**
 * unlearned says so if the model has columns, but none of the keys of a datum.
 * @param {Record<string, unknown>} datum
 * @param {Column[]} columns
 */
export function unlearned(datum, columns) {
  const none = columns.length > 0 && !columns.some(c => Object.hasOwn(datum, c.key));
  return none ? 'None of these fields has been taught.' : '';
}
