// Asks a recommender about a user, and shows that user's items beside the recommendations.
import {h, changed} from './draw.js';
import {bars} from './bars.js';
import {Loader, typingPause} from './loader.js';
import {ask, askOr, forSubject} from './server.js';
import {teachings} from './teach.js';
import {plural, valueText, whole} from './words.js';

const size = 10;

const field = forSubject(() => ({user: '', allItems: false}));
const loader = new Loader(answersFor, typingPause);

/**
 * @param {string} id
 * @param {AbortSignal} signal
 * @returns {Promise<{recommended: {id: string, score: number}[], items: [string, number | string][] | null}>}
 */
async function answersFor(id, signal) {
  const recommended = await ask('recommend_from_id', {id, size}, signal);
  const row = await askOr(null, 'decode_row', id, signal);
  return {recommended, items: row && Object.entries(row)};
}

/** @param {InputEvent} event */
function typed(event) {
  Object.assign(field(), {user: /** @type {HTMLInputElement} */ (event.target).value, allItems: false});
  changed();
}

function showAllItems() {
  field().allItems = true;
  changed();
}

/** @param {[string, number | string][] | null} items */
function ownItems(items) {
  if (!items) return h('p', {class: 'dim'}, 'A user’s own items need the role read.');
  if (!items.length) return h('p', {class: 'dim'}, 'The model has no items of this user.');

  const shown = field().allItems ? items : items.slice(0, size);
  return [h('div', {class: 'head'}, h('h2', null, `${plural(items.length, 'item')} of this user`), h('span', {class: 'dim'}, 'rating')),
    h('ul', {class: 'known'}, shown.map(([item, rating]) =>
      h('li', null, h('span', {class: 'cut'}, item), h('span', {class: 'dim'}, valueText(rating))))),
    shown.length < items.length && h('button', {type: 'button', class: 'dim more', onclick: showAllItems}, `${whole(items.length - size)} more`)];
}

/** @param {{id: string, score: number}[]} recommended */
function recommendations(recommended) {
  if (!recommended.length) return h('p', {class: 'dim'}, 'There is no other item to recommend.');

  const personal = recommended.some(item => item.score !== 0);
  return [h('div', {class: 'head'}, h('h2', null, personal ? 'Recommended for this user' : 'Popular items, for lack of personal ones')),
    bars(recommended.map((item, i) => ({name: item.id, value: item.score, first: i === 0})))];
}

export function aboutUser() {
  const {user} = field();
  const {value: found, problem} = user ? loader.get(user, teachings()) : {};
  return h('section', {class: 'user', 'aria-label': 'Recommendations for a user'},
    h('div', {class: 'argument'}, h('label', {for: 'user'}, 'User'),
      h('input', {id: 'user', 'aria-label': 'User', autocomplete: 'off', autocapitalize: 'off', placeholder: 'the id of a user', value: user, oninput: typed}),
      h('small', null, 'Ask about a user, or about some items below.')),
    problem && h('p', {class: 'problem', role: 'alert'}, problem),
    user && !found && !problem && h('p', {class: 'dim after', role: 'status'}, 'Asking …'),
    found && h('div', {class: 'pair after'}, h('div', null, ownItems(found.items)), h('div', null, recommendations(found.recommended))));
}
