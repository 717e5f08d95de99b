/**
 * Compares the memory of cluster-enabled nodes with Valkey 9.1 and Redis 8.8, and measures what FLUSHALL returns.
 *
 * Each shape of data goes to new servers that own all slots. The figure is the growth of resident memory per key. The
 * data is pseudo-random and the same for every server. Its lengths vary, so that no server gains from a size that
 * happens to fill a block of its allocator.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { formCluster } from '../../test/support/cluster.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { fixed, thousands } from '../numbers.mjs';

const BATCH = 2_000;
const SETTLE_MS = 5_000;
const MIB = 1024 * 1024;
const FLUSHED_VALUES = 600;

/** The servers to compare. `default` is sextet without a profile. */
export const SERVERS = {
  ours: ['ours', { compat: 'valkey-9' }],
  default: ['ours', {}],
  valkey: ['valkey', {}],
  redis8: ['redis8', {}],
};

const NAMES = ['Ana', 'Bo', 'Chidi', 'Dmitri', 'Eleanor', 'Fatima', 'Guillermo', 'Hana', 'Ivan', 'Jacqueline'];
const SURNAMES = ['Li', 'Diaz', 'Smith', 'Okafor', 'Novak', 'Tanaka', 'Andersson', 'Papadopoulos', 'Kim', 'Haddad'];
const CITIES = ['Oslo', 'Lagos', 'Berlin', 'Toronto', 'Sao Paulo', 'Melbourne', 'San Francisco', 'Pune', 'Seoul'];
const COUNTRIES = ['NO', 'NG', 'DE', 'CA', 'BR', 'AU', 'US', 'IN', 'KR'];
const PLANS = ['free', 'team', 'business', 'enterprise'];
const EPOCH_SECONDS = 1_700_000_000;

/** A seeded source of test data (xorshift32). */
class Random {
  state = 0x2545f491;

  below(limit) {
    this.state ^= this.state << 13;
    this.state ^= this.state >>> 17;
    this.state ^= this.state << 5;
    return (this.state >>> 0) % limit;
  }

  pick(choices) {
    return choices[this.below(choices.length)];
  }

  /** Letters, between `shortest` and `longest` of them. */
  token(shortest, longest) {
    const from = this.below(LETTERS.length - longest);
    return LETTERS.slice(from, from + shortest + this.below(longest - shortest + 1));
  }
}

const seed = new Random();
const LETTERS = Buffer.from(Array.from({ length: 1 << 20 }, () => 97 + seed.below(26))).toString('latin1');

function command(args) {
  let text = `*${args.length}\r\n`;
  for (const arg of args) text += `$${String(arg).length}\r\n${arg}\r\n`;
  return text;
}

/** Appends ten elements to the arguments of a command. */
function withTen(args, element) {
  for (let n = 0; n < 10; n++) args.push(...element());
  return args;
}

function profile(random) {
  const [name, surname] = [random.pick(NAMES), random.pick(SURNAMES)];
  // biome-ignore format: a table
  return [
    'name',       `${name} ${surname}`,
    'email',      `${name}.${random.token(2, 8)}@example.com`,
    'city',       random.pick(CITIES),
    'country',    random.pick(COUNTRIES),
    'age',        18 + random.below(70),
    'plan',       random.pick(PLANS),
    'visits',     random.below(5000),
    'balance',    `${random.below(1000)}.${10 + random.below(90)}`,
    'created_at', EPOCH_SECONDS + random.below(50_000_000),
    'last_login', EPOCH_SECONDS + random.below(50_000_000),
  ];
}

const member = (random) => random.token(6, 16);
const scored = (random) => [random.below(1_000_000), member(random)];

/** A profile whose field names are random, with the same average length. */
const renamed = (random) => profile(random).map((word, i) => (i % 2 === 0 ? random.token(4, 8) : word));

// biome-ignore format: a table
const TYPES = [
  // data                                the command for key i, and its threshold if it has its own
  ['strings of 16 to 80 bytes',          (i, random) => ['SET', `session:${i}`, random.token(16, 80)]],
  ['hashes of ten fields, shared names', (i, random) => ['HSET', `user:${i}`, ...profile(random)], 'memory of objects'],
  ['hashes of ten fields, unique names', (i, random) => ['HSET', `user:${i}`, ...renamed(random)]],
  ['sets of ten members',                (i, random) => withTen(['SADD', `user:${i}:tags`], () => [member(random)])],
  ['sorted sets of ten members',         (i, random) => withTen(['ZADD', `board:${i}`], () => scored(random))],
];

