// Shows calls as code for a shell, for Python and for the program jubatus.
import {h, choice, changed} from './draw.js';
import {server, method, path, clusterName} from './server.js';
import {body} from './engines.js';
import {base} from './request.js';
import {first} from './words.js';

const languages = ['curl', 'Python', 'jubatus call'];
let language = languages[0], copied = '';

// json writes a value as people do, with spaces.
export function json(value) {
  if (JSON.isRawJSON?.(value)) return value.rawJSON;
  if (Array.isArray(value)) return `[${value.map(json).join(', ')}]`;
  if (value && typeof value === 'object') return `{${Object.entries(value).map(([k, v]) => `${JSON.stringify(k)}: ${json(v)}`).join(', ')}}`;
  return JSON.stringify(value);
}

const quote = text => `'${text.replaceAll("'", "'\\''")}'`;
const word = text => /^[\w./:-]+$/.test(text) ? text : quote(text);

// python writes an argument; structs are tuples there.
function python(type, value) {
  if (type.startsWith('[')) return `[${value.map(v => python(type.slice(1, -1), v)).join(', ')}]`;
  const members = server.about.structs[type];
  if (members) return `(${members.map(m => python(m.type, value[m.name])).join(', ')}${members.length === 1 ? ',' : ''})`;
  return typeof value === 'boolean' ? (value ? 'True' : 'False') : json(value);
}

// access returns what a program needs to be admitted like this page. It names the files and the variable of the manual.
function access() {
  const {credential, forwarded} = server.about, hasTLS = location.protocol === 'https:';
  return {hasTLS, ownAuthority: hasTLS && !forwarded, token: credential === 'token', certificate: credential === 'certificate'};
}

function curlCommand(m, args) {
  const {ownAuthority, token, certificate} = access();
  const data = args.length ? `-d ${quote(json(body(m.name, args)))}` : m.role !== 'read' && '-X POST';
  return ['curl', ownAuthority && '--cacert jubatus-tls/ca.crt', certificate && '--cert jubatus-tls/tls.crt --key jubatus-tls/tls.key',
    token && '-H "Authorization: Bearer $JUBATUS_TOKEN"', word(base.replace(/^http:\/\/|\/$/g, '') + path(m.name)), data].filter(Boolean).join(' ');
}

function pythonProgram(m, args, start) {
  const {hasTLS, token} = access();
  const options = [json(location.host), server.about.kind === 'proxy' && `name=${json(clusterName())}`,
    hasTLS && 'tls="jubatus-tls"', token && 'token=os.environ["JUBATUS_TOKEN"]'].filter(Boolean);
  const connect = `${token ? 'import os\n' : ''}import jubatus\n\nserver = jubatus.connect(${options.join(', ')}).${server.about.service}\n`;
  return `${start ? connect : ''}print(server.${m.name}(${m.arguments.map((a, i) => python(a.type, args[i])).join(', ')}))`;
}

function command(m, args) {
  const {hasTLS, token} = access(), cluster = clusterName();
  const name = /^[\w.-]+$/.test(cluster) ? cluster : cluster ? quote(cluster) : '""';
  return ['jubatus call', hasTLS && '--tls jubatus-tls', token && '--token "$JUBATUS_TOKEN"', word(location.host), name, m.name,
    ...args.map(a => quote(json(a)))].filter(Boolean).join(' ');
}

// code returns the call of a method in a language. The first one of a program also connects.
export const code = (language, name, args, start) => ({curl: curlCommand, Python: pythonProgram, 'jubatus call': command})[language](method(name), args, start);

// brief shortens a result: lists to their first elements, numbers to six digits.
function brief(value) {
  if (Array.isArray(value)) return value.length > 2 ? [...value.slice(0, 2).map(brief), '…'] : value.map(brief);
  if (value && typeof value === 'object') return Object.fromEntries(Object.entries(value).map(([k, v]) => [k, brief(v)]));
  return typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(6)) : value;
}

// answer writes a result as a language prints it.
function answer(language, type, value) {
  const inner = type.replace(/[[\]]/g, ''), struct = server.about.structs[inner];
  const write = v => {
    if (Array.isArray(v)) return `[${v.map(write).join(', ')}]`;
    if (v === '…') return v;
    if (!struct || !v || typeof v !== 'object' || language === 'curl') return json(v);
    return language === 'Python' ? `${inner}${json(v).replaceAll('"', '')}` : json(Object.values(v));
  };
  return first(write(brief(value)), 300);
}

async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch { // only pages from localhost or with TLS may do that
    const area = document.body.appendChild(document.createElement('textarea'));
    area.value = text;
    area.select();
    document.execCommand('copy');
    area.remove();
  }
  copied = text;
  changed();
  setTimeout(() => { copied = ''; changed(); }, 2000);
}

// program is the section "From your program". Each call has a title, a method
// and arguments; that with a result also shows the answer. A note follows the calls.
export function program(calls, note) {
  return h('section', null,
    h('div', {class: 'head'}, h('h2', null, 'From your program'), choice('Language', languages, language, one => { language = one; })),
    calls.map(({title, name, args, result}, i) => {
      const text = code(language, name, args, i === 0), short = i ? first(text, 160) : first(text, 600);
      return [
        h('div', {class: 'code'}, h('span', {class: 'dim'}, title), h('pre', null, short),
          h('button', {type: 'button', class: 'link', 'aria-label': `Copy: ${title}`, onclick: () => copy(text)}, copied === text ? 'Copied' : 'Copy')),
        result !== undefined && h('div', {class: 'code'}, h('span', {class: 'dim'}, 'Answer'),
          h('pre', {class: 'dim'}, answer(language, method(name).result.type, result))),
      ];
    }),
    note && h('p', {class: 'dim after'}, note));
}
