// Shows the labels, how often each is right, and which are taken for which.
import {h, changed} from './draw.js';
import {percent, plural, whole} from './words.js';

const most = 20;        // labels in the table
const mostOnPhone = 6;  // labels in the list that replaces it
const mostListed = 6;   // confusions
const least = 0.008;    // the share of a label's examples from which a mistake is shown

let mark = null; // the cell chosen, as [label, answer]; null: the worst
let showsAll = false; // whether the list has all labels

// table returns the labels to show, and for each its examples, its share of right answers, and how often it was taken
// for each other label. Those of the largest confusions come before those that are right least often.
export function table(data) {
  const recent = new Map(data.last_5000.labels.map(l => [l.label, l]));
  const confusions = data.last_5000.confusion.toSorted((a, b) => b.count - a.count), taken = Map.groupBy(confusions, c => c.label);
  const rows = data.labels.map(({label}) => {
    const {examples = 0, right = 0} = recent.get(label) ?? {};
    return {label, recent: examples, wrong: examples - right, right: examples ? right / examples : 1, taken: new Map(taken.get(label)?.map(c => [c.answer, c.count]))};
  });

  const worst = rows.toSorted((a, b) => a.right - b.right);
  const ranked = new Set([...confusions.flatMap(c => [c.label, c.answer]), ...worst.map(r => r.label)]);
  const known = new Set(rows.map(r => r.label)), shown = [...ranked].filter(label => known.has(label)).slice(0, most);
  return {rows: rows.filter(r => shown.includes(r.label)).sort((a, b) => (a.label < b.label ? -1 : 1)), worst, confusions, all: rows.length};
}

// top returns the label that a row is taken for most often, and how often.
const top = row => [...row.taken].reduce((a, b) => (b[1] > a[1] ? b : a), ['', 0]);

// few is the list for phones: the labels that are right least often.
function few(worst) {
  const shown = showsAll ? worst : worst.slice(0, mostOnPhone);
  const showAll = () => {
    showsAll = true;
    changed();
  };
  const remark = r => (top(r)[1] ? `${plural(top(r)[1], 'time')} ${top(r)[0]}` : plural(r.wrong, 'mistake', n => n || 'no'));
  return h('ul', {class: 'few'},
    h('li', {class: 'dim'}, h('span', null, shown.length < worst.length ? `the ${shown.length} worst of ${whole(worst.length)}` : 'label'), h('span', {class: 'r'}, 'count'), h('span', {class: 'r'}, 'right')),
    shown.map(r => h('li', null, h('span', null, r.label, h('small', null, remark(r))),
      h('span', {class: 'r dim'}, whole(r.recent)), h('span', {class: 'r'}, r.recent ? percent(r.right) : '–'))),
    shown.length < worst.length && h('li', null, h('button', {type: 'button', class: 'link', onclick: showAll}, `${whole(worst.length - shown.length)} more`)));
}

// largest lists the most frequent confusions, which are hard to find in a table of many labels.
function largest(confusions) {
  return [h('div', {class: 'head next'}, h('h2', null, 'Largest confusions'), h('span', {class: 'dim'}, 'times')),
    h('ul', {class: 'known confusions'}, confusions.slice(0, mostListed).map(c =>
      h('li', null, h('span', {class: 'cut'}, c.label, h('span', {class: 'dim'}, ' was taken for '), c.answer || 'nothing'), h('span', null, whole(c.count)))))];
}

export function matrix(data) {
  const {rows, worst, confusions, all} = table(data), share = (r, answer) => (r.taken.get(answer) || 0) / (r.recent || 1);
  const names = rows.map(r => r.label), pairs = rows.flatMap(r => names.map(n => [r, n])).filter(([r, n]) => r.taken.get(n));
  const isPartial = all > most, elsewhere = r => r.wrong - names.reduce((sum, name) => sum + (r.taken.get(name) ?? 0), 0);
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
    h('div', {class: 'head'}, h('h2', null, 'Labels'),
      h('span', {class: 'dim'}, isPartial && h('span', {class: 'wideonly'}, `the ${most} most confused of ${whole(all)}, `), `last ${whole(data.last_5000.examples)} tested examples`)),
    few(worst),
    h('table', {class: 'mx', role: 'grid', tabindex: 0, 'aria-label': 'Labels and answers. Arrow keys choose a cell.', 'aria-describedby': 'cell', onkeydown: move, onpointermove: point, onclick: point},
      h('thead', null, h('tr', null, h('th', {class: 'n'}, h('span', {class: 'hide'}, 'Number')), h('th', {class: 'name'}, h('span', {class: 'hide'}, 'Label')), h('th', {class: 'r'}, 'count'), h('th', {class: 'r wide'}, 'right'),
        names.map((n, j) => h('th', {class: n === said ? 'c on' : 'c'}, j + 1)), isPartial && h('th', {class: 'r'}, 'other'))),
      h('tbody', null, rows.map((r, i) => h('tr', null, h('td', {class: 'dim'}, i + 1), h('th', {scope: 'row', class: r.label === was || r.label === said ? 'name cut on' : 'name cut'}, r.label),
        h('td', {class: 'r'}, whole(r.recent)), h('td', {class: 'r wide'}, r.recent ? percent(r.right) : '–'), names.map((_, j) => cell(r, i, j)),
        isPartial && h('td', {class: 'r'}, whole(elsewhere(r))))))),
    h('p', {class: 'read wideonly'}, h('span', {id: 'cell', 'aria-live': 'polite'}, sentence(rows, was, said)), h('span', {class: 'dim'}, 'Rows: what it was. Columns: the answer.')),
    all > mostListed && confusions.length > 0 && largest(confusions));
}

function sentence(rows, was, said) {
  const row = rows.find(r => r.label === was), b = text => h('b', null, text);
  if (!row) return null;
  if (!row.recent) return [b(was), ' was not among these examples.'];
  if (was === said) return [b(was), ` was right ${plural(Math.round(row.right * row.recent), 'time')} of ${whole(row.recent)}.`];
  const n = row.taken.get(said) || 0;
  return n ? [b(was), ' was taken for ', b(said), ` ${plural(n, 'time')} of ${whole(row.recent)}.`] : [b(was), ' was never taken for ', b(said), '.'];
}
