/**
 * Which arguments of a request are keys: by the key specs of its row, for every command. The redirects of the cluster,
 * the rights of users and COMMAND GETKEYS all ask here, so that none of them can be talked into another answer.
 *
 *   ZUNIONSTORE sum 2 a b WEIGHTS 1 2        OW update @1; RO access @2:numkeys
 *               ▲   ▲ └─┴ keys of the second spec
 *               │   └ their count
 *               └ key of the first spec
 *
 * A spec takes the first keyword that it sees, though that may be a group's name, or an option that a later one
 * replaces. So a request is routed by its options as the handler reads them, and rights are needed for both.
 *
 * A request whose key arguments make no sense (a count of zero, or beyond its end) has no keys: its handler refuses it
 * before it touches any.
 *
 * HOT: `findKeys` allocates nothing but for a request of very many keys. Requests of one plain range need not come
 * here; the table has their range as numbers.
 */
import { INT64_MAX } from '../base/numbers.js';
import type { Request } from '../resp/request.js';
import { KEY_FLAG, type KeySpec } from './row.js';
import type { Command } from './table.js';

/** A number of up to nine digits is below 2^31: it is read without a check for overflow. */
const SAFE_DIGITS = 9;

/** The keys of one request: places of arguments, and how each is used. Made once, filled again and again. */
export class KeyPlaces {
  count = 0;
  at = new Int32Array(32);
  /** Bits of KEY_FLAG. */
  flags = new Int32Array(32);

  push(at: number, flags: number): void {
    if (this.count === this.at.length) this.grow();
    this.at[this.count] = at;
    this.flags[this.count++] = flags;
  }

  private grow(): void {
    const at = new Int32Array(this.count * 2);
    const flags = new Int32Array(this.count * 2);
    at.set(this.at);
    flags.set(this.flags);
    this.at = at;
    this.flags = flags;
  }
}

const READ = KEY_FLAG.RO | KEY_FLAG.ACCESS;
const STORED = KEY_FLAG.OW | KEY_FLAG.UPDATE;

/** Commands whose options say where their keys are, each with the function that adds these. */
const BY_OPTIONS: ReadonlyMap<string, (request: Request, from: number, keys: KeyPlaces) => void> = new Map([
  ['xread', addStreams],
  ['xreadgroup', addStreams],
  ['georadius', addRadiusKeys],
  ['georadiusbymember', addRadiusKeys],
]);

/** Fills `keys` with those that the handler will use, and returns how many there are. */
export function findKeys(command: Command, request: Request, keys: KeyPlaces): number {
  const add = BY_OPTIONS.get(command.name);
  if (add === undefined) return findBySpecs(command, request, 0, keys);
  keys.count = 0;
  add(request, 0, keys);
  return keys.count;
}

/**
 * Fills `keys` with those of the specs, and any other that the handler will use, for a command that begins at argument
 * `from`. Places are counted from the start of the request.
 */
export function findKeysFrom(command: Command, request: Request, from: number, keys: KeyPlaces): number {
  const count = findBySpecs(command, request, from, keys);
  const add = BY_OPTIONS.get(command.name);
  if (add === undefined) return count;
  add(request, from, keys);
  const all = keys.count;
  keys.count = count;
  for (let k = count; k < all; k++) if (!isNamed(keys.at[k], keys.at, count)) keys.push(keys.at[k], keys.flags[k]);
  return keys.count;
}

/** Whether the specs of a command of BY_OPTIONS have named a place: they name a run of streams, or up to three keys. */
function isNamed(place: number, named: Int32Array, count: number): boolean {
  if (count > 3) return place >= named[0] && place <= named[count - 1];
  for (let k = 0; k < count; k++) if (named[k] === place) return true;
  return false;
}

