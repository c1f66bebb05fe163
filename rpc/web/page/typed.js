// Sends values as they were typed, and finds those that the model drops.
import {declaration} from './columns.js';
import {request} from './request.js';
import {server} from './server.js';

/**
 * @typedef {{name: string, value: string, type: string, long?: boolean, wraps?: boolean}} Field
 * @typedef {import('./columns.js').Column} Column
 * @typedef {{numbers: number[], example: string}} Reading what a text can mean as a target, and how to write one
 */

const jsonNumber = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i;
const longId = /^-?\d{16,}$/; // which a number would round

/**
 * literal returns a number if a text is one in JSON, and otherwise the text, for the server to read or refuse.
 * @param {string} text
 */
export function literal(text) {
  const isNumber = jsonNumber.test(text.trim()) && Number.isFinite(Number(text));
  return isNumber ? Number(text) : text;
}

/**
 * sent returns the value of a field in a request. In a column with a notation, even 1.234 may be another number than in JSON.
 * @param {Field} field
 */
export function sent({name, value, type}) {
  const isText = type === 'text' || !type && longId.test(value.trim());
  return isText || declaration(name).notation ? value : literal(value);
}

/** @param {Field[]} fields */
export const filled = fields => fields.filter(field => field.name && field.value.trim() !== '');

/** @param {Field[]} fields */
export const datumOf = fields => Object.fromEntries(filled(fields).map(field => [field.name, sent(field)]));

/**
 * readTarget lets the server read a text as the number that a regression is to learn.
 * @param {string} text
 * @param {AbortSignal} [signal]
 * @returns {Promise<Reading>}
 */
export async function readTarget(text, signal) {
  const columns = Object.values(server.config.columns ?? {});
  const answer = await request('page/target', {method: 'POST', body: JSON.stringify({columns, text}), signal});
  return JSON.parse(answer.text);
}

/**
 * targetRemark says how a text is read, unless that is obvious.
 * @param {string} text
 * @param {Reading} reading
 */
export function targetRemark(text, {numbers, example}) {
  if (!numbers.length) return `The model cannot read “${text}” as a number. Write it like ${example}.`;
  if (numbers.length > 1) return `“${text}” could mean ${numbers.join(' or ')}, because the model’s columns have both notations. Write it without separators of thousands, or with another number of decimals.`;
  return String(numbers[0]) === text ? '' : `The model reads “${text}” as ${numbers[0]}.`;
}

/**
 * kindOf returns the kind that a column has learned or declares, if any.
 * @param {string} key
 * @param {Column[]} columns
 * @returns {string | undefined}
 */
const kindOf = (key, columns) => declaration(key).kind ?? columns.find(column => column.key === key)?.kind;

/** @type {Record<string, string>} */
const misfits = {
  number: 'The model drops this value: it cannot read it as a number.',
  time: 'The model drops this value: it cannot read it as a time.',
  category: 'The model drops this value: it stands for a missing one.',
  text: 'The model drops this value: it stands for a missing one.',
};

/**
 * unused returns why a field has no effect, as far as that is known without the server.
 * @param {Field} field
 * @param {Column[]} columns
 */
function unused(field, columns) {
  const kind = kindOf(field.name, columns);
  if (kind === 'ignored') return 'The model ignores this field.';
  if (kind) return '';
  if (columns.length) return 'The model has not learned this field.';

  const staysText = field.type === 'number' && typeof sent(field) === 'string';
  return staysText ? 'The model gets this as a text. Write a number like 38.25.' : '';
}

/**
 * dropped returns a sentence for each field whose value the model does not use as its column's kind, by name.
 * @param {Field[]} fields
 * @param {Column[]} columns
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, string>>}
 */
export async function dropped(fields, columns, signal) {
  const sentences = new Map(fields.map(field => [field.name, unused(field, columns)]));
  const known = fields.map(field => ({...field, kind: kindOf(field.name, columns)})).filter(field => misfits[field.kind]);
  if (!known.length) return sentences;

  const values = known.map(({name, value, kind}) => ({column: {...declaration(name), kind}, text: value}));
  const answer = request('page/dropped', {method: 'POST', body: JSON.stringify(values), signal});
  const flags = await answer.then(({text}) => JSON.parse(text), () => []); // the model's answer does without
  for (const {name, kind} of known.filter((_, i) => flags[i])) sentences.set(name, misfits[kind]);
  return sentences;
}
