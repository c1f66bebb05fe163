// The versions of a model and its challenger, for the view Model.
import {h, changed} from './draw.js';
import {recent, size} from './baselines.js';
import {clusterName} from './server.js';
import {plural} from './words.js';

const often = 5000;   // milliseconds between the requests of an idle page, at first
const rarest = 60000; // and in the end
const letter = 9;     // pixels, at most, of a character in a label
const gap = 8;        // pixels between labels

const none = {versions: [], challenger: null};

// past is what GET /history has answered. Each version also has its time in Unix seconds, as at.
export let past = none;

let asked = 0, asking = false;

addEventListener('resize', changed); // other labels fit then

// recall gets the history. A version can appear long after the last update, so it is also called
// for a model that has been idle for some milliseconds. The pauses then double, up to a minute.
export async function recall(idle) {
  if (asking || idle && Date.now() - asked < Math.max(often, Math.min(idle / 2, rarest))) return;
  [asked, asking] = [Date.now(), true];
  try {
    const answer = await fetch(`history${location.search}`, {signal: AbortSignal.timeout(rarest)});
    const {versions, challenger} = answer.ok ? await answer.json() : none;
    past = {versions: versions.map(v => ({...v, at: Date.parse(v.time) / 1000})), challenger};
  } catch {
    past = none; // the view does without
  }
  asking = false;
  changed();
}

// between returns the examples and the value at which a member of the points reaches a number.
// Points are those of smooth, and the first must not be beyond that number.
function between(points, member, number) {
  const i = points.findLastIndex(p => p[member] <= number), a = points[i], b = points[i + 1];
  const share = b ? (number - a[member]) / (b[member] - a[member]) : 0;
  return [0, 1].map(k => a[k] + share * ((b || a)[k] - a[k]));
}

// beside moves the challenger's points so that they end with the model's, and cuts them off at 0.
export function beside(points, end) {
  const moved = points.map(([examples, value]) => [examples + end - points.at(-1)[0], value]);
  return moved[0]?.[0] < 0 ? [between(moved, 0, 0), ...moved.filter(p => p[0] > 0)] : moved;
}

// place returns the versions that are on the curve, with their examples and value there. Those
// for which there is room get a label and its center: first the named one, then the newest.
export function place(versions, points, named) {
  const width = document.getElementById('view').clientWidth, taken = [];
  const all = versions.filter(v => v.at >= points[0][3]).map(({version, at}) => {
    const [examples, value] = between(points, 3, at);
    return {version, examples, value};
  });
  const rank = v => (v.version === named?.version ? Infinity : v.version);
  for (const v of [...all].sort((a, b) => rank(b) - rank(a))) {
    const label = `v${v.version}`, half = letter * label.length / 2;
    const left = Math.max(half, Math.min(width - half, width * v.examples / points.at(-1)[0]));
    if (taken.every(t => Math.abs(t.left - left) >= t.half + half + gap)) taken.push(Object.assign(v, {label, left, half}));
  }
  return all;
}

// before returns the last version that has none of the examples of the last drift's point.
export const before = curve => versionAt(curve[curve.findLastIndex(p => p.drifts) - 1]?.until);

// versionAt returns the last ancestor of the present model that is not from after a time.
export const versionAt = time => past.versions.findLast(v => v.at <= time && !v.discarded);

// shiftTime returns when the labels' shares last jumped, if they have. The servers of a cluster each notice
// the same jump, so of those within a minute the first counts.
export function shiftTime(curve) {
  const times = curve.map(p => p.label_shift).filter(Boolean).sort((a, b) => a - b);
  return times.find(at => at > times.at(-1) - 60);
}

// target names the model in a command.
function target() {
  const name = clusterName() || location.host;
  return /^[\w.:-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
}

// rollback continues the sentence about a drift with the way back to a version.
export function rollback({version, at}) {
  const time = new Date(at * 1000).toLocaleString('en-GB', {day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit'});
  return [' The last version before that is ', h('b', null, `v${version}`), ` of ${time}. To go back to it:`,
    h('code', null, `jubatus model rollback ${target()} --to ${version}`)];
}

// legend explains the marks. It has the challenger's figure once that has enough examples.
export function legend(kind, enough) {
  const {versions, challenger} = past, examples = challenger?.last_500 && size(recent(challenger));
  const entry = (name, ...text) => h('span', {class: name}, h('i'), text);
  return (challenger || versions.length > 0) && h('p', {class: 'read legend'},
    challenger && [entry('model', 'This model'), entry('challenger', 'Challenger: ',
      examples >= enough ? [h('b', null, kind.title(challenger)), ` over the last ${plural(examples, 'example')}`] : 'too early to tell')],
    versions.length > 0 && entry('kept', `${plural(versions.length, 'version')} kept`));
}
