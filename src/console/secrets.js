// Recognizes secrets by a key's name and by its value, for the console and for raftctl.
//
// raftctl embeds this file (ctl/key_sets/sensitive.c). It reads each constant that has the
// form NAME = raw`...` or NAME = [OTHER, ...], so use only the syntax that RegExp and PCRE2 share.
// A pattern must take linear time: let it begin only at a marker, or at the beginning of a word.
// tests/ctl/masks.json has the cases for both programs.

/** @typedef {import('./bytes.js').Bytes} Bytes */

const {raw} = String;

// ---- sensitive names ----

const GAP = raw`[-_. ]?`;
const PASSWORD = raw`(?i:pass${GAP}word|pass${GAP}wd|pass${GAP}phrase|pwd)`;
const LONG_WORD = raw`${PASSWORD}|(?i:secret|token|credential|cookie|api${GAP}key|private${GAP}key|\.env)`;
// As in DB_PASS and dbPass, but not bypass.
const BOUNDARY = raw`(?:(?<![A-Za-z])|(?![A-Za-z])|(?<=[a-z])(?=[A-Z]))`;
const SENSITIVE_WORD = raw`(?:${LONG_WORD}|${BOUNDARY}(?i:pass|pw)${BOUNDARY})`;
// These are sensitive only at the end of a name, and "key" only after another word.
const KEY_SUFFIX = raw`${BOUNDARY}(?i:key)`;
const WHOLE_NAME = raw`(?i:authorization)`;

// A key's last component counts as a name, since raftctl import turns fields into components.
const SENSITIVE_KEY = raw`${SENSITIVE_WORD}|(?:[^/]${KEY_SUFFIX}|(?<![^/])${WHOLE_NAME})$`;

// ---- fields. Each pattern from TAG on matches from the beginning of the name. ----

const LETTER = raw`[\w.[\]-]`;
const NON_LETTER = raw`[^\w.[\]-]`;
const NAME_END = raw`(?!${LETTER})`;
const NAME = raw`${LETTER}+${NAME_END}`;
const IF_SENSITIVE = raw`(?=${LETTER}*?${SENSITIVE_WORD}|(?:${LETTER}+${KEY_SUFFIX}|${WHOLE_NAME})${NAME_END})`;

const BLANKS = raw`[ \t]*(?![ \t])`;
const SIGN = raw`[\\"'\]]*[ \t]*(?:=>|:=|=(?!>)|:(?!=))${BLANKS}`;
// Within a line, token-service:8080 is a port, or the tag of an image.
const JOINED_COLON = raw`:(?![ \t\r\n"'=])`;
const EMPTY_QUOTES = raw`(?:""|'')(?:[ \t\r\n,;)\]}/>]|$)`;
const KEYWORD = raw`(?:true|false|null)(?:[,}\r\n]|$)`;
// The line ends, and no indented line or list item follows.
const EMPTY_BLOCK = raw`(?:\r?\n)*?(?:$|\r?\n[^-\s])`;
const HAS_VALUE = raw`(?!${EMPTY_QUOTES}|${KEYWORD}|${EMPTY_BLOCK})`;

// <password a="b">x and <entry key="password">x
const TAG = raw`(?:(?<=<)${NAME}[^<>]*|${NAME}")>${HAS_VALUE}`;
const CLOSING_TAG = raw`(?<=/)${NAME}>`;
// In JSON on one line, a number must not hide the fields after it.
const ASSIGNMENT = raw`${NAME}(?:":[ \t]*([-.\d]+)[,}]|${SIGN}${HAS_VALUE})`;
const IF_JOINED = raw`(?=${NAME}${JOINED_COLON})`;
const OPTION = raw`(?=--)${NAME} ${BLANKS}${HAS_VALUE}`;
// As in Kubernetes: {name: DB_PASSWORD, value: x}
const TO_NEXT_NAME = raw`(?!${CLOSING_TAG})${NAME}${NON_LETTER}*(?:${CLOSING_TAG}${NON_LETTER}*)*`;
const PAIR = raw`${TO_NEXT_NAME}(?=(?i:value)${NAME_END})(?:${TAG}|${ASSIGNMENT})`;

