// Lists what is wrong, and what the failure of one machine would cost. Each cause appears once.
import {h} from './draw.js';
import {and, plural, upper, whole} from './words.js';

/**
 * @typedef {{type?: string, name?: string, what: string, remedy: string, cost?: string, consequence?: boolean, away?: string[]}} Finding
 * @typedef {{what: string, remedy: string, models: string[], hosts: string[]}} Cause
 */

const mostNames = 8;
const mostRemedies = 3;

/**
 * general returns the words of a finding that hold for all models. Their servers differ only in their ports.
 * @param {Finding} finding
 */
function general({type, name, what}) {
  if (!name) return what;
  const unnamed = what.replace(`${type}/${name}: `, '').replace(`${type}/${name}`, 'each of these models');
  return unnamed.replace(/(?<=[\w\]]):\d+\b/g, '');
}

/**
 * causes merges the findings that differ only in their models.
 * @param {Finding[]} findings
 * @returns {Cause[]}
 */
export function causes(findings) {
  /** @type {Map<string, Finding[]>} */
  const groups = new Map();
  for (const finding of findings) {
    const key = general(finding);
    groups.set(key, [...groups.get(key) ?? [], finding]);
  }

  return [...groups].map(([what, group]) => {
    const remedies = [...new Set(group.map(finding => finding.remedy))];
    const remedy = remedies.length > mostRemedies ? `${remedies[0]}, and likewise for the others` : remedies.join('; ');
    const models = [...new Set(group.map(finding => finding.name).filter(Boolean))];
    const hosts = [...new Set(group.flatMap(finding => finding.away ?? []).map(addr => addr.replace(/:\d+$/, '')))];
    if (group.length > 1) return {what, remedy, models, hosts};

    const [only] = group;
    return {what: only.what, remedy, models: only.cost ? [] : models, hosts}; // a risk names its model itself
  });
}

/** @param {string[]} models */
function affected(models) {
  const rest = models.length - mostNames;
  return and(rest > 1 ? [...models.slice(0, mostNames), `${whole(rest)} more`] : models);
}

/** @param {Cause} cause */
function sentence({what, models, hosts}) {
  const unnamed = hosts.filter(host => !what.includes(host)); // the name of a machine does not show its address
  const where = unnamed.length ? `, last seen at ${and(unnamed)}` : '';
  return `${upper(what)}${where}.${models.length ? ` This affects ${affected(models)}.` : ''}`;
}

/** @param {{conditions?: Finding[], risks?: Finding[]} | undefined} cluster */
export function risks(cluster) {
  const all = [...cluster?.conditions ?? [], ...cluster?.risks ?? []];
  if (!all.length) return null;

  const isFault = finding => !finding.cost || finding.cost === 'fault';
  const explained = all.some(finding => isFault(finding) && !finding.consequence);
  const follows = finding => explained && finding.consequence;
  const consequences = causes(all.filter(follows));

  const items = causes(all.filter(finding => !follows(finding))).map(cause =>
    h('li', null, h('p', {class: 'iswarm'}, sentence(cause)), h('p', {class: 'dim'}, `Remedy: ${cause.remedy}`)));
  return h('ul', {class: 'risks', 'aria-label': 'Warnings'}, items,
    consequences.length > 0 && h('li', {key: 'consequences', class: 'dim'}, h('details', null,
      h('summary', null, `${plural(consequences.length, 'further risk')} until that is repaired`),
      consequences.map(cause => h('p', null, sentence(cause))))));
}
