// A form for each method of engines that do more than ask and teach. Its fields
// follow from the types of the arguments.
import {h, changed} from './draw.js';
import {server, askForText, changesModel, forSubject, mayCall, method} from './server.js';
import {awaited} from './answer.js';
import {Loader} from './loader.js';
import {dataField, forgetRefusal, taughtResult, teach, teachButton, teachOutcome} from './teach.js';
import {body} from './engines.js';
import {program, json} from './code.js';
import {literal} from './typed.js';
import {first, valueText} from './words.js';

// Methods that delete things have no form: the page asks for no password.
const deletes = /^(clear|delete|remove|reset)/;
const offered = () => server.about.methods.filter(m => m.role !== 'admin' && mayCall(m.name) && !deletes.test(m.name) && !/^get_(config|status|evaluation)$/.test(m.name));

const form = forSubject(() => ({
  chosen: '',  // the method
  given: {},   // the texts of the fields, by path
  asked: '',   // the latest call that only reads
  presses: 0,  // of the button Call
  problem: '', // what is wrong with a field
  called: [],
}));

const loader = new Loader(({name, values}, signal) => askForText(name, body(name, values), signal));

const simple = type => /^(string|double|float|bool|u?int\d\d)$/.test(type);

// leaves lists the fields of a type: simple values, also within structs and lists
// of one element. Anything else is one field with JSON.
function leaves(type, name, doc, path = name, deep = 0) {
  const inner = type.startsWith('[') && !deep ? type.slice(1, -1) : type, members = server.about.structs[inner];
  if (simple(type) || !members) return [{type, name, doc, path}];
  return members.flatMap(m => leaves(m.type, m.name, m.description, `${path}.${m.name}`, deep + 1));
}

const samples = {string: '', datum: '{"text": "cheap pills"}'};
const sample = type => samples[type] ?? (type.startsWith('[') ? '[]' : type.startsWith('{') ? '{}' : simple(type) ? '' : json(Object.fromEntries(server.about.structs[type].map(m => [m.name, m.type.startsWith('[') ? [] : '']))));

const typedIn = leaf => form().given[leaf.path] ?? sample(leaf.type);

// exactly keeps the digits of a number that JavaScript would round, if the browser can.
const exactly = (key, value, context) => (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER ? JSON.rawJSON?.(context.source) ?? value : value);

// read returns the value of a type from what was typed.
function read(type, path, deep = 0) {
  const inner = type.startsWith('[') && !deep ? type.slice(1, -1) : type, members = server.about.structs[inner];
  if (!simple(type) && members) {
    const value = Object.fromEntries(members.map(m => [m.name, read(m.type, `${path}.${m.name}`, deep + 1)]));
    return inner === type ? value : [value];
  }
  const text = form().given[path] ?? sample(type);
  if (type === 'string') return text;
  if (type === 'bool') return ['true', 'false'].includes(text) ? text === 'true' : text;
  if (simple(type)) return literal(text);
  try {
    return JSON.parse(text, exactly);
  } catch {
    throw new Error(`${path} is not JSON: ${text}`);
  }
}

const args = m => m.arguments.map(a => read(a.type, a.name));

const intentOf = (name, values) => `${name} ${json(values)}`;

function submit(event) {
  event.preventDefault();
  const state = form(), name = state.chosen;
  let values;
  try {
    values = args(method(name));
  } catch (error) {
    state.problem = error.message;
    changed();
    return;
  }

  const entry = {name, given: {...state.given}, values};
  state.problem = '';
  if (changesModel(name)) {
    teach(intentOf(name, values), async send => {
      const text = await send(name, body(name, values));
      state.called.unshift({...entry, text});
      return text;
    });
  } else {
    state.asked = intentOf(name, values);
    state.presses++;
    state.called.unshift(entry);
  }
  changed();
}

function choose(name) {
  Object.assign(form(), {chosen: name, asked: '', problem: ''});
  forgetRefusal();
  changed();
}

