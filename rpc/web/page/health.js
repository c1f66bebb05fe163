// Says in words how a cluster is doing.
import {and, clock, inWords, plural, spanInWords, upper, whole} from './words.js';

const host = addr => addr.replace(/:\d+$/, '');

// names returns how to call processes: by host if that is enough.
export function names(processes) {
  const servers = processes.filter(p => p.kind === 'server');
  const unique = new Set(servers.map(p => host(p.addr))).size === servers.length;
  return p => unique && p.kind === 'server' ? host(p.addr) : p.addr;
}

// health returns whether something is wrong, and the words for it.
export function health({now, processes, ensemble, type, name, problem, risks}) {
  const servers = processes.filter(p => p.kind === 'server'), call = names(processes);
  const away = servers.filter(p => p.state === 'away'), others = processes.filter(p => p.kind !== 'server' && p.state === 'away');
  const members = ensemble?.members || [], silent = members.filter(m => m.state === 'away');
  const status = away.length ? `${away.length} of ${servers.length} servers away`
    : ['No servers', '1 server, well'][servers.length] || `${servers.length} servers, all well`;
  if (away.length) return {bad: true, status, title: `${and(away.map(call))} ${away.length > 1 ? 'do' : 'does'} not answer`, text: missing(away, servers.length)};
  if (silent.length && members.length - silent.length < ensemble.needed) {
    return {
      bad: true, status: 'Coordination is away', title: 'Nothing is shared',
      text: `Servers still answer; MIX waits for ${inWords(ensemble.needed)} of ${inWords(members.length)}.`,
    };
  }
  if (others.length) {
    return {
      bad: true, status: `${others.length === 1 ? `A${others[0].kind === 'agent' ? 'n agent' : ' proxy'}` : others.length} away`,
      title: `${and(others.map(p => `The ${p.kind} ${p.addr}`))} ${others.length > 1 ? 'do' : 'does'} not answer`,
      text: `Since ${clock(others[0].since)}. The servers go on.`,
    };
  }
  if (problem) return {bad: true, status: 'Not ready', title: 'Not ready', text: problem};
  if (ensemble?.problem) {
    return {bad: true, status: 'Check coordination', title: 'Coordination needs attention', text: `See "jubatus cluster check": ${ensemble.problem}`};
  }
  const relevant = risk => !risk.name || risk.type === type && risk.name === name;
  const fault = risks?.find(risk => risk.cost === 'fault' && relevant(risk));
  if (fault) return {bad: true, status: 'Needs attention', title: 'Needs attention', text: fault.what};
  if (!servers.length) return {status, title: 'No servers yet', text: name ? `Start one with --name ${name}.` : 'Start one, and it appears here.'};
  if (servers.length === 1 && !ensemble) return {status, title: 'One server, on its own', text: 'It has no others to share with, so there is no MIX.'};
  return {status, title: 'All well', text: [sharing(servers, now), ...notes(servers, silent, now, call)].join(' ')};
}

// missing says since when servers are away, who steps in, and what may be lost.
function missing(away, all) {
  const left = all - away.length, lost = away.reduce((sum, p) => sum + p.unshared, 0), one = away.length === 1;
  const rest = left === 0 ? 'No server is left.' : left === 1 ? `The other one answers in ${one ? 'its' : 'their'} place.`
    : `The other ${inWords(left)} answer in ${one ? 'its' : 'their'} place.`;
  const loss = lost ? ` What ${one ? 'it' : 'they'} had learned since the last MIX, from ${plural(lost, 'example')}, is lost if ${one ? 'it has' : 'they have'} crashed.` : '';
  return `Since ${clock(Math.min(...away.map(p => p.since)))}. ${rest}${loss}`;
}

function sharing(servers, now) {
  const last = Math.max(...servers.map(p => p.mixed)), many = upper(inWords(servers.length));
  if (servers.length === 1) return 'One server. Start more with the same name, and they share what they learn.';
  return last ? `${many} servers share one model, ${spanInWords(now - last)} old.` : `${many} servers. They have not shared anything yet.`;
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
