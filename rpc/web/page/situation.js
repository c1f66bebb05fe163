// Says why the model cannot be asked, and what has happened to it.
import {h} from './draw.js';
import {dismissNews} from './follow.js';
import {server} from './server.js';
import {clock, upper} from './words.js';

const mostOthers = 3;

/**
 * alternatives returns the addresses of processes whose pages show the same as this one.
 * @param {{self: string, processes: {addr: string, kind: string, state: string}[]}} cluster
 */
export function alternatives({self, processes}) {
  const kind = processes.find(p => p.addr === self)?.kind;
  return processes.filter(p => p.kind === kind && p.addr !== self && p.state === 'up').map(p => p.addr).slice(0, mostOthers);
}

/** @param {import('./server.js').Trouble} trouble */
function outage({since}) {
  const others = server.cluster ? alternatives(server.cluster) : [];
  const link = addr => h('a', {class: 'link', href: `//${addr}/${location.search}${location.hash}`}, addr);
  return {
    status: `No answer since ${clock(since)}, trying again`,
    title: `${location.host} does not answer`,
    text: [`Since ${clock(since)}. This is what it said last. The page continues when it is back.`,
      others.length > 0 && [' Meanwhile, use ', others.map((addr, i) => [i > 0 && ' or ', link(addr)]), '.']],
  };
}

function deletion() {
  const name = new URLSearchParams(location.search).get('name');
  return {
    status: 'No such model',
    title: name ? `The model ${name} is gone` : 'The model is gone',
    text: ['It was deleted, or has never existed. ', h('a', {class: 'link', href: './'}, 'See the list of models'), '.'],
  };
}

const exclusion = () => ({
  status: 'Needs a token',
  title: 'The token no longer works',
  text: ['It was removed, or has expired. ', h('button', {type: 'button', class: 'link', onclick: () => location.reload()}, 'Enter another one'), ' as the password.'],
});

/** @param {import('./server.js').Trouble} trouble */
const unavailability = ({message}) => ({
  status: 'Does not answer',
  title: 'The model does not answer',
  text: `${upper(message)}. The page continues when it is back.`,
});

const descriptions = {lost: outage, gone: deletion, token: exclusion, down: unavailability};

/**
 * describeTrouble returns the words for the present trouble.
 * @returns {{status: string, title: string, text: unknown}}
 */
export const describeTrouble = () => descriptions[server.trouble.kind](server.trouble);

// troubleView takes the place of a view that has nothing to show.
export function troubleView() {
  const {title, text} = describeTrouble();
  return h('div', {key: 'trouble', role: 'alert'}, h('h1', null, title), h('p', {class: 'sub'}, text));
}

/**
 * notices are shown above a view.
 * @param {boolean} withTrouble
 */
export function notices(withTrouble) {
  const trouble = withTrouble && server.trouble && describeTrouble();
  return h('div', {key: 'notices', role: 'status'},
    trouble && h('p', {class: 'notice bad'}, h('span', null, h('b', null, trouble.title), '. ', trouble.text)),
    server.news.length > 0 && h('p', {class: 'notice'}, h('span', null, server.news.join(' ')),
      h('button', {type: 'button', class: 'link', onclick: dismissNews}, 'Dismiss')));
}
