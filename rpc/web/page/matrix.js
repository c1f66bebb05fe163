// Shows the labels, how often each is right, and which are taken for which.
import {h, changed} from './draw.js';
import {percent, plural, whole} from './words.js';

const most = 20;    // labels
const least = 0.008; // the share of a label's examples from which a mistake is shown

let mark = null; // the cell chosen, as [label, answer]; null: the worst

// table returns the labels to show, and for each its examples, its share of right
// answers, and how often it was taken for each other label.
export function table(data) {
  const recent = new Map(data.last_5000.labels.map(l => [l.label, l])), taken = new Map();
  for (const c of data.last_5000.confusion) {
    if (!taken.has(c.label)) taken.set(c.label, new Map());
    taken.get(c.label).set(c.answer, c.count);
  }
  const rows = data.labels.map(l => {
    const r = recent.get(l.label) || {examples: 0, right: 0};
    return {label: l.label, recent: r.examples, right: r.examples ? r.right / r.examples : 1, taken: taken.get(l.label) || new Map()};
  });
  const worst = [...rows].sort((a, b) => a.right - b.right), shown = new Set(worst.slice(0, most));
  return {rows: rows.filter(r => shown.has(r)).sort((a, b) => (a.label < b.label ? -1 : 1)), worst, all: rows.length};
}

// top returns the label that a row is taken for most often, and how often.
const top = row => [...row.taken].reduce((a, b) => (b[1] > a[1] ? b : a), ['', 0]);

export function matrix(data) {
  const {rows, worst, all} = table(data), share = (r, answer) => (r.taken.get(answer) || 0) / (r.recent || 1);
  const names = rows.map(r => r.label), pairs = rows.flatMap(r => names.map(n => [r, n])).filter(([r, n]) => r.taken.get(n));
  const strongest = Math.max(least, ...pairs.map(([r, n]) => share(r, n)));
  const valid = mark && names.includes(mark[0]) && names.includes(mark[1]);
  const first = pairs.length ? pairs.reduce((a, b) => (share(...b) > share(...a) ? b : a)) : null;
  const [was, said] = valid ? mark : first ? [first[0].label, first[1]] : [names[0], names[0]];
  const choose = (i, j) => { mark = [names[Math.max(0, Math.min(names.length - 1, i))], names[Math.max(0, Math.min(names.length - 1, j))]]; changed(); };
  const move = e => {
    const by = {ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0]}[e.key];
    if (!by) return;
    e.preventDefault();
    choose(names.indexOf(was) + by[0], names.indexOf(said) + by[1]);
  };
  const point = e => { const cell = e.target.closest('[data-at]'); if (cell) choose(...cell.dataset.at.split(' ').map(Number)); };
  const cell = (r, i, j) => {
    const one = share(r, names[j]), seen = one >= least, chosen = r.label === was && names[j] === said;
    return h('td', {'data-at': `${i} ${j}`, class: `${i === j ? 'd' : ''}${chosen ? ' on' : ''}`},
      h('i', {class: seen && i !== j ? 'hit' : '', style: {'--w': seen && i !== j ? (0.15 + 0.85 * one / strongest).toFixed(2) : null}}));
  };
  return h('section', null,
    h('div', {class: 'head'}, h('h2', null, 'Labels'), h('span', {class: 'dim'}, all > most ? `the ${most} worst of ${whole(all)}` : `last ${whole(data.last_5000.examples)} tested examples`)),
    h('ul', {class: 'few'}, worst.slice(0, 6).map(r => h('li', null,
      h('span', null, r.label, h('small', null, top(r)[1] ? `${plural(top(r)[1], 'time')} ${top(r)[0]}` : 'no mistakes')),
      h('span', {class: 'r dim'}, whole(r.recent)), h('span', {class: 'r'}, percent(r.right))))),
    h('table', {class: 'mx', role: 'grid', tabindex: 0, 'aria-label': 'Labels and answers. Arrow keys choose a cell.', 'aria-describedby': 'cell', onkeydown: move, onpointermove: point, onclick: point},
      h('thead', null, h('tr', null, h('th', {class: 'n'}, h('span', {class: 'hide'}, 'Number')), h('th', {class: 'name'}, h('span', {class: 'hide'}, 'Label')), h('th', {class: 'r'}, 'count'), h('th', {class: 'r wide'}, 'right'),
        names.map((n, j) => h('th', {class: n === said ? 'c on' : 'c'}, j + 1)))),
      h('tbody', null, rows.map((r, i) => h('tr', null, h('td', {class: 'dim'}, i + 1), h('th', {scope: 'row', class: r.label === was || r.label === said ? 'name cut on' : 'name cut'}, r.label),
        h('td', {class: 'r'}, whole(r.recent)), h('td', {class: 'r wide'}, r.recent ? percent(r.right) : '–'), names.map((_, j) => cell(r, i, j)))))),
    h('p', {class: 'read wideonly'}, h('span', {id: 'cell', 'aria-live': 'polite'}, sentence(rows, was, said)), h('span', {class: 'dim'}, 'Rows: what it was. Columns: the answer.')));
}

function sentence(rows, was, said) {
  const row = rows.find(r => r.label === was), b = text => h('b', null, text);
  if (!row) return null;
  if (!row.recent) return [b(was), ' was not among these examples.'];
  if (was === said) return [b(was), ` was right ${plural(Math.round(row.right * row.recent), 'time')} of ${whole(row.recent)}.`];
  const n = row.taken.get(said) || 0;
  return n ? [b(was), ' was taken for ', b(said), ` ${plural(n, 'time')} of ${whole(row.recent)}.`] : [b(was), ' was never taken for ', b(said), '.'];
}
