// Draws how the model has become better.
import {h} from './draw.js';
import {percent, whole} from './words.js';
import {beside, place} from './history.js';

const window = 500; // examples that a point is the average of

// smooth turns successive points into [examples so far, average of the last 500]. At the times in restarts, the model
// was replaced, so no average reaches across them.
export function smooth(points, value, restarts = []) {
  const size = p => p.examples ?? p.rewards, out = points.filter(p => size(p) > 0);
  const hasRestart = i => i > 0 && restarts.some(at => out[i - 1].until <= at && at < out[i].until);
  let from = 0, inside = 0, sum = 0, total = 0;
  return out.map((p, i) => {
    if (hasRestart(i) || hasRestart(i - 1)) [from, inside, sum] = [i, 0, 0]; // a point can have examples of both models
    total += size(p);
    inside += size(p);
    sum += size(p) * value(p);
    while (from < i && inside - size(out[from]) >= window) {
      inside -= size(out[from]);
      sum -= size(out[from]) * value(out[from]);
      from++;
    }
    return [total, sum / inside, p.drifts > 0, p.until, p.label_shift > 0];
  });
}

// answered returns the curve of an evaluation without the first examples, which came while a classifier was empty. The
// headline does not count them as mistakes either.
export function answered({curve: points, baselines}) {
  let left = baselines?.unanswered ?? 0;
  return points.map(p => {
    if (!left || p.right === undefined) return p;
    const skipped = Math.min(left, p.examples - p.right);
    left = p.right > 0 ? 0 : left - skipped;
    return {...p, examples: p.examples - skipped};
  });
}

// round returns the next number such as 10, 20 or 50.
function round(x) {
  const power = 10 ** Math.floor(Math.log10(x));
  return power * ([1, 2, 5].find(n => n * power >= x) || 10);
}

// steps returns round numbers from 0 to a maximum, about six.
function steps(max) {
  const step = round(max / 6);
  const all = [];
  for (let v = 0; v <= max * 0.96; v += step) all.push(v);
  return all;
}

export function curve(data, {value, write, top, guess, unit, versions, named, challenger, reloads}) {
  const points = smooth(answered(data), value, reloads.map(r => r.at)), last = points.at(-1);
  if (points.length < 2) return null;
  const other = beside(smooth(challenger ? answered(challenger) : [], value), last[0]), kept = place(versions, points, named);
  const high = top || round(Math.max(...[...points, ...other].map(p => p[1])) || 1);
  const x = n => 1000 * n / last[0], y = v => 100 * (1 - Math.max(0, Math.min(high, v)) / high);
  const at = (v, text, offset = -20) => h('span', {style: {right: 0, top: `calc(${y(v)}% + ${offset}px)`}}, text);
  const isCrowded = v => [high, high / 2].some(line => y(v) >= y(line) && y(v) - y(line) < 12); // by the label of that line
  const hidesMiddle = y(guess) < 50 && y(guess) > 38;
  const path = list => list.map((p, i) => `${i ? 'L' : 'M'}${x(p[0]).toFixed(1)} ${y(p[1]).toFixed(2)}`).join('');
  const lines = marked => points.filter(marked).map(p => `M${x(p[0]).toFixed(1)} 0V100`).join('');
  const reloaded = reloads.map(r => points.findLast(p => p[3] <= r.at));
  const marks = steps(last[0]), label = `From ${write(points[0][1])} at the start to ${write(last[1])} now`;
  const labeled = kept.filter(v => v.label), spot = v => `M${x(v.examples).toFixed(1)} ${y(v.value).toFixed(2)}`;
  return h('div', {class: kept.length ? 'plot marked' : 'plot', role: 'img', 'aria-label': [label, ...labeled.map(v => `version ${v.version} at ${write(v.value)}`)].join(', ')},
    h('svg', {viewBox: '0 0 1000 100', preserveAspectRatio: 'none'},
      h('path', {class: 'grid', d: 'M0 0H1000M0 50H1000M0 100H1000'}),
      h('path', {class: 'guess', d: guess ? `M0 ${y(guess)}H1000` : ''}),
      h('path', {class: 'drift', d: lines(p => p[2])}), h('path', {class: 'shift', d: lines(p => p[4])}),
      h('path', {class: 'reload', d: lines(p => reloaded.includes(p))}),
      h('path', {class: 'stem', d: labeled.map(v => `${spot(v)}V-11`).join('')}),
      h('path', {class: 'curve', d: path(points)}), h('path', {class: 'challenger', d: path(other)}),
      h('path', {class: 'end', d: `M1000 ${y(last[1])}h0`}), h('path', {class: 'kept', d: kept.map(v => `${spot(v)}h0`).join('')})),
    at(high, write(high)), !hidesMiddle && at(high / 2, write(high / 2)),
    guess ? at(guess, `always the most frequent label: ${percent(guess)}`, isCrowded(guess) ? 4 : -20) : null,
    marks.map((v, i) => h('span', {class: i % 2 ? 'odd' : '', style: {left: `${x(v) / 10}%`, top: 'calc(100% + 8px)'}}, v ? whole(v) : `0 ${unit}`)),
    labeled.map(v => h('span', {class: v.version === named?.version ? 'version named' : 'version', style: {left: `${v.left}px`}}, v.label)));
}