// input is the field for one value.
function input(leaf, attributes) {
  const id = `in-${leaf.path}`, number = simple(leaf.type) && leaf.type !== 'string';
  const oninput = event => {
    form().given[leaf.path] = event.target.value;
    forgetRefusal();
    changed();
  };
  const common = {id, value: typedIn(leaf), 'aria-describedby': `${id}-doc`, oninput, ...attributes};
  return h('div', {class: 'argument', key: leaf.path}, h('label', {for: id}, leaf.name),
    h('input', {...common, autocomplete: 'off', inputmode: number ? 'decimal' : null, required: number}),
    h('small', {id: `${id}-doc`}, leaf.doc));
}

// answerTo returns the result of a call with these values, or null if it has not been made.
function answerTo(name, values) {
  const {asked, presses} = form(), intent = intentOf(name, values);
  if (!changesModel(name)) return asked === intent ? loader.get({name, values}, presses) : null;
  const value = taughtResult(intent);
  return value === undefined ? null : {value};
}

// result shows an answer: a simple value in large type, anything else as JSON.
function result(name, answer) {
  if (!answer) return [h('h1', null, 'Choose a method'), h('p', {class: 'sub'}, server.about.description)];
  if (answer.value === undefined) return awaited(answer);

  const value = JSON.parse(answer.value, exactly), {description} = method(name).result;
  const large = {boolean: value ? 'Done' : 'No', number: valueText(value), string: value}[typeof value] ?? value?.rawJSON;
  return [h('h1', {'aria-live': 'polite'}, large || 'Answer'), h('p', {class: 'sub'}, typeof value === 'boolean' ? method(name).description : description),
    large ? null : h('pre', {class: 'result', tabindex: 0}, JSON.stringify(value, null, 2))];
}

function history({called}) {
  const back = one => {
    form().given = {...one.given};
    choose(one.name);
  };
  return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Called from this page')),
    called.length ? h('ul', {class: 'taught'}, called.slice(0, 5).map(one => h('li', null, h('button', {type: 'button', onclick: () => back(one)},
      h('span', {class: 'cut'}, `${one.name} ${one.values.map(json).join(' ')}`), h('span', {class: 'cut'}, first(one.text?.trim() ?? '', 40))))))
      : h('p', {class: 'dim after'}, 'Your calls are listed here. A click takes one back into the form.'));
}

export function view() {
  const state = form(), all = offered();
  if (!all.some(m => m.name === state.chosen)) state.chosen = all[0].name;
  const m = method(state.chosen), fields = m.arguments.flatMap(a => leaves(a.type, a.name, a.description));
  let values = null;
  try { values = args(m); } catch { /* shown when the form is sent */ }

  const teaches = changesModel(m.name), intent = intentOf(m.name, values), answer = values && answerTo(m.name, values);
  const attributes = teaches ? dataField : {};
  return h('div', {class: 'pair'},
    h('section', {'aria-label': 'Call'},
      h('form', {class: 'composer', onsubmit: submit},
        h('div', {class: 'field'},
          h('div', {class: 'argument'}, h('label', {for: 'method'}, 'Method'),
            h('select', {id: 'method', value: m.name, ...attributes, onchange: e => choose(e.target.value)}, all.map(one => h('option', {value: one.name, selected: one === m}, one.name))),
            h('small', null, m.description)),
          fields.map(leaf => input(leaf, attributes))),
        h('div', {class: 'say'}, h('span', {class: 'note'}, teaches ? 'This changes the model.' : ''),
          teaches ? teachButton(m.name, intent) : h('button', {class: 'btn', disabled: server.trouble !== null}, 'Call'))),
      teachOutcome(intent), h('p', {class: 'problem', role: 'alert'}, state.problem)),
    h('section', {class: 'answer', 'aria-label': 'Answer'}, result(m.name, answer)),
    program(values ? [{title: 'Call', name: m.name, args: values, result: answer?.value && JSON.parse(answer.value)}] : []),
    history(state));
}
