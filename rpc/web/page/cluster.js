// The view Cluster: what each server has learned and not shared yet, who took part
// in each MIX, the coordination and the log.
import {h} from './draw.js';
import {risks} from './risks.js';
import {server} from './server.js';
import {describeTrouble} from './situation.js';
import {health, kindOf, withAbsent} from './health.js';
import {log} from './log.js';
import {lane, speed, select, selected} from './lanes.js';
import {clock, inWords, milliseconds, plural, size, span, whole} from './words.js';

const most = 12; // servers, before those that are alike are left out

// odd reports whether something about a server is worth a look.
const odd = (p, now) => p.learning || p.state === 'away' || !p.active || p.away?.some(([, to]) => now - to < 600) || now - p.since < 60;

function row(p, c, lanes) {
  const away = p.state === 'away', shares = p.kind === 'server' && lanes.shared;
  const none = () => h('span', {class: 'r dim', role: 'cell'}, '–');
  return h('div', {class: 'tr', role: 'row', key: p.addr},
    h('span', {role: 'rowheader', class: 'who'}, p.addr, away ? h('small', {class: 'isbad'}, p.since ? `no answer for ${span(c.now - p.since)}` : 'server, away')
      : h('small', null, p.learning ? 'learning server' : kindOf(p), p.addr === c.self && ', this page',
        p.kind === 'server' && !p.active && lanes.shared && ', not ready')),
    away ? none() : h('span', {class: 'r', role: 'cell'}, whole(p.calls), h('small', {class: 'only'}, 'calls/s')),
    away || !p.calls ? none() : h('span', {class: 'r', role: 'cell'}, milliseconds(p.p50), h('small', null, `p99 ${milliseconds(p.p99)}`)),
    h('div', {class: 'lane', role: 'cell'}, shares ? lane(p, c, lanes) : speed(p, c)),
    shares && p.version ? h('span', {class: 'r', role: 'cell'}, `MIX ${whole(p.version)}`, h('small', null, p.delay >= 1 ? `${span(p.delay)} unshared` : `${span(c.now - p.mixed)} ago`)) : h('span', {role: 'cell'}),
    away ? none() : h('span', {class: 'r', role: 'cell'}, size(p.memory), h('small', null, `${Math.round(100 * p.cpu)} % CPU`)));
}

// table has a lane for each server and proxy.
function table(c) {
  const servers = c.processes.filter(p => p.kind === 'server'), proxies = c.processes.filter(p => p.kind === 'proxy');
  let shown = servers, rest = 0;
  if (servers.length > most) {
    const first = servers.filter(p => odd(p, c.now)), others = servers.filter(p => !odd(p, c.now));
    shown = [...first, ...others.slice(0, Math.max(3, most - first.length))];
    rest = servers.length - shown.length;
  }
  const lanes = {rows: shown.map(p => p.addr), shared: !!c.ensemble || servers.length > 1, most: Math.max(1, ...shown.flatMap(p => p.samples.map(s => s[1])))};
  const round = selected(c.rounds), step = e => {
    const by = {ArrowLeft: -1, ArrowRight: 1}[e.key];
    if (!by || !c.rounds.length) return;
    e.preventDefault();
    select(c.rounds, c.rounds.indexOf(round) + by);
  };
  return [
    h('div', {class: 'tbl', role: 'grid', tabindex: 0, 'aria-label': 'Servers and gateways. Arrow keys choose a MIX.', 'aria-describedby': 'round', onkeydown: step},
      h('div', {class: 'tr th', role: 'row'},
        h('span', {role: 'columnheader'}, h('span', {class: 'hide'}, 'address')), h('span', {class: 'r', role: 'columnheader'}, 'calls/s'), h('span', {class: 'r', role: 'columnheader'}, 'answer time'),
        h('div', {role: 'columnheader'}, h('span', null, lanes.shared ? 'learned since the last MIX' : 'calls a second'), h('span', null, 'last 3 minutes')),
        h('span', {class: 'r', role: 'columnheader'}, lanes.shared ? 'model' : h('span', {class: 'hide'}, 'model')), h('span', {class: 'r', role: 'columnheader'}, 'load')),
      [...shown, ...proxies].map(p => row(p, c, lanes))),
    rest ? h('p', {class: 'dim after'}, `${whole(rest)} more, all alike`) : null,
    h('p', {class: 'read', id: 'round', 'aria-live': 'polite'}, lanes.shared && round && sentence(round, servers)),
  ];
}

