/**
 * Finds the key arguments of a request from its command's key specs. Cluster redirection, ACL checks and COMMAND
 * GETKEYS all use this file, so they work from the same rules.
 *
 *   ZUNIONSTORE sum 2 a b WEIGHTS 1 2        OW update @1; RO access @2:numkeys
 *               ▲   ▲ └─┴ keys of the second spec
 *               │   └ numkeys
 *               └ key of the first spec
 *
 * A keyword spec matches the first occurrence of its keyword, even if that argument is really a consumer group name or
 * an option that a later option overrides. Cluster routing therefore parses the options as the handler does. ACL checks
 * cover both the keys that the specs find and the keys that the handler uses.
 *
 * A request with an invalid key count (zero, or more than the number of arguments) is treated as having no keys. The
 * handler rejects such a request before it accesses any key.
 *
 * HOT path: `findKeys` allocates only for requests with very many keys. Commands with one simple key range can skip
 * this file, because the command table stores their range.
 */
import { INT64_MAX } from '../base/numbers.js';
import type { Profile } from '../base/profiles.js';
import type { Request } from '../resp/request.js';
import { KEY_FLAG, type KeySpec } from './row.js';
import type { Command } from './table.js';

/** A number of up to nine digits is less than 2^31, so it needs no overflow check. */
const SAFE_DIGITS = 9;

/** The argument indexes and access flags of a request's keys. One instance is reused for many requests. */
export class KeyPositions {
  count = 0;
  at = new Int32Array(32);
  /** The access flags of each key, as a bit mask of KEY_FLAG values. */
  flags = new Int32Array(32);

