// The view Model of an anomaly detector: the latest rows with high scores.
import {h} from './draw.js';
import {sinceStart} from './counts.js';
import {ask} from './server.js';
import {clock, first, short, textOf, upper} from './words.js';

// threshold returns the lowest score of an anomaly with a method.
export const threshold = method => (method === 'tails' ? 3 : 2);

export const load = async signal => Object.entries(await ask('get_anomalies', undefined, signal)).sort(([, a], [, b]) => b.at - a.at).slice(0, 50);

// reasonLines shows the reasons for a score. For the role query, they have no text.
export const reasonLines = reasons => (reasons ?? []).map(r => h('p', {class: 'reason'}, first(r.text || `${r.key}: ${r.kind}`, 300)));

export function view(rows, {method}) {
  const scale = `Scores from ${threshold(method)} are anomalies${method === 'tails' ? ': one in a thousand is as odd' : ''}.`;
  return [h('h1', null, rows.length ? 'Latest anomalies' : 'No anomalies'), h('p', {class: 'sub'}, `${upper(sinceStart())}. ${scale}`),
    h('ul', {class: 'rows next'}, rows.map(([id, row]) => h('li', null,
      h('b', null, Number.isFinite(Number(row.score)) ? short(row.score) : 'infinite'),
      h('div', null, reasonLines(row.reasons), h('span', {class: row.reasons?.length > 0 && 'dim'}, first(textOf(row.data), 400))),
      h('span', {class: 'dim r'}, `id ${first(id, 24)}, ${clock(row.at)}`))))];
}
