// The view Model: how often the model is right, which labels it confuses, and its
// latest mistakes. The server answers each example before it learns from it.
import {h, changed} from './draw.js';
import {server, method, ask, evaluation} from './server.js';
import {baselines, earnings, popularity, recent, size} from './baselines.js';
import {counts, labelCounts, sinceStart, statusCounts} from './counts.js';
import {curve} from './curve.js';
import {past, recall, before, shiftTime, versionAt, rollback, legend} from './history.js';
import {matrix} from './matrix.js';
import {feature} from './why.js';
import {measured} from './measured.js';
import {skew} from './skew.js';
import * as anomaly from './anomalies.js';
import * as bandit from './arms.js';
import * as clustering from './clusters.js';
import {clock, first, percent, plural, short, textOf, whole} from './words.js';

const every = 5000;  // milliseconds between requests, at least
const settle = 2000; // until the server's answer has all that was learned
const session = 15;  // seconds for which a dead server may stay registered
const enough = 20;   // examples before anything is said

// contents returns the module that shows what this engine has learned, if there is one.
const contents = () => ({anomaly, bandit, clustering})[server.about.service];

export const offered = () => method('get_evaluation') || contents();

let data, content, facts = {}, problem = '', opened = -1;
let state = '', learned = 0, asked = 0;

// refresh asks again if the servers have learned something since. It is called with
// every event of the cluster, so that a page costs little while nothing happens.
async function refresh() {
  const now = Date.now(), next = String(server.cluster?.processes.map(p => [p.addr, p.state, p.version, p.unshared])) + mayFail();
  if (next !== state) [state, learned] = [next, now];
  if (server.lost || now - asked < every) return;
  const idle = asked > learned + settle;
  if (method('get_evaluation')) recall(idle ? now - learned : 0);
  if (idle) return;
  asked = now;
  try {
    content = await contents()?.load();
    const next = await evaluation(data === undefined);
    if (next !== undefined) data = next;
    problem = '';
    await countModel();
  } catch (e) {
    [problem, learned] = [e.message, now]; // try again
  }
  changed();
}

// describe gets what does not change, or not often.
async function describe() {
  facts = {...facts, method: JSON.parse(await ask('get_config')).method};
  changed();
}

// mayFail reports whether a proxy may still call a server that has died. It then refuses get_status.
function mayFail() {
  const {now, processes} = server.cluster ?? {processes: []};
  return server.about.kind === 'proxy' && processes.some(p => p.kind === 'server' && p.state === 'away' && now - p.since < session);
}

// countModel gets the sizes of the model.
async function countModel() {
  if (!method('get_evaluation')) return;
  const labels = await labelCounts();
  facts = {...facts, ...labels};
  if (mayFail()) return;
  const status = Object.values(await ask('get_status'));
  facts = {...facts, ...statusCounts(status), file: measured(status[0])};
}

export function enter() {
  asked = 0;
  describe().catch(() => {}); // the view does without
}

const dot = () => h('span', {class: 'thin'}, '\u2009');

