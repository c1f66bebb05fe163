// The view Try: a box for data, the server's answer while the user types, and a
// button that teaches the server what the answer should have been.
import {outlierReasons} from './anomalies.js';
import {h, changed} from './draw.js';
import {server, method, call, ask, evaluation} from './server.js';
import {engine, values, body} from './engines.js';
import {answer, hideMore} from './answer.js';
import {program} from './code.js';
import {reasons, marked, unknown, unknownKeys} from './why.js';
import {sets} from './sets.js';
import {model, describe, fields, unlearned} from './columns.js';
import {dropped, sent} from './typed.js';
import {aboutUser, askAboutUser} from './user.js';
import * as form from './form.js';
import {first, whole} from './words.js';

const pause = 150; // milliseconds after the last key
const shortName = 24; // characters that fit one line
const shortForm = 2; // fields that leave room for the answer on a phone
const text = () => ({name: 'text', value: '', type: 'text', long: true});

const box = {fields: [text()], said: '', problem: '', busy: false};
let labels = null;  // how often each was taught, if the engine has labels
let answered = null; // {datum, result}: the latest answer
let before = null;  // {datum, result, said}: the answer just before teaching
let drops = new Map(); // why the model does not use the values of some fields, by name
let refused = false;   // whether the latest query has failed
let words = new Map(), speaksFor = '';
let taught = [], allTaught = false, started = false, timer, request;

const isNumber = f => f.type === 'number' || typeof sent(f) === 'number';

const filled = () => box.fields.filter(f => f.name && f.value.trim() !== '');

const datum = () => Object.fromEntries(filled().map(f => [f.name, sent(f)]));

const same = (a, b) => JSON.stringify(a) === JSON.stringify(b);

const longField = () => box.fields.find(f => f.long);

async function countLabels() {
  if (method('get_labels')) labels = await ask('get_labels');
}

// start gets the labels when the view is first shown, and the fields of what the
// server has learned from.
async function start() {
  started = true;
  try {
    await countLabels();
    await describe();
    const mistake = !fields().length && method('get_evaluation') && (await evaluation(true))?.mistakes?.[0]?.data;
    const known = mistake ? fieldsOf(mistake).map(f => ({...f, value: ''})) : fields();
    if (known.length && !Object.keys(datum()).length) {
      box.fields = known;
      await query();
    }
  } catch (e) {
    box.problem = e.message;
  }
  changed();
  // With a keyboard, begin to type at once. On a phone, that would cover the page.
  if (!matchMedia('(pointer: coarse)').matches && document.activeElement === document.body) {
    setTimeout(() => document.querySelector('.composer textarea.text')?.focus());
  }
}

// typed asks the server soon.
function typed() {
  clearTimeout(timer);
  timer = setTimeout(query, pause);
  before = null;
  hideMore();
  changed();
}

// query gets the answer to what is in the box now.
async function query() {
  clearTimeout(timer);
  request?.abort();
  const {signal} = request = new AbortController(), data = datum(), {ask: name, after} = engine();
  if (!Object.keys(data).length) {
    answered = null;
    refused = false;
    drops = new Map();
    words = new Map();
    return changed();
  }
  try {
    drops = await dropped(filled(), signal);
    const result = after && !await ask(after) ? null : await ask(name, body(name, values(name, data, '')), signal);
    const prediction = labels && model.method === 'adaptive' ? await ask('predict', data, signal) : null;
    const detects = name === 'calc_score', reasons = detects ? await outlierReasons(data, signal) : [];
    answered = {datum: data, result, prediction, reasons, unknown: method('explain') && !detects ? await unknown(data, signal) : unlearned(data)};
    box.problem = '';
    changed();
    if (labels) await explain(data, result[0], signal);
  } catch (e) {
    if (unknownKeys(e)) [answered, box.problem] = [{datum: data, unknown: unknownKeys(e)}, ''];
    else if (!signal.aborted) [answered, box.problem] = [null, e.message];
  }
  if (!signal.aborted) refused = !answered;
  changed();
}

// explain finds the words that speak for the best label.
async function explain(data, scores, signal) {
  const best = scores.reduce((a, b) => (b.score > a.score ? b : a), {score: 0}), field = longField();
  if (!best.label || scores.length < 2 || !field || !data[field.name]) {
    words = new Map();
    return;
  }
  words = await reasons(data, field.name, best.label, signal);
  speaksFor = best.label;
}

