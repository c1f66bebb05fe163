// Shows the answer to what is in the box. The type of the result decides how.
import {h, changed} from './draw.js';
import {reasonLines, threshold} from './anomalies.js';
import {plural, score, short} from './words.js';

let all = false; // whether all rows are shown

// bars are rows with a name, a bar from zero, and a number. A black line marks
// where a value was before.
export function bars(rows, {pick, digits = 2, mark, more = 0} = {}) {
  const values = rows.flatMap(r => [r.value, r.was ?? 0]).concat(0, mark ?? 0);
  const low = Math.min(...values), high = Math.max(...values), range = (high - low || 1) * 1.04;
  const x = v => 100 * (v - low) / range;
  const row = r => {
    const moved = r.was !== undefined && Math.abs(r.value - r.was) >= 0.005;
    return h('li', {key: 'row', class: r.first && 'first'},
      pick ? h('button', {type: 'button', class: 'cut name', onclick: () => pick(r.name)}, r.name) : h('span', {class: 'cut name'}, r.name),
      h('div', {class: 'track', 'aria-hidden': 'true'},
        h('i', {class: 'zero', style: {left: `${x(0)}%`}}),
        h('i', {class: 'bar', style: {left: `${x(Math.min(0, r.value))}%`, width: `${x(Math.abs(r.value)) - x(0)}%`}}),
        h('i', {class: 'was', hidden: !moved && mark === undefined, style: {left: `${x(mark ?? r.was ?? 0)}%`}})),
      h('span', {class: 'r'}, score(r.value, digits)),
      h('span', {class: 'r chg'}, moved ? (r.value > r.was ? '+' : '') + score(r.value - r.was, digits) : r.note));
  };
  const rest = h('li', {key: 'more'}, h('button', {type: 'button', class: 'dim name', onclick: () => { all = true; changed(); }}, `${more} more`));
  return h('ul', {class: 'scores'}, rows.flatMap((r, i) => r.apart && more && !rows[i - 1]?.apart ? [rest, row(r)] : [row(r)]),
    more && !rows.some(r => r.apart) ? rest : null);
}

const title = (grey, strong, text) => [
  h('h1', {'aria-live': 'polite'}, grey && h('span', null, `${grey} `), strong), h('p', {class: 'sub'}, text || null)];

const best = list => list.reduce((a, b) => (b.score > a.score ? b : a), {score: -Infinity});
const known = list => list.some(l => l.score !== 0);

// labels shows the scores of labels. before has those from just before teaching.
function labels([list], {unknown, prediction, before, taught, pick, proxy}) {
  const old = before?.[0], scores = new Map(old?.map(l => [l.label, l.score]));
  const sorted = [...list].sort((a, b) => b.score - a.score), top = sorted[0];
  if (list.length === 1) return title('', `It has learned one label: ${top.label}`, 'Teach it a second one. From then on, the server answers while you write.');
  if (unknown || !known(list)) return title('', 'Can’t tell', unknown || 'None of these words has been taught.');
  const led = old && known(old) ? best(old).label : undefined;
  let text = prediction?.probability && prediction.label === top.label ? `Probability: ${short(prediction.probability)}` : null;
  if (taught !== undefined && top.label !== taught) {
    text = `It has learned that this is ${taught}, but is not sure yet. ${proxy ? 'Or another server has answered, which learns of it with the next MIX.' : 'Teach it again.'}`;
  } else if (taught !== undefined) {
    text = led === undefined || old.length < 2 ? 'Before you taught it, it could not tell.'
      : led === top.label ? 'It said so before you taught it, too.' : `Before you taught it, it said ${led}.`;
  }
  const shown = all ? sorted : sorted.filter((l, i) => i < 4 || taught !== undefined && (l.label === led || l.label === taught));
  const rows = shown.map((l, i) => ({name: l.label, value: l.score, was: scores.get(l.label), first: i === 0, apart: !all && i > 3}));
  const moved = rows.some(r => r.was !== undefined && Math.abs(r.value - r.was) >= 0.005);
  return [title('Looks like', top.label, text), bars(rows, {pick, more: sorted.length - shown.length}),
    h('p', {class: 'dim key', hidden: !moved}, h('i', {class: 'waskey'}), 'where the score was before')];
}

const number = x => Number.isFinite(Number(x)) ? short(Number(x)) : 'infinite';

// outlier shows a score on the scale of its method.
function outlier(value, {method, reasons}) {
  const odd = Number(value) >= threshold(method), [mark, key] = method === 'tails' ? [3, '3: one in a thousand is as odd'] : [1, '1: like the others'];
  return [title('Outlier score', number(value), odd ? 'This is unlike the others.' : 'This is like the others.'),
    odd && reasonLines(reasons),
    Number.isFinite(Number(value)) && [bars([{name: 'this', value: Number(value), first: true}], {mark}),
      h('p', {class: 'dim key'}, h('i', {class: 'waskey'}), key)]];
}

// similar shows rows. Their scores are similarities, or negative distances, of which 0 is the best.
function similar(list, {method}) {
  if (!list.length) return title('', 'Nothing like it yet', 'Keep it under an id, and write something similar.');
  if (method === 'items' && !known(list)) return title('', 'Can’t tell', 'No user has these items and others. The most frequent one is ' + list[0].id + '.');
  if (!known(list) && ['cosine', 'inverted_index', 'minhash'].includes(method)) return title('', 'Can’t tell', 'No row has anything in common with it.');
  return [title(method === 'items' ? 'Recommended' : 'Most like', list[0].id), bars(list.map((r, i) => ({name: r.id, value: r.score, first: i === 0})))];
}

// views shows results by their type.
const views = {
  '[[estimate_result]]': labels,
  '[double]': ([value], {unknown, before}) => unknown ? title('', 'Can’t tell', unknown)
    : title('About', number(value), before && `Before you taught it, it said ${number(before[0])}.`),
  double: outlier,
  '[id_with_score]': similar,
  '[feature]': list => [title('', plural(list.length, 'feature'), list.length ? 'This is what engines see of the data, and how much each part counts.'
    : 'Parts that all documents have count for nothing. Count different ones.'),
    bars(list.slice(0, 12).map(f => ({name: f.key, value: f.value})), {})],
  cluster_distance: ({cluster, distance}) => title('Belongs to', `cluster ${cluster}`, `Its distance from the center is ${number(distance)}.`),
};

export function answer(type, result, options) {
  if (result === null) return title('', 'Too little to compare with', 'Keep more, and the server finds groups.');
  const compares = ['double', '[id_with_score]', 'cluster_distance'].includes(type);
  return options.unknown && compares ? title('', 'Can’t tell', options.unknown) : views[type](result, options);
}

// hideMore shows only the best rows again.
export function hideMore() { all = false; }
