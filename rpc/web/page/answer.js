// Shows the answer to what is in the box. The type of the result decides how.
import {h, changed} from './draw.js';
import {reasonLines, threshold} from './anomalies.js';
import {bars, number, title} from './bars.js';
import {targetName} from './columns.js';
import {reasonList} from './reasons.js';
import {server} from './server.js';
import {plural, probabilityText, upper} from './words.js';

let all = false; // whether all rows are shown

function showMore() {
  all = true;
  changed();
}

const best = list => list.reduce((a, b) => (b.score > a.score ? b : a), {score: -Infinity});
const known = list => list.some(l => l.score !== 0);

// labels shows the scores of labels. A lesson has those from just before teaching.
function labels({result: [list], unknown, probability, explanation, words}, {lesson, pick}) {
  const taught = lesson?.said, proxy = server.about.kind === 'proxy';
  const old = lesson?.before?.[0], scores = new Map(old?.map(l => [l.label, l.score]));
  const sorted = [...list].sort((a, b) => b.score - a.score), top = sorted[0];
  if (!list.length) return title('', 'Can’t tell', unknown || 'The server that has answered has no labels yet.');
  if (list.length === 1) return title('', `It has learned one label: ${top.label}`, 'Teach it a second one. From then on, the server answers while you write.');
  if (unknown || !known(list)) return title('', 'Can’t tell', unknown || 'None of these words has been taught.');
  const led = old && known(old) ? best(old).label : undefined;
  let text = probability ? `Probability: ${probabilityText(probability)}` : null;
  if (taught !== undefined && top.label !== taught) {
    text = `It has learned that this is ${taught}, but is not sure yet.${proxy ? ' Or another server has answered, which learns of it with the next MIX.' : ''}`;
  } else if (taught !== undefined) {
    text = led === undefined || old.length < 2 ? 'Before you taught it, it could not tell.'
      : led === top.label ? 'It said so before you taught it, too.' : `Before you taught it, it said ${led}.`;
  }
  const shown = all ? sorted : sorted.filter((l, i) => i < 4 || taught !== undefined && (l.label === led || l.label === taught));
  const rows = shown.map((l, i) => ({name: l.label, value: l.score, was: scores.get(l.label), first: i === 0, apart: !all && i > 3}));
  const moved = rows.some(r => r.was !== undefined && Math.abs(r.value - r.was) >= 0.005);
  const why = words.size === 0 && explanation?.find(one => one.label === top.label); // otherwise, the text has underlines
  return [title('Looks like', top.label, text), bars(rows, {pick, showMore, more: sorted.length - shown.length}),
    h('p', {class: 'dim key', hidden: !moved}, h('i', {class: 'waskey'}), 'where the score was before'),
    why && reasonList(why, 'the best score')];
}

// estimate shows the answer of a regression: its target, its range and its reasons.
function estimate({result: [value], range, explanation}, {lesson}) {
  const target = targetName();
  const sentences = [
    target && `This is the estimate of ${target}.`,
    range && `In nine of ten cases, it is between ${number(range[0])} and ${number(range[1])}.`,
    lesson?.before && `Before you taught it, it said ${number(lesson.before[0])}.`,
  ];
  return [title('About', number(value), sentences.filter(Boolean).join(' ')), explanation && reasonList(explanation, 'the estimate')];
}

// outlier shows a score on the scale of its method. After Teach, that is the score with which the row was learned.
function outlier({result, explanation}, {lesson}) {
  const {method} = server.config, value = Number(lesson ? lesson.reply.score : result), odd = value >= threshold(method);
  const [mark, key] = method === 'tails' ? [3, '3: one in a thousand is as odd'] : [1, '1: like the others'];
  const verdict = odd ? 'unlike the others' : 'like the others';
  const text = lesson ? `This was ${verdict}. The model has learned it with the id ${lesson.reply.id}, and now gives it the score ${number(result)}.` : `This is ${verdict}.`;
  return [title('Outlier score', number(value), text),
    odd && !lesson && reasonLines(explanation?.reasons),
    Number.isFinite(value) && [bars([{name: 'this', value, first: true}], {mark}),
      h('p', {class: 'dim key'}, h('i', {class: 'waskey'}), key)]];
}

// similar shows rows. Their scores are similarities, or negative distances, of which 0 is the best.
function similar({result: list}) {
  const {method} = server.config;
  if (!list.length) return title('', 'Nothing like it yet', 'Keep it under an id, and write something similar.');
  if (method === 'items' && !known(list)) return title('', 'Can’t tell', 'No user has these items and others. The most frequent one is ' + list[0].id + '.');
  if (!known(list) && ['cosine', 'inverted_index', 'minhash'].includes(method)) return title('', 'Can’t tell', 'No row has anything in common with it.');
  return [title(method === 'items' ? 'Recommended' : 'Most like', list[0].id), bars(list.map((r, i) => ({name: r.id, value: r.score, first: i === 0})))];
}

// features shows the first ones that the converter has extracted.
function features({result: list}) {
  const most = 12;
  const text = list.length ? 'This is what engines see of the data, and how much each part counts.' : 'Parts that all documents have count for nothing. Count different ones.';
  const shown = all ? list : list.slice(0, most);
  return [title('', plural(list.length, 'feature'), text), bars(shown.map(f => ({name: f.key, value: f.value})), {showMore, more: list.length - shown.length})];
}

// views shows results by their type.
const views = {
  '[[estimate_result]]': labels,
  '[double]': estimate,
  double: outlier,
  '[id_with_score]': similar,
  '[feature]': features,
  cluster_distance: ({result: {cluster, distance}}) => title('Belongs to', `cluster ${cluster}`, `Its distance from the center is ${number(Number(distance).toFixed(9))}.`),
};

// answer shows what query has returned. A lesson is what Teach has just done with the same data.
export function answer(type, found, {lesson, pick}) {
  const {result, unknown} = found;
  if (result === null) return title('', 'Too little to compare with', 'Keep more, and the server finds groups.');
  const explainsItself = result !== undefined && ['[[estimate_result]]', '[feature]'].includes(type);
  return unknown && !explainsItself ? title('', 'Can’t tell', unknown) : views[type](found, {lesson, pick});
}

// awaited takes the place of an answer that a loader does not have. It is as tall as the answer before, so that the page
// does not jump with each key.
export function awaited({problem}) {
  if (server.trouble) return title('', 'No answer', 'It appears when the model answers again.');
  if (problem) return [title('', 'No answer'), h('p', {class: 'problem', role: 'alert'}, upper(problem))];

  const parts = [...document.querySelectorAll('.answer > :not(h1)')].map(part => part.getBoundingClientRect());
  const height = parts.length ? parts.at(-1).bottom - parts[0].top : 0;
  return [h('h1', {'aria-live': 'off', 'aria-busy': 'true'}, h('span', null, 'Asking …')), h('div', {style: {height: `${height}px`}})];
}

// hideMore shows only the best rows again.
export function hideMore() { all = false; }
