// The process that serves this page: what it can do, calls to it, and what it
// reports about its cluster.
import {changed} from './draw.js';

export const server = {
  about: null,   // what GET / answers
  cluster: null, // what GET /cluster answers, with all that has arrived since
  lost: 0,       // since when the process does not answer, in Unix seconds; 0 if it does
};

const keep = {samples: 180, rounds: 180, log: 2000};
const patience = 3; // seconds without an event

export const method = name => server.about?.methods.find(m => m.name === name);

// clusterName is the name that calls have to give.
export const clusterName = () => server.cluster?.name || server.about?.cluster || '';

export const path = name => method(name).path.replace('NAME', (shared() ? `${server.about.service}/` : '') + encodeURIComponent(clusterName()));

// shared reports whether a gateway has several models with this one's name.
const shared = () => server.about.models?.filter(m => m.name === clusterName()).length > 1;

// call calls a method with its JSON body and returns the text of the result. The
// server's own text is the message of the error.
export async function call(name, body, signal) {
  // Views repeat their calls, and each refusal would be audited.
  if (server.about.redacted && !method(name).query) throw new Error(`${name} needs the role ${method(name).role}`);
  const answer = await fetch(`.${path(name)}`, {method: 'POST', body: body === undefined ? undefined : JSON.stringify(body), signal});
  const text = await answer.text();
  if (!answer.ok) {
    let message = text;
    try { message = JSON.parse(text).error.message; } catch { /* not from the server itself */ }
    throw new Error(message);
  }
  return text;
}

export const ask = async (name, body, signal) => JSON.parse(await call(name, body, signal));

let tag = '';

// evaluation returns the answer of GET /evaluation, or undefined if it has not
// changed since the last time.
export async function evaluation(again) {
  const answer = await fetch(`evaluation${location.search}`, {headers: tag && !again ? {'If-None-Match': tag} : {}});
  if (answer.status === 304) return undefined;
  if (!answer.ok) throw new Error((await answer.json()).error.message);
  tag = answer.headers.get('ETag') || '';
  return answer.json();
}

async function describe() {
  const answer = await fetch(`./${location.search}`, {headers: {Accept: 'application/json'}});
  server.about = await answer.json();
}

// start gets the description, and then the cluster's events while the page is
// visible.
export async function start() {
  let source = null, heard = 0, fresh = true, again, watch;
  const now = () => Date.now() / 1000;
  const lose = () => { if (!server.lost) { server.lost = heard || now(); changed(); } };
  const close = () => { clearTimeout(again); source?.close(); source = null; };
  const open = () => {
    close();
    source = new EventSource(`cluster${location.search}`);
    source.onopen = () => { fresh = true; };
    source.onmessage = e => {
      heard = now();
      if (server.lost) describe().then(changed, () => {});
      server.lost = 0;
      server.cluster = fresh ? JSON.parse(e.data) : merge(server.cluster, JSON.parse(e.data));
      fresh = false;
      changed();
    };
    source.onerror = () => {
      lose();
      close();
      again = setTimeout(open, 1000);
    };
  };
  const show = () => { // nothing runs while the page is hidden
    clearInterval(watch);
    if (document.hidden) return close();
    heard = now();
    watch = setInterval(() => { if (now() - heard > patience) lose(); }, 1000);
    open();
  };
  document.addEventListener('visibilitychange', show);
  addEventListener('pagehide', close);
  show();
  while (!server.about) {
    try {
      await describe();
    } catch {
      lose();
      await new Promise(done => { setTimeout(done, 1000); });
    }
  }
  changed();
}

// merge adds the new samples, rounds and log lines of an event to the earlier ones.
export function merge(old, next) {
  const add = (name, a = [], b = []) => a.concat(b).slice(-keep[name]);
  const before = new Map(old.processes.map(p => [p.addr, p]));
  return {
    ...next,
    rounds: add('rounds', old.rounds, next.rounds),
    log: add('log', old.log, next.log),
    processes: next.processes.map(p => ({...p, samples: add('samples', before.get(p.addr)?.samples, p.samples)})),
  };
}
