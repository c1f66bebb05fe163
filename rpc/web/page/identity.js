// Decides whether the model is still the same one, and says what has happened to it.
import {moment} from './words.js';

/**
 * @typedef {import('./server.js').Replacement} Replacement
 * @typedef {object} Identity
 * @property {string} type
 * @property {string} name
 * @property {string} config
 * @property {Replacement} [replacement] the latest one, if the model keeps a history
 * @property {number} [epoch] the latest one that an active server reports
 * @property {number} [started] when a standalone server started, in Unix seconds
 */

/**
 * identify returns what distinguishes a model from its predecessors.
 * @param {{type: string, name: string, ensemble: unknown, processes: any[]}} cluster
 * @param {string} config
 * @param {import('./server.js').History} history
 * @returns {Identity}
 */
export function identify({type, name, ensemble, processes}, config, history) {
  const servers = processes.filter(p => p.kind === 'server');
  const epochs = servers.filter(p => p.active && p.epoch !== undefined).map(p => p.epoch);
  return {
    type, name, config,
    replacement: history.replacements.at(-1),
    epoch: epochs.length ? Math.max(...epochs) : undefined,
    started: ensemble ? undefined : servers[0]?.since,
  };
}

/**
 * subjectOf returns a text that differs between models that take different data.
 * @param {Identity} identity
 */
export const subjectOf = ({type, name, config}) => JSON.stringify([type, name, Object.keys(JSON.parse(config).columns ?? {})]);

/** @type {Record<string, string>} */
const replacements = {
  rollback: 'The model was rolled back',
  promote: 'The challenger was promoted',
  clear: 'The model was cleared',
  load: 'A saved model was loaded',
  restore: 'The model was restored from a backup',
};

/**
 * replacementText returns the sentence about a replacement.
 * @param {Replacement} replacement
 */
export function replacementText({cause, from, at}) {
  if (!cause) return 'Another model was created under this name.';
  return `${replacements[cause] ?? 'The model was replaced'}${from ? ` to v${from}` : ''} on ${moment(at)}.`;
}

/**
 * news returns a sentence for each way in which a model differs from an earlier one.
 * @param {Identity} before
 * @param {Identity} now
 * @returns {string[]}
 */
export function news(before, now) {
  if (before.type !== now.type || before.name !== now.name) {
    return [`Another model answers here now: ${now.name ? `${now.name}, ` : ''}of the type ${now.type}.`];
  }
  return [succession(before, now), reconfiguration(before, now)].filter(Boolean);
}

/**
 * succession says how a model has taken the place of an earlier one, if it has.
 * @param {Identity} before
 * @param {Identity} now
 */
function succession(before, now) {
  const [old, latest] = [before.replacement, now.replacement];
  const isRecorded = latest && (old || latest.cause);
  const isSame = latest?.model === old?.model && latest?.epoch === old?.epoch;
  if (isRecorded && !isSame) return replacementText(latest);
  if (before.started !== now.started) return `The server started again on ${moment(now.started)}, possibly with another model.`;

  const areKnown = before.epoch !== undefined && now.epoch !== undefined;
  const isReplaced = areKnown && before.epoch !== now.epoch && before.config === now.config;
  return isReplaced ? 'The model was cleared or replaced.' : '';
}

/**
 * @param {Identity} before
 * @param {Identity} now
 */
function reconfiguration(before, now) {
  if (before.config === now.config) return '';
  const [old, present] = [before, now].map(({config}) => JSON.parse(config).method);
  const method = present && present !== old ? `, with the method ${present}` : '';
  return `The model has another configuration${method}.`;
}
