// Keeps what server.js knows true while the page is visible.
//
// The cluster's events and the failures of calls only show that something may have happened. A check then asks the
// process and the model who they are. Its result decides what the page says, and which answers are outdated.
import {changed} from './draw.js';
import {identify, news, subjectOf} from './identity.js';
import {allowRequests, Failure, readEvents, request} from './request.js';
import {isExcluded, mayCallDeadServer, noHistory, path, server} from './server.js';

/**
 * @typedef {{type: string, name: string, ensemble: unknown, processes: any[], rounds: any[], log: any[]}} View an event of GET /cluster
 * @typedef {{about: any, cluster?: View, config?: string, history?: import('./server.js').History}} Description
 */

// All of these are milliseconds.
const patience = 3000;      // without an event, until the process counts as lost
const reconnection = 10000; // without an event, until the stream is replaced
const soon = 1000;          // between attempts, and until the check after a change
const rarest = 60000;       // between checks while nothing happens
const often = 5000;         // between two reports of activity, at least
const settle = 2000;        // until the model's figures have all that it has learned

const keep = {samples: 180, rounds: 180, log: 2000};

/** @type {Failure | null} */
let failure = null; // of the latest check
let heard = 0;      // when the latest event arrived
let connected = 0;  // when the stream was last replaced
/** @type {import('./identity.js').Identity | null} */
let first = null;   // the model of which the user knows
/** @type {import('./identity.js').Identity | null} */
let latest = null;

const checking = {due: 0, pause: soon, started: 0, finished: 0, running: 0};
const learning = {state: '', changed: 0, reported: 0, due: 0};
let servers = ''; // what the latest event has said about the identity of each
/** @type {AbortController | undefined} */
let stream;

// start follows the model for as long as the page is open.
export function start() {
  document.addEventListener('visibilitychange', show);
  addEventListener('pagehide', () => stream?.abort());
  setInterval(tick, soon / 4);
  show();
}

// suspect asks for a check, because something may have changed. Further ones follow at growing intervals, because the
// model's history can lag behind.
export function suspect() {
  checking.pause = soon;
  checking.due = Math.min(checking.due, Date.now());
}

// expectVersions asks for a check, because the model has learned. It may get a version for that some time later.
export function expectVersions() {
  checking.pause = Math.min(checking.pause, often);
  checking.due = Math.min(checking.due, Date.now());
}

// dismissNews makes the present model the one of which the user knows.
export function dismissNews() {
  first = latest;
  server.news = [];
  changed();
}

// check finds out which model answers now, or why none does.
export async function check() {
  const turn = ++checking.started;
  checking.due = Infinity;
  checking.running++;
  /** @type {{found?: Description, error?: any}} */
  const outcome = await describe().then(found => ({found}), error => ({error}));
  checking.running--;
  if (turn < checking.finished) return; // a later check has overtaken this one
  checking.finished = turn;

  if (outcome.error) reject(outcome.error);
  else accept(outcome.found);

  checking.due = Math.min(checking.due, Date.now() + (failure ? soon : checking.pause));
  checking.pause = Math.min(2 * checking.pause, rarest);
  report();
  changed();
}

// show begins or ends the requests. Nothing runs while the page is hidden.
function show() {
  heard = Date.now();
  allowRequests();
  reconnect();
  if (!document.hidden) check();
}

// listen reads the cluster's events, and connects again until it is aborted.
async function listen() {
  const {signal} = stream = new AbortController();
  connected = Date.now();
  while (!signal.aborted) {
    let isFirst = true;
    await readEvents(`cluster${location.search}`, signal, event => {
      receive(isFirst ? event : merge(server.cluster, event));
      isFirst = false;
    }).catch(() => {}); // the check finds the reason
    if (signal.aborted) return;

    suspect();
    await new Promise(resolve => { setTimeout(resolve, soon); });
  }
}

/**
 * receive takes the present state of the cluster.
 * @param {View} cluster
 */
function receive(cluster) {
  if (isExcluded()) return;
  heard = Date.now();
  server.cluster = cluster;

  const own = cluster.processes.filter(p => p.kind === 'server');
  const present = String([cluster.type, cluster.name, own.map(p => [p.addr, p.since, p.active, p.epoch])]);
  if (present !== servers) suspect();
  servers = present;

  const state = String([own.map(p => [p.addr, p.state, p.version, p.unshared]), server.about && mayCallDeadServer()]);
  if (state !== learning.state) learning.changed = heard;
  learning.state = state;

  tick();
  changed();
}

