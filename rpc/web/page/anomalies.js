// The view Model of an anomaly detector: the latest rows with high scores.
import {h} from './draw.js';
import {ask} from './server.js';
import {clock, first, short, textOf} from './words.js';

// threshold returns the lowest score of an anomaly with a method.
export const threshold = method => (method === 'tails' ? 3 : 2);

export const load = async () => Object.entries(await ask('get_anomalies')).sort(([, a], [, b]) => b.at - a.at).slice(0, 50);

export function view(rows, {method}) {
  const scale = `Scores from ${threshold(method)} are anomalies${method === 'tails' ? ': one in a thousand is as odd' : ''}.`;
  return [h('h1', null, rows.length ? 'Latest anomalies' : 'No anomalies'), h('p', {class: 'sub'}, `Since the server started. ${scale}`),
    h('ul', {class: 'rows next'}, rows.map(([id, row]) => h('li', null,
      h('b', null, Number.isFinite(Number(row.score)) ? short(row.score) : 'infinite'),
      h('span', null, first(textOf(row.data), 400)), h('span', {class: 'dim r'}, `id ${first(id, 24)}, ${clock(row.at)}`))))];
}
