/**
 * Decides whether sextet's reply is equivalent to the reply of the reference server.
 *
 * Replies must be equal byte for byte, except where two correct servers can differ:
 *
 *    hash table order   compared as multisets; listpacks and intsets must also have the same order
 *    random members     each must be in the collection, with its value, and be distinct if the count is positive
 *    SCAN cursors       each element must exist; a complete iteration must return all of them
 *    clocks             may differ by `skewMs`; an expiry time that the client gave as a timestamp may not
 *    DUMP payloads      must restore to the same value
 *    stream lag         `lag` and `entries-read` may differ after the commands in which Redis miscounts them
 *    HELLO              the client ID may differ; sextet lacks the built-in module `lua`
 *
 * The first three need the contents or the encoding of a key. The caller therefore sends `probeFor(args)` directly
 * before each such request. Requests are arrays of latin1 strings; replies come from `decodeTagged`.
 */
import { isDeepStrictEqual as isEqual } from 'node:util';
import { affectsLag, isProfileDeparture, withoutLag } from './departures.mjs';
import { statsIn } from './replies.mjs';

const RDB_SET = 2;
const RDB_HASHES = [4, 22, 24];
/** Starts with the earliest expiry time, which Redis does not update when HSET removes a TTL. */
const RDB_HASH_LISTPACK_EX = 25;
const RDB_LIST = 18;
const RDB_STREAMS = [19, 21, 27];
/** RDB types whose payload can vary: set and hash (table order), list (node boundaries), stream (timestamps). */
const VARIABLE_RDB_TYPES = new Set([RDB_SET, ...RDB_HASHES, RDB_LIST, ...RDB_STREAMS]);
const STREAM_TIMES = new Set(['$idle', '$inactive', '$seen-time', '$active-time']);
const ORDERED_ENCODINGS = new Set(['$listpack', '$intset']);

const members = ([, key]) => ['SMEMBERS', key];
const fields = ([, key]) => ['HGETALL', key];
const scores = ([, key]) => ['ZRANGE', key, '0', '-1', 'WITHSCORES'];
const encoding = ([, key]) => ['OBJECT', 'ENCODING', key];
/** Unlike KEYS, this deletes every expired key, so the command after it cannot delete a random subset of them. */
const keys = () => ['SCAN', '0', 'COUNT', '1000000'];

// biome-ignore format: a table
const RULES = new Map(Object.entries({
  SMEMBERS:    { probe: encoding, compare: sameCollection(1) },
  HKEYS:       { probe: encoding, compare: sameCollection(1) },
  HVALS:       { probe: encoding, compare: sameCollection(1) },
  HGETALL:     { probe: encoding, compare: sameCollection(2) },
  SINTER:      { compare: sameCollection(1) },
  SUNION:      { compare: sameCollection(1) },
  SDIFF:       { compare: sameCollection(1) },
  SPOP:        { compare: sameCollection(1) }, // the fuzzer pops all members or none
  KEYS:        { compare: sameCollection(1) },
  SRANDMEMBER: { probe: members, compare: validSample(1) },
  HRANDFIELD:  { probe: fields,  compare: validSample(2) },
  ZRANDMEMBER: { probe: scores,  compare: validSample(2) },
  RANDOMKEY:   { probe: keys,    compare: validRandomKey },
  SCAN:        { probe: keys,    compare: validScan(1) },
  SSCAN:       { probe: members, compare: validScan(1) },
  HSCAN:       { probe: fields,  compare: validScan(2) },
  ZSCAN:       { probe: scores,  compare: validScan(2) },
  TTL:         { compare: sameTtl(1000) },
  PTTL:        { compare: sameTtl(1) },
  HTTL:        { compare: sameFieldTtls(1000) },
  HPTTL:       { compare: sameFieldTtls(1) },
  EXPIRETIME:  { compare: sameExpiryTime(1000) },
  PEXPIRETIME: { compare: sameExpiryTime(1) },
  XPENDING:    { compare: samePending },
  XINFO:       { compare: sameStreamInfo },
  TIME:        { compare: sameClock },
  LASTSAVE:    { compare: sameClock },
  CLIENT:      { compare: sameClientList },
  HELLO:       { compare: sameHello },
  MEMORY:      { compare: ({ theirs, ours }) => integerOf(theirs) > 0 && integerOf(ours) > 0 },
  DUMP:        { compare: sameDump },
}));

