// Finds the first syntax error in JSON. The messages of JSON.parse differ between browsers, often
// lack a position, and quote the text, which may be masked.

/** @typedef {{offset: number, message: string}} Fault */

const SPACE = /[ \t\r\n]*/y;
const LITERAL = /true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/y;
const STRING_PART = /[ !#-[\]-\uffff]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4}/y;

class Scanner {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
    this.offset = 0;
  }

  /** @param {RegExp} pattern It must be sticky. */
  skip(pattern) {
    pattern.lastIndex = this.offset;
    if (!pattern.test(this.text)) return false;
    this.offset = pattern.lastIndex;
    return true;
  }

  /** @param {string} character White space before it is skipped in any case. */
  take(character) {
    this.skip(SPACE);
    if (this.text[this.offset] !== character) return false;
    this.offset++;
    return true;
  }

  // The following methods return what was expected at `offset`, or null if they succeed.

  restOfString() {
    while (this.skip(STRING_PART)) continue;
    if (this.skip(/"/y)) return null;
    return this.text[this.offset] === '\\' ? 'a valid escape sequence' : 'a closing quote';
  }

  name() {
    if (!this.take('"')) return 'a name in double quotes';
    return this.restOfString() ?? (this.take(':') ? null : '“:”');
  }

  /** @param {string[]} closers Receives the closing bracket if a non-empty object or array begins. */
  value(closers) {
    if (this.take('"')) return this.restOfString();
    for (const [opener, closer] of ['{}', '[]']) {
      if (!this.take(opener)) continue;
      if (!this.take(closer)) closers.push(closer);
      return null;
    }
    return this.skip(LITERAL) ? null : 'a value';
  }

  // Recursion would overflow the stack for a deeply nested value.
  document() {
    /** @type {string[]} */
    const closers = [];
    const closer = () => closers[closers.length - 1];
    do {
      const depth = closers.length, expected = closer() === '}' && this.name() || this.value(closers);
      if (expected) return expected;
      if (closers.length > depth) continue;
      while (closer() && this.take(closer())) closers.pop();
      if (closer() && !this.take(',')) return `“,” or “${closer()}”`;
    } while (closer());
    this.skip(SPACE);
    return this.offset < this.text.length ? 'the end of the value' : null;
  }
}

/** @type {(text: string) => Fault | null} null: the text is valid JSON. */
export function jsonFault(text) {
  const scanner = new Scanner(text), expected = scanner.document(), {offset} = scanner;
  if (!expected) return null;
  const lines = text.slice(0, offset).split('\n'), column = [...lines[lines.length - 1]].length + 1;
  return {offset, message: `expected ${expected} at line ${lines.length}, column ${column}`};
}
