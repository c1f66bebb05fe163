// Shows how well a classifier finds one label, by default the rarest, if it is chosen from some probability on.
import {isCalibrated} from './columns.js';
import {h, changed} from './draw.js';
import {Loader} from './loader.js';
import {askOr, forSubject, mayCallDeadServer, server} from './server.js';
import {percent, short} from './words.js';

/** @typedef {{probability: number, share: number, precision: number, recall: number}} Threshold */

const recalls = [0.99, 0.95, 0.9, 0.8, 0.6, 0.4, 0.2];

const choice = forSubject(() => ({label: undefined}));

/** @type {Loader<string, Threshold[]>} */
const loader = new Loader((label, signal) => askOr([], 'get_thresholds', label, signal));

/**
 * telling returns for each of some recalls the highest threshold that reaches it.
 * @param {Threshold[]} all in ascending order
 */
export function telling(all) {
  const found = recalls.map(recall => all.findLast(t => t.recall >= recall && t.probability > 0));
  return [...new Set(found)].filter(Boolean);
}

/**
 * @param {Record<string, number>} examples of each label
 * @param {{label: string, average_precision?: number}[]} qualities
 */
export function thresholds(examples, qualities) {
  const labels = Object.keys(examples).filter(label => examples[label] > 0).sort((a, b) => examples[a] - examples[b]);
  if (!isCalibrated() || labels.length < 2 || mayCallDeadServer()) return null;

  const label = labels.includes(choice().label) ? choice().label : labels[0];
  const choose = event => {
    choice().label = event.target.value;
    changed();
  };
  const {value, problem} = loader.get(label, server.activity);
  const precision = qualities.find(quality => quality.label === label)?.average_precision;

  return h('section', {key: 'thresholds', class: 'thresholds'},
    h('div', {class: 'head'}, h('h2', null, h('label', {for: 'threshold-label'}, 'Thresholds for')),
      h('select', {id: 'threshold-label', value: label, onchange: choose}, labels.map(one => h('option', {value: one, selected: one === label}, one)))),
    value ? table(label, value, precision) : h('p', {class: 'dim after'}, problem ?? 'Asking …'));
}

/**
 * @param {string} label
 * @param {Threshold[]} all
 * @param {number} [averagePrecision]
 */
function table(label, all, averagePrecision) {
  if (!all.length) return h('p', {class: 'dim after'}, 'No recent example has this label.');

  const guess = `Guessing would have a precision of ${percent(all[0].precision)}, which is its share of the recent examples.`;
  const heading = (name, meaning) => h('th', {scope: 'col'}, name, h('small', null, meaning));
  const row = t => h('tr', null, [t.probability > 0.99 ? String(Number(t.probability.toFixed(6))) : short(t.probability), percent(t.share), percent(t.precision), percent(t.recall)].map(text => h('td', null, text)));
  return [
    h('p', {class: 'read'}, h('span', null,
      averagePrecision !== undefined && ['The average precision for ', h('b', null, label), ' is ', h('b', null, percent(averagePrecision)), '. '], guess)),
    h('table', null,
      h('thead', null, h('tr', null, heading('probability', 'choose it from here on'), heading('chosen', 'of all examples'),
        heading('precision', 'of those are right'), heading('recall', 'of the label are found'))),
      h('tbody', null, telling(all).map(row))),
  ];
}
