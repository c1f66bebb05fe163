// Warns of faults, and of what the failure of one machine would cost.
import {h} from './draw.js';
import {upper} from './words.js';

/** @param {{risks?: {what: string, remedy: string}[]} | undefined} cluster */
export function risks(cluster) {
  if (!cluster?.risks) return null;

  const items = cluster.risks.map(({what, remedy}) =>
    h('li', null, h('p', {class: 'iswarm'}, `${upper(what)}.`), h('p', {class: 'dim'}, `Remedy: ${remedy}`)));
  return h('ul', {class: 'risks', 'aria-label': 'Warnings'}, items);
}
