// The log of the view Cluster. Repeated messages share a line, which a click opens.
import {h, choice, changed} from './draw.js';
import {server} from './server.js';
import {clock, whole} from './words.js';

/** @typedef {{at: number, addr: string, level: string, text: string, routine: boolean}} Line */

const mostMessages = 30;
const mostRepetitions = 20;

/** @param {Line} line */
const isWarning = line => line.level !== 'INFO' && line.level !== 'DEBUG';

/** @type {Record<string, (line: Line) => boolean>} */
const filters = {'Without MIX': line => !line.routine, All: () => true, Warnings: isWarning};

let filter = 'Without MIX';
let opened = '';

/**
 * message returns what the repetitions of a line have in common: its text without attributes and numbers.
 * @param {Line} line
 */
const message = line => line.level + line.text.replace(/ [\w.-]+=.*/s, '').replace(/\d+/g, '0');

/**
 * fold groups lines by their messages. The latest lines and groups come first.
 * @param {Line[]} lines
 * @returns {Line[][]}
 */
export function fold(lines) {
  const groups = new Map();
  for (const line of [...lines].reverse()) {
    const key = message(line);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key).push(line);
  }
  return [...groups.values()];
}

/** @param {Line[]} group */
function entry(group) {
  const [latest] = group;
  const open = opened === message(latest);
  const toggle = () => {
    opened = open ? '' : message(latest);
    changed();
  };
  const cells = (line, count) => [h('span', null, clock(line.at)), h('span', {class: 'cut'}, line.addr),
    h('span', {class: open ? 'open' : 'cut'}, count > 1 && h('b', null, `${whole(count)} times: `), line.text)];

  return h('li', {class: isWarning(latest) && 'w'},
    h('button', {type: 'button', 'aria-expanded': String(open), onclick: toggle}, cells(latest, group.length)),
    open && group.slice(1, mostRepetitions).map(line => h('div', null, cells(line, 1))));
}

/** @param {Line[]} lines */
export function log(lines) {
  if (server.about.redacted) {
    return h('section', null, h('div', {class: 'head'}, h('h2', null, 'Log')), h('p', {class: 'dim after'}, 'The log needs the role read.'));
  }

  const groups = fold(lines.filter(filters[filter])).slice(0, mostMessages);
  return h('section', null,
    h('div', {class: 'head'}, h('h2', null, 'Log'), choice('Lines', Object.keys(filters), filter, one => { filter = one; })),
    groups.length ? h('ol', {class: 'log', 'aria-label': 'Log, newest first'}, groups.map(entry))
      : h('p', {class: 'dim after'}, filter === 'Warnings' ? 'No warnings.' : 'Nothing yet.'));
}
