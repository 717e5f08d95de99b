/** The differences that the manual lists. Each needs its evidence, and excuses only a part of the views. */

/**
 * Valkey logs this when it undoes RESET or FORGET (docs/reference/PROFILES.md). After FORGET, its nodes then never
 * settle.
 */
export const VALKEY_MEET = 'Sending MEET packet';

const withoutKeys = (view) => view.replace(/^\d+ keys/, '');
const withoutPrimaries = (view) => withoutKeys(view).replaceAll(/replica of [^;]+/g, 'replica');
const onlyMembers = (view) => withoutKeys(view).replaceAll(/ (primary|replica)[^;]*/g, '');

/**
 * The start of a row in docs/reference/*DIFFERENCES.md, sextet's log line, and the part of a view that must still be
 * equal.
 */
// biome-ignore format: a table
const ROWS = [
  ["A replica syncs from any node at its primary's address",  /Refusing to sync: /,                 withoutKeys],
  ['A replica keeps following a primary that has itself',     /sub-replica/,                        withoutPrimaries],
  ['A node whose address was taken by another node',          /mismatching sender ID.*election won/s, onlyMembers],
  ['CLUSTER FAILOVER TAKEOVER on an empty replica',           /restarted without data/,             onlyMembers],
];

/** Returns the row that explains how two runs differ, or null. */
export function rowFor(ours, real) {
  const applies = ([, line, part]) =>
    line.test(ours.log) && String(ours.views.map(part)) === String(real.views.map(part));
  if (keepsLostKeys(ours.views, real.views)) return 'Deletes the keys of a slot that it lost without propagating';
  return ROWS.find(applies)?.[0] ?? null;
}

/** True if the only difference is that real replicas have more keys than their primaries, and ours have as many. */
function keepsLostKeys(ours, real) {
  const keysOf = (view) => Number.parseInt(view, 10);
  return ours.every((view, i) => {
    if (view === real[i]) return true;
    const primary = ours[new RegExp(`; ${i}'? replica of (\\d)`).exec(view)?.[1]];
    const isInSync = primary !== undefined && keysOf(view) === keysOf(primary);
    return isInSync && keysOf(real[i]) > keysOf(view) && withoutKeys(view) === withoutKeys(real[i]);
  });
}
