// Lists what the result of explain consists of.
import {bars} from './bars.js';
import {h} from './draw.js';
import {reasonsOf} from './why.js';

const most = 6;

/**
 * reasonList shows the largest parts of a number: those of its columns or, with other methods, of its nearest examples.
 * @param {{features: {key: string, value: number}[], neighbors: {id: string, score: number}[]}} explanation
 * @param {string} number what that is called
 */
export function reasonList({features, neighbors}, number) {
  const parts = reasonsOf(features), largest = Math.abs(parts[0]?.value);
  const rows = parts.filter(part => Math.abs(part.value) > largest / 100).slice(0, most);
  if (rows.length) return list('Reasons', `what each adds to ${number}`, rows);

  const nearest = neighbors.slice(0, most).map(({id, score}) => ({name: id, value: score}));
  return nearest.length > 0 && list('Nearest examples', `their part in ${number}`, nearest);
}

/**
 * @param {string} heading
 * @param {string} unit
 * @param {{name: string, value: number}[]} rows
 */
const list = (heading, unit, rows) => h('div', {class: 'reasons'},
  h('div', {class: 'head next'}, h('h2', null, heading), h('span', {class: 'dim'}, unit)), bars(rows, {digits: 0}));