/** Fills `keys` with those that the specs name, as COMMAND GETKEYS tells them. */
export function findBySpecs(command: Command, request: Request, from: number, keys: KeyPlaces): number {
  keys.count = 0;
  const { keySpecs } = command;
  for (let i = 0; i < keySpecs.length; i++) {
    const spec = keySpecs[i];
    if ((spec.flags & KEY_FLAG.NOT_KEY) !== 0) continue;
    if ((spec.flags & KEY_FLAG.INCOMPLETE) !== 0) {
      if (placeBehind(spec, request, from) < 0) continue;
      return findMigrated(spec, request, from, keys);
    }
    if (spec.begin === 'unknown') return command.name === 'sort' ? findSorted(request, from, keys) : keys.count;
    if (!applySpec(spec, request, from, keys)) return (keys.count = 0);
    if ((spec.flags & KEY_FLAG.VARIABLE_FLAGS) !== 0) keys.flags[0] = useOf(command, request, keys.at[0]);
  }
  return keys.count;
}

/**
 * MIGRATE moves one key, or with KEYS in place of an option all keys behind that word: which its specs cannot say,
 * since KEYS may be a password as well. None where both are named: its handler will refuse that.
 */
function findMigrated(spec: KeySpec, request: Request, from: number, keys: KeyPlaces): number {
  const flags = spec.flags & ~KEY_FLAG.INCOMPLETE;
  const key = from + 3;
  keys.count = 0;
  for (let i = from + 6; i < request.argc; i++) {
    if (request.is(i, 'keys')) {
      if (request.len[key] > 0) return 0;
      for (let at = i + 1; at < request.argc; at++) keys.push(at, flags);
      return keys.count;
    }
    i += request.is(i, 'auth') ? 1 : request.is(i, 'auth2') ? 2 : 0;
  }
  keys.push(key, flags);
  return 1;
}

/** SORT stores under the key behind the last STORE that is no argument of another option. */
function findSorted(request: Request, from: number, keys: KeyPlaces): number {
  let store = 0;
  for (let i = from + 2; i < request.argc; i++) {
    if (request.is(i, 'limit')) i += 2;
    else if (request.is(i, 'by') || request.is(i, 'get')) i++;
    else if (request.is(i, 'store') && i + 1 < request.argc) store = ++i;
  }
  if (store > 0) keys.push(store, STORED);
  return keys.count;
}

/** GEORADIUS stores under the key behind the last STORE or STOREDIST. */
function addRadiusKeys(request: Request, from: number, keys: KeyPlaces): void {
  let store = 0;
  for (let i = from + 5; i < request.argc - 1; i++)
    if (request.is(i, 'store') || request.is(i, 'storedist')) store = ++i;
  keys.push(from + 1, READ);
  if (store > 0) keys.push(store, STORED);
}

/** XREAD has its streams, and as many ids, behind the STREAMS that is no argument of another option. */
function addStreams(request: Request, from: number, keys: KeyPlaces): void {
  let i = from + 1;
  for (; i < request.argc && !request.is(i, 'streams'); i++) {
    if (request.is(i, 'group')) i += 2;
    else if (request.is(i, 'count') || request.is(i, 'block')) i++;
    else if (!request.is(i, 'noack')) return;
  }
  const words = request.argc - i - 1;
  if (words % 2 === 0) for (let k = 1; k <= words / 2; k++) keys.push(i + k, READ);
}

/** True if one of the key specs names real keys. */
export function hasKeys(command: Command): boolean {
  return command.keySpecs.some((spec) => (spec.flags & KEY_FLAG.NOT_KEY) === 0);
}

/** Adds the keys of one spec; false if the arguments make no sense. */
function applySpec(spec: KeySpec, request: Request, from: number, keys: KeyPlaces): boolean {
  let first = spec.at + from;
  if (spec.begin === 'keyword') {
    first = placeBehind(spec, request, from);
    if (first < 0) return true; // optional: without the word there is no such key
  }
  const end = request.argc;
  let last: number;
  let isMalformed = false;
  if (spec.find === 'keynum') {
    if (first >= end) return false;
    last = first + leadingCount(request, first) * spec.step;
    isMalformed = !isPlainCount(request, first);
    first++;
  } else last = lastOfRange(spec, first, end);
  if (last < first || last >= end) return false;
  // Redis falls back to genericGetKeys for a malformed count, which sets no flags and lists the destination last. The
  // handler rejects such a request.
  const destination = isMalformed && keys.count > 0 ? keys.at[--keys.count] : -1;
  for (let at = first; at <= last; at += spec.step) keys.push(at, isMalformed ? 0 : spec.flags);
  if (destination >= 0) keys.push(destination, 0);
  return true;
}