// tick does what is due.
function tick() {
  if (document.hidden) return;

  const now = Date.now();
  if (now >= checking.due && !checking.running) check();
  const isStuck = now - Math.max(heard, connected) > reconnection; // without an error, as after a change of the network
  if (isStuck && !failure) reconnect();

  const unreported = learning.reported <= learning.changed + settle;
  if (unreported && now >= learning.due) {
    Object.assign(learning, {reported: now, due: now + often});
    server.activity++;
    changed();
  }
  report();
}

// reconnect replaces the stream, and so gets a complete view again.
function reconnect() {
  stream?.abort();
  if (!document.hidden) listen();
}

// report sets the trouble: the failure of the latest check, or the silence of the process.
function report() {
  const isSilent = Date.now() - heard > patience;
  const cause = failure ?? (isSilent ? new Failure('lost', '') : null);
  const before = server.trouble;
  if (cause?.kind === before?.kind && cause?.message === before?.message) return;

  const since = cause?.kind === before?.kind ? before.since : heard / 1000;
  server.trouble = cause && {kind: cause.kind, message: cause.message, since};
  changed();
}

/**
 * describe asks the process about itself and, if it has a model, asks that.
 * @returns {Promise<Description>}
 */
async function describe() {
  const about = JSON.parse((await request(`./${location.search}`, {headers: {Accept: 'application/json'}})).text);
  server.about ??= about; // so that Cluster can show why the model does not answer

  const {cluster} = server;
  const hasModel = about.service && cluster?.type === about.service && (about.kind !== 'proxy' || cluster.name);
  if (!hasModel) {
    if (new URLSearchParams(location.search).get('name')) await readHistory(); // which fails if that model is gone
    return {about};
  }

  const history = await readHistory();
  const config = await request(`.${path('get_config', about)}`, {method: 'POST'});
  return {about, cluster, config: JSON.parse(config.text), history};
}

/** @returns {Promise<import('./server.js').History>} */
async function readHistory() {
  const {versions, replacements, challenger} = JSON.parse((await request(`history${location.search}`)).text);
  const dated = entry => ({...entry, at: Date.parse(entry.time) / 1000});
  return {versions: versions.map(dated), replacements: replacements.map(dated), challenger};
}

/**
 * accept takes the result of a successful check.
 * @param {Description} description
 */
function accept({about, cluster, config, history}) {
  const wasAway = failure !== null;
  if (wasAway) {
    heard = Date.now(); // the stream needs a moment to return
    servers = ''; // so that its first event causes another check
    reconnect();
  }
  failure = null;
  server.about = about;
  server.checks++;
  if (config === undefined) {
    server.config = null;
    return;
  }

  const identity = identify(cluster, config, history);
  if (latest && subjectOf(identity) !== subjectOf(latest)) server.subject++;
  if (wasAway || !server.config || JSON.stringify(identity) !== JSON.stringify(latest)) outdateAnswers();
  first ??= identity;
  latest = identity;
  Object.assign(server, {config: JSON.parse(config), history, news: news(first, latest)});
}

// outdateAnswers makes the views ask again. They do so twice, because the process keeps an evaluation for a second.
function outdateAnswers() {
  const now = Date.now();
  server.generation++;
  Object.assign(learning, {changed: now, due: now + settle});
}

/**
 * reject takes the error of a check.
 * @param {Failure} error
 */
function reject(error) {
  const kind = error.kind === 'refused' ? 'down' : error.kind ?? 'down';
  failure = new Failure(kind, error.message);
  report();
  if (kind === 'token') stream.abort();

  const hasData = server.cluster !== null;
  if (isExcluded() && hasData) {
    Object.assign(server, {cluster: null, config: null, history: noHistory, news: []});
    server.subject++;
  }
}

/**
 * merge adds the new samples, rounds and log lines of an event to the earlier ones.
 * @param {View | null} old
 * @param {View} next
 * @returns {View}
 */
export function merge(old, next) {
  if (!old) return next;
  const add = (name, a = [], b = []) => a.concat(b).slice(-keep[name]);
  const before = new Map(old.processes.map(p => [p.addr, p]));
  return {
    ...next,
    rounds: add('rounds', old.rounds, next.rounds),
    log: add('log', old.log, next.log),
    processes: next.processes.map(p => ({...p, samples: add('samples', before.get(p.addr)?.samples, p.samples)})),
  };
}
