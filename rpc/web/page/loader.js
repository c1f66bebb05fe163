// Gets the data of views, so that none shows an answer to another question, or of another model.
import {changed} from './draw.js';
import {suspect} from './follow.js';
import {isTemporary} from './request.js';
import {server} from './server.js';

export const typingPause = 150; // milliseconds after the last key
const retryPause = 1000;        // milliseconds after a repeated failure

/**
 * A result has a value or the message of a refusal. It has neither while the answer is awaited.
 * @template T
 * @typedef {{value?: T, problem?: string}} Result
 */

/**
 * A Loader has the answer to one question at a time. A view calls get whenever it is drawn.
 * @template Q, T
 */
export class Loader {
  #load;
  #pause;
  #question = '';
  #asked = ''; // the circumstances of the latest request
  #failed = false;
  /** @type {Result<T>} */
  #result = {};
  /** @type {AbortController | null} */
  #running = null;

  /**
   * @param {(question: Q, signal: AbortSignal) => Promise<T>} load
   * @param {number} pause the milliseconds for which a new question must stay the same
   */
  constructor(load, pause = 0) {
    this.#load = load;
    this.#pause = pause;
  }

  /**
   * get returns what the present model has answered to a question, and asks it if necessary.
   * @param {Q} question
   * @param {unknown} edition if this changes, the question is asked again, and the answer stays meanwhile
   * @returns {Result<T>}
   */
  get(question, edition) {
    const text = JSON.stringify([server.generation, question]);
    const isNew = text !== this.#question;
    if (isNew) {
      this.#running?.abort();
      this.#running = null;
      this.#question = text;
      this.#asked = '';
      this.#result = {};
    }

    const circumstances = JSON.stringify([edition, this.#failed && server.checks]);
    const mayAsk = !this.#running && !server.trouble;
    if (mayAsk && circumstances !== this.#asked) this.#ask(question, edition, isNew ? this.#pause : 0);
    return this.#result;
  }

  /**
   * @param {Q} question
   * @param {unknown} edition
   * @param {number} pause
   */
  async #ask(question, edition, pause) {
    const {signal} = this.#running = new AbortController();
    await new Promise(resolve => { setTimeout(resolve, pause); });
    if (signal.aborted) return;

    const {value, error} = await this.#load(question, signal).then(found => ({value: found}), thrown => ({error: thrown}));
    if (signal.aborted) return;

    if (isTemporary(error)) setTimeout(suspect, this.#failed ? retryPause : 0);
    this.#running = null;
    this.#failed = isTemporary(error);
    this.#asked = JSON.stringify([edition, this.#failed && server.checks]);
    this.#result = error ? {problem: error.message} : {value};
    changed();
  }
}
