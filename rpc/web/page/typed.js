// Sends values as they were typed, and finds those that the model drops.
import {model, declaration} from './columns.js';

/** @typedef {{name: string, value: string, type: string}} Field */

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

/**
 * kindOf returns the kind that a column has learned or declares, if any.
 * @param {string} key
 * @returns {string | undefined}
 */
const kindOf = key => declaration(key).kind ?? model.columns.find(column => column.key === key)?.kind;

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
 */
function unused(field) {
  const kind = kindOf(field.name);
  if (kind === 'ignored') return 'The model ignores this field.';
  if (kind) return '';
  if (model.columns.length) return 'The model has not learned this field.';

  const staysText = field.type === 'number' && typeof sent(field) === 'string';
  return staysText ? 'The model gets this as a text. Write a number like 38.25.' : '';
}

/**
 * dropped returns a sentence for each field whose value the model does not use as its column's kind, by name.
 * @param {Field[]} fields
 * @param {AbortSignal} signal
 * @returns {Promise<Map<string, string>>}
 */
export async function dropped(fields, signal) {
  const sentences = new Map(fields.map(field => [field.name, unused(field)]));
  const known = fields.filter(field => misfits[kindOf(field.name)]);
  if (!known.length) return sentences;

  const values = known.map(({name, value}) => ({column: {...declaration(name), kind: kindOf(name)}, text: value}));
  const answer = await fetch('page/dropped', {method: 'POST', body: JSON.stringify(values), signal});
  const flags = answer.ok ? await answer.json() : []; // a load balancer may lead to a gateway without this route
  for (const {name} of known.filter((_, i) => flags[i])) sentences.set(name, misfits[kindOf(name)]);
  return sentences;
}
