// Keys and values are any bytes. The console keeps them as strings with one character for each
// byte, which compare, and begin with each other, as the bytes do.

/** @typedef {string} Bytes */

const ESCAPE = /\\x([0-9a-f]{2})/gi;
const UTF8_CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;
const ARGUMENTS_MAX = 8192; // of one call

const decoder = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});

/** @type {(byte: string) => string} */
export const hexOf = byte => byte.charCodeAt(0).toString(16).padStart(2, '0');
/** @type {(match: string, digits: string) => Bytes} */
const byteOfDigits = (_, digits) => String.fromCharCode(parseInt(digits, 16));

/** @type {(array: Uint8Array) => Bytes} */
export function fromArray(array) {
  let bytes = '';
  for (let i = 0; i < array.length; i += ARGUMENTS_MAX)
    bytes += String.fromCharCode(...array.subarray(i, i + ARGUMENTS_MAX));
  return bytes;
}

/** @type {(bytes: Bytes) => Uint8Array<ArrayBuffer>} */
export const toArray = bytes => new Uint8Array(bytes.length).map((_, i) => bytes.charCodeAt(i));

/** @type {(text: string) => Bytes} */
export const fromText = text => fromArray(new TextEncoder().encode(text));

/** @type {(bytes: Bytes) => string | null} null: they are not UTF-8. */
function fromUtf8(bytes) {
  try {
    return decoder.decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** @type {(bytes: Bytes) => string | null} null: they are not UTF-8, or have control characters. */
export function toText(bytes) {
  const text = fromUtf8(bytes);
  return text === null || /[^\P{Cc}\t\r\n]/u.test(text) ? null : text;
}

/** @type {(hex: string) => Bytes | null} Blanks are ignored. null: it is not pairs of digits. */
export function fromHex(hex) {
  const digits = hex.replace(/\s/g, '');
  if (digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits)) return null;
  return digits.replace(/(..)/g, byteOfDigits);
}

/** @type {(bytes: Bytes) => string} For paths and parameters. */
export const encode = bytes => bytes.replace(/[^\w.~/-]/g, byte => '%' + hexOf(byte).toUpperCase());

/** @type {(encoded: string) => Bytes} */
export const decode = encoded => fromText(encoded).replace(/%([0-9a-f]{2})/gi, byteOfDigits);

/**
 * A key as one line in which nothing hides: \xNN stands for each byte that is invisible, changes
 * the direction of the text or is not UTF-8. `typed` is its inverse.
 * @type {(bytes: Bytes) => string}
 */
export const shown = bytes => bytes.replace(ESCAPE, '\\x5cx$1').replace(UTF8_CHARACTER, sequence => {
  const character = fromUtf8(sequence);
  if (character !== null && !INVISIBLE.test(character)) return character;
  return [...sequence].map(byte => '\\x' + hexOf(byte)).join('');
});

/** @type {(text: string) => Bytes} */
export const typed = text => fromText(text).replace(ESCAPE, byteOfDigits);

/** @type {(key: Bytes) => Bytes} Up to its last slash. */
export const folderOf = key => key.slice(0, key.lastIndexOf('/') + 1);

/** @type {(line: {value?: string, value_base64?: string}) => Bytes} Of a line of a listing. */
export const valueOf = line => line.value === undefined ? atob(line.value_base64 ?? '') : fromText(line.value);

/** @type {(names: Bytes[]) => Bytes} */
export function commonPrefixOf(names) {
  let common = names[0] ?? '';
  for (const name of names) while (!name.startsWith(common)) common = common.slice(0, -1);
  return common;
}
