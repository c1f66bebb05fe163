// Numbers, times and lists in words.

const small = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten', 'eleven', 'twelve'];

// inWords writes small numbers as words.
export const inWords = n => small[n] ?? whole(n);

export const upper = s => s.charAt(0).toUpperCase() + s.slice(1);

// plural returns "1 server" or "3 servers".
export const plural = (n, what, number = whole) => `${number(n)} ${what}${n === 1 ? '' : 's'}`;

export const whole = n => Math.round(n).toLocaleString('en');

// score writes a number with two digits and a real minus.
export const score = (x, digits = 2) => {
  const text = Math.abs(x).toFixed(digits);
  return (x < 0 && Number(text) !== 0 ? '−' : '') + text;
};

// short writes any number with three significant digits.
export const short = x => Math.abs(x) >= 1000 ? (x < 0 ? '−' : '') + whole(Math.abs(x)) : (x < 0 ? '−' : '') + Number(Math.abs(x).toPrecision(3));

// decimalsFor returns how many decimals some numbers need, so that the largest has two digits, and those that differ by
// more than a thousandth of it are written differently.
export function decimalsFor(numbers, least = 2) {
  const most = 8, largest = Math.max(0, ...numbers.map(Math.abs)), sorted = numbers.toSorted((a, b) => a - b);
  const gaps = sorted.slice(1).map((x, i) => x - sorted[i]).filter(gap => gap > largest / 1000);
  const decimals = x => Math.ceil(-Math.log10(x));
  const needed = largest > 0 ? Math.max(decimals(largest) + 1, ...gaps.map(decimals)) : 0;
  return Math.max(least, Math.min(most, needed));
}

// hundredths writes a share in percent, without the sign. Only all is 100, and only nothing is 0.
export function hundredths(share) {
  const x = 100 * share;
  if (x >= 99.5 && x < 100) return String(Math.min(99.9, Number(x.toFixed(1))));
  return String(x > 0 && x < 0.5 ? Number(x.toPrecision(1)) : Math.round(x));
}

export const percent = share => `${hundredths(share)} %`;

// probabilityText writes a probability, which a model never knows to be 1.
export const probabilityText = p => (p > 0.999 ? 'above 0.999' : short(p));

// size writes bytes.
export const size = bytes => {
  const mb = bytes / 1e6;
  return mb >= 1000 ? `${(mb / 1000).toFixed(1)} GB` : mb >= 10 ? `${Math.round(mb)} MB` : mb >= 0.1 ? `${mb.toFixed(1)} MB` : `${Math.ceil(bytes / 1000)} kB`;
};

// milliseconds writes an answer time, which is in seconds.
export const milliseconds = s => `${s * 1000 >= 10 ? Math.round(s * 1000) : (s * 1000).toFixed(s < 1e-4 ? 2 : 1)} ms`;

const units = [[1, 'second', 's'], [60, 'minute', 'min'], [3600, 'hour', 'h'], [86400, 'day', 'd']];
const unit = s => units.findLast(([size]) => s >= 2 * size) || units[0];

// span writes a duration: "9 s", "4 min", "3 h", "2 d".
export const span = s => `${Math.max(0, Math.round(s / unit(s)[0]))} ${unit(s)[2]}`;

// spanInWords writes a duration in a sentence: "9 seconds".
export const spanInWords = s => plural(Math.max(1, Math.round(s / unit(s)[0])), unit(s)[1]);

// clock writes the time of day, of Unix seconds.
export const clock = (t, seconds = true) => new Date(t * 1000).toLocaleTimeString('en-GB', seconds ? undefined : {hour: '2-digit', minute: '2-digit'});

// moment writes the day and the time, of Unix seconds.
export const moment = t => new Date(t * 1000).toLocaleString('en-GB', {day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit'});

// and joins a list: "a, b and c".
export const and = list => list.length < 2 ? list.join('') : `${list.slice(0, -1).join(', ')} and ${list.at(-1)}`;

// first returns the start of a long text.
export const first = (text, n) => text.length > n ? `${text.slice(0, n - 1).trimEnd()}…` : text;

// valueText writes a value of a datum. It leaves out only the digits that are noise of floating-point arithmetic.
export const valueText = x => (typeof x !== 'number' || Number.isInteger(x) ? String(x) : String(Number(x.toPrecision(12))));

// textOf writes a datum.
export const textOf = datum => Object.entries(datum).map(([key, value]) => (typeof value === 'string' && Object.keys(datum).length === 1 ? value : `${key}: ${valueText(value)}`)).join(', ');