// teach sends what is in the box, and asks again.
async function teach(e) {
  e?.preventDefault();
  const {teach: name, say} = engine(), data = datum(), said = box.said.trim();
  if (box.busy || server.lost) return;
  if (!Object.keys(data).length) return missing('.composer textarea.text, .composer .value', 'Write something first.');
  if (say && !said) return missing('#said', `Say what this is, then press Teach.`);
  box.busy = true;
  try {
    await query();
    const old = answered;
    await call(name, body(name, values(name, data, said)));
    taught.unshift({fields: box.fields.map(f => ({...f})), said});
    await countLabels();
    if (model.columns.length) await describe();
    await askAboutUser();
    await query();
    if (same(data, datum())) before = {result: old?.unknown ? undefined : old?.result, said};
    // Behind a proxy, another server may have answered. It learns of this with a MIX.
    if (server.about.kind === 'proxy') timer = setTimeout(query, 2000);
  } catch (error) {
    box.problem = error.message;
  }
  box.busy = false;
  changed();
}

function missing(selector, problem) {
  box.problem = problem;
  document.querySelector(selector)?.focus();
  changed();
}

// teachSet teaches a whole example, and shows something that is not part of it.
async function teachSet(set) {
  box.busy = true;
  changed();
  try {
    const all = set.examples();
    const size = Math.ceil(all.length / 20); // a single call would leave no answers to evaluate
    for (let from = 0; from < all.length; from += size) {
      await call('train', all.slice(from, from + size).map(([label, data]) => ({label, data})));
    }
    taught = all.map(([said, data]) => ({said, fields: fieldsOf(data)})).reverse();
    box.fields = fieldsOf(set.then);
    await countLabels();
    await query();
  } catch (e) {
    box.problem = e.message;
  }
  box.busy = false;
  changed();
}

const fieldsOf = data => Object.entries(data).map(([name, value]) =>
  ({name, value: String(value), type: typeof value === 'number' ? 'number' : 'text', long: name === 'text' || String(value).length > 30}));

const keys = e => { if (e.key === 'Enter' && (e.ctrlKey || e.metaKey)) teach(e); };

// area is the large field. Underlines are in a copy of the text behind it.
function area(f) {
  return h('div', {class: 'grow', key: 'area'},
    h('div', {class: 'text back', 'aria-hidden': 'true'},
      marked(f.value, words).map(([part, weight]) => weight ? h('mark', {style: {'--w': weight.toFixed(2)}}, part) : part), '\u200b'),
    h('textarea', {
      class: 'text', 'aria-label': f.name, rows: 1, value: f.value, spellcheck: 'false', onkeydown: keys,
      placeholder: f.name === 'text' ? 'Write something, such as: cheap pills, no questions asked' : 'Write something',
      oninput: e => { f.value = e.target.value; typed(); },
    }));
}

// line is a further field, with a name and a text or a number.
function line(f, i) {
  const kind = isNumber(f) ? 'number' : 'text';
  f.wraps ??= f.name.length > shortName; // decided once, because another element would lose the focus
  return h('div', {class: 'line', key: 'line'},
    h(f.wraps ? 'textarea' : 'input', {class: 'name', 'aria-label': `Name of field ${i + 1}`, placeholder: 'name', value: f.name, oninput: e => { f.name = e.target.value; typed(); }}),
    h('input', {
      class: 'value', 'aria-label': f.name || `Value of field ${i + 1}`, placeholder: 'text or number', value: f.value, onkeydown: keys,
      oninput: e => { f.value = e.target.value; typed(); },
    }),
    h('select', {'aria-label': `Type of field ${i + 1}`, value: kind, onchange: e => { f.type = e.target.value; typed(); }},
      ['text', 'number'].map(one => h('option', {value: one, selected: one === kind}, one))),
    drop(f));
}

const drop = f => drops.get(f.name) && h('small', {class: 'dropped iswarm', role: 'status'}, drops.get(f.name));

function addField() {
  box.fields.push({name: '', value: '', type: ''});
  changed();
  setTimeout(() => document.querySelector('.line:last-of-type .name')?.focus());
}

function composer() {
  const {say, hint, note} = engine(), field = longField(), marks = words.size > 0 && marked(field?.value || '', words).length > 1;
  return h('form', {class: 'composer', onsubmit: teach},
    h('div', {class: 'field'},
      h('div', {class: 'key'}, field ? field.name : 'data', h('button', {type: 'button', onclick: addField}, 'Add a field')),
      field && [area(field), drop(field)],
      box.fields.map((f, i) => (f === field ? null : line(f, i))),
      h('p', {class: 'dim hint'}, marks && speaksFor ? `Underlined words speak for ${speaksFor}.` : '')),
    h('div', {class: 'say'},
      say ? [h('label', {for: 'said'}, say),
        h('input', {id: 'said', list: 'labels', autocomplete: 'off', placeholder: hint, value: box.said, oninput: e => { box.said = e.target.value; changed(); }}),
        h('datalist', {id: 'labels'}, Object.keys(labels || {}).map(value => h('option', {value})))]
        : h('span', {class: 'note'}, note),
      h('button', {class: 'btn', disabled: server.lost > 0, 'aria-busy': String(box.busy)}, 'Teach')));
}

