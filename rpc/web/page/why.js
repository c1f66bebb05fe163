// Finds the columns, and the words of a text, that speak for an answer.

const words = /[\p{L}\p{N}]+(?:['’-][\p{L}\p{N}]+)*/gu;

// meaningless returns why an answer means nothing, or '' if it means something. It takes the result of explain, which
// servers of the original do not have.
export function meaningless(explanation = []) {
  const parts = [explanation].flat().flatMap(one => [...one.features, ...one.neighbors]).filter(part => part.value !== 0);
  return parts.length && parts.every(part => ['constant', 'prior'].includes(part.key)) ? 'None of these values has been taught.' : '';
}

// unknownKeys says so if an error is that the server knows no key of a datum.
export const unknownKeys = e => (/^(rpc_server error: ")?no key of the datum is known/.test(e.message)
  ? 'None of these fields has been taught.' : '');

// feature reads the name of a feature that comes from text: KEY$VALUE, with
// @TYPE#WEIGHTS unless the converter is "auto".
export function feature(name) {
  const [, key, value] = name.match(/^([^$]*)\$(.*?)(?:@[^@]*#\w+\/\w+)?$/s) || [];
  return value === undefined || key.endsWith('@str') ? null : {key, value};
}

// The parts of an answer that belong to no column.
const general = ['constant', 'prior', 'trend', 'network'];

// featureName returns what a feature stands for, in the user's words. Several features of a number have the same name.
export function featureName(key) {
  const [, column, measure, of] = key.match(/^(.*)@history\$([^:]*)(?::(.*))?$/s) ?? [];
  if (measure) return `${column}: ${measure.replaceAll('_', ' ')} in ${of ? `the history of ${of}` : 'its history'}`;

  const word = feature(key);
  return word ? `${word.key.replace(/@.*/s, '')}: ${word.value}` : key.replace(/@[^@]*$/, '');
}

// reasonsOf adds up the features that have the same name. The largest part comes first.
export function reasonsOf(features) {
  const sums = new Map();
  for (const {key, value} of features.filter(f => !general.includes(f.key))) {
    const name = featureName(key);
    sums.set(name, (sums.get(name) ?? 0) + value);
  }
  return [...sums].map(([name, value]) => ({name, value})).sort((a, b) => Math.abs(b.value) - Math.abs(a.value));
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
