// The shortest way to turn one list of lines or words into another, by Myers' algorithm ("An O(ND)
// Difference Algorithm and Its Variations", 1986).

/** @typedef {{sign: '-' | '+' | ' ', text: string}} Item It is deleted, inserted or kept. */

/** @type {(sign: Item['sign'], texts: string[]) => Item[]} */
const signed = (sign, texts) => texts.map(text => ({sign, text}));

/** @type {(a: string[], b: string[]) => [head: number, tail: number]} */
function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let head = 0, tail = 0;
  while (head < most && a[head] === b[head]) head++;
  while (head + tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return [head, tail];
}

// reach[edits][deletions] is how far into `a` the best path with these numbers leads.

/** @type {(before: Int32Array, deletions: number) => boolean} Whether that path's last edit is an insertion. */
const inserts = (before, deletions) =>
  deletions === 0 || deletions < before.length && before[deletions - 1] < before[deletions];

/** @type {(before: Int32Array, deletions: number) => number} The position in `a` after that edit. */
const afterEdit = (before, deletions) => inserts(before, deletions) ? before[deletions] : before[deletions - 1] + 1;

/** @type {(a: string[], b: string[], reach: Int32Array[], deletions: number) => Item[]} */
function traceBack(a, b, reach, deletions) {
  const runs = [];
  for (let edits = reach.length - 1; edits > 0; edits--) {
    const i = afterEdit(reach[edits - 1], deletions), j = i + edits - 2 * deletions;
    runs.push(signed(' ', a.slice(i, reach[edits][deletions])));
    if (inserts(reach[edits - 1], deletions)) {
      runs.push(signed('+', [b[j - 1]]));
    } else {
      runs.push(signed('-', [a[i - 1]]));
      deletions--;
    }
  }
  return [...signed(' ', a.slice(0, reach[0][0])), ...runs.reverse().flat()];
}

/** @type {(a: string[], b: string[], editsMax: number) => Item[] | null} null: it takes more edits. */
function align(a, b, editsMax) {
  if (a.length === 0 || b.length === 0) return [...signed('-', a), ...signed('+', b)];
  /** @type {Int32Array[]} */
  const reach = [];
  for (let edits = 0; edits <= editsMax; edits++) {
    reach.push(new Int32Array(edits + 1));
    for (let deletions = 0; deletions <= edits; deletions++) {
      let i = edits === 0 ? 0 : afterEdit(reach[edits - 1], deletions), j = i + edits - 2 * deletions;
      for (; i < a.length && j < b.length && a[i] === b[j]; j++) i++;
      reach[edits][deletions] = i;
      if (i >= a.length && j >= b.length) return traceBack(a, b, reach, deletions);
    }
  }
  return null;
}

/**
 * With more than `editsMax` edits, all from the first to the last difference counts as replaced.
 * @type {(a: string[], b: string[], editsMax: number) => {items: Item[], isExact: boolean}}
 */
export function compare(a, b, editsMax) {
  const [head, tail] = commonEnds(a, b);
  const old = a.slice(head, a.length - tail), fresh = b.slice(head, b.length - tail);
  const aligned = align(old, fresh, editsMax), middle = aligned ?? [...signed('-', old), ...signed('+', fresh)];
  const items = [...signed(' ', a.slice(0, head)), ...middle, ...signed(' ', a.slice(a.length - tail))];
  return {items, isExact: aligned !== null};
}
