// A form for each method of engines that do more than ask and teach. Its fields
// follow from the types of the arguments.
import {h, changed} from './draw.js';
import {server, call, method} from './server.js';
import {body} from './engines.js';
import {program, json} from './code.js';
import {literal} from './typed.js';
import {first, short} from './words.js';

// Methods that delete things have no form: the page asks for no password.
const deletes = /^(clear|delete|remove|reset)/;
const offered = () => server.about.methods.filter(m => m.role !== 'admin' && !deletes.test(m.name) && !/^get_(config|status|evaluation)$/.test(m.name));

let chosen = '', given = {}, answered = null, problem = '', called = [];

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

const typedIn = leaf => given[leaf.path] ?? sample(leaf.type);

// exactly keeps the digits of a number that JavaScript would round, if the browser can.
const exactly = (key, value, context) => (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER ? JSON.rawJSON?.(context.source) ?? value : value);

// read returns the value of a type from what was typed.
function read(type, path, deep = 0) {
  const inner = type.startsWith('[') && !deep ? type.slice(1, -1) : type, members = server.about.structs[inner];
  if (!simple(type) && members) {
    const value = Object.fromEntries(members.map(m => [m.name, read(m.type, `${path}.${m.name}`, deep + 1)]));
    return inner === type ? value : [value];
  }
  const text = given[path] ?? sample(type);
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

async function send(e) {
  e.preventDefault();
  const m = method(chosen);
  try {
    const values = args(m), text = await call(m.name, body(m.name, values));
    answered = {name: m.name, text};
    called.unshift({name: m.name, given: {...given}, values, text});
    problem = '';
  } catch (error) {
    problem = error.message;
  }
  changed();
}

function choose(name) {
  chosen = name;
  answered = null;
  problem = '';
  changed();
}

// input is the field for one value.
function input(leaf) {
  const id = `in-${leaf.path}`, number = simple(leaf.type) && leaf.type !== 'string';
  const common = {id, value: typedIn(leaf), 'aria-describedby': `${id}-doc`, oninput: e => { given[leaf.path] = e.target.value; changed(); }};
  return h('div', {class: 'argument', key: leaf.path}, h('label', {for: id}, leaf.name),
    h('input', {...common, autocomplete: 'off', inputmode: number ? 'decimal' : null, required: number}),
    h('small', {id: `${id}-doc`}, leaf.doc));
}

// result shows an answer: a simple value in large type, anything else as JSON.
function result() {
  if (!answered) return [h('h1', null, 'Choose a method'), h('p', {class: 'sub'}, server.about.description)];
  const {name, text} = answered, value = JSON.parse(text), {description} = method(name).result;
  const large = value === true ? 'Done' : value === false ? 'No' : typeof value === 'number' ? short(value) : typeof value === 'string' ? value : '';
  return [h('h1', {'aria-live': 'polite'}, large || 'Answer'), h('p', {class: 'sub'}, typeof value === 'boolean' ? method(name).description : description),
    large ? null : h('pre', {class: 'result'}, JSON.stringify(value, null, 2))];
}

export function view() {
  const all = offered();
  if (!method(chosen)) chosen = all[0].name;
  const m = method(chosen), fields = m.arguments.flatMap(a => leaves(a.type, a.name, a.description));
  let values = [];
  try { values = args(m); } catch { /* shown when the form is sent */ }
  const back = one => { given = {...one.given}; choose(one.name); };
  return h('div', {class: 'pair'},
    h('section', {'aria-label': 'Call'},
      h('form', {class: 'composer', onsubmit: send},
        h('div', {class: 'field'},
          h('div', {class: 'argument'}, h('label', {for: 'method'}, 'Method'),
            h('select', {id: 'method', value: chosen, onchange: e => choose(e.target.value)}, all.map(one => h('option', {value: one.name, selected: one.name === chosen}, one.name))),
            h('small', null, m.description)),
          fields.map(input)),
        h('div', {class: 'say'}, h('span', {class: 'note'}), h('button', {class: 'btn', disabled: server.lost > 0}, 'Call'))),
      h('p', {class: 'problem', role: 'alert'}, problem)),
    h('section', {class: 'answer', 'aria-label': 'Answer'}, result()),
    program([{title: 'Call', name: m.name, args: values, result: answered ? JSON.parse(answered.text) : undefined}]),
    h('section', null, h('div', {class: 'head'}, h('h2', null, 'Called from this page')),
      called.length ? h('ul', {class: 'taught'}, called.slice(0, 5).map(one => h('li', null, h('button', {type: 'button', onclick: () => back(one)},
        h('span', {class: 'cut'}, `${one.name} ${one.values.map(json).join(' ')}`), h('span', {class: 'cut'}, first(one.text.trim(), 40))))))
        : h('p', {class: 'dim after'}, 'Your calls are listed here. A click takes one back into the form.')));
}