/** Whether the argument consists of digits only and has no leading zero. */
function isPlainCount(request: Request, i: number): boolean {
  const { buf } = request;
  const start = request.off[i];
  const end = start + request.len[i];
  for (let at = start; at < end; at++) if (buf[at] < 48 || buf[at] > 57) return false;
  return buf[start] !== 48;
}

function lastOfRange(spec: KeySpec, first: number, end: number): number {
  if (spec.last >= 0) return first + spec.last;
  if (spec.limit > 1) return first + Math.floor((end - first) / spec.limit) + spec.last;
  return end + spec.last;
}

/** The argument behind the keyword of a spec, -1 if the word is not there. Redis leaves out the last place. */
function placeBehind(spec: KeySpec, request: Request, from: number): number {
  const { argc } = request;
  if (spec.at > 0) {
    for (let at = from + spec.at; at < argc - 1; at++) if (request.is(at, spec.keyword)) return at + 1;
    return -1;
  }
  for (let at = argc + spec.at; at > from + 1; at--) if (request.is(at, spec.keyword)) return at + 1;
  return -1;
}

/**
 * The number at the start of an argument, as C's `atoi` reads it: blanks and a sign may come first, 32 bits are kept.
 */
function leadingCount(request: Request, i: number): number {
  const { buf } = request;
  let at = request.off[i];
  const end = at + request.len[i];
  while (at < end && (buf[at] === 32 || (buf[at] >= 9 && buf[at] <= 13))) at++;
  const isNegative = buf[at] === 45;
  if (at < end && (isNegative || buf[at] === 43)) at++;
  const first = at;
  while (at < end && buf[at] >= 48 && buf[at] <= 57) at++;
  if (at - first > SAFE_DIGITS) return wrappedCount(buf.subarray(first, at), isNegative);
  let count = 0;
  for (let k = first; k < at; k++) count = count * 10 + buf[k] - 48;
  return isNegative ? -count : count;
}

/** strtol stops at 64 bits, and atoi keeps the lower 32 of what it gives. */
function wrappedCount(digits: Uint8Array, isNegative: boolean): number {
  let count = 0n;
  for (const digit of digits) {
    count = count * 10n + BigInt(digit - 48);
    if (count > INT64_MAX) return isNegative ? 0 : -1;
  }
  return Number(BigInt.asIntN(32, isNegative ? -count : count));
}

/** Uses of the key of SET and BITFIELD depend on their options; their rows can but name all of them. */
function useOf(command: Command, request: Request, key: number): number {
  if (command.name === 'bitfield' && onlyReads(request, key)) return READ;
  if (command.name === 'set' && !readsOld(request, key)) return STORED;
  return KEY_FLAG.RW | KEY_FLAG.ACCESS | KEY_FLAG.UPDATE;
}

/** SET reads the old value only where it is told to GET. */
function readsOld(request: Request, key: number): boolean {
  for (let i = key + 2; i < request.argc; i++) if (request.is(i, 'get')) return true;
  return false;
}

/** BITFIELD writes unless all that it is told is to GET: what makes no sense counts as a write. */
function onlyReads(request: Request, key: number): boolean {
  for (let i = key + 1; i < request.argc; i++) {
    const left = request.argc - i - 1;
    if (request.is(i, 'get') && left >= 2) i += 2;
    else if (request.is(i, 'overflow') && left >= 1) i++;
    else return false;
  }
  return true;
}
