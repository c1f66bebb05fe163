// The parts of which answers are made: a headline, and rows with bars.
import {h} from './draw.js';
import {decimalsFor, score, short} from './words.js';

/**
 * @param {string} grey the beginning of the headline
 * @param {string} strong its rest
 * @param {string} [text]
 */
export const title = (grey, strong, text) => [
  h('h1', {'aria-live': 'polite'}, grey && h('span', null, `${grey} `), strong), h('p', {class: 'sub'}, text || null)];

/** @param {number | string} x JSON has infinite numbers as texts */
export const number = x => (Number.isFinite(Number(x)) ? short(Number(x)) : 'infinite');

/**
 * bars are rows with a name, a bar from zero, and a number. A black line marks where a value was before.
 * @param {{name: string, value: number, was?: number, first?: boolean, apart?: boolean, note?: string}[]} rows
 * @param {{pick?: (name: string) => void, digits?: number, mark?: number, more?: number, showMore?: () => void}} options
 */
export function bars(rows, {pick, digits: least = 2, mark, more = 0, showMore} = {}) {
  const digits = decimalsFor(rows.map(r => r.value), least);
  const values = rows.flatMap(r => [r.value, r.was ?? 0]).concat(0, mark ?? 0);
  const low = Math.min(...values), high = Math.max(...values), range = (high - low || 1) * 1.04;
  const x = v => 100 * (v - low) / range;
  const row = r => {
    const moved = r.was !== undefined && Math.abs(r.value - r.was) >= 0.005;
    return h('li', {key: 'row', class: r.first && 'first'},
      pick ? h('button', {type: 'button', class: 'cut name', onclick: () => pick(r.name)}, r.name) : h('span', {class: 'cut name'}, r.name),
      h('div', {class: 'track', 'aria-hidden': 'true'},
        h('i', {class: 'zero', style: {left: `${x(0)}%`}}),
        h('i', {class: 'bar', style: {left: `${x(Math.min(0, r.value))}%`, width: `${x(Math.abs(r.value)) - x(0)}%`}}),
        h('i', {class: 'was', hidden: !moved && mark === undefined, style: {left: `${x(mark ?? r.was ?? 0)}%`}})),
      h('span', {class: 'r'}, score(r.value, digits)),
      h('span', {class: 'r chg'}, moved ? (r.value > r.was ? '+' : '') + score(r.value - r.was, digits) : r.note));
  };
  const rest = h('li', {key: 'more'}, h('button', {type: 'button', class: 'dim name', onclick: showMore}, `${more} more`));
  return h('ul', {class: 'scores'}, rows.flatMap((r, i) => r.apart && more && !rows[i - 1]?.apart ? [rest, row(r)] : [row(r)]),
    more && !rows.some(r => r.apart) ? rest : null);
}