  /** `readsForCondition` makes SET with IFEQ or a similar option RW instead of OW, as in Redis 8. ACLs ignore both. */
  constructor(readonly readsForCondition = false) {}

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
const CONDITIONS = ['ifeq', 'ifne', 'ifdeq', 'ifdne'];
const STORED = KEY_FLAG.OW | KEY_FLAG.UPDATE;

type KeyFinder = (request: Request, from: number, keys: KeyPositions, profile: Profile) => void;

/** Commands whose key positions depend on their options, each with the function that finds the keys. */
const BY_OPTIONS: ReadonlyMap<string, KeyFinder> = new Map([
  ['xread', addStreams],
  ['xreadgroup', addStreams],
  ['georadius', addRadiusKeys],
  ['georadiusbymember', addRadiusKeys],
]);

/** Fills `keys` with the keys that the handler will use, and returns the key count. */
export function findKeys(command: Command, request: Request, keys: KeyPositions): number {
  const add = BY_OPTIONS.get(command.name);
  if (add === undefined) return findBySpecs(command, request, 0, keys);
  keys.count = 0;
  add(request, 0, keys, command.profile);
  return keys.count;
}

/**
 * Fills `keys` with the keys from the key specs plus any others that the handler will use. The command starts at
 * argument `from`, and indexes count from the start of the request.
 */
export function findKeysFrom(command: Command, request: Request, from: number, keys: KeyPositions): number {
  const count = findBySpecs(command, request, from, keys);
  const add = BY_OPTIONS.get(command.name);
  if (add === undefined) return count;
  add(request, from, keys, command.profile);
  const all = keys.count;
  keys.count = count;
  for (let k = count; k < all; k++) if (!isNamed(keys.at[k], keys.at, count)) keys.push(keys.at[k], keys.flags[k]);
  return keys.count;
}

/**
 * Whether `index` is among the first `count` argument indexes in `named`. For a BY_OPTIONS command, the key specs yield
 * either up to three keys or a contiguous range of stream keys.
 */
function isNamed(index: number, named: Int32Array, count: number): boolean {
  if (count > 3) return index >= named[0] && index <= named[count - 1];
  for (let k = 0; k < count; k++) if (named[k] === index) return true;
  return false;
}

/** Fills `keys` from the key specs only, as COMMAND GETKEYS reports them. */
export function findBySpecs(command: Command, request: Request, from: number, keys: KeyPositions): number {
  keys.count = 0;
  const { keySpecs } = command;
  for (let i = 0; i < keySpecs.length; i++) {
    const spec = keySpecs[i];
    if ((spec.flags & KEY_FLAG.NOT_KEY) !== 0) continue;
    if ((spec.flags & KEY_FLAG.INCOMPLETE) !== 0) {
      if (indexAfterKeyword(spec, request, from) < 0) continue;
      return findMigrateKeys(spec, request, from, keys);
    }
    if (spec.begin === 'unknown') return command.name === 'sort' ? findSortKeys(request, from, keys) : keys.count;
    if (!applySpec(spec, request, from, keys)) return (keys.count = 0);
    if ((spec.flags & KEY_FLAG.VARIABLE_FLAGS) !== 0) keys.flags[0] = keyFlagsOf(command, request, keys);
  }
  return keys.count;
}

/**
 * MIGRATE takes either one key or all arguments after the KEYS option. Key specs cannot express this, because "KEYS"
 * could also be a password. A request with both forms has no keys, and the handler rejects it.
 */
function findMigrateKeys(spec: KeySpec, request: Request, from: number, keys: KeyPositions): number {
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

/** Adds SORT's destination key, which follows the last STORE that is not an argument of another option. */
function findSortKeys(request: Request, from: number, keys: KeyPositions): number {
  let store = 0;
  for (let i = from + 2; i < request.argc; i++) {
    if (request.is(i, 'limit')) i += 2;
    else if (request.is(i, 'by') || request.is(i, 'get')) i++;
    else if (request.is(i, 'store') && i + 1 < request.argc) store = ++i;
  }
  if (store > 0) keys.push(store, STORED);
  return keys.count;
}

/** Adds GEORADIUS' source key and its destination key, which follows the last STORE or STOREDIST. */
function addRadiusKeys(request: Request, from: number, keys: KeyPositions): void {
  let store = 0;
  for (let i = from + 5; i < request.argc - 1; i++)
    if (request.is(i, 'store') || request.is(i, 'storedist')) store = ++i;
  keys.push(from + 1, READ);
  if (store > 0) keys.push(store, STORED);
}

/** Adds the keys of XREAD or XREADGROUP. They follow the first STREAMS that is not an argument of another option. */
function addStreams(request: Request, from: number, keys: KeyPositions, profile: Profile): void {
  let i = from + 1;
  for (; i < request.argc && !request.is(i, 'streams'); i++) {
    if (request.is(i, 'group')) i += 2;
    else if (request.is(i, 'count') || request.is(i, 'block')) i++;
    else if (profile.streamExtensions && request.is(i, 'claim')) i++;
    else if (!request.is(i, 'noack')) return;
  }
  const remaining = request.argc - i - 1;
  if (remaining % 2 === 0) for (let k = 1; k <= remaining / 2; k++) keys.push(i + k, READ);
}

/** Whether any key spec describes real keys, as opposed to shard channels. */
export function hasKeys(command: Command): boolean {
  return command.keySpecs.some((spec) => (spec.flags & KEY_FLAG.NOT_KEY) === 0);
}

/** Adds the keys that one key spec selects. Returns false if the arguments do not match the spec. */
function applySpec(spec: KeySpec, request: Request, from: number, keys: KeyPositions): boolean {
  let first = spec.at + from;
  if (spec.begin === 'keyword') {
    first = indexAfterKeyword(spec, request, from);
    if (first < 0) return true; // the keyword is optional, and so is its key
  }
  const end = request.argc;
  let last: number;
  let isMalformed = false;
  if (spec.find === 'keynum') {
    if (first >= end) return false;
    last = first + leadingCount(request, first) * spec.step; // with a step, the last key's value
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

/**
 * Returns the argument index after the spec's keyword, or -1 if the keyword is absent. As in Redis, the last argument
 * in the search range is not examined.
 */
function indexAfterKeyword(spec: KeySpec, request: Request, from: number): number {
  const { argc } = request;
  if (spec.at > 0) {
    for (let at = from + spec.at; at < argc - 1; at++) if (request.is(at, spec.keyword)) return at + 1;
    return -1;
  }
  for (let at = argc + spec.at; at > from + 1; at--) if (request.is(at, spec.keyword)) return at + 1;
  return -1;
}

/** Parses a leading integer like C's `atoi`: skips whitespace, accepts a sign, and truncates to 32 bits. */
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

/**
 * Parses a count that may overflow as C's `atoi` does: `strtol` saturates at 64 bits, and `atoi` keeps the low 32 bits
 * of the result.
 */
function wrappedCount(digits: Uint8Array, isNegative: boolean): number {
  let count = 0n;
  for (const digit of digits) {
    count = count * 10n + BigInt(digit - 48);
    if (count > INT64_MAX) return isNegative ? 0 : -1;
  }
  return Number(BigInt.asIntN(32, isNegative ? -count : count));
}

/**
 * Returns the key flags for SET, DELEX or BITFIELD, which depend on the options. Their rows list all possible flags.
 */
function keyFlagsOf(command: Command, request: Request, { at, readsForCondition }: KeyPositions): number {
  const key = at[0];
  if (command.name === 'delex') return (request.argc > key + 1 ? KEY_FLAG.RW : KEY_FLAG.RM) | KEY_FLAG.DELETE;
  if (command.name === 'bitfield' && onlyReads(request, key)) return READ;
  if (command.name === 'set' && !readsOld(request, key))
    return readsForCondition && hasCondition(request, key) ? KEY_FLAG.RW | KEY_FLAG.UPDATE : STORED;
  return KEY_FLAG.RW | KEY_FLAG.ACCESS | KEY_FLAG.UPDATE;
}

/** Returns true if SET has the GET option and therefore reads the old value. */
function readsOld(request: Request, key: number): boolean {
  for (let i = key + 2; i < request.argc; i++) if (request.is(i, 'get')) return true;
  return false;
}

function hasCondition(request: Request, key: number): boolean {
  for (let i = key + 2; i < request.argc; i++) for (const word of CONDITIONS) if (request.is(i, word)) return true;
  return false;
}

/** Returns true if all BITFIELD operations are GET. Invalid syntax is treated as a write. */
function onlyReads(request: Request, key: number): boolean {
  for (let i = key + 1; i < request.argc; i++) {
    const left = request.argc - i - 1;
    if (request.is(i, 'get') && left >= 2) i += 2;
    else if (request.is(i, 'overflow') && left >= 1) i++;
    else return false;
  }
  return true;
}
