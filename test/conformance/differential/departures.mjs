/**
 * The places where sextet deliberately differs from Redis 7.0.15 (docs/reference/DIFFERENCES.md), as the comparison
 * runners allow them. Each allowance applies only if the requests of a case can cause the difference. `text` is those
 * requests joined by spaces, which includes the source of scripts.
 */
import { isDescription } from '../../support/prose.mjs';

const REMOVES_ENTRIES = /\b(XDEL|XDELEX|XACKDEL|XTRIM|MINID)\b|\bXADD\b.*\bMAXLEN\b/is;
const SETS_COUNTER = /\b(LASTID|ENTRIESREAD)\b/i;
const LAG_FIELDS = new Set(['$lag', '$entries-read', '$ENTRIESREAD']);

/** Whether Redis may miscount the entries that a consumer group has read. */
export function affectsLag(text) {
  return REMOVES_ENTRIES.test(text) || SETS_COUNTER.test(text);
}

/** A reply or a propagated command with the lag and the read counter of each consumer group masked. */
export function withoutLag(reply) {
  if (!Array.isArray(reply)) return reply;
  const isCounter = (part, i) => LAG_FIELDS.has(reply[i - 1]) && /^([:$]-?\d+|nil|_)$/.test(part);
  return reply.map((part, i) => (isCounter(part, i) ? '(lag)' : withoutLag(part)));
}

/**
 * Whether Redis woke a blocked XREAD or XREADGROUP with no entries, because they were already deleted or XSETID raised
 * the last ID. In sextet the client stays blocked, so the rest of the case cannot be compared. CLIENT UNBLOCK may
 * end that wait in the same step. `theirs` and `ours` are the replies of one client.
 */
export function wokeWithoutEntries(text, theirs, ours) {
  const hasNoEntries = (reply) => /^\["(\*",\["\*|%)","\$[^"]*",\["\*"\]\]\]?$/.test(JSON.stringify(reply));
  const at = theirs.findIndex((reply, i) => JSON.stringify(reply) !== JSON.stringify(ours[i]));
  const hasWaited = [undefined, '*-1'].includes(ours[at]);
  const hasCause = REMOVES_ENTRIES.test(text) || /\bXSETID\b/i.test(text);
  return /\bBLOCK\b/i.test(text) && hasCause && hasWaited && hasNoEntries(theirs[at]);
}

/** Whether a request is an XREADGROUP with an ID, which Redis does not propagate. */
export function readsHistory(request) {
  const args = request.map(String);
  if (!/^XREADGROUP$/i.test(args[0])) return false;
  const keysAndIds = args.slice(args.findIndex((arg) => /^STREAMS$/i.test(arg)) + 1);
  return keysAndIds.slice(keysAndIds.length / 2).some((id) => id !== '>');
}

/** Whether two replies differ only in the wording of HELP, or as docs/reference/PROFILES.md lists for the profile. */
export function isProfileDeparture(profile, args, theirs, ours) {
  if (!Array.isArray(theirs) || !Array.isArray(ours)) return false;
  const [name, subcommand] = args.slice(0, 2).map((arg) => arg.toUpperCase());
  const syntaxOf = (help) => String(help.filter((line) => !isDescription(line)));
  if (profile === 'redis-7.0') return subcommand === 'HELP' && syntaxOf(theirs) === syntaxOf(ours);
  if (subcommand === 'HELP') return String(theirs[1]).toUpperCase().startsWith(`+${name} <SUBCOMMAND>`);
  return name === 'ACL' && subcommand === 'CAT' && String(theirs.filter((part) => part !== '$array')) === String(ours);
}

/**
 * Bugs and documented differences of the real servers, after which the keys could not be compared. Each row changes a
 * request that would cause the difference.
 */
const AVOIDED = [
  {
    // Negating the smallest RANK overflows, and then every match counts.
    profiles: ['redis-7.0'],
    commands: /^LPOS$/i,
    avoid: (args) =>
      args.map((arg, i) => (arg === '-9223372036854775808' && /^RANK$/i.test(args[i - 1]) ? '-999' : arg)),
  },
  {
    // A mutated member would turn a key for SORT BY into a hash table, which has a random order.
    profiles: ['redis-7.0', 'valkey-9', 'redis-8'],
    commands: /^SADD$/i,
    avoid: (args) => /^n\d$/.test(args[1]) && args.map((arg, i) => (i < 2 || /^(2|10)$/.test(arg) ? arg : '1')),
  },
  {
    // LSET truncates its index to 32 bits, and then overwrites an element instead of failing.
    profiles: ['valkey-9', 'redis-8'],
    commands: /^LSET$/i,
    avoid: (args) => Math.abs(Number(args[2])) >= 2 ** 31 && args.with(2, String(Math.sign(args[2]) * 2 ** 30)),
  },
  {
    // A client name is validated only up to its first NUL byte.
    profiles: ['valkey-9', 'redis-8'],
    commands: /^(HELLO|CLIENT)$/i,
    avoid: (args) => args.map((arg, i) => (arg === '\0' && /^SETNAME$/i.test(args[i - 1]) ? '\x01' : arg)),
  },
  {
    // In a skiplist, a negative LIMIT offset counts from the other end of the range. In a listpack it selects nothing.
    profiles: ['valkey-9'],
    commands: /^Z(REV)?RANGE/i,
    avoid: (args) => args.map((arg, i) => (/^-\d+$/.test(arg) && /^LIMIT$/i.test(args[i - 1]) ? '1000' : arg)),
  },
  {
    // Valkey 9.1.0 accepts any word in the place of FIELDS. 9.1.2 checks it.
    profiles: ['valkey-9'],
    commands: /^H(P?TTL|P?EXPIRETIME|PERSIST|GETDEL)$/i,
    avoid: (args) => args.length > 2 && args.with(2, 'FIELDS'),
  },
  {
    // A key named FIELDS is taken for the keyword.
    profiles: ['valkey-9'],
    commands: /^H[GS]ETEX$/i,
    avoid: (args) => /^FIELDS$/i.test(args[1]) && args.with(1, 'h1'),
  },
  {
    // Valkey stores field expiry times beyond 2^53 ms exactly, and sextet rounds them.
    profiles: ['valkey-9'],
    commands: /^H(PEXPIREAT|[GS]ETEX)$/i,
    avoid: (args) => {
      const isTime = (i) => /^PXAT$/i.test(args[i - 1]) || (i === 2 && /^HPEXPIREAT$/i.test(args[0]));
      return args.map((arg, i) => (arg === '9223372036854775807' && isTime(i) ? String(2n ** 62n) : arg));
    },
  },
];

export function withoutKnownDifferences(profile, request) {
  const rows = AVOIDED.filter(({ profiles, commands }) => profiles.includes(profile) && commands.test(request[0]));
  return rows.reduce((args, { avoid }) => avoid(args) || args, request);
}
