// Finds the words of a text that speak for an answer.
import {ask} from './server.js';

const words = /[\p{L}\p{N}]+(?:['’-][\p{L}\p{N}]+)*/gu;

// unknown returns why the server's answer to a datum means nothing, or '' if it means something.
export async function unknown(datum, signal) {
  try {
    const all = [await ask('explain', datum, signal)].flat();
    const parts = all.flatMap(one => [...one.features, ...one.neighbors]).filter(part => part.value !== 0);
    return parts.length && parts.every(part => ['constant', 'prior'].includes(part.key)) ? 'None of these values has been taught.' : '';
  } catch (e) {
    return unknownKeys(e);
  }
}

// unknownKeys says so if an error is that the server knows no key of a datum.
export const unknownKeys = e => (/^(rpc_server error: ")?no key of the datum is known/.test(e.message)
  ? 'None of these fields has been taught.' : '');

// reasons returns by how much each word of a text speaks for a label.
export async function reasons(datum, key, label, signal) {
  const text = datum[key];
  if (typeof text !== 'string') return new Map();
  // Servers of the original, behind a proxy, cannot explain their answers.
  const all = await ask('explain', datum, signal).catch(() => []), of = all.find(one => one.label === label);
  return spread(text, key, of?.features || []);
}

// feature reads the name of a feature that comes from text: KEY$VALUE, with
// @TYPE#WEIGHTS unless the converter is "auto".
export function feature(name) {
  const [, key, value] = name.match(/^([^$]*)\$(.*?)(?:@[^@]*#\w+\/\w+)?$/s) || [];
  return value === undefined || key.endsWith('@str') ? null : {key, value};
}

// spread gives the values of features to the words that they contain or are part of.
export function spread(text, key, features) {
  const all = new Map();
  const parts = [...text.matchAll(words)].map(m => ({word: m[0], from: m.index, to: m.index + m[0].length}));
  const lower = text.toLowerCase();
  for (const {key: name, value} of features) {
    const f = feature(name);
    if (!f?.value || !f.key.startsWith(key)) continue; // a filter adds to the key
    // The words of edition 2 have no case.
    const within = lower.length === text.length && !places(text, f.value, true).length ? lower : text;
    const whole = places(within, f.value, true), found = whole.length ? whole : places(text, f.value, false);
    const hit = new Set();
    for (const at of found) {
      for (const p of parts) if (p.from < at + f.value.length && at < p.to) hit.add(p.word);
    }
    for (const word of hit) all.set(word, (all.get(word) || 0) + value / hit.size);
  }
  return all;
}

const letter = /[\p{L}\p{N}]/u;

// places returns where a part of a text is, as a whole word or anywhere.
function places(text, part, whole) {
  const all = [];
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) {
    const inside = (i, j) => letter.test(text[i] || '') && letter.test(text[j] || '');
    if (!whole || !inside(at - 1, at) && !inside(at + part.length - 1, at + part.length)) all.push(at);
  }
  return all;
}

// marked splits a text into parts, each with its weight from 0 to 1. Only words
// that say at least a quarter as much as the strongest have one.
export function marked(text, values) {
  const top = Math.max(0, ...values.values()), parts = [];
  let end = 0;
  for (const m of text.matchAll(words)) {
    const weight = top > 0 ? (values.get(m[0]) || 0) / top : 0;
    if (weight < 0.25) continue;
    parts.push([text.slice(end, m.index), 0], [m[0], weight]);
    end = m.index + m[0].length;
  }
  return [...parts, [text.slice(end), 0]];
}
