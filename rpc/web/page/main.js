// Draws the frame of the page and the view that the address names.
import {h, draw, onChange, changed} from './draw.js';
import {start} from './follow.js';
import {server, clusterName, isExcluded} from './server.js';
import {describeTrouble, notices, troubleView} from './situation.js';
import {health} from './health.js';
import * as tryIt from './try.js';
import * as model from './model.js';
import * as models from './models.js';
import * as cluster from './cluster.js';

const views = {models: ['Models', models], try: ['Try', tryIt], model: ['Model', model], cluster: ['Cluster', cluster]};
const frame = document.getElementById('frame'), view = document.getElementById('view');
let slow = false, shown = '';

// offered are the views that this process has data for.
function offered() {
  if (!server.about || isExcluded()) return [];
  if (server.about.kind === 'gateway') return ['models', 'cluster'];
  const hasModel = server.about.service && (server.about.kind !== 'proxy' || clusterName() || !server.cluster);
  return [hasModel && 'try', hasModel && model.offered() && 'model', 'cluster'].filter(Boolean);
}

const current = () => offered().find(name => `#${name}` === location.hash) || offered()[0];

// isReady reports whether a view has what it needs.
const isReady = name => ({models: server.about, cluster: server.cluster, try: server.config, model: server.config})[name];

const logo = h('svg', {viewBox: '0 0 20 20', 'aria-hidden': 'true'},
  h('ellipse', {cx: 6.2, cy: 5.6, rx: 4, ry: 3.1, transform: 'rotate(-24 6.2 5.6)'}),
  h('ellipse', {cx: 14.6, cy: 8.8, rx: 3, ry: 3.8, transform: 'rotate(18 14.6 8.8)'}),
  h('ellipse', {cx: 7.4, cy: 14.4, rx: 4.4, ry: 3.2, transform: 'rotate(14 7.4 14.4)'}));

// clusterChoice shows the name of the cluster; proxies and agents see several.
function clusterChoice() {
  if (current() === 'models' || isExcluded()) return null;
  const all = server.cluster?.clusters || [], {type, name} = server.cluster || {};
  const mine = name || server.about?.cluster || server.about?.service || '';
  if (all.length < 2) return mine && h('span', {key: 'name'}, mine);
  const option = c => h('option', {value: `?${new URLSearchParams(c)}`, selected: c.type === type && c.name === name},
    all.some(o => o.type !== c.type) ? `${c.name} (${c.type})` : c.name);
  return h('select', {'aria-label': 'Cluster', onchange: e => { location.search = e.target.value; }}, all.map(option));
}

// status is the line at the right: whether all is well.
function status() {
  if (server.trouble) return ['bad', describeTrouble().status];
  if (!server.cluster || current() === 'models') return ['well', ''];
  const {level, status} = health(server.cluster);
  return [level, status];
}

function paint() {
  const name = current(), [level, text] = status();
  document.title = `${server.cluster?.name || server.about?.cluster || server.about?.service || location.host} · Jubatus`;
  document.body.classList.toggle('lost', server.trouble !== null);
  draw(frame, [
    h('div', {class: 'brand'}, h('a', {href: server.about?.models || !name ? './' : `#${offered()[0]}`}, logo, h('span', null, 'Jubatus')), clusterChoice()),
    h('nav', {class: 'tabs', 'aria-label': 'Views'}, offered().map(one =>
      h('a', {href: `#${one}`, 'aria-current': one === name && 'page'}, views[one][0]))),
    h('a', {class: 'health', href: '#cluster', hidden: !text}, h('i', {class: `dot ${level}`}), h('span', {role: 'status'}, text)),
  ]);
  draw(view, isReady(name) ? content(name) : placeholder());
}

function content(name) {
  if (shown !== name) {
    if (shown) scrollTo(0, 0);
    shown = name;
    view.replaceChildren();
  }
  return [notices(name !== 'cluster'), views[name][1].view()]; // the headline of Cluster has the trouble
}

function placeholder() {
  return server.trouble ? troubleView() : h('p', {class: 'sub', role: 'status'}, slow ? `Asking ${location.host} …` : '');
}

onChange(paint);
addEventListener('hashchange', changed);
setTimeout(() => { slow = true; changed(); }, 1000);
changed();
start();
