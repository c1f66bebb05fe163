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

// The names of the numbers that describe the history of an id, given its column and a label or another column.
const histories = {
  count: id => `examples of this ${id}`,
  rate: (id, label) => `share of ${label} for this ${id}`,
  mean: id => `mean target of this ${id}`,
  ratio: (id, column) => `${column}, compared with the usual one of this ${id}`,
};

// originOf returns the column that a feature comes from, and its word or category, if it has one. A number from the
// history of an id counts as a column, whatever period it covers.
function originOf(key) {
  const [, id, measure, of] = key.match(/^(.*?)@history\$([a-z]+)\w*(?::(.*?))?(?:@[a-z]+)?$/s) ?? [];
  if (Object.hasOwn(histories, measure)) return {column: histories[measure](id, of)};

  const word = feature(key);
  return word ? {column: word.key, word: word.value} : {column: key.replace(/@[^@]*$/, '')};
}

// reasonsOf adds up the features of each number, category and word, and names them as the user would. The largest part
// comes first.
export function reasonsOf(features) {
  const parts = features.filter(f => !general.includes(f.key)).map(({key, value}) => ({...originOf(key), value}));
  const columns = Map.groupBy(parts, part => part.column);
  const reasons = [...columns].flatMap(([column, own]) => {
    const words = [...new Set(own.map(part => part.word).filter(Boolean))];
    const byWord = Map.groupBy(own, part => part.word ?? (words.length === 1 ? words[0] : ''));
    const nameOf = word => (word && columns.size > 1 ? `${column}: ${word}` : word || column);
    return [...byWord].map(([word, group]) => ({name: nameOf(word), value: group.reduce((sum, part) => sum + part.value, 0)}));
  });
  return reasons.sort((a, b) => Math.abs(b.value) - Math.abs(a.value));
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
