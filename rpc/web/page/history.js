// The versions of a model, its replacements and its challenger, for the view Model.
import {h, changed} from './draw.js';
import {recent, size} from './baselines.js';
import {clusterName, server} from './server.js';
import {moment, plural} from './words.js';

const letter = 9; // pixels, at most, of a character in a label
const gap = 8;    // pixels between labels

addEventListener('resize', changed); // other labels fit then

// promotionTime returns since when the present servers answer for the model, or 0 if they always have.
const promotionTime = () => server.history.replacements.findLast(r => r.cause === 'promote')?.at ?? 0;

// reloads returns the replacements that the running servers have gone through. Their evaluation continues across these.
export function reloads() {
  const started = Math.min(...server.cluster.processes.filter(p => p.kind === 'server' && p.state === 'up').map(p => p.since));
  return server.history.replacements.filter(r => r.cause && r.at > Math.max(started, promotionTime()));
}

// ownVersions returns those of the servers that answer now.
export const ownVersions = () => server.history.versions.filter(v => v.at > promotionTime());

// sinceReload returns the points of a curve that have only examples of the present model, and the one before them.
export function sinceReload(curve, reload) {
  if (!reload) return curve;
  const last = curve.findIndex(p => p.until > reload.at); // which may have examples of the model before
  return last < 0 ? [] : [{until: curve[last].until}, ...curve.slice(last + 1)];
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
export const versionAt = time => server.history.versions.findLast(v => v.at <= time && !v.discarded);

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
  return [' The last version before that is ', h('b', null, `v${version}`), ` of ${moment(at)}. To go back to it, without the examples since:`,
    h('code', null, `jubatus model rollback ${target()} --to ${version}`)];
}

// legend explains the marks. It has the challenger's figure once that has enough examples.
export function legend(kind, enough) {
  const {versions, challenger} = server.history, examples = challenger?.last_500 && size(recent(challenger));
  const entry = (name, ...text) => h('span', {class: name}, h('i'), text);
  return (challenger || versions.length > 0) && h('p', {class: 'read legend'},
    challenger && [entry('model', 'This model'), entry('challenger', 'Challenger: ',
      examples >= enough ? [h('b', null, kind.title(challenger)), ` over the last ${plural(examples, 'example')}`] : 'too early to tell')],
    versions.length > 0 && entry('kept', `${plural(versions.length, 'version')} kept`));
}
