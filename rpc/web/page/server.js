// What the page knows of the process that serves it and of the model that it shows, and calls to that model.
// Only follow.js changes this knowledge.
import {Failure, request} from './request.js';

/**
 * @typedef {{version: number, at: number, discarded?: boolean, quality?: Record<string, number>}} Version
 * @typedef {{at: number, cause?: string, from?: number, model?: string, epoch: number}} Replacement
 * @typedef {{versions: Version[], replacements: Replacement[], challenger: any}} History
 * @typedef {{kind: import('./request.js').Kind, message: string, since: number}} Trouble
 */

/** @type {History} */
export const noHistory = {versions: [], replacements: [], challenger: null};

export const server = {
  about: null,   // what GET / answers
  cluster: null, // what GET /cluster answers, with all that has arrived since
  config: null,  // of the model, once it has answered
  history: noHistory,

  /** @type {Trouble | null} */
  trouble: null, // why the model cannot be asked
  /** @type {string[]} */
  news: [], // what has happened to the model since the page was opened

  // These numbers grow when something becomes outdated.
  subject: 0,    // all that was typed, because it was meant for another model or another user
  generation: 0, // all answers, because the model was replaced or was away
  activity: 0,   // the figures, because the model has learned
  checks: 0,     // temporary failures, because the model has answered since
};

// isExcluded reports whether the page may show nothing of its model.
export const isExcluded = () => server.trouble?.kind === 'gone' || server.trouble?.kind === 'token';

/**
 * forSubject returns a function that returns the state of a view. That state is made again for another model.
 * @template T
 * @param {() => T} make
 * @returns {() => T}
 */
export function forSubject(make) {
  let subject = -1, state;
  return () => {
    if (subject !== server.subject) [subject, state] = [server.subject, make()];
    return state;
  };
}

/** @param {string} name */
export const method = name => server.about?.methods.find(m => m.name === name);

const roles = ['query', 'read', 'write', 'admin', 'node'];

/**
 * neededRole returns the lowest role that may call a method.
 * @param {string} name
 * @returns {string}
 */
export const neededRole = name => (method(name).query ? 'query' : method(name).role);

/** @param {string} name */
export const mayCall = name => roles.indexOf(server.about.role) >= roles.indexOf(neededRole(name));

/**
 * changesModel reports whether a method leaves anything behind. predict needs no role write, but the model keeps its
 * datum, and may learn it with a default label.
 * @param {string} name
 */
export const changesModel = name => method(name).role !== 'read' || name === 'predict';

// clusterName is the name that calls have to give.
export const clusterName = () => server.cluster?.name || server.about?.cluster || '';

/**
 * path returns that of a method, for the process that GET / has described.
 * @param {string} name
 * @returns {string}
 */
export function path(name, about = server.about) {
  const namesakes = about.models?.filter(m => m.name === clusterName()) ?? [];
  const type = namesakes.length > 1 ? `${about.service}/` : '';
  return about.methods.find(m => m.name === name).path.replace('NAME', type + encodeURIComponent(clusterName()));
}

/**
 * post calls any method, and returns the text of the result.
 * @param {string} name
 * @param {unknown} body
 * @param {RequestInit} options
 */
export async function post(name, body, options) {
  // Views repeat their calls, and each refusal would be audited.
  if (!mayCall(name)) throw new Failure('refused', `${name} needs the role ${neededRole(name)}`);
  const answer = await request(`.${path(name)}`, {...options, method: 'POST', body: JSON.stringify(body)});
  return answer.text;
}

/**
 * askForText calls a method that leaves the model as it is, and returns the text of the result.
 * @param {string} name
 * @param {unknown} [body]
 * @param {AbortSignal} [signal]
 */
export async function askForText(name, body, signal) {
  if (changesModel(name)) throw new Error(`${name} changes the model, so only Teach may call it`);
  return post(name, body, {signal});
}

/**
 * ask is like askForText, and returns the result.
 * @param {string} name
 * @param {unknown} [body]
 * @param {AbortSignal} [signal]
 */
export const ask = async (name, body, signal) => JSON.parse(await askForText(name, body, signal));

/**
 * askOr is like ask for something that a view can do without. It returns a fallback if the service lacks the method,
 * or refuses the call, as the original's servers and some methods of an engine do.
 * @param {unknown} fallback
 * @param {string} name
 * @param {unknown} [body]
 * @param {AbortSignal} [signal]
 */
export async function askOr(fallback, name, body, signal) {
  if (!method(name)) return fallback;
  try {
    return await ask(name, body, signal);
  } catch (error) {
    if (error.kind !== 'refused') throw error;
    return fallback;
  }
}

const session = 15; // seconds for which a dead server may stay registered

// mayCallDeadServer reports whether a proxy may still call a server that has died. It then refuses get_status.
export function mayCallDeadServer() {
  const {now, processes} = server.cluster;
  return server.about.kind === 'proxy' && processes.some(p => p.kind === 'server' && p.state === 'away' && now - p.since < session);
}

/**
 * statuses returns those of all servers, or none while one of them does not answer.
 * @param {AbortSignal} signal
 * @returns {Promise<Record<string, string>[]>}
 */
export async function statuses(signal) {
  if (mayCallDeadServer()) return [];
  return Object.values(await ask('get_status', undefined, signal).catch(() => ({})));
}

let evaluated = {tag: '', text: ''};

/**
 * evaluation returns the answer of GET /evaluation.
 * @param {AbortSignal} signal
 */
export async function evaluation(signal) {
  const known = evaluated;
  const answer = await request(`evaluation${location.search}`, {signal, headers: known.tag ? {'If-None-Match': known.tag} : {}});
  if (answer.status === 304) return JSON.parse(known.text);
  evaluated = {tag: answer.headers.get('ETag') ?? '', text: answer.text};
  return JSON.parse(answer.text);
}
