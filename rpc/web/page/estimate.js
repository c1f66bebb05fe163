// Shows the answer of a regression: its target, its range and its reasons.
import {bars, number, title} from './bars.js';
import {targetName} from './columns.js';
import {h} from './draw.js';
import {reasonsOf} from './why.js';

const mostReasons = 6;

/**
 * @param {import('./query.js').Answer} answer
 * @param {{lesson?: {before?: number[]}}} options
 */
export function estimate({result: [value], range, explanation}, {lesson}) {
  const target = targetName();
  const sentences = [
    target && `This is the estimate of ${target}.`,
    range && `In nine of ten cases, it is between ${number(range[0])} and ${number(range[1])}.`,
    lesson?.before && `Before you taught it, it said ${number(lesson.before[0])}.`,
  ];
  return [title('About', number(value), sentences.filter(Boolean).join(' ')), explanation && reasons(explanation)];
}

/** @param {{features: {key: string, value: number}[], neighbors: {id: string, score: number}[]}} explanation */
function reasons({features, neighbors}) {
  const parts = reasonsOf(features), largest = Math.abs(parts[0]?.value);
  const rows = parts.filter(part => Math.abs(part.value) > largest / 100).slice(0, mostReasons);
  if (rows.length) return list('Reasons', 'what each adds to the estimate', rows);

  const nearest = neighbors.slice(0, mostReasons).map(({id, score}) => ({name: id, value: score}));
  return nearest.length > 0 && list('Nearest examples', 'their part in the estimate', nearest);
}

/**
 * @param {string} heading
 * @param {string} unit
 * @param {{name: string, value: number}[]} rows
 */
const list = (heading, unit, rows) => h('div', {class: 'reasons'},
  h('div', {class: 'head next'}, h('h2', null, heading), h('span', {class: 'dim'}, unit)), bars(rows, {digits: 0}));
