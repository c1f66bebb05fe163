// Compares the model with the trivial baselines, for the view Model.
import {h} from './draw.js';
import {percent, short, whole} from './words.js';

// kinds has for each engine the figure that is compared, and the names of the predictors by their keys.
const kinds = {
  classifier: {
    figure: 'accuracy', what: 'Right answers', write: percent, beats: (model, other) => model > other,
    others: {most_frequent: 'the most frequent label', previous: 'the previous label'},
  },
  regression: {
    figure: 'mae', what: 'Mean error', write: short, beats: (model, other) => model < other,
    others: {mean: 'the mean', previous: 'the previous value'},
  },
};

// size returns the examples of a window, without those that came while the model was empty.
export const size = part => part.rewards ?? part.examples - (part.baselines?.unanswered ?? 0);

// recent returns the short window of an evaluation, or the long one if the short one is a small sample.
export const recent = d => (d.last_500.baselines?.sample_size < size(d.last_500) / 4 ? d.last_5000 : d.last_500);

// popularity compares a recommender's window with the recently popular items.
export function popularity({ndcg, popularity_ndcg: popular}) {
  if (popular === undefined) return null;
  return h('p', {class: 'read baselines'},
    ndcg <= popular && h('b', null, 'The model does not beat recent popularity. '),
    `nDCG@10: the model ${short(ndcg)}, the recently most popular items ${short(popular)}.`);
}

// baselines shows the field of that name of a window, once enough examples have been compared.
export function baselines(service, field, enough) {
  if (!(field?.compared >= enough) || !kinds[service]) return null;
  const {figure, what, write, beats, others} = kinds[service];
  const of = key => field[`${key}_${figure}`];
  const unbeaten = Object.keys(others).filter(key => !beats(of('model'), of(key))).map(key => others[key]);
  const figures = Object.entries({model: 'the model', ...others}).map(([key, name]) => `${name} ${write(of(key))}`);
  const sampled = field.sample_size < field.compared / 2 ? `, estimated from about ${whole(Math.round(field.sample_size))} answers` : '';
  return h('p', {class: 'read baselines'},
    unbeaten.length > 0 && h('b', null, `The model does not beat ${unbeaten.join(' or ')}. `),
    `${what} on the last ${whole(field.compared)} examples${sampled}: ${figures.join(', ')}.`);
}

// coverage says how often a regression's value was in the range that the view Try shows.
export function coverage(field, enough) {
  if (!(field?.ranges >= enough)) return null;
  return h('p', {class: 'read baselines'}, `The 90 % range had the value in ${percent(field.within_90)} of ${whole(field.ranges)} tests.`);
}

// earnings shows the baselines of a bandit's totals. Those of a window rest on too few explored choices.
export function earnings(field, enough) {
  const sentences = [];
  if (field?.compared >= enough) {
    sentences.push(`In ${whole(field.compared)} choices, the bandit has earned ${short(field.model_reward)} on average.`,
      `Random choice would have earned ${short(field.random_reward)} ± ${short(2 * field.random_error)}.`);
  }
  if (field?.logged > 0) {
    sentences.push(`The curve includes ${whole(field.logged)} logged choices, which have earned ${short(field.logged_reward)}.`);
  }
  return sentences.length > 0 ? h('p', {class: 'read baselines'}, sentences.join(' ')) : null;
}
