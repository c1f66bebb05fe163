// What the box does for each engine. Everything else follows from the types in
// the service table. A method in after returns 0 as long as there is nothing to
// ask. Engines that are not here get a form for each method.
import {server, method} from './server.js';

const id = {say: 'Keep as', hint: 'an id of your own, such as row 1'};

const engines = {
  classifier: {ask: 'classify', teach: 'train', say: 'This is', hint: 'a label of your own, such as spam'},
  regression: {ask: 'estimate', teach: 'train', say: 'It was', hint: 'a number, such as 9.5'},
  recommender: {ask: 'similar_row_from_datum', teach: 'update_row', ...id},
  nearest_neighbor: {ask: 'similar_row_from_datum', teach: 'set_row', ...id},
  clustering: {ask: 'get_nearest_cluster', teach: 'push', after: 'get_revision', ...id},
  anomaly: {ask: 'calc_score', teach: 'add', note: 'Add it to the others'},
  weight: {ask: 'calc_weight', teach: 'update', note: 'Count it as a document'},
};

const items = {...engines.recommender, ask: 'recommend_from_datum', hint: 'the name of a user'};

// engine returns the entry of this process, if it has one.
export const engine = () => (server.config.method === 'items' ? items : engines[server.about.service]);

const rows = 10; // to ask for

// argument makes an argument of a type from the datum and what was said about it: a label, an id or a number.
function argument(type, datum, said) {
  if (type === 'datum') return datum;
  if (type === 'string' || type === 'double') return said;
  if (type.startsWith('[')) return [argument(type.slice(1, -1), datum, said)];
  const members = server.about.structs[type];
  return members ? Object.fromEntries(members.map(m => [m.name, argument(m.type, datum, said)])) : rows;
}

// values returns all arguments of a method.
export const values = (name, datum, said) => method(name).arguments.map(a => argument(a.type, datum, said));

// body returns the arguments as the body of a request.
export function body(name, args) {
  const all = method(name).arguments;
  return all.length < 2 ? args[0] : Object.fromEntries(all.map((a, i) => [a.name, args[i]]));
}
