// Numbers, times and lists in words.

const small = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten', 'eleven', 'twelve'];

// inWords writes small numbers as words.
export const inWords = n => small[n] ?? whole(n);

export const upper = s => s[0].toUpperCase() + s.slice(1);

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

export const percent = x => `${Math.round(100 * x)} %`;

// size writes bytes.
export const size = bytes => {
  const mb = bytes / 1e6;
  return mb >= 1000 ? `${(mb / 1000).toFixed(1)} GB` : mb >= 10 ? `${Math.round(mb)} MB` : mb >= 0.1 ? `${mb.toFixed(1)} MB` : `${Math.ceil(bytes / 1000)} kB`;
};

// milliseconds writes an answer time, which is in seconds.
export const milliseconds = s => `${s * 1000 >= 10 ? Math.round(s * 1000) : (s * 1000).toFixed(1)} ms`;

const units = [[1, 'second', 's'], [60, 'minute', 'min'], [3600, 'hour', 'h'], [86400, 'day', 'd']];
const unit = s => units.findLast(([size]) => s >= 2 * size) || units[0];

// span writes a duration: "9 s", "4 min", "3 h", "2 d".
export const span = s => `${Math.max(0, Math.round(s / unit(s)[0]))} ${unit(s)[2]}`;

// spanInWords writes a duration in a sentence: "9 seconds".
export const spanInWords = s => plural(Math.max(1, Math.round(s / unit(s)[0])), unit(s)[1]);

// clock writes the time of day, of Unix seconds.
export const clock = (t, seconds = true) => new Date(t * 1000).toLocaleTimeString('en-GB', seconds ? undefined : {hour: '2-digit', minute: '2-digit'});

// and joins a list: "a, b and c".
export const and = list => list.length < 2 ? list.join('') : `${list.slice(0, -1).join(', ')} and ${list.at(-1)}`;

// first returns the start of a long text.
export const first = (text, n) => text.length > n ? `${text.slice(0, n - 1).trimEnd()}…` : text;

// valueText writes a value of a datum. Digits are not grouped, because a number may be a year or a code.
export const valueText = x => (typeof x !== 'number' || Number.isInteger(x) ? String(x) : short(x).replaceAll(',', ''));

// textOf writes a datum.
export const textOf = datum => Object.entries(datum).map(([key, value]) => (typeof value === 'string' && Object.keys(datum).length === 1 ? value : `${key}: ${valueText(value)}`)).join(', ');