/** The request whose reply the comparator needs in order to check `args`, or undefined. */
export function probeFor(args) {
  const probe = RULES.get(args[0].toUpperCase())?.probe;
  return probe === keys || args.length > 1 ? probe?.(args) : undefined;
}

/** Compares the replies on one connection. Call `accepts` for every request, in order. */
export class Comparator {
  #profile;
  #skewMs;
  #restore;
  #queued = [];
  #previous;
  #changes;
  #mayDifferInLag = false;
  /** The expiry times, in ms, that requests gave as timestamps. */
  #absoluteExpiries = new Set();

  /**
   * `skewMs` is the longest time that can have passed between the two executions of one request. `restore` loads a DUMP
   * payload into the reference server and resolves to a reply that describes the value, or undefined if it is refused.
   */
  constructor({ profile = 'redis-7.0', skewMs, restore }) {
    this.#profile = profile;
    this.#skewMs = skewMs;
    this.#restore = restore;
  }

  async accepts(args, theirs, ours) {
    const name = args[0].toUpperCase();
    if (theirs === '+QUEUED') {
      this.#queued.push(args);
      return ours === theirs;
    }
    if (name === 'EXEC' && Array.isArray(theirs)) return this.#acceptsExec(theirs, ours);
    if (name === 'MULTI' && theirs === '+OK') this.#queued = [];
    if (name === 'INFO') return this.#acceptsInfo(theirs, ours);

    for (const at of absoluteExpiriesIn(name, args)) this.#absoluteExpiries.add(at);
    this.#mayDifferInLag ||= !isError(theirs) && affectsLag(args.join(' '));
    const previous = this.#previous;
    this.#previous = { args, reply: theirs };
    if (isEqual(theirs, ours) || isProfileDeparture(this.#profile, args, theirs, ours)) return true;
    const rule = RULES.get(name);
    if (rule === undefined || isError(theirs) || isError(ours)) return false;
    return rule.compare({
      args,
      theirs,
      ours,
      probed: previous && isEqual(previous.args, probeFor(args)) ? previous.reply : undefined,
      skewMs: this.#skewMs,
      restore: this.#restore,
      absoluteExpiries: this.#absoluteExpiries,
      mayDifferInLag: this.#mayDifferInLag,
    });
  }

  async #acceptsExec(theirs, ours) {
    const queued = this.#queued.splice(0);
    if (queued.length !== theirs.length - 1) return isEqual(theirs, ours);
    if (!haveSameHeader(theirs, ours)) return false;
    for (const [i, args] of queued.entries()) if (!(await this.accepts(args, theirs[i + 1], ours[i + 1]))) return false;
    return true;
  }

  /** CONFIG RESETSTAT does not reset the change counter, so the first INFO only records its starting value. */
  #acceptsInfo(theirs, ours) {
    const difference = changesIn(theirs) - changesIn(ours);
    this.#changes ??= difference;
    return difference === this.#changes && isEqual(statsIn(theirs), statsIn(ours));
  }
}

function absoluteExpiriesIn(name, args) {
  if (name === 'EXPIREAT') return [args[2] * 1000];
  if (name === 'PEXPIREAT') return [Number(args[2])];
  if (!['SET', 'GETEX', 'MSETEX', 'INCREX'].includes(name)) return [];
  const units = { EXAT: 1000, PXAT: 1 };
  return args.flatMap((arg, i) => (arg.toUpperCase() in units ? [args[i + 1] * units[arg.toUpperCase()]] : []));
}

function sameCollection(width) {
  return ({ theirs, ours, probed }) =>
    !ORDERED_ENCODINGS.has(probed) &&
    haveSameHeader(theirs, ours) &&
    isEqual(entriesOf(theirs, width).sort(), entriesOf(ours, width).sort());
}

