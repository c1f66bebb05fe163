// Asks the model about what is in the box of the view Try. None of these calls changes it.
import {isCalibrated, unlearned} from './columns.js';
import {body, engine, values} from './engines.js';
import {isTemporary} from './request.js';
import {ask, askOr, method, server} from './server.js';
import {datumOf, dropped} from './typed.js';
import {meaningless, spread, unknownKeys} from './why.js';

/**
 * @typedef {object} Answer
 * @property {any} result of the engine's method, or null if the model has learned too little
 * @property {string} unknown why the result means nothing, if it does not
 * @property {any} [explanation] the result of explain
 * @property {number[]} [range] in which the value of a regression is with a probability of 90 %
 * @property {number} [probability] of the best label
 * @property {Map<string, number>} words how much each word of the long field speaks for a label
 * @property {string} speaksFor that label
 * @property {Map<string, string>} drops why the model does not use the values of some fields, by name
 */

/**
 * query returns the answer to some fields.
 * @param {import('./typed.js').Field[]} fields
 * @param {import('./columns.js').Learned} learned
 * @param {AbortSignal} signal
 * @returns {Promise<Answer>}
 */
export async function query(fields, learned, signal) {
  const datum = datumOf(fields);
  const [drops, found] = await Promise.all([dropped(fields, learned.columns, signal), resultFor(datum, signal)]);
  /** @type {Answer} */
  const answer = {...found, drops, words: new Map(), speaksFor: ''};

  const isExplained = method('explain') && server.about.service !== 'anomaly';
  answer.unknown ||= isExplained ? meaningless(answer.explanation) : unlearned(datum, learned.columns);

  const hasRange = method('estimate_quantiles') && isCalibrated() && !answer.unknown;
  if (hasRange) [answer.range] = await askOr([], 'estimate_quantiles', {data: [datum], levels: [0.05, 0.95]}, signal);

  const scores = learned.labels && answer.result?.[0];
  if (!(scores?.length > 1)) return answer;

  const best = scores.reduce((a, b) => (b.score > a.score ? b : a));
  const long = fields.find(field => field.long && typeof datum[field.name] === 'string');
  const features = answer.explanation?.find(one => one.label === best.label)?.features;
  if (long && features && best.score > 0) answer.words = spread(long.value, long.name, features);
  return {...answer, speaksFor: best.label, probability: probability(scores, best, learned.factor)};
}

/**
 * @param {Record<string, unknown>} datum
 * @param {AbortSignal} signal
 */
async function resultFor(datum, signal) {
  const {ask: name, after} = engine();
  if (after && !await ask(after, undefined, signal)) return {result: null, unknown: ''};
  try {
    const result = await ask(name, body(name, values(name, datum, '')), signal);
    return {result, unknown: '', explanation: await explain(datum, signal)};
  } catch (error) {
    if (!unknownKeys(error)) throw error;
    return {result: undefined, unknown: unknownKeys(error)};
  }
}

/**
 * explain returns the result of that method, if the model has it. It throws the error for a datum whose keys are unknown.
 * @param {Record<string, unknown>} datum
 * @param {AbortSignal} signal
 */
async function explain(datum, signal) {
  if (!method('explain')) return undefined;
  return ask('explain', datum, signal).catch(error => {
    if (isTemporary(error) || unknownKeys(error)) throw error;
    return undefined;
  });
}

/**
 * probability returns that of the best label, as predict would. The page does not call that method, because the model
 * would wait for a label then.
 * @param {{score: number}[]} scores
 * @param {{score: number}} best
 * @param {number} [factor] turns the scores into log odds, if the method has probabilities
 */
function probability(scores, best, factor) {
  if (factor === undefined) return undefined;
  if (server.config.parameter?.probabilities) return best.score;
  return 1 / scores.reduce((sum, {score}) => sum + Math.exp(factor * (score - best.score)), 0);
}