// ---- secrets within a value ----

// The secret is the capturing group. If none takes part, a field's value begins after the match,
// and raftctl finds its end (ctl/key_sets/mask.c).

const FIELD = raw`(?<!${LETTER})${IF_SENSITIVE}(?:${TAG}|(?!${IF_JOINED})${ASSIGNMENT}|${OPTION}|${PAIR})`;
const JOINED_FIELD = raw`(?<![^\n])[ \t]*${IF_JOINED}${IF_SENSITIVE}${ASSIGNMENT}`;

// PEM [RFC 7468], OpenSSH and OpenPGP.
const PEM_KEY = raw`-----BEGIN [^-\n]*PRIVATE KEY[^-\n]*-*(.*?)(?:-----END |$)`;
const WORD_ENDS = raw` \t\r\n"<>`;
// A key of age, or PEM in base64.
const ENCODED_KEY = raw`((?:AGE-SECRET-KEY-|LS0tLS1CRUdJTi)[^${WORD_ENDS}]*)`;
// JSON may escape the slashes.
const SCHEME_END = raw`:(?://|\\/\\/)`;
const COLON = raw`(?!${SCHEME_END}):`;
const REST_OF_URL = raw`[^${WORD_ENDS}][^${WORD_ENDS}:]*(?:${COLON}[^${WORD_ENDS}:]*)*`;
// Digits before a slash are a port. People leave / and @ unencoded, so the last @ ends a password.
const URL_PASSWORD = raw`${SCHEME_END}[^${WORD_ENDS}:/[]*${COLON}(?!\d+[/\\])(${REST_OF_URL})@`;
// Go's MySQL driver has no scheme: user:password@tcp(host).
const MYSQL_PASSWORD = raw`(?<![^${WORD_ENDS}])[^${WORD_ENDS}:]*:([^${WORD_ENDS}]+)@tcp\(`;

const SECRETS = [FIELD, JOINED_FIELD, PEM_KEY, ENCODED_KEY, URL_PASSWORD, MYSQL_PASSWORD];

// In a value that has a Kubernetes Secret, the data is secret too.
const MANIFEST = raw`kind[ \t\\"']*:[ \t\\"']*Secret${NAME_END}`;
const MANIFEST_DATA = raw`(?<!${LETTER})(?=(?:data|stringData)${NAME_END})(?:${TAG}|${ASSIGNMENT}|${PAIR})`;

// ---- the console's functions ----

/** @param {string} words */
const inAnyCase = words => words.replace(/[a-z]/g, letter => `[${letter}${letter.toUpperCase()}]`);

/**
 * Browsers before Safari 26 lack (?i:...), so it is spelled out. It must not contain parentheses.
 * @type {(pattern: string) => (text: string) => boolean}
 */
function compile(pattern) {
  const expression = new RegExp(pattern.replace(/\(\?i:(.*?)\)/g, (_, words) => `(?:${inAnyCase(words)})`), 's');
  return text => {
    try {
      return expression.test(text);
    } catch {
      return true; // the engine has run out of stack
    }
  };
}

export const isSensitive = compile(SENSITIVE_KEY);
const hasPlainSecret = compile(SECRETS.join('|'));
const hasManifest = compile(MANIFEST), hasData = compile(MANIFEST_DATA);

/** @param {string} text */
const hasSecret = text => hasPlainSecret(text) || (hasManifest(text) && hasData(text));

/** @param {Bytes} value In UTF-16, a NUL separates the letters. */
export const containsSecret = value =>
  hasSecret(value) || (value.includes('\0') && hasSecret(value.replaceAll('\0', '')));

/** @type {(key: Bytes, ...values: (Bytes | null)[]) => boolean} */
export const needsMask = (key, ...values) => isSensitive(key) || values.some(value => containsSecret(value ?? ''));
