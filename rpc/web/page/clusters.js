// The view Model of a clustering: its points, by the two numbers or times that separate the clusters best.
import {h} from './draw.js';
import {ask, askOr} from './server.js';
import {first, percent, plural, valueText} from './words.js';

const most = 2000; // points in the picture
const sum = (list, value) => list.reduce((total, one) => total + value(one), 0);
const has = (member, key) => typeof member.point[key] === 'number';

// numbers converts the strings of a point that are numbers or times, and adds the keys of these to a set.
function numbers(point, times) {
  for (const [key, text] of Object.entries(point)) {
    if (/^\d{4}-\d\d-\d\d/.test(text)) {
      const time = Date.parse(text.replace(' ', 'T').replace(/T[\d:.]+$/, '$&Z'));
      if (Number.isFinite(time) && times.add(key)) point[key] = time;
    } else if (/^-?\d+\.\d+$/.test(text)) point[key] = Number(text);
  }
}

const written = (a, x) => (a.time ? new Date(x).toISOString().slice(0, 16).replace('T', ' ') : valueText(Number.isInteger(x) || Math.abs(x) >= 1000 ? Math.round(x) : Number(x.toPrecision(3))));

function mean(members, key) {
  const known = members.filter(m => has(m, key));
  return sum(known, m => m.weight * m.point[key]) / sum(known, m => m.weight);
}

// axis returns the range of a key, and the share of its variance that lies between clusters.
function axis(clusters, key) {
  const all = clusters.flat().filter(m => has(m, key)), values = all.map(m => m.point[key]), middle = mean(all, key);
  const between = sum(clusters, c => sum(c, m => (has(m, key) ? m.weight : 0)) * (mean(c, key) - middle) ** 2 || 0);
  return {key, low: Math.min(...values), high: Math.max(...values), share: between / sum(all, m => m.weight * (m.point[key] - middle) ** 2)};
}

export async function load(signal) {
  const clusters = await ask('get_revision', undefined, signal) ? await ask('get_core_members', undefined, signal) : [];
  const step = Math.ceil(sum(clusters, c => c.length) / most), sample = clusters.map(c => c.filter((_, i) => i % step === 0));
  const times = new Set();
  for (const m of sample.flat()) numbers(m.point, times);
  const keys = [...new Set(sample.flat().flatMap(m => Object.keys(m.point)))].slice(0, 1000);
  const all = keys.map(key => ({...axis(sample, key), time: times.has(key)})).filter(a => a.high > a.low).sort((a, b) => b.share - a.share);
  const axes = all.slice(0, 2), centers = clusters.length ? await askOr([], 'get_k_center', undefined, signal) : []; // dbscan has none
  const words = i => Object.entries(centers[i] || {}).filter(([key, value]) => typeof value === 'string' && centers.some(c => c[key] !== value));
  /** @type {(i: number) => any[][]} */
  const means = i => all.filter((a, j) => j < 2 || a.share > 0.1).map(a => [a, mean(sample[i], a.key)]).filter(([, x]) => Number.isFinite(x));
  const text = i => [...means(i).slice(0, 20).map(([a, x]) => [a.key, written(a, x)]), ...words(i)].map(([key, x]) => `${first(key, 40)}: ${first(x, 100)}`).join(', ');
  return {axes, clusters: clusters.map((c, i) => ({text: text(i), weight: sum(c, m => m.weight), means: axes.map(a => mean(sample[i], a.key)), sample: sample[i]}))};
}

const colour = i => ({'--hue': String(225 + 137 * i)});

// picture draws the points. With one axis, each cluster has a line of its own.
function picture({axes, clusters}) {
  const along = (a, value) => 3 + 94 * (value - a.low) / (a.high - a.low), [x, y] = axes;
  const place = ([u, v], i) => [along(x, u), y ? 100 - along(y, v) : 100 * (i + 0.5) / clusters.length];
  const dots = (c, i) => c.sample.filter(m => axes.every(a => has(m, a.key))).map(m => `M${place(axes.map(a => m.point[a.key]), i).map(n => n.toFixed(1))}h0`);
  const range = a => `${first(a.key, 40)}: ${written(a, a.low)} to ${written(a, a.high)}`;
  return h('div', {class: 'plot dots', role: 'img', 'aria-label': `The clusters by ${axes.map(a => a.key).join(' and ')}`},
    h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none'}, h('path', {class: 'grid', d: 'M0 0V100H100'}),
      clusters.map((c, i) => h('path', {class: 'points', style: colour(i), d: dots(c, i).join('')}))),
    clusters.map((c, i) => c.means.every(Number.isFinite) && h('b', {style: {left: `${place(c.means, i)[0]}%`, top: `${place(c.means, i)[1]}%`}}, String(i))),
    y && h('span', {style: {top: '-24px'}}, `↑ ${range(y)}`), h('span', {style: {right: 0, top: 'calc(100% + 8px)'}}, `${range(x)} →`));
}

export function view(found) {
  const {axes, clusters} = found, total = sum(clusters, c => c.weight);
  if (!total) return [h('h1', null, 'No clusters yet'), h('p', {class: 'sub'}, 'The server finds them when it has enough points.')];
  return [h('h1', null, plural(clusters.length, 'cluster')),
    h('p', {class: 'sub'}, axes.length ? 'By the numbers that separate them best.' : 'Their points have no numbers to draw.'), axes.length > 0 && picture(found),
    h('ul', {class: 'rows next'}, clusters.map((c, i) => h('li', null, h('b', null, h('i', {class: 'dot', style: colour(i)}), String(i)),
      h('span', null, c.text),
      h('span', {class: 'dim r'}, `${percent(c.weight / total)} of the points`))))];
}
