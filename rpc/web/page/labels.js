// Finds the label that a user may have meant instead of a new one.

const shortest = 5; // letters of a label in which a single difference is probably a slip

/**
 * plain returns a label without its case, accents, blanks and separators.
 * @param {string} label
 */
const plain = label => label.normalize('NFKD').replace(/[\u0300-\u036f\s_]|(?<=\p{L})[-.]/gu, '').toLowerCase();

/**
 * isSlip reports whether two texts differ in one letter, or in the order of two. Another digit is no slip.
 * @param {string} a
 * @param {string} b
 */
function isSlip(a, b) {
  const digits = text => text.replace(/\D/g, '');
  if (Math.max(a.length, b.length) < shortest || digits(a) !== digits(b)) return false;

  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  const restsAgree = (i, j) => a.slice(at + i) === b.slice(at + j);
  const isSwap = a[at] === b[at + 1] && a[at + 1] === b[at] && restsAgree(2, 2);
  return restsAgree(1, 1) || restsAgree(1, 0) || restsAgree(0, 1) || isSwap;
}

/**
 * resembling returns a known label that is almost the given one, unless that is known itself.
 * @param {string} label
 * @param {string[]} known
 * @returns {string | undefined}
 */
export function resembling(label, known) {
  if (known.includes(label)) return undefined;
  const isSameNumber = other => other.trim() !== '' && Number(other) === Number(label);
  const own = plain(label);
  return known.find(other => plain(other) === own || isSameNumber(other)) ?? known.find(other => isSlip(plain(other), own));
}
