// Makes the page's HTTP requests, and gives each failure a kind.

const limit = 30000; // milliseconds for an answer

/**
 * The kinds of failures:
 * lost: the process has not answered.
 * token: it does not accept the page's token.
 * gone: it has no such model.
 * down: it cannot execute the call at present, or does not know whether it has.
 * refused: it has refused this call, and would do so again.
 * @typedef {'lost' | 'token' | 'gone' | 'down' | 'refused'} Kind
 */

export class Failure extends Error {
  /**
   * @param {Kind} kind
   * @param {string} message
   */
  constructor(kind, message) {
    super(message);
    this.kind = kind;
  }
}

/**
 * isTemporary reports whether an error says something about the connection or the model, rather than about one call.
 * @param {Error} error
 */
export const isTemporary = error => error instanceof Failure && error.kind !== 'refused';

/** @type {Record<string, Kind>} */
const kindsByCode = {unauthorized: 'token', no_cluster: 'gone', unavailable: 'down', busy: 'down', repeated: 'lost'};

/**
 * failureOf returns the failure that an answer with an error status means.
 * @param {number} status
 * @param {string} text
 */
export function failureOf(status, text) {
  try {
    const {code, message} = JSON.parse(text).error;
    return new Failure(kindsByCode[code] ?? 'refused', message);
  } catch { // a reverse proxy has answered
    const kind = status === 401 ? 'token' : status >= 500 ? 'lost' : 'refused';
    return new Failure(kind, `the answer has the HTTP status ${status}`);
  }
}

// base is the page's folder. Its address has no password, which fetch would refuse.
export const base = location.origin + location.pathname.replace(/[^/]*$/, '');

// The browser forgets a password that was refused. It would answer the next request with its dialog, and the page could
// not remove the rows meanwhile. Each refusal is also audited.
/** @type {Failure | null} */
let refusal = null;

// allowRequests ends the pause that follows the refusal of the token.
export function allowRequests() {
  refusal = null;
}

/**
 * exchange makes a request, and returns what a function reads from a successful answer.
 * @template T
 * @param {string} path
 * @param {RequestInit} options
 * @param {(answer: Response) => Promise<T>} read
 */
async function exchange(path, options, read) {
  if (refusal) throw refusal;

  let answer, text;
  try {
    answer = await fetch(base + path, {...options, headers: {...options.headers, 'X-Jubatus-Page': '1'}});
    if (answer.ok || answer.status === 304) return await read(answer);
    text = await answer.text();
  } catch {
    throw new Failure('lost', `${location.host} has not answered`);
  }

  const failure = failureOf(answer.status, text);
  if (failure.kind === 'token') refusal = failure;
  throw failure;
}

/**
 * request returns a whole answer.
 * @param {string} path
 * @param {RequestInit} options
 * @returns {Promise<{status: number, headers: Headers, text: string}>}
 */
export function request(path, options = {}) {
  const signal = AbortSignal.any([AbortSignal.timeout(limit), options.signal].filter(Boolean));
  return exchange(path, {...options, signal}, async answer => ({status: answer.status, headers: answer.headers, text: await answer.text()}));
}

/**
 * readEvents passes on the events of a stream until that ends. EventSource would not say why a stream is refused.
 * @param {string} path
 * @param {AbortSignal} signal
 * @param {(data: any) => void} receive
 */
export function readEvents(path, signal, receive) {
  return exchange(path, {signal, headers: {Accept: 'text/event-stream'}}, async answer => {
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    let unfinished = '';
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const lines = (unfinished + chunk.value).split('\n');
      unfinished = lines.pop();
      for (const line of lines.filter(one => one.startsWith('data: '))) receive(JSON.parse(line.slice('data: '.length)));
    }
  });
}
