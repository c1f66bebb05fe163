// Draws the frame of the page and the view that the address names.
import {h, draw, onChange, changed} from './draw.js';
import {server, start, clusterName} from './server.js';
import {clock} from './words.js';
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
  if (server.about?.kind === 'gateway') return ['models', 'cluster'];
  const none = server.about?.kind === 'proxy' && !clusterName(); // a proxy without servers
  return ['try', 'model', 'cluster'].filter(name => name === 'cluster' || !server.about || !none && (name === 'try' ? server.about.service : model.offered()));
}

// ready reports whether calls are possible: those of a proxy name the cluster.
const ready = () => server.about && (server.about.kind !== 'proxy' || server.cluster);

const current = () => offered().find(name => `#${name}` === location.hash) || offered()[0];

const logo = h('svg', {viewBox: '0 0 20 20', 'aria-hidden': 'true'},
  h('ellipse', {cx: 6.2, cy: 5.6, rx: 4, ry: 3.1, transform: 'rotate(-24 6.2 5.6)'}),
  h('ellipse', {cx: 14.6, cy: 8.8, rx: 3, ry: 3.8, transform: 'rotate(18 14.6 8.8)'}),
  h('ellipse', {cx: 7.4, cy: 14.4, rx: 4.4, ry: 3.2, transform: 'rotate(14 7.4 14.4)'}));

// clusterChoice shows the name of the cluster; proxies and agents see several.
function clusterChoice() {
  if (server.about?.kind === 'gateway' && current() === 'models') return null;
  const all = server.cluster?.clusters || [], {type, name} = server.cluster || {};
  const mine = name || server.about?.cluster || server.about?.service || '';
  if (all.length < 2) return mine && h('span', {key: 'name'}, mine);
  const option = c => h('option', {value: `?${new URLSearchParams(c)}`, selected: c.type === type && c.name === name},
    all.some(o => o.type !== c.type) ? `${c.name} (${c.type})` : c.name);
  return h('select', {'aria-label': 'Cluster', onchange: e => { location.search = e.target.value; }}, all.map(option));
}

// status is the line at the right: whether all is well.
function status() {
  if (server.lost) return ['bad', `No answer since ${clock(server.lost)}, trying again`];
  if (!server.cluster || current() === 'models') return ['well', ''];
  const {level, status} = health(server.cluster);
  return [level, status];
}

function paint() {
  const name = current(), [level, text] = status();
  document.title = `${server.cluster?.name || server.about?.cluster || server.about?.service || location.host} · Jubatus`;
  document.body.classList.toggle('lost', server.lost > 0);
  draw(frame, [
    h('div', {class: 'brand'}, h('a', {href: server.about?.models ? './' : `#${offered()[0]}`}, logo, h('span', null, 'Jubatus')), clusterChoice()),
    h('nav', {class: 'tabs', 'aria-label': 'Views'}, offered().map(one =>
      h('a', {href: `#${one}`, 'aria-current': one === name && 'page'}, views[one][0]))),
    h('a', {class: 'health', href: '#cluster', hidden: !text}, h('i', {class: `dot ${level}`}), h('span', {role: 'status'}, text)),
  ]);
  if (ready()) {
    if (shown !== name) {
      if (shown) scrollTo(0, 0);
      shown = name;
      view.replaceChildren();
      views[name][1].enter?.();
    }
    draw(view, views[name][1].view());
  } else {
    draw(view, h('p', {class: 'sub', role: 'status'}, slow ? `Asking ${location.host} …` : ''));
  }
}

onChange(paint);
addEventListener('hashchange', changed);
setTimeout(() => { slow = true; changed(); }, 1000);
changed();
start();