// participants says who has taken part in a MIX. Only running servers report that, so one that has stopped or started
// again since may have taken part, too.
export function participants(round, servers) {
  const n = round.servers.length, others = servers.filter(p => !round.servers.includes(p.addr));
  const isUnknown = p => p.since > round.at || p.since === 0;
  if (others.some(isUnknown)) return `at least ${plural(n, 'server', inWords)}`;
  return others.length ? `${inWords(n)} of ${inWords(n + others.length)} servers` : plural(n, 'server', inWords);
}

function sentence(r, servers) {
  const took = r.took < 1 ? milliseconds(r.took) : `${r.took.toFixed(1)} s`;
  const examples = r.examples ? ` from ${plural(r.examples, 'example')}` : '';
  return h('span', null, h('b', null, `MIX ${whole(r.version)}`), ` at ${clock(r.at)} shared what ${participants(r, servers)} had learned${examples}. It took ${took.replace(' ', '\u00a0')} and ${size(r.bytes).replace(' ', '\u00a0')}.`);
}

const host = addr => addr.replace(/:\d+$/, '');

// agentOf returns the agent on the machine of a member. One that reports no slot is recognized by its host, if that has
// no other agent or member.
export function agentOf(member, members, agents) {
  const onHost = list => list.filter(one => host(one.addr) === host(member.addr));
  const isAlone = onHost(members).length === 1 && onHost(agents).length === 1;
  return agents.find(a => a.slot === member.addr) ?? (isAlone ? onHost(agents)[0] : undefined);
}

// runs says what an agent runs.
function runs(agent) {
  if (!agent) return '';
  if (agent.state === 'away') return h('span', {class: 'isbad'}, 'agent does not answer');
  const failed = agent.children.find(c => c.state === 'failed'), again = agent.children.find(c => c.state === 'backoff');
  if (failed) return h('span', {class: 'isbad'}, `agent gave ${agent.children.length > 1 ? failed.addr.replace(/.*:/, 'port ') : 'it'} up`);
  if (again) return h('span', {class: 'iswarm'}, 'agent starts it again');
  return `agent, ${plural(agent.children.length, 'server')}`;
}

function coordination(c) {
  const agents = c.processes.filter(p => p.kind === 'agent'), members = c.ensemble?.members || [];
  if (!members.length && !agents.length) return null;
  const words = {leads: 'leads', follows: 'follows', joins: 'joins', away: 'no answer'}, used = new Set();
  const rows = members.map(m => {
    const agent = agentOf(m, members, agents);
    if (agent) used.add(agent);
    return h('li', null, h('span', {class: 'cut'}, m.addr), h('span', {class: m.state === 'away' ? 'isbad' : m.state === 'leads' ? '' : 'dim'}, words[m.state] || ''), h('span', {class: 'r'}, runs(agent)));
  });
  const others = agents.filter(a => !used.has(a)).map(a => h('li', null, h('span', {class: 'cut'}, a.addr), h('span'), h('span', {class: 'r'}, runs(a))));
  return h('section', null,
    h('div', {class: 'head'}, h('h2', null, members.length ? 'Coordination' : 'Agents'),
      h('span', {class: 'dim'}, c.ensemble?.kind === 'zookeeper' ? 'ZooKeeper' : members.length > 1 ? `${c.ensemble.needed} of ${members.length} are enough` : '')),
    h('ul', {class: 'co'}, rows, others));
}

// headline prefers what the cluster says about a model that does not answer, because that names the cause.
function headline(c) {
  const own = health(c), isExplained = server.trouble?.kind === 'down' && own.level === 'bad';
  return server.trouble && !isExplained ? describeTrouble() : own;
}

export function view() {
  const c = {...server.cluster, processes: withAbsent(server.cluster)};
  const {title, text} = headline(c);
  return [h('h1', {'aria-live': 'assertive'}, title), h('p', {class: 'sub'}, text), risks(c),
    c.processes.some(p => p.kind !== 'agent') ? table(c) : null,
    h('div', {class: 'low'}, coordination(c), log(c.log))];
}
