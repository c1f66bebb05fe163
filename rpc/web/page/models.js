// The first view of a gateway: all models, each with a link to its own page.
import {h} from './draw.js';
import {risks} from './risks.js';
import {server} from './server.js';
import {plural} from './words.js';

export function view() {
  const all = server.cluster?.clusters || server.about.models;
  return [h('h1', null, all.length ? plural(all.length, 'model') : 'No models yet'),
    h('p', {class: 'sub'}, 'Add one with ', h('code', null, 'jubatus model create NAME --type TYPE')),
    risks(server.cluster),
    h('ul', {class: 'known next'}, all.map(({type, name}) => h('li', null,
      h('span', {class: 'cut'}, h('a', {class: 'link', href: `?${new URLSearchParams({type, name})}`}, name)), h('span', {class: 'dim'}, type))))];
}
