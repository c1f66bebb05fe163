// The view Try: a box for data, the server's answer while the user types, and a
// button that teaches the server what the answer should have been.
import {h, changed} from './draw.js';
import {server, method, ask, forSubject, mayCall} from './server.js';
import {engine, values, body} from './engines.js';
import {answer, hideMore, awaited} from './answer.js';
import {program} from './code.js';
import {sets} from './sets.js';
import {fieldsOf, loadLearned, startingFields} from './columns.js';
import {dataFields} from './composer.js';
import {resembling} from './labels.js';
import {Loader, typingPause} from './loader.js';
import {query} from './query.js';
import {dataField, forgetRefusal, isTeaching, taughtResult, teach, teachButton, teachings, teachOutcome} from './teach.js';
import {datumOf, filled, readTarget, targetRemark} from './typed.js';
import {aboutUser} from './user.js';
import * as form from './form.js';
import {first, whole} from './words.js';

const shortForm = 2;   // fields that leave room for the answer on a phone
const untilMix = 2000; // milliseconds after which other servers probably know what was taught

const currentBox = forSubject(() => ({
  fields: null,     // until the model has said what it has learned
  isEdited: false,
  said: '',         // the label, number or id
  problem: '',      // what the user has to fill in
  doubt: null,      // {label, meant}: a new label that resembles a known one
  taught: [],
  showsAll: false,  // of those
  learned: null,    // what the model has said last
}));

let mixes = 0; // how often untilMix has passed after Teach

const learnedLoader = new Loader((_, signal) => loadLearned(signal));
const answerLoader = new Loader((fields, signal) => query(fields, currentBox().learned, signal), typingPause);
const targetLoader = new Loader(readTarget, typingPause);

const takesNumber = () => server.about.service === 'regression';

// contents returns what the filled fields say, without how they look.
const contents = box => filled(box.fields).map(({name, value, type, long}) => ({name, value, type, long}));

// saidIn returns the label, number or id. Only a known label keeps blanks around it.
const saidIn = box => (Object.hasOwn(box.learned.labels ?? {}, box.said) ? box.said : box.said.trim());

const intentOf = box => JSON.stringify([datumOf(box.fields), saidIn(box)]);

function edited() {
  Object.assign(currentBox(), {isEdited: true, problem: '', doubt: null});
  forgetRefusal();
  hideMore();
  changed();
}

// answerTo returns the result of the loader for what is in the box, or null if that is empty.
function answerTo(box) {
  const fields = contents(box);
  if (!fields.length) return null;
  const {labels, columns} = box.learned;
  return answerLoader.get(fields, [teachings(), mixes, Object.keys(labels ?? {}).length, columns.length]);
}

function submit(event) {
  event.preventDefault();
  const box = currentBox(), {teach: name, say} = engine();
  if (!mayCall(name)) return;
  if (!contents(box).length) missing('.composer textarea.text, .composer .value', 'Write something first.');
  else if (say && !saidIn(box)) missing('#said', 'Say what this is, then press Teach.');
  else teachBox(box, false);
}

function missing(selector, problem) {
  currentBox().problem = problem;
  document.querySelector(selector)?.focus();
  changed();
}

// teachBox sends what is in the box, unless its label or number may not be what the user means.
function teachBox(box, isConfirmed) {
  const {teach: name} = engine(), fields = contents(box), said = saidIn(box), intent = intentOf(box);
  const shown = answerTo(box).value;
  Object.assign(box, {problem: '', doubt: null, isEdited: true});

  teach(intent, async send => {
    const meant = box.learned.labels && !isConfirmed ? resembling(said, Object.keys(await ask('get_labels'))) : undefined;
    if (meant !== undefined) {
      if (intentOf(box) === intent) box.doubt = {label: said, meant};
      return undefined;
    }

    const target = takesNumber() ? await numberOf(said) : said;
    const before = shown ?? await query(fields, box.learned).catch(() => undefined); // Teach does without
    const text = await send(name, body(name, values(name, datumOf(fields), target)));
    box.taught.unshift({fields, said});
    if (server.about.kind === 'proxy') setTimeout(afterMix, untilMix);
    return {said, before: before?.unknown ? undefined : before?.result, reply: JSON.parse(text)};
  });
}

