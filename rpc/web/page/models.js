// The first view of a gateway: all models, each with its state and a link to its own page.
import {h} from './draw.js';
import {conditionOf, faultOf} from './health.js';
import {risks} from './risks.js';
import {server} from './server.js';
import {plural} from './words.js';

/** @param {{type: string, name: string}} model */
function state(model) {
  const cluster = {...server.cluster, ...model};
  if (conditionOf(cluster)?.down) return h('b', {class: 'isbad'}, 'does not answer');
  return (conditionOf(cluster) || faultOf(cluster)) && h('b', {class: 'iswarm'}, 'answers, but needs attention');
}

export function view() {
  const all = server.cluster?.clusters || server.about.models;
  return [h('h1', null, all.length ? plural(all.length, 'model') : 'No models yet'),
    h('p', {class: 'sub'}, 'Add one with ', h('code', null, 'jubatus model create NAME --type TYPE')),
    risks(server.cluster),
    h('ul', {class: 'known next'}, all.map(({type, name}) => h('li', null,
      h('span', {class: 'cut'}, h('a', {class: 'link', href: `?${new URLSearchParams({type, name})}`}, name), state({type, name})),
      h('span', {class: 'dim'}, type))))];
}