// kinds says for each engine what its figures mean: the headline, the number of
// examples, and a point of the curve.
const kinds = {
  classifier: {
    title: d => [`${Math.round(100 * recent(d).right / (size(recent(d)) || 1))}`, dot(), '% right'], count: d => d.examples,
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

function lead(title, text, count) {
  return h('div', {class: 'lead'}, h('div', null, h('h1', null, title), h('p', {class: 'sub'}, text)), counts(facts, count));
}

// push shows how much parts of the data spoke for the answer and for the truth.
function push(m, said, was) {
  const top = Math.max(...m.features.map(f => Math.abs(f.value))), width = f => ({width: `${100 * Math.abs(f.value) / top}%`});
  const sorted = [...m.features.filter(f => f.value > 0).slice(0, 4), ...m.features.filter(f => f.value < 0).slice(0, 3)];
  const name = f => h('span', {class: 'cut'}, feature(f.key)?.value || f.key.replace(/@.*/, '')), bar = f => h('span', null, h('i', {style: width(f)}));
  return h('ul', {class: 'push'}, h('li', {class: 'h'}, h('span', {class: 'cut'}, was), h('span', {class: 'cut'}, said)),
    sorted.map(f => h('li', null, f.value > 0 ? [name(f), bar(f)] : [bar(f), name(f)])));
}

function mistakes() {
  const number = data.mistakes[0]?.value !== undefined;
  return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Latest mistakes')),
    data.mistakes.length ? null : h('p', {class: 'dim after'}, server.about.redacted ? 'They need the role read.' : 'None yet.'),
    data.mistakes.slice(0, 8).map((m, i) => {
      const open = opened < 0 ? i === 0 : m.at === opened, text = textOf(m.data);
      const said = number ? short(m.answer) : m.answer, was = number ? short(m.value) : m.label;
      return h('div', {class: 'miss'},
        h('button', {type: 'button', 'aria-expanded': String(open), onclick: () => { opened = open ? 0 : m.at; changed(); }},
          h('span', {class: open ? 'open' : 'cut'}, first(text.trim(), open ? 400 : 120)),
          h('small', null, `said ${said || 'nothing'}, was ${was}`)),
        open && m.features?.length ? push(m, number ? 'made it larger' : `speaks for ${said}`, number ? 'made it smaller' : `speaks for ${was}`) : null);
    }));
}

function drifts(version) {
  const found = data.curve.filter(p => p.drifts);
  return found.length ? h('p', {class: 'read changed'}, `The data changed ${found.length === 1 ? 'once' : `${found.length} times`}, most recently at ${clock(found.at(-1).until, false)}: the orange ${found.length === 1 ? 'line' : 'lines'}.`,
    version && rollback(version)) : null;
}

function shifts(at) {
  const version = versionAt(at);
  return at && h('p', {class: 'read changed'}, `The shares of the labels jumped at ${clock(at, false)}: the dashed orange line. The model may now favor one label.`,
    version && rollback(version));
}

export function view() {
  refresh();
  if (data === undefined) return problem && [h('h1', null, 'No figures'), h('p', {class: 'sub isbad'}, problem)];
  return [skew(), method('get_evaluation') && quality(), content && facts.method && contents().view(content, facts)];
}

// quality shows the server's own figures or, until it has enough, those of its model file.
function quality() {
  const kind = kinds[server.about.service], count = data ? kind.count(data) : 0, {file} = facts;
  if (count < enough && file) return lead(file.title, file.text, count);
  if (kind === kinds.recommender && facts.method && facts.method !== 'items') return [h('h1', null, 'No figures'), h('p', {class: 'sub'}, 'Only the method items is evaluated.')];
  if (!data) return [h('h1', null, 'No figures'), h('p', {class: 'sub'}, 'The configuration turns evaluation off.')];
  const unit = data.rewards === undefined ? 'example' : 'reward';
  if (count < enough) {
    const needed = {bandit: 'rewards', recommender: 'tested updates'}[server.about.service] ?? 'tested examples';
    const how = kind === kinds.recommender ? ' Only some updates are tested.' : '';
    return lead('Too early to tell', `Its quality is shown from ${enough} ${needed} on, counted ${sinceStart()}.${how}`, count);
  }
  if (size(recent(data)) < enough / 2) {
    return lead('Too early to tell', `The model has learned ${plural(count, unit)} ${sinceStart()}, but has answered too few of them beforehand. Teach it some more.`, 0);
  }
  const shifted = shiftTime(data.curve), drifted = before(data.curve), named = versionAt(shifted) ?? drifted;
  const plot = curve(data.curve, {...kind, ...past, named, guess: recent(data).baselines?.most_frequent_accuracy, unit: `${unit}s`});
  return [lead(kind.title(data), kind.text(size(recent(data))), count), baselines(server.about.service, recent(data).baselines, enough),
    kind === kinds.bandit && earnings(data.baselines, enough),
    popularity(recent(data)), plot, plot && legend(kind, enough), shifts(shifted), drifts(drifted),
    file && h('p', {class: 'read'}, `At first: ${file.title}, ${file.text}`),
    data.labels || data.mistakes ? h('div', {class: data.labels ? 'split' : ''}, data.labels && matrix(data), data.mistakes && mistakes()) : null];
}