function withTtl(args, random) {
  const seconds = 3600 + random.below(86_400);
  return args[0] === 'SET' ? command([...args, 'EX', seconds]) : command(args) + command(['EXPIRE', args[1], seconds]);
}

export const SHAPES = TYPES.flatMap(([what, argsOf, bar = 'memory beside valkey']) => [
  { what, bar, requestOf: (i, random) => command(argsOf(i, random)) },
  { what: `${what}, with a TTL`, bar, requestOf: (i, random) => withTtl(argsOf(i, random), random) },
]);

/** The default profile differs from `valkey-9` only for small sets, which it reports as hash tables. */
function serversFor({ what }) {
  return Object.keys(SERVERS).filter((name) => name !== 'default' || what.startsWith('sets'));
}

/** Starts a cluster-enabled node that serves all slots. */
async function startNode(name, start) {
  const [kind, config] = SERVERS[name];
  const server = await start(kind, { ...config, 'cluster-enabled': 'yes' });
  await formCluster([[server]]);
  return { name, server, client: await server.connect() };
}

/** Measures the growth of resident memory in bytes per key, for each of the named servers. */
export async function bytesPerKey({ requestOf }, names, { keys, start }) {
  const nodes = await Promise.all(names.map((name) => startNode(name, start)));
  await sleep(SETTLE_MS);
  const before = nodes.map(({ server }) => residentKiB(server.pid));
  const random = new Random();
  let sent = null; // the servers work on one batch while the next is built
  for (let from = 0; from < keys; from += BATCH) {
    let requests = '';
    for (let i = from; i < Math.min(from + BATCH, keys); i++) requests += requestOf(i, random);
    const batch = Buffer.from(requests, 'latin1');
    await sent;
    sent = Promise.all(nodes.map(({ client }) => client.exchange(batch)));
  }
  await sent;
  await sleep(SETTLE_MS);
  const bytes = {};
  const resident = {};
  for (const [n, { name, server, client }] of nodes.entries()) {
    resident[name] = residentKiB(server.pid);
    bytes[name] = ((resident[name] - before[n]) * 1024) / keys;
    const stored = await client.call('DBSIZE');
    if (stored !== keys) throw new Error(`${name} has ${stored} keys instead of ${keys}`);
    await server.stop();
  }
  return { bytes, resident };
}

export async function measureClusterMemory(setting, verdicts) {
  console.log(`\nmemory of a cluster node with ${thousands(setting.keys)} keys: bytes per key (resident MiB)`);
  const found = [];
  for (const shape of SHAPES) {
    const { what, bar } = shape;
    const { bytes, resident } = await bytesPerKey(shape, serversFor(shape), setting);
    const ratio = bytes.ours / bytes.valkey;
    const each = Object.keys(bytes).map(
      (name) => `${name} ${fixed(bytes[name], 1)} (${fixed(resident[name] / 1024, 0)})`,
    );
    console.log(`  ${what}\n    ${each.join(', ')}`);
    console.log(`    ours / valkey ${fixed(ratio)} ${verdicts.judge(bar, what, ratio)}`);
    if ('default' in bytes) {
      const share = bytes.default / bytes.valkey;
      console.log(`    default / valkey ${fixed(share)} ${verdicts.judge(bar, `${what}, default profile`, share)}`);
    }
    found.push({ what, keys: setting.keys, bytes, resident, ratio });
  }
  return found;
}

/** Measures how many MB of resident memory remain above the starting size, five seconds after FLUSHALL. */
export async function measureFlush({ start }, verdicts, names = ['ours', 'valkey', 'redis8']) {
  const value = Buffer.alloc(MIB, 'v');
  const remainingMb = {};
  for (const name of names) {
    const { server, client } = await startNode(name, start);
    const before = residentKiB(server.pid);
    for (let i = 0; i < FLUSHED_VALUES; i++) await client.call('SET', `blob:${i}`, value);
    await client.call('FLUSHALL');
    await sleep(SETTLE_MS);
    remainingMb[name] = ((residentKiB(server.pid) - before) * 1024) / 1e6;
    await server.stop();
  }
  const what = `${FLUSHED_VALUES} values of 1 MiB`;
  const each = names.map((name) => `${name} ${fixed(remainingMb[name], 0)}`);
  const verdict = verdicts.judge('memory after FLUSHALL', what, remainingMb.ours);
  console.log(`\nMB above the start, ${SETTLE_MS / 1000} s after FLUSHALL of ${what}: ${each.join(', ')} ${verdict}`);
  return remainingMb;
}
