/** Removes or empties the matches of a path, for JSON.DEL and JSON.CLEAR. */
import { compareBytes } from '../../../base/bytes.js';
import { parseInteger } from '../../../base/numbers.js';
import { Slice } from '../../../base/slice.js';
import { allocate, IntegerSet, stableSort } from '../../../keyspace/scratch.js';
import type { JsonDocuments } from './documents.js';
import type { Matches } from './matches.js';
import { ARRAY, isContainer, isNumber, NULL } from './slots.js';

/** Removes the matches from their containers and returns their number. The root is never removed. */
export function removeMatches(json: JsonDocuments, matches: Matches): number {
  const { slots } = json;
  const doomed = outermost(json, matches);
  if (doomed.length === 0 || matches.parent(doomed[0]) === 0) return 0;
  const [left, right] = [new Slice(), new Slice()];
  stableSort(doomed, (a, b) => {
    const parent = matches.parent(a);
    const order = matches.depth(b) - matches.depth(a) || parent - matches.parent(b);
    if (order !== 0 || slots.type(parent) === ARRAY) return order || matches.position(a) - matches.position(b);
    return compareNames(slots.string(matches.slot(a) - 1, left), slots.string(matches.slot(b) - 1, right));
  });
  const names = allocate(Int32Array, doomed.length * 2);
  for (let from = 0, to = 0; from < doomed.length; from = to) {
    const parent = matches.parent(doomed[from]);
    while (to < doomed.length && matches.parent(doomed[to]) === parent) to++;
    if (slots.type(parent) === ARRAY) removeElements(json, matches, doomed.subarray(from, to));
    else removeMembers(json, matches, doomed.subarray(from, to), names);
  }
  return doomed.length;
}

/** Empties the containers and zeroes the numbers among the matches. Returns the number of values that changed. */
export function clearMatches(json: JsonDocuments, matches: Matches): number {
  const { slots, arrays, trees } = json;
  let cleared = 0;
  for (const i of outermost(json, matches)) {
    const s = matches.slot(i);
    const type = slots.type(s);
    if (isContainer(type) ? arrays.length(s) === 0 : !isNumber(type) || slots.number(s) === 0) continue;
    trees.free(s);
    if (isContainer(type)) slots.setTagged(s, type, 0);
    else slots.setInteger(s, 0);
    cleared++;
  }
  return cleared;
}

/** The numbers of the distinct matches that are not inside another match. */
function outermost(json: JsonDocuments, matches: Matches): Uint32Array {
  const order = matches.deepestFirst();
  if (order.length < 2) return order;
  const seen = new IntegerSet(order.length);
  const covered = new IntegerSet();
  const deepest = matches.depth(order[0]);
  // Filters in place from the end, because `filter` collects its result on the JavaScript heap.
  let first = order.length;
  for (let n = order.length - 1; n >= 0; n--) {
    const i = order[n];
    if (covered.has(matches.parent(i)) || !seen.add(matches.slot(i))) continue;
    addContainers(json, matches.slot(i), deepest - matches.depth(i), covered);
    order[--first] = i;
  }
  return order.subarray(first);
}

function addContainers(json: JsonDocuments, s: number, levels: number, containers: IntegerSet): void {
  const { slots, arrays } = json;
  if (levels === 0 || !isContainer(slots.type(s))) return;
  containers.add(s);
  for (let i = 0; i < arrays.length(s); i++) addContainers(json, arrays.at(s, i), levels - 1, containers);
}

/**
 * The order in which RedisJSON removes members, which decides the order of those that remain: names in ascending order,
 * then names that are numbers in descending order.
 */
function compareNames(a: Slice, b: Slice): number {
  const first = parseInteger(a.u8, a.off, a.len);
  const second = parseInteger(b.u8, b.off, b.len);
  if (first >= 0 !== second >= 0) return first >= 0 ? 1 : -1;
  return (first >= 0 && second - first) || compareBytes(a.u8, a.off, a.len, b.u8, b.off, b.len);
}

/** Closes all gaps in one pass. `group` is in ascending order of position. */
function removeElements({ arrays, trees }: JsonDocuments, matches: Matches, group: Uint32Array): void {
  const array = matches.parent(group[0]);
  const length = arrays.length(array);
  for (let n = 0; n < group.length; n++) {
    const position = matches.position(group[n]);
    const end = n + 1 < group.length ? matches.position(group[n + 1]) : length;
    trees.free(arrays.at(array, position));
    arrays.shift(array, position + 1, position - n, end - position - 1);
  }
  arrays.truncate(array, length - group.length);
}

/** A removal moves another member, so members are found again by name. `names` receives a copy of the name slots. */
function removeMembers(json: JsonDocuments, matches: Matches, group: Uint32Array, names: Int32Array): void {
  const { slots, objects, trees } = json;
  const object = matches.parent(group[0]);
  group.forEach((i, n) => {
    names[n * 2] = slots.low(matches.slot(i) - 1);
    names[n * 2 + 1] = slots.high(matches.slot(i) - 1);
  });
  const alias = trees.temporary(NULL);
  for (let n = 0; n < group.length; n++) {
    slots.setWords(alias, names[n * 2], names[n * 2 + 1]);
    trees.removeMember(object, objects.find(object, slots.string(alias, json.text)));
  }
  slots.arena.free(alias);
}
