// The view Model: how often the model is right, which labels it confuses, and its
// latest mistakes. The server answers each example before it learns from it.
import {h, changed} from './draw.js';
import {server, method, evaluation, statuses} from './server.js';
import {baselines, coverage, earnings, popularity, recent, size} from './baselines.js';
import {counts, labelCounts, sinceStart, statusCounts} from './counts.js';
import {curve} from './curve.js';
import {expectVersions} from './follow.js';
import {before, legend, ownVersions, reloads, rollback, shiftTime, sinceReload, versionAt} from './history.js';
import {replacementText} from './identity.js';
import {Loader} from './loader.js';
import {matrix} from './matrix.js';
import {reasonsOf} from './why.js';
import {measured} from './measured.js';
import {skew} from './skew.js';
import {teachings} from './teach.js';
import {thresholds} from './thresholds.js';
import * as anomaly from './anomalies.js';
import * as bandit from './arms.js';
import * as clustering from './clusters.js';
import {clock, first, hundredths, percent, plural, short, textOf, upper, valueText, whole} from './words.js';

const enough = 20; // examples before anything is said

// contents returns the module that shows what this engine has learned, if there is one.
const contents = () => ({anomaly, bandit, clustering})[server.about.service];

export const offered = () => method('get_evaluation') || contents();

let opened = -1; // the time of the mistake whose reasons are shown; negative for the latest one

const loader = new Loader((_, signal) => load(signal));

// load returns the evaluation, the sizes of the model, and what it has learned.
async function load(signal) {
  const facts = {method: server.config.method}, content = await contents()?.load(signal);
  if (!method('get_evaluation')) return {facts, content};

  expectVersions();
  const [data, labels, status] = await Promise.all([evaluation(signal), labelCounts(signal), statuses(signal)]);
  return {data, content, facts: {...facts, ...labels, ...statusCounts(status), file: status[0] && measured(status[0])}};
}

const dot = () => h('span', {class: 'thin'}, '\u2009');

// kinds says for each engine what its figures mean: the headline, the number of
// examples, and a point of the curve.
const kinds = {
  classifier: {
    title: d => [hundredths(recent(d).right / (size(recent(d)) || 1)), dot(), '% right'], count: d => d.examples,
    text: n => `of the last ${whole(n)} tested examples. The server answers each one before it sees the label.`,
    value: p => p.right / p.examples, write: percent, top: 1,
  },
  regression: {
    title: d => `Off by ${short(recent(d).mae)}`, count: d => d.examples,
    text: n => `on average over the last ${whole(n)} tested examples. The server answers each one before it sees the number.`,
    value: p => p.mae, write: short,
  },
  recommender: {
    title: d => `nDCG ${short(recent(d).ndcg)}`, count: d => d.examples,
    text: n => `of the first ten items, for the last ${whole(n)} tested updates. The server recommends before it learns them; 1 is perfect.`,
    value: p => p.ndcg, write: short,
  },
  bandit: {
    title: d => `${short(recent(d).mean_reward)} per choice`, count: d => d.rewards,
    text: n => `is the average of the last ${whole(n)} rewards.`,
    value: p => p.mean_reward, write: short,
  },
};

function lead(title, text, facts, count) {
  return h('div', {class: 'lead'}, h('div', null, h('h1', null, title), h('p', {class: 'sub'}, text)), counts(facts, count));
}

// push shows how much parts of the data spoke for the answer and for the truth.
function push(m, said, was) {
  const reasons = reasonsOf(m.features);
  if (!reasons.length) return null;

  const width = f => ({width: `${100 * Math.abs(f.value / reasons[0].value)}%`});
  const sorted = [...reasons.filter(f => f.value > 0).slice(0, 4), ...reasons.filter(f => f.value < 0).slice(0, 3)];
  const name = f => h('span', {class: 'cut', title: f.name}, f.name), bar = f => h('span', null, h('i', {style: width(f)}));
  return h('ul', {class: 'push'}, h('li', {class: 'h'}, h('span', {class: 'cut'}, was), h('span', {class: 'cut'}, said)),
    sorted.map(f => h('li', null, f.value > 0 ? [name(f), bar(f)] : [bar(f), name(f)])));
}

function mistakes(all) {
  const number = all[0]?.value !== undefined;
  return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Latest mistakes')),
    all.length ? null : h('p', {class: 'dim after'}, server.about.redacted ? 'They need the role read.' : 'None yet.'),
    all.slice(0, 8).map((m, i) => {
      const open = opened < 0 ? i === 0 : m.at === opened, text = textOf(m.data);
      const said = number ? short(m.answer) : m.answer, was = number ? valueText(m.value) : m.label;
      return h('div', {class: 'miss'},
        h('button', {type: 'button', 'aria-expanded': String(open), onclick: () => { opened = open ? 0 : m.at; changed(); }},
          h('span', {class: open ? 'open' : 'cut'}, first(text.trim(), open ? 400 : 120)),
          h('small', null, `said ${said || 'nothing'}, was ${was}`)),
        open && m.features?.length ? push(m, number ? 'made it larger' : `speaks for ${said}`, number ? 'made it smaller' : `speaks for ${was}`) : null);
    }));
}

