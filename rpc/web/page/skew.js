// Warns of the columns in which the latest queries differ from the examples.
import {h, changed} from './draw.js';
import {server, method, ask} from './server.js';

const every = 10000; // milliseconds between requests

/** @type {{key: string, skew?: string}[]} */
let skewed = [];
let asked = 0;
/** @type {boolean | undefined} */
let hasColumns;

async function refresh() {
  if (server.lost || !method('get_columns') || Date.now() - asked < every) return;
  asked = Date.now();

  if (hasColumns === undefined) {
    const config = JSON.parse(await ask('get_config'));
    const lacksColumns = server.about.service === 'bandit' ? config.method !== 'adaptive' : config.method === 'items';
    hasColumns = config.edition >= 2 && !lacksColumns;
  }
  if (!hasColumns) return;

  /** @type {typeof skewed} */
  const columns = await ask('get_columns');
  skewed = columns.filter(column => column.skew);
  changed();
}

export function skew() {
  refresh().catch(() => {}); // the view reports a server that does not answer
  if (!skewed.length) return null;

  const items = skewed.map(column => h('li', null, h('b', null, column.key), `: ${column.skew}.`));
  return h('section', {key: 'skew', class: 'skew', role: 'alert'},
    h('p', {class: 'iswarm'}, 'The latest queries differ from the examples, so their answers may be wrong.'),
    h('ul', {class: 'risks'}, items));
}
