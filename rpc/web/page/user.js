// Asks a recommender about a user, and shows that user's items beside the recommendations.
import {h, changed} from './draw.js';
import {bars} from './answer.js';
import {ask, server} from './server.js';
import {plural, valueText, whole} from './words.js';

const pause = 150; // milliseconds after the last key
const size = 10;

let user = '';
let problem = '';
let allItems = false;
let timer = 0;
/** @type {AbortController | undefined} */
let request;
/** @type {{recommended: {id: string, score: number}[], items: [string, number | string][] | null} | null} */
let found = null;

// askAboutUser gets the answers for the user in the field, if there is one.
export async function askAboutUser() {
  request?.abort();
  request = new AbortController();
  const {signal} = request;

  try {
    found = user ? await answersFor(user, signal) : null;
    problem = '';
  } catch (error) {
    if (signal.aborted) return;
    found = null;
    problem = error.message;
  }
  changed();
}

/**
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function answersFor(id, signal) {
  const recommended = await ask('recommend_from_id', {id, size}, signal);
  const items = server.about.redacted ? null : Object.entries(await ask('decode_row', id, signal));
  return {recommended, items};
}

/** @param {InputEvent} event */
function typed(event) {
  user = event.target.value;
  allItems = false;
  clearTimeout(timer);
  timer = setTimeout(askAboutUser, pause);
}

function showAllItems() {
  allItems = true;
  changed();
}

function ownItems() {
  const {items} = found;
  if (!items) return h('p', {class: 'dim'}, 'A user’s own items need the role read.');
  if (!items.length) return h('p', {class: 'dim'}, 'The model has no items of this user.');

  const shown = allItems ? items : items.slice(0, size);
  return [h('div', {class: 'head'}, h('h2', null, `${plural(items.length, 'item')} of this user`), h('span', {class: 'dim'}, 'rating')),
    h('ul', {class: 'known'}, shown.map(([item, rating]) =>
      h('li', null, h('span', {class: 'cut'}, item), h('span', {class: 'dim'}, valueText(rating))))),
    shown.length < items.length && h('button', {type: 'button', class: 'dim more', onclick: showAllItems}, `${whole(items.length - size)} more`)];
}

function recommendations() {
  const {recommended} = found;
  if (!recommended.length) return h('p', {class: 'dim'}, 'There is no other item to recommend.');

  const personal = recommended.some(item => item.score !== 0);
  return [h('div', {class: 'head'}, h('h2', null, personal ? 'Recommended for this user' : 'Popular items, for lack of personal ones')),
    bars(recommended.map((item, i) => ({name: item.id, value: item.score, first: i === 0})))];
}

export function aboutUser() {
  return h('section', {class: 'user', 'aria-label': 'Recommendations for a user'},
    h('div', {class: 'argument'}, h('label', {for: 'user'}, 'User'),
      h('input', {id: 'user', 'aria-label': 'User', autocomplete: 'off', autocapitalize: 'off', placeholder: 'the id of a user', value: user, oninput: typed}),
      h('small', null, 'Ask about a user, or about some items below.')),
    problem && h('p', {class: 'problem', role: 'alert'}, problem),
    found && h('div', {class: 'pair after'}, h('div', null, ownItems()), h('div', null, recommendations())));
}