function drifts(points, version) {
  const found = points.filter(p => p.drifts);
  return found.length ? h('p', {class: 'read changed'}, `The data changed ${found.length === 1 ? 'once' : `${found.length} times`}, most recently at ${clock(found.at(-1).until, false)}: the orange ${found.length === 1 ? 'line' : 'lines'}.`,
    version && rollback(version)) : null;
}

function shifts(at) {
  const version = versionAt(at);
  return at && h('p', {class: 'read changed'}, `The shares of the labels jumped at ${clock(at, false)}: the dashed orange line. The model may now favor one label.`,
    version && rollback(version));
}

export function view() {
  const {value, problem} = loader.get('', [server.activity, teachings()]);
  if (!value) return problem && !server.trouble && [h('h1', null, 'No figures'), h('p', {class: 'sub isbad'}, upper(problem))];
  const {data, facts, content} = value;
  return [skew(), method('get_evaluation') && [quality(data, facts), details(data, facts)], content && contents().view(content, facts)];
}

// isTested reports whether the evaluation has enough answers of the present model.
function isTested(data) {
  if (!data || kinds[server.about.service].count(data) < enough) return false;
  const isPresent = sinceReload(data.curve, reloads().at(-1)).length > 0;
  return isPresent && size(recent(data)) >= enough / 2;
}

// details shows the labels, their thresholds and the mistakes. Only the thresholds are a part of the model, so a loaded
// one has them before it is tested.
function details(data, facts) {
  const ofLabel = facts.learned >= enough && thresholds(facts.examples, data?.labels ?? []);
  if (!isTested(data)) return ofLabel;

  const reload = reloads().at(-1);
  const latest = data.mistakes && mistakes(data.mistakes.filter(m => !reload || m.at > reload.at));
  return data.labels ? h('div', {class: 'split'}, h('div', null, matrix(data), ofLabel), latest) : latest && h('div', null, latest);
}

// quality shows the server's own figures or, until it has enough, those of its model file or version.
function quality(data, facts) {
  const kind = kinds[server.about.service], count = data ? kind.count(data) : 0, {file} = facts, reload = reloads().at(-1);
  if (count < enough && file) return lead(file.title, file.text, facts, count);
  if (kind === kinds.recommender && facts.method !== 'items') return [h('h1', null, 'No figures'), h('p', {class: 'sub'}, 'Only the method items is evaluated.')];
  if (!data) return [h('h1', null, 'No figures'), h('p', {class: 'sub'}, 'The configuration turns evaluation off.')];

  const unit = data.rewards === undefined ? 'example' : 'reward', points = sinceReload(data.curve, reload);
  const shifted = shiftTime(points), drifted = before(points), named = versionAt(shifted) ?? drifted;
  const plot = guess => curve(data, {...kind, versions: ownVersions(), challenger: server.history.challenger, reloads: reloads(), named, guess, unit: `${unit}s`});
  if (reload && !isTested(data)) return [lead(...afterReload(reload), facts, 0), plot(), legend(kind, enough)];

  if (count < enough) {
    const needed = {bandit: 'rewards', recommender: 'tested updates'}[server.about.service] ?? 'tested examples';
    const how = kind === kinds.recommender ? ' Only some updates are tested.' : '';
    return lead('Too early to tell', `Its quality is shown from ${enough} ${needed} on, counted ${sinceStart()}.${how}`, facts, count);
  }
  if (!isTested(data)) {
    return lead('Too early to tell', `The model has learned ${plural(count, unit)} ${sinceStart()}, but has answered too few of them beforehand. Teach it some more.`, facts, 0);
  }

  const picture = plot(recent(data).baselines?.most_frequent_accuracy);
  const isMarked = picture && reload?.at >= data.curve[0].until;
  return [lead(kind.title(data), kind.text(size(recent(data))), {...facts, reloaded: isMarked}, count), baselines(server.about.service, recent(data).baselines, enough),
    coverage(data.last_5000.baselines, enough), kind === kinds.bandit && earnings(data.baselines, enough), popularity(recent(data)), picture, picture && legend(kind, enough),
    isMarked && h('p', {class: 'read changed reloaded'}, `${replacementText(reload)} The black line marks that.`),
    shifts(shifted), drifts(points, drifted),
    file && h('p', {class: 'read'}, `At first: ${file.title}, ${file.text}`)];
}

// afterReload returns the headline and the sentences for a model that has not been tested since it replaced another one.
function afterReload(reload) {
  const {accuracy, mae} = server.history.versions.find(v => v.version === reload.from)?.quality ?? {};
  const earlier = accuracy !== undefined ? `That version was ${percent(accuracy)} right.` : mae !== undefined && `That version was off by ${short(mae)}.`;
  const sentences = [replacementText(reload), earlier, 'New figures follow when it has been tested again.'];
  return [reload.from ? `Back at v${reload.from}` : 'Too early to tell', sentences.filter(Boolean).join(' ')];
}