// numberOf returns the number that a text is in the model's notation.
async function numberOf(text) {
  const reading = await readTarget(text);
  if (reading.numbers.length !== 1) throw new Error('the number is not clear');
  return reading.numbers[0];
}

// afterMix asks again, because a server that has not been taught may have answered through the proxy.
function afterMix() {
  mixes++;
  changed();
}

// teachSet teaches a whole example, and shows something that is not part of it.
function teachSet(box, set) {
  teach(`${set.name} for model ${server.generation}`, async send => {
    const all = set.examples();
    const size = Math.ceil(all.length / 20); // a single call would leave no answers to evaluate
    for (let from = 0; from < all.length; from += size) {
      await send('train', all.slice(from, from + size).map(([label, data]) => ({label, data})));
    }
    box.taught = all.map(([said, data]) => ({said, fields: fieldsOf(data)})).reverse();
    Object.assign(box, {fields: fieldsOf(set.then), isEdited: true});
  });
}

function pick(label) {
  currentBox().said = label;
  document.getElementById('said').focus();
  edited();
}

// question asks whether a new label is meant.
function question(box) {
  const {label, meant} = box.doubt;
  const choose = said => () => {
    box.said = said;
    document.getElementById('said').focus();
    teachBox(box, true);
  };
  return [`The model has no label “${label}”. Did you mean “${meant}”? `,
    h('span', {class: 'choices'}, h('button', {type: 'button', class: 'link', onclick: choose(meant)}, `Teach “${meant}”`),
      h('button', {type: 'button', class: 'link', onclick: choose(label)}, `Add the label “${label}”`))];
}

function composer(box, remarks) {
  const {teach: name, say, hint, note} = engine();
  const said = event => {
    box.said = event.target.value;
    edited();
  };
  const saying = say ? [h('label', {for: 'said'}, say),
    h('input', {id: 'said', list: 'labels', autocomplete: 'off', autocapitalize: 'off', placeholder: hint, value: box.said,
      oninput: said, onkeydown: dataField.onkeydown}),
    h('datalist', {id: 'labels'}, Object.keys(box.learned.labels ?? {}).map(value => h('option', {value})))]
    : h('span', {class: 'note'}, note);
  return h('form', {class: 'composer', onsubmit: submit}, dataFields(box.fields, edited, remarks),
    h('div', {class: 'say'}, mayCall(name) && saying, teachButton(name, intentOf(box))));
}

// reply is the right side: the answer, or what to do first.
function reply(box, asked) {
  const {labels} = box.learned, {ask: name, teach: learn} = engine();
  const known = Object.entries(labels ?? {}).sort((a, b) => b[1] - a[1]);
  if (labels && !known.length) return firstRun(box);
  if (!asked) return invitation(known);
  if (!asked.value) return awaited(asked);

  const lesson = taughtResult(intentOf(box));
  return answer(method(name).result.type, asked.value, {lesson, pick: mayCall(learn) && pick});
}

function invitation(known) {
  const most = 8, mayPick = mayCall(engine().teach);
  const name = label => (mayPick ? h('button', {type: 'button', class: 'cut', onclick: () => pick(label)}, label) : h('span', {class: 'cut'}, label));
  return [h('h1', null, 'Write something'), h('p', {class: 'sub'}, 'The server answers while you write.'),
    known.length > 0 && [h('div', {class: 'head next'}, h('h2', null, 'Labels'), h('span', {class: 'dim'}, 'examples learned')),
      h('ul', {class: 'known'}, known.slice(0, most).map(([label, n]) => h('li', null, name(label), h('span', {class: 'dim'}, whole(n))))),
      known.length > most && h('p', {class: 'dim more'}, `${known.length - most} more`)]];
}

