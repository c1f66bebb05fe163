// The counts of the view Model. Those of the model include its file and all servers. Those of the evaluation do not.
import {h} from './draw.js';
import {ask, method, server} from './server.js';
import {whole} from './words.js';

/** @typedef {{method?: string, learned?: number, labels?: number, examples?: Record<string, number>, rows?: number, features?: number, reloaded?: boolean}} Facts */

// sinceStart names the period that the evaluation covers.
export const sinceStart = () => (server.cluster?.ensemble ? 'since the running servers started' : 'since the server started');

/**
 * labelCounts returns those of a classifier. Other engines do not record how many examples they have learned.
 * @param {AbortSignal} signal
 * @returns {Promise<Facts>}
 */
export async function labelCounts(signal) {
  if (!method('get_labels')) return {};
  const examples = await ask('get_labels', undefined, signal), each = Object.values(examples);
  return {examples, learned: each.reduce((sum, n) => sum + n, 0), labels: each.length};
}

/**
 * statusCounts returns the sizes that the servers report. Each has the whole model, up to the last MIX.
 * @param {Record<string, string>[]} statuses
 * @returns {Facts}
 */
export function statusCounts(statuses) {
  const largest = key => Math.max(...statuses.map(status => Number(status[key] ?? 0)));
  return {features: largest('num_features'), rows: largest('num_rows')};
}

/**
 * counts lists the facts, and the number of evaluated examples or rewards.
 * @param {Facts} facts
 * @param {number} evaluated
 */
export function counts(facts, evaluated) {
  const servers = server.cluster?.processes.filter(p => p.kind === 'server' && p.state === 'up') ?? [];
  const pending = servers.length > 1 && servers.some(p => p.unshared > 0) && 'more after the next MIX';
  const sizes = [
    ['Examples learned', facts.learned, pending],
    ['Users', facts.method === 'items' && facts.rows],
    ['Labels', facts.labels],
    ['Features', facts.features],
    [server.about.service === 'bandit' ? 'Rewards' : 'Tested', evaluated, facts.reloaded ? 'also with the replaced model' : sinceStart()],
  ];
  const fact = (name, value, note) => h('div', null, h('dt', null, name), h('dd', null, value, note && h('small', null, note)));
  return h('dl', {class: 'facts'}, facts.method && fact('Method', facts.method),
    sizes.filter(([, n]) => Number(n) > 0).map(([name, n, note]) => fact(name, whole(n), note)));
}
