// The arms of a bandit, with the results of all players.
import {h} from './draw.js';
import {ask} from './server.js';
import {bars} from './bars.js';
import {plural} from './words.js';

const most = 40;

export const load = async signal => Object.entries(await ask('get_arms', undefined, signal));

export function view(arms, {method}) {
  // The weights of exp3 are not sums of rewards.
  const summed = method !== 'exp3';
  const rows = arms.map(([name, {trials, weight}]) => ({name, value: summed ? weight / (trials || 1) : weight, trials, note: plural(trials, 'trial')}))
    .sort((a, b) => Math.sign(b.trials) - Math.sign(a.trials) || b.value - a.value);
  const leads = rows[0]?.trials > 0 && rows[0].value !== rows[1]?.value;
  return h('section', {class: 'arms next'},
    h('div', {class: 'head'}, h('h2', null, plural(rows.length, 'arm'), leads && `, led by ${rows[0].name}`),
      h('span', {class: 'dim'}, `${summed ? 'mean reward' : 'weight'} so far`)),
    bars(rows.slice(0, most).map((row, i) => ({...row, first: leads && i === 0})), {digits: 3}));
}
