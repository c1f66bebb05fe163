// The fields of the view Try, in which the user writes a datum.
import {h} from './draw.js';
import {dataField} from './teach.js';
import {sent} from './typed.js';
import {marked} from './why.js';

/**
 * @typedef {import('./typed.js').Field} Field
 * @typedef {{words: Map<string, number>, speaksFor: string, drops: Map<string, string>}} Remarks
 */

const shortName = 24; // characters that fit one line

/** @type {Remarks} */
const noRemarks = {words: new Map(), speaksFor: '', drops: new Map()};

/**
 * dataFields shows some fields, with the remarks of the answer to their present values.
 * @param {Field[]} fields
 * @param {() => void} edited
 * @param {Remarks} remarks
 */
export function dataFields(fields, edited, {words, speaksFor, drops} = noRemarks) {
  const long = fields.find(f => f.long);
  const hasMarks = marked(long?.value ?? '', words).length > 1;
  const setter = (field, member) => event => {
    field[member] = event.target.value;
    edited();
  };
  const drop = field => drops.get(field.name) && h('small', {class: 'dropped iswarm', role: 'status'}, drops.get(field.name));

  return h('div', {class: 'field'},
    h('div', {class: 'key'}, long ? long.name : 'data', h('button', {type: 'button', onclick: () => addField(fields, edited)}, 'Add a field')),
    long && [area(long, words, setter), drop(long)],
    fields.map((field, i) => field !== long && h('div', {class: 'line', key: 'line'}, line(field, i, setter), drop(field))),
    h('p', {class: 'dim hint'}, hasMarks && `Underlined words speak for ${speaksFor}.`));
}

/** @typedef {(field: Field, member: string) => (event: Event) => void} Setter */

/**
 * area is the large field. Underlines are in a copy of the text behind it.
 * @param {Field} field
 * @param {Map<string, number>} words
 * @param {Setter} setter
 */
function area(field, words, setter) {
  const underline = ([part, weight]) => (weight ? h('mark', {style: {'--w': weight.toFixed(2)}}, part) : part);
  return h('div', {class: 'grow', key: 'area'},
    h('div', {class: 'text back', 'aria-hidden': 'true'}, marked(field.value, words).map(underline), '\u200b'),
    h('textarea', {
      class: 'text', 'aria-label': field.name, rows: 1, value: field.value, spellcheck: 'false',
      placeholder: field.name === 'text' ? 'Write something, such as: cheap pills, no questions asked' : 'Write something',
      ...dataField, oninput: setter(field, 'value'),
    }));
}

/**
 * line is a further field, with a name and a text or a number.
 * @param {Field} field
 * @param {number} i
 * @param {Setter} setter
 */
function line(field, i, setter) {
  const kind = field.type === 'number' || typeof sent(field) === 'number' ? 'number' : 'text';
  field.wraps ??= field.name.length > shortName; // decided once, because another element would lose the focus
  return [
    h(field.wraps ? 'textarea' : 'input', {
      class: 'name', 'aria-label': `Name of field ${i + 1}`, placeholder: 'name', value: field.name,
      ...dataField, oninput: setter(field, 'name'),
    }),
    h('input', {
      class: 'value', 'aria-label': field.name || `Value of field ${i + 1}`, placeholder: 'text or number', value: field.value,
      ...dataField, oninput: setter(field, 'value'),
    }),
    h('select', {'aria-label': `Type of field ${i + 1}`, value: kind, ...dataField, onchange: setter(field, 'type')},
      ['text', 'number'].map(one => h('option', {value: one, selected: one === kind}, one))),
  ];
}

/**
 * @param {Field[]} fields
 * @param {() => void} edited
 */
function addField(fields, edited) {
  fields.push({name: '', value: '', type: ''});
  edited();
  setTimeout(() => /** @type {HTMLElement} */ (document.querySelector('.line:last-of-type .name'))?.focus());
}