/** `width` is the number of elements per entry in the probe's reply. */
function validSample(width) {
  return ({ args, theirs, ours, probed }) => {
    if (!Array.isArray(probed) || !isEqual(shapeOf(theirs), shapeOf(ours))) return false;
    const withValues = args.length > 3;
    const existing = new Set(
      withValues ? entriesOf(probed, width) : groupsOf(probed, width).map(([member]) => JSON.stringify([member])),
    );
    const sample = entriesOf(Array.isArray(ours) ? ours : ['*', ours], withValues ? width : 1);
    const mayRepeat = Number(args[2]) < 0;
    return sample.every((entry) => existing.has(entry)) && (mayRepeat || new Set(sample).size === sample.length);
  };
}

function validRandomKey({ ours, probed }) {
  return Array.isArray(probed) && probed[2].slice(1).includes(ours);
}

/**
 * One call of an iteration. The cursor and the number of elements depend on the table layout, so run.mjs also follows
 * cursors to their end.
 */
function validScan(width) {
  return ({ args, theirs, ours, probed }) => {
    if (!haveSameHeader(theirs, ours) || !/^\$\d+$/.test(ours[1]) || ours[2][0] !== theirs[2][0]) return false;
    const isKeyScan = args[0].toUpperCase() === 'SCAN';
    const [cursor, ...options] = args.slice(isKeyScan ? 1 : 2);
    const isComplete = (reply) => cursor === '0' && reply[1] === '$0';
    const isFiltered = options.some((option) => /^(MATCH|TYPE)$/i.test(option));
    const all = isComplete(theirs) ? theirs[2] : isKeyScan ? probed?.[2] : probed;
    if (!Array.isArray(all)) return false;

    const step = options.some((option) => /^NO(SCORES|VALUES)$/i.test(option)) && isComplete(theirs) ? 1 : width;
    const expected = entriesOf(all, step);
    const found = entriesOf(ours[2], step);
    if (isComplete(ours) && (isComplete(theirs) || !isFiltered)) return isEqual(found.sort(), expected.sort());
    // COUNT is a hint, but one that is far above the size of the collection must finish the iteration.
    const count = Number(options.findLast((_, i) => /^COUNT$/i.test(options[i - 1])));
    if (cursor === '0' && isComplete(theirs) && count >= 100_000) return false;
    return found.every((entry) => expected.includes(entry));
  };
}

/** The special values -1 (no TTL) and -2 (no key) must match exactly. */
function sameTtl(unitMs) {
  return ({ theirs, ours, skewMs }) =>
    integerOf(theirs) >= 0 && integerOf(ours) >= 0 && isWithin(theirs, ours, Math.ceil(skewMs / unitMs));
}

/** The two servers read their clocks, and were started, at different times. */
function sameClock({ theirs, ours }) {
  return isEqual(shapeOf(theirs), shapeOf(ours));
}

function sameFieldTtls(unitMs) {
  return ({ theirs, ours, skewMs }) =>
    isEqualBut(theirs, ours, (_, __, a, b) => sameTtl(unitMs)({ theirs: a, ours: b, skewMs }));
}

function sameExpiryTime(unitMs) {
  return (comparison) => {
    const at = integerOf(comparison.theirs);
    const isAbsolute = [...comparison.absoluteExpiries].some((ms) => Math.round(ms / unitMs) === at);
    return !isAbsolute && sameTtl(unitMs)(comparison);
  };
}

/** In the extended form, each entry is [id, consumer, idle time, delivery count]. */
function samePending({ args, theirs, ours, skewMs }) {
  return args.length > 3 && isEqualBut(theirs, ours, (_, i, a, b) => i === 3 && isWithin(a, b, skewMs));
}

/** Also compares the descriptions of restored values, which include XINFO STREAM FULL. */
function sameStreamInfo({ theirs, ours, skewMs, mayDifferInLag }) {
  const mask = mayDifferInLag ? withoutLag : (reply) => reply;
  return isEqualBut(mask(theirs), mask(ours), (parent, i, a, b) => {
    // A pending entry is [id, (consumer,) delivery time, delivery count].
    const isDeliveryTime = /^\$\d+-\d+$/.test(parent[1]) && i === parent.length - 2;
    const isTime = isDeliveryTime || STREAM_TIMES.has(parent[i - 1]);
    return isTime && isWithin(a, b, skewMs);
  });
}

