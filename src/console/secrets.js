// Recognizes secrets by a key's name and by its value. raftctl applies the same rules
// (sensitive.c and mask.c in ctl/key_sets), and tests/e2e/ctl/masks.sh checks both.

/** @typedef {import('./bytes.js').Bytes} Bytes */

const SENSITIVE = /pass[-_. ]?(word|wd|phrase)|pwd|secret|token|(api|private)[-_. ]?key|\.env/i;
const SENSITIVE_WORD = /(^|[^a-z])(pass|pw)([^a-z]|$)/i; // DB_PASS and dbPass, but not bypass

// PEM, a key of age, and PEM in base64.
const PRIVATE_KEY = /-----BEGIN [^-\n]*PRIVATE KEY|AGE-SECRET-KEY-|LS0tLS1CRUdJTi/;
const SCHEME_END = /:\/\/|:\\\/\\\//;
const URL_PASSWORD = /^[^ \t\r\n"<>:/[]*:(?!\d+[/\\])[^ \t\r\n"<>]+@/;
const MYSQL_PASSWORD = /:([^ \t\r\n"<>:]+|:)@tcp\(/;

const NAME = /[\w.[\]-]+/g;
const FIELD_ONLY = /^authorization$|[^a-z]key$/i; // APP_KEY and signingKey
const SECRET_MANIFEST = /kind[ \t\\"']*:[ \t\\"']*Secret(?![\w.[\]-])/; // Kubernetes
const DATA_FIELD = /^(data|stringData)$/;
const REST_OF_TAG = /[^<>]*>/y, ATTRIBUTE_END = /">/y, OPTION_END = / [ \t]*/y;
const ASSIGNMENT = /[\\"'\]]*[ \t]*(=>|:=|[=:])[ \t]*/y;
// Within a line, token-service:8080 is a port, or the tag of an image.
const JOINED_COLON = /:([^ \t\r\n"'=]|$)/y;
// Empty quotes, a keyword, or the end of a line that no indented line or list item follows.
const NO_VALUE = /(""|'')([ \t\r\n,;)\]}/>]|$)|(true|false|null)([,}\r\n]|$)|(\r?\n)*$|(\r?\n)+[^-\s]/y;

/** @param {string} name */
const withWordsApart = name => name.replace(/([a-z])([A-Z])/g, '$1 $2');

/** @param {string} name */
const hasSensitiveWord = name => SENSITIVE.test(name) || SENSITIVE_WORD.test(withWordsApart(name));

/** @param {string} name */
const isSensitiveField = name => hasSensitiveWord(name) || FIELD_ONLY.test(withWordsApart(name));

/** @param {Bytes} key Its last component counts as a field. */
export const isSensitive = key => hasSensitiveWord(key) || isSensitiveField(key.slice(key.lastIndexOf('/') + 1));

/** @type {(pattern: RegExp, text: string, offset: number) => boolean} The pattern must be sticky. */
function matchesAt(pattern, text, offset) {
  pattern.lastIndex = offset;
  return pattern.test(text);
}

/** @type {(text: string, offset: number) => boolean} */
function beginsLine(text, offset) {
  let before = offset - 1;
  while (text[before] === ' ' || text[before] === '\t') before--;
  return before < 0 || text[before] === '\n';
}

/** @type {(text: string, begin: number, end: number) => boolean} For the name from `begin` to `end`. */
function hasValue(text, begin, end) {
  if (matchesAt(JOINED_COLON, text, end) && !beginsLine(text, begin)) return false;
  const separators = [text[begin - 1] === '<' ? REST_OF_TAG : ATTRIBUTE_END, ASSIGNMENT];
  if (text.startsWith('--', begin)) separators.push(OPTION_END);
  const separator = separators.find(pattern => matchesAt(pattern, text, end));
  return separator !== undefined && !matchesAt(NO_VALUE, text, separator.lastIndex);
}

/** @param {string} text */
function hasSensitiveField(text) {
  const hidesData = SECRET_MANIFEST.test(text);
  let followsSensitive = false; // as in Kubernetes: {name: DB_PASSWORD, value: x}
  for (const {0: name, index = 0} of text.matchAll(NAME)) {
    const isClosingTag = text[index - 1] === '/' && text[index + name.length] === '>';
    if (isClosingTag) continue;
    const isPaired = followsSensitive && name.toLowerCase() === 'value';
    followsSensitive = isSensitiveField(name) || (hidesData && DATA_FIELD.test(name));
    if ((followsSensitive || isPaired) && hasValue(text, index, index + name.length)) return true;
  }
  return false;
}

/**
 * Whether the value has a private key, a password in a URL, or a field with a sensitive name.
 * @param {Bytes} value
 */
export function containsSecret(value) {
  const text = value.split('\0').join(''); // in UTF-16, a NUL separates the letters
  if (PRIVATE_KEY.test(text) || MYSQL_PASSWORD.test(text)) return true;
  if (text.split(SCHEME_END).slice(1).some(rest => URL_PASSWORD.test(rest))) return true;
  return hasSensitiveField(text);
}

/** @type {(key: Bytes, ...values: (Bytes | null)[]) => boolean} */
export const needsMask = (key, ...values) => isSensitive(key) || values.some(value => containsSecret(value ?? ''));