function firstRun(box) {
  const title = h('h1', null, 'Nothing learned yet');
  if (!mayCall('train')) return [title, h('p', {class: 'sub'}, 'The server answers here once it has learned two labels.')];

  const disabled = isTeaching() || server.trouble !== null;
  return [title, h('p', {class: 'sub'}, 'Write a text, say what it is, and press Teach. From the second label on, the server answers while you write.'),
    h('div', {class: 'head next'}, h('h2', null, 'Or begin with an example')),
    h('ul', {class: 'sets'}, sets.map(set => h('li', null, h('b', null, set.name), h('span', null, set.text), h('span', {class: 'dim r'}, set.size),
      h('button', {type: 'button', class: 'link r', disabled, 'aria-label': `Teach ${set.name}`, onclick: () => teachSet(box, set)}, 'Teach'))))];
}

// code shows the calls for what is in the box. It has one that teaches only if the user has given all of it.
function code(box, asked, target) {
  const {ask: name, teach: learn, say} = engine(), datum = datumOf(box.fields);
  const asking = {title: 'Ask', name, args: values(name, asked ? datum : {text: 'pills for free'}, ''), result: asked?.value?.result ?? undefined};
  if (!mayCall(learn)) return program([asking]);

  const isComplete = asked && (!say || target !== undefined);
  if (isComplete) return program([asking, {title: 'Teach', name: learn, args: values(learn, datum, target)}]);
  return program([asking], say ? `Fill in the data and “${say}” to see the call that teaches.` : 'Fill in the data to see the call that teaches.');
}

function history(box) {
  const {taught} = box, shown = taught.slice(0, box.showsAll ? 100 : 5);
  const back = one => {
    Object.assign(box, {fields: one.fields.map(f => ({...f})), said: one.said});
    edited();
  };
  const showAll = () => {
    box.showsAll = true;
    changed();
  };
  const say = fields => fields.map(f => (f.long ? f.value : `${f.name}: ${f.value}`)).join(', ');
  return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Taught from this page')),
    taught.length ? h('ul', {class: 'taught'}, shown.map(one => h('li', null, h('button', {type: 'button', onclick: () => back(one)},
      h('span', {class: 'cut'}, first(say(one.fields), 200)), h('span', {class: 'cut'}, one.said)))))
      : h('p', {class: 'dim after'}, 'What you teach is listed here. A click takes it back into the box.'),
    taught.length > shown.length && !box.showsAll && h('button', {type: 'button', class: 'dim more', onclick: showAll}, `${taught.length - shown.length} more`));
}

// adopt takes what the model has learned. An untouched box gets its fields, when their names are new.
function adopt(box, learned) {
  const names = fields => String(fields?.map(f => f.name));
  const fields = startingFields(learned);
  if (!box.fields) focusText();
  if (!box.isEdited && names(fields) !== names(box.fields)) box.fields = fields;
  box.learned = learned;
}

// focusText lets a user with a keyboard type at once. On a phone, the keyboard would cover the page.
function focusText() {
  if (matchMedia('(pointer: coarse)').matches) return;
  setTimeout(() => document.activeElement === document.body && document.querySelector('.composer textarea.text')?.focus());
}

// targetOf returns the label, number or id that Teach would send, and a remark on how a number is read.
function targetOf(box) {
  const said = saidIn(box);
  if (!said || !takesNumber()) return {target: said || undefined, remark: ''};
  const reading = targetLoader.get(said).value;
  return {target: reading?.numbers.length === 1 ? reading.numbers[0] : undefined, remark: reading && targetRemark(said, reading)};
}

export function view() {
  if (!engine()) return form.view();

  const box = currentBox(), learned = learnedLoader.get('', [server.activity, teachings()]);
  if (learned.value && learned.value !== box.learned) adopt(box, learned.value);
  if (!box.fields) return learned.problem && awaited(learned);

  const asked = answerTo(box), {target, remark} = targetOf(box), mayTeach = mayCall(engine().teach);
  return [server.config.method === 'items' && aboutUser(), h('div', {class: box.fields.length > shortForm ? 'pair long' : 'pair'},
    h('section', {'aria-label': 'Data'}, composer(box, asked?.value),
      h('p', {class: 'outcome reading dim', role: 'status'}, remark), teachOutcome(intentOf(box)),
      h('p', {class: box.doubt ? 'problem doubt' : 'problem', role: 'alert'}, box.doubt ? question(box) : box.problem)),
    h('section', {class: 'answer', 'aria-label': 'Answer'}, reply(box, asked)),
    code(box, asked, target), mayTeach && history(box))];
}