/** CLIENT LIST has addresses and memory figures, so only the names of the fields are compared. */
function sameClientList({ args, theirs, ours }) {
  const names = (list) => String(list).split('\n')[0].replace(/=\S*/g, '');
  return /^LIST$/i.test(args[1]) && names(theirs) === names(ours);
}

function sameHello({ theirs, ours }) {
  const hasBuiltIn = (modules) => modules.length === 2 && modules[1][2] === '$lua';
  return isEqualBut(
    theirs,
    ours,
    (parent, i, a, b) =>
      (parent[i - 1] === '$id' && integerOf(b) > 0) ||
      (parent[i - 1] === '$modules' && hasBuiltIn(a) && b.length === 1),
  );
}

async function sameDump({ theirs, ours, skewMs, mayDifferInLag, restore }) {
  if (theirs[0] !== '$' || ours[0] !== '$') return false;
  const type = theirs.charCodeAt(1);
  if (type === RDB_HASH_LISTPACK_EX) return ours[1] === theirs[1] && ours.slice(10, -8) === theirs.slice(10, -8);
  if (!VARIABLE_RDB_TYPES.has(type) || ours.charCodeAt(1) !== type) return false;
  const mayDifferInLength = type === RDB_LIST || (RDB_STREAMS.includes(type) && mayDifferInLag);
  if (!mayDifferInLength && ours.length !== theirs.length) return false;
  const expected = await restore(theirs.slice(1));
  const actual = await restore(ours.slice(1));
  return expected !== undefined && sameStreamInfo({ theirs: expected, ours: actual, skewMs, mayDifferInLag });
}

/** Deep equality, except for the elements for which `mayDiffer(parent, index, theirs, ours)` is true. */
function isEqualBut(theirs, ours, mayDiffer) {
  if (!Array.isArray(theirs)) return theirs === ours;
  if (!haveSameHeader(theirs, ours)) return false;
  return theirs.every((part, i) => isEqualBut(part, ours[i], mayDiffer) || mayDiffer(theirs, i, part, ours[i]));
}

/** Both are aggregates of the same type and length. */
function haveSameHeader(theirs, ours) {
  return Array.isArray(theirs) && Array.isArray(ours) && theirs[0] === ours[0] && theirs.length === ours.length;
}

/** The elements in groups of `width`. The pairs that RESP3 nests and RESP2 flattens give the same groups. */
function groupsOf([, ...elements], width) {
  const flat = elements.flatMap((element) => (Array.isArray(element) ? element.slice(1) : [element]));
  return Array.from({ length: Math.ceil(flat.length / width) }, (_, i) => flat.slice(i * width, (i + 1) * width));
}

/** The same groups as strings. ZSCAN returns scores as bulk strings where ZRANGE in RESP3 returns doubles. */
function entriesOf(reply, width) {
  return groupsOf(reply, width).map((group) => JSON.stringify(group.map((part) => part.replace(/^,/, '$'))));
}

/** The reply with each scalar reduced to its type. */
function shapeOf(reply) {
  return Array.isArray(reply) ? reply.map(shapeOf) : reply[0];
}

function isWithin(theirs, ours, tolerance) {
  if (Number.isNaN(integerOf(theirs)) || Number.isNaN(integerOf(ours))) return false;
  const difference = BigInt(theirs.slice(1)) - BigInt(ours.slice(1));
  return -tolerance <= difference && difference <= tolerance;
}

function integerOf(reply) {
  return typeof reply === 'string' && reply[0] === ':' ? Number(reply.slice(1)) : Number.NaN;
}

function isError(reply) {
  return typeof reply === 'string' && reply[0] === '-';
}

function changesIn(info) {
  return Number(/rdb_changes_since_last_save:(\d+)/.exec(info)?.[1]);
}
