// Says in words how a cluster is doing.
import {and, clock, inWords, plural, spanInWords, upper, whole} from './words.js';

const host = addr => addr.replace(/:\d+$/, '');

// names returns how to call processes: by host if that is enough.
export function names(processes) {
  const servers = processes.filter(p => p.kind === 'server');
  const unique = new Set(servers.map(p => host(p.addr))).size === servers.length;
  return p => unique && p.kind === 'server' ? host(p.addr) : p.addr;
}

// kindOf returns what the manual calls a process.
export const kindOf = p => (p.gateway ? 'gateway' : p.kind);

// conditionOf returns why the selected model is not ready, if "jubatus up" knows a reason.
export const conditionOf = ({conditions, type, name}) => conditions?.find(c => c.type === type && c.name === name);

// faultOf returns a fault that concerns the selected model.
export function faultOf({risks, type, name}) {
  const relevant = risk => !risk.name || risk.type === type && risk.name === name;
  return risks?.find(risk => risk.cost === 'fault' && relevant(risk));
}

// withAbsent returns the processes, including the model's servers that have stopped and are expected back.
export function withAbsent(cluster) {
  const unlisted = (conditionOf(cluster)?.away ?? []).filter(addr => !cluster.processes.some(p => p.addr === addr));
  const absent = unlisted.map(addr => ({addr, kind: 'server', state: 'away', since: 0, unshared: 0, samples: []}));
  return [...cluster.processes, ...absent].sort((a, b) => (a.addr < b.addr ? -1 : 1));
}

// health returns what clients notice, and the words for it. Its level is well, warm or bad.
export function health(cluster) {
  const {now, ensemble, name} = cluster, processes = withAbsent(cluster);
  const servers = processes.filter(p => p.kind === 'server'), answering = servers.filter(p => p.state !== 'away' && p.active);
  const found = trouble({...cluster, processes}, answering.length);

  const expected = servers.length > 0 || conditionOf(cluster);
  if (expected && !answering.length) {
    return {level: 'bad', status: 'Does not answer', title: 'The model does not answer', text: found?.text ?? 'No server is ready; see the log.'};
  }
  if (found) return {level: 'warm', title: servers.length ? 'The model answers, but needs attention' : 'Needs attention', ...found};

  const well = {level: 'well', status: ['No servers', '1 server, well'][servers.length] || `${servers.length} servers, all well`};
  if (!servers.length) return {...well, title: 'No servers yet', text: name ? `Start one with --name ${name}.` : 'Start one, and it appears here.'};
  if (servers.length === 1 && !ensemble) return {...well, title: 'One server, on its own', text: 'It has no others to share with, so there is no MIX.'};
  return {...well, title: 'All well', text: [sharing(servers, now), ...notes(servers, silentMembers(ensemble), now, names(processes))].join(' ')};
}

const silentMembers = ensemble => (ensemble?.members || []).filter(m => m.state === 'away');

const noAnswer = list => `${and(list)} ${list.length > 1 ? 'do' : 'does'} not answer.`;

// trouble describes the worst that is wrong, if anything. Conditions and faults have a list of their own, with their remedies.
function trouble(cluster, answering) {
  const {processes, ensemble, type, problem} = cluster, listed = conditionOf(cluster) || faultOf(cluster);
  const servers = processes.filter(p => p.kind === 'server');
  const away = servers.filter(p => p.state === 'away'), others = processes.filter(p => p.kind !== 'server' && p.state === 'away');
  const members = ensemble?.members || [], silent = silentMembers(ensemble);
  const lacksMajority = silent.length > 0 && members.length - silent.length < ensemble.needed;
  const unshared = lacksMajority && `Nothing is shared until ${inWords(ensemble.needed)} of the ${inWords(members.length)} members of the coordination run.`;

  if (away.length) {
    const remedy = !listed && `Start ${away.length > 1 ? 'them' : 'it'} again, or check the network.`;
    const sentences = [noAnswer(away.map(names(processes))), ...missing(away, answering, type), unshared, remedy];
    return {status: `${away.length} of ${servers.length} servers away`, text: sentences.filter(Boolean).join(' ')};
  }
  if (lacksMajority) return {status: 'Coordination is away', text: unshared};
  if (others.length) {
    return {
      status: `${others.length === 1 ? `${others[0].kind === 'agent' ? 'An' : 'A'} ${kindOf(others[0])}` : others.length} away`,
      text: `${upper(noAnswer(others.map(p => `the ${kindOf(p)} ${p.addr}`)))} Since ${clock(others[0].since)}.`,
    };
  }
  if (listed) return {status: 'Needs attention', text: `${upper(plural(answering, 'server', inWords))} ${answering === 1 ? 'answers' : 'answer'}.`};
  if (problem) return {status: 'Needs attention', text: problem};
  return ensemble?.problem ? {status: 'Check coordination', text: `See "jubatus cluster check": ${ensemble.problem}`} : null;
}

// missing says since when servers are away, who steps in, and what may be lost.
function missing(away, left, type) {
  const lost = away.reduce((sum, p) => sum + p.unshared, 0), one = away.length === 1;
  const since = Math.min(...away.map(p => p.since));
  let rest = `The other ${left === 1 ? 'one answers' : `${inWords(left)} answer`} in ${one ? 'its' : 'their'} place.`;
  if (type === 'stat') rest = `No other server has ${one ? 'its' : 'their'} keys.`;
  if (left === 0) rest = 'No other server is ready.';
  const loss = lost && `What ${one ? 'it' : 'they'} had learned since the last MIX, from ${plural(lost, 'example')}, is missing meanwhile.`;
  return [since && `Since ${clock(since)}.`, rest, loss];
}

function sharing(servers, now) {
  const last = Math.max(...servers.map(p => p.mixed)), many = upper(inWords(servers.length));
  if (servers.length === 1) return 'One server. Start more with the same name, and they share what they learn.';
  return last ? `${many} servers share one model, last mixed ${spanInWords(now - last)} ago.` : `${many} servers. They have not shared anything yet.`;
}

// notes name what has been odd lately.
function notes(servers, silent, now, call) {
  const all = [];
  const fresh = p => now - p.since < 60, together = servers.every(fresh);
  for (const p of servers) {
    const [from, to] = p.away?.at(-1) || [];
    if (!p.active) all.push(`${call(p)} is getting the model from another server.`);
    else if (to - from >= 3 && now - to < 600) all.push(`${call(p)} was away for ${spanInWords(to - from)} at ${clock(from, false)} and has caught up.`);
    else if (fresh(p) && !together) all.push(`${call(p)} has just started.`);
  }
  for (const m of silent) all.push(`${m.addr} does not take part in the coordination.`);
  return all.length > 3 ? [`${whole(all.length)} servers were away or have just started.`] : all;
}
