// The button Teach, which is the only way in which the page changes a model.
//
// An intent is a text that describes what the user has filled in. Teach sends each intent once, however often it is
// pressed. To send the same again, the user presses another button.
import {h, changed} from './draw.js';
import {check, suspect} from './follow.js';
import {Failure, isTemporary} from './request.js';
import {forSubject, mayCall, neededRole, post, server} from './server.js';
import {upper} from './words.js';

/**
 * @typedef {(name: string, body: unknown) => Promise<string>} Send calls a method, and returns the text of its result
 * @typedef {object} Attempt
 * @property {'none' | 'running' | 'taught' | 'uncertain' | 'refused'} state
 * @property {string} intent
 * @property {number} sent the number of calls that it has begun
 * @property {number} [generation] of the model that it was for
 * @property {any} [result]
 * @property {string} [problem]
 */

const teaching = forSubject(() => ({
  /** @type {Attempt} */
  attempt: {state: 'none', intent: '', sent: 0},
  finished: 0,
}));

// teachings returns a number that grows whenever the page may have changed the model.
export const teachings = () => teaching().finished;

export const isTeaching = () => teaching().attempt.state === 'running';

/**
 * taughtResult returns what the work of Teach has returned for an intent, if that was the latest one for this model.
 * @param {string} intent
 */
export function taughtResult(intent) {
  const {attempt} = teaching();
  const isPresent = attempt.intent === intent && attempt.generation === server.generation;
  return isPresent ? attempt.result : undefined;
}

// forgetRefusal removes the message of one, when the user begins to correct the data.
export function forgetRefusal() {
  const {attempt} = teaching();
  if (attempt.state === 'refused') attempt.state = 'none';
}

/** @param {string} intent */
function isSpent(intent) {
  const {attempt} = teaching();
  return attempt.intent === intent && ['taught', 'uncertain'].includes(attempt.state);
}

/**
 * teach does the work of an intent, unless it has done so before. Work that sends nothing leaves the intent open.
 * @param {string} intent
 * @param {(send: Send) => Promise<unknown>} work
 */
export async function teach(intent, work) {
  if (isTeaching() || isSpent(intent) || server.trouble) return;
  const state = teaching();
  /** @type {Attempt} */
  const attempt = state.attempt = {state: 'running', intent, sent: 0, generation: server.generation};
  changed();

  try {
    attempt.result = await work((name, body) => send(attempt, name, body));
    attempt.state = attempt.sent > 0 ? 'taught' : 'none';
  } catch (error) {
    attempt.state = mayHaveTaught(attempt, error) ? 'uncertain' : 'refused';
    attempt.problem = error.message;
    if (isTemporary(error)) suspect();
  }

  if (attempt.sent > 0) state.finished++;
  changed();
}

/**
 * send makes a call of an attempt. Before the first one, it makes sure that the model is the one that the user has seen.
 * @param {Attempt} attempt
 * @param {string} name
 * @param {unknown} body
 */
async function send(attempt, name, body) {
  if (attempt.sent === 0) await check();
  if (server.trouble) throw new Failure('refused', 'the model does not answer');
  if (server.generation !== attempt.generation) throw new Failure('refused', 'the model has just changed');

  attempt.sent++;
  const random = crypto.getRandomValues(new Uint32Array(4)).join('-'); // randomUUID would need TLS
  return post(name, body, {headers: {'X-Jubatus-Intent': random}});
}

/**
 * mayHaveTaught reports whether an attempt that has ended with an error may have changed the model.
 * @param {Attempt} attempt
 * @param {Failure} error
 */
function mayHaveTaught({sent}, {kind}) {
  const isUnanswered = kind === 'lost' || kind === 'down';
  return sent > 1 || sent === 1 && isUnanswered;
}

/**
 * teachButton submits its form. It is a sentence instead for a role that may not call the method.
 * @param {string} name
 * @param {string} intent
 */
export function teachButton(name, intent) {
  if (!mayCall(name)) return h('span', {class: 'note'}, `Teaching needs the role ${neededRole(name)}.`);
  return h('button', {class: isSpent(intent) ? 'btn spent' : 'btn', disabled: server.trouble !== null, 'aria-busy': String(isTeaching())}, 'Teach');
}

// dataField has the attributes of a field in which Enter must not teach, because other fields follow. It takes the field
// out of its form, and lets only Ctrl+Enter submit that.
export const dataField = {form: '', onkeydown: submitByShortcut};

/** @param {KeyboardEvent} event */
function submitByShortcut(event) {
  const isShortcut = event.key === 'Enter' && (event.ctrlKey || event.metaKey);
  if (!isShortcut) return;
  event.preventDefault();
  /** @type {HTMLElement} */ (event.target).closest('form').requestSubmit();
}

/**
 * again opens the latest intent, and submits its form.
 * @param {MouseEvent} event
 */
function again(event) {
  if (event.detail > 1) return; // the second click of a double click
  /** @type {HTMLButtonElement} */
  const button = document.querySelector('.composer .btn');
  teaching().attempt.state = 'none';
  button.focus(); // so that a key that is held down does not press this button again
  button.form.requestSubmit();
}

/**
 * teachOutcome says how the latest attempt has ended. An uncertain end is also reported beside other data.
 * @param {string} intent
 */
export function teachOutcome(intent) {
  const {state, sent, problem, intent: attempted} = teaching().attempt;
  const isPresent = attempted === intent;
  const repeat = isPresent && !server.trouble && h('button', {type: 'button', class: 'link', onclick: again}, 'Teach it again');
  const doubt = 'The model may or may not have learned what you sent last.';

  let [style, text] = ['dim', null];
  if (state === 'running' && sent > 0 && server.trouble) [style, text] = ['iswarm', `The connection was lost before the answer came. ${doubt}`];
  else if (state === 'running') text = 'Teaching …';
  else if (state === 'uncertain') [style, text] = ['iswarm', [`Teach was interrupted: ${problem}. ${doubt} `, repeat]];
  else if (state === 'taught' && isPresent) text = ['Taught. ', repeat];
  else if (state === 'refused') [style, text] = ['isbad', `Nothing was taught. ${upper(problem)}.`];
  return h('p', {class: `outcome ${style}`, role: 'status'}, text);
}