const pick = label => { box.said = label; document.getElementById('said').focus(); changed(); };

// reply is the right side: the answer, or what to do first.
function reply() {
  const {ask: name} = engine();
  if (refused) return h('h1', null, 'No answer');
  if (answered && (!labels || answered.result[0].length)) {
    return answer(method(name).result.type, answered.result, {unknown: answered.unknown, prediction: answered.prediction, reasons: answered.reasons, before: before?.result, taught: before?.said, pick, method: model.method, proxy: server.about.kind === 'proxy'});
  }
  const known = Object.entries(labels || {}).sort((a, b) => b[1] - a[1]);
  if (labels && !known.length) return firstRun();
  return [h('h1', null, 'Write something'), h('p', {class: 'sub'}, 'The server answers while you write.'),
    known.length ? [h('div', {class: 'head next'}, h('h2', null, 'Labels'), h('span', {class: 'dim'}, 'examples learned')),
      h('ul', {class: 'known'}, known.slice(0, 8).map(([label, n]) => h('li', null, h('button', {type: 'button', class: 'cut', onclick: () => pick(label)}, label), h('span', {class: 'dim'}, whole(n))))),
      known.length > 8 && h('p', {class: 'dim more'}, `${known.length - 8} more`)] : null];
}

function firstRun() {
  return [h('h1', null, 'Nothing learned yet'),
    h('p', {class: 'sub'}, 'Write a text, say what it is, and press Teach. From the second label on, the server answers while you write.'),
    h('div', {class: 'head next'}, h('h2', null, 'Or begin with an example')),
    h('ul', {class: 'sets'}, sets.map(set => h('li', null, h('b', null, set.name), h('span', null, set.text), h('span', {class: 'dim r'}, set.size),
      h('button', {type: 'button', class: 'link r', disabled: box.busy, 'aria-label': `Teach ${set.name}`, onclick: () => teachSet(set)}, 'Teach'))))];
}

// calls are the examples of code: for what is in the box, or for something like it.
function calls() {
  const {ask: name, teach: learn, say} = engine(), own = datum(), empty = !Object.keys(own).length;
  const said = box.said.trim() || (say === 'It was' ? '9.5' : labels ? 'spam' : 'row 1');
  const asking = {title: 'Ask', name, args: values(name, empty ? {text: 'pills for free'} : own, ''), result: empty ? undefined : answered?.result ?? undefined};
  const teaching = {title: 'Teach', name: learn, args: values(learn, empty ? {text: 'cheap pills'} : own, said)};
  return answered ? [asking, teaching] : [teaching, asking];
}

function history() {
  const shown = allTaught ? taught.slice(0, 100) : taught.slice(0, 5);
  const back = one => { box.fields = one.fields.map(f => ({...f})); box.said = one.said; typed(); };
  const say = fields => fields.filter(f => f.value).map(f => (f.long ? f.value : `${f.name}: ${f.value}`)).join(', ');
  return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Taught from this page')),
    taught.length ? h('ul', {class: 'taught'}, shown.map(one => h('li', null, h('button', {type: 'button', onclick: () => back(one)},
      h('span', {class: 'cut'}, first(say(one.fields), 200)), h('span', {class: 'cut'}, one.said)))))
      : h('p', {class: 'dim after'}, 'What you teach is listed here. A click takes it back into the box.'),
    taught.length > shown.length && !allTaught ? h('button', {type: 'button', class: 'dim more', onclick: () => { allTaught = true; changed(); }}, `${taught.length - 5} more`) : null);
}

export function view() {
  if (!engine()) return form.view();
  if (!started) start();
  if (method('get_labels') && !labels && !box.problem) return null;
  return [model.method === 'items' && aboutUser(), h('div', {class: box.fields.length > shortForm ? 'pair long' : 'pair'},
    h('section', {'aria-label': 'Data'}, composer(), h('p', {class: 'problem', role: 'alert'}, box.problem)),
    h('section', {class: 'answer', 'aria-label': 'Answer'}, reply()),
    program(calls()), history())];
}
