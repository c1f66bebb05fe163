// Warns of the columns in which the latest queries differ from the examples.
import {hasColumns} from './columns.js';
import {h} from './draw.js';
import {Loader} from './loader.js';
import {ask} from './server.js';

const every = 10000; // milliseconds between requests, because queries do not count as the model's activity

/** @type {Loader<string, {key: string, skew?: string}[]>} */
const loader = new Loader((_, signal) => ask('get_columns', undefined, signal));

export function skew() {
  if (!hasColumns()) return null;
  const columns = loader.get('', Math.floor(Date.now() / every)).value ?? [];
  const items = columns.filter(column => column.skew).map(column => h('li', null, h('b', null, column.key), `: ${column.skew}.`));
  if (!items.length) return null;

  return h('section', {key: 'skew', class: 'skew', role: 'alert'},
    h('p', {class: 'iswarm'}, 'The latest queries differ from the examples, so their answers may be wrong.'),
    h('ul', {class: 'risks'}, items));
}
