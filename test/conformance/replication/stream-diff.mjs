/**
 * Sends random commands to Redis and sextet, and compares their replication streams.
 *
 *   node test/conformance/replication/stream-diff.mjs [--cases 100] [--length 300] [--seed 1] [--volatile]
 *
 * The commands come from the differential fuzzer (../differential). By default no key expires. With `--volatile`, many
 * keys expire between groups of commands. They must not expire within a group, because the two servers would see that
 * at different commands. Timestamps may differ by CLOCKS_MS. A case that ran too slowly to compare is not counted.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { decode, encode, splitFrames } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { LINES, POOLS } from '../differential/commands.mjs';
import { makeRequest, parseLine, Random } from '../differential/grammar.mjs';
import { Listener } from '../../golden/propagation/listener.mjs';
import { Peer } from './servers.mjs';

const CONFIG = { 'repl-diskless-sync': 'no', 'repl-timeout': '3600' };
const CLOCKS_MS = 3000;
const TIMEOUT_MS = 20_000;
const SHOWN = 15;
const AROUND = 4;
/** Published before each request, so that a difference can be traced to its request. */
const BEFORE = 'before request';
const CLOCK_TICK_MS = 150;
/** Sent after each group, because MULTI or RESP3 would hide the end marker of the replies. */
const CLEAN = [encode('DISCARD'), encode('HELLO', '2')];
/** For `--volatile`: the commands per group, the TTL of its keys, and the time in which a group must finish. */
const GROUP = 30;
const TTL_MS = 500;
const IN_TIME_MS = 350;
const EXPIRING_LINES = [
  '(PEXPIRE key | PEXPIRE string) life',
  'SET string value PX life',
  'GETEX string PX life',
  'PSETEX string life value',
  '(PEXPIRE key | PEXPIRE list | PEXPIRE hash | PEXPIRE zset | PEXPIRE set) life',
];
const EXPIRING_POOLS = { life: () => Buffer.from(String(TTL_MS)) };

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '100' },
    length: { type: 'string', default: '300' },
    seed: { type: 'string', default: '1' },
    volatile: { type: 'boolean', default: false },
  },
});

/** Excluded with `--volatile`: commands that find expired keys in random or table order. */
const UNSTEADY = /^(RANDOMKEY|SCAN|KEYS)\b/;
const STEADY_LINES = options.volatile ? LINES.filter((line) => !UNSTEADY.test(line)) : LINES;
const trees = [
  ...STEADY_LINES,
  ...(options.volatile ? [...EXPIRING_LINES, ...EXPIRING_LINES, ...EXPIRING_LINES] : []),
].map(parseLine);
/** These would disconnect the listener, or pause writes until it acknowledges them, which it never does. */
const ENDS_STREAM = /^(CLIENT KILL ID |FAILOVER(?! ABORT)|REPLICAOF \S* \d+$)/i;
/** Unlike Redis, sextet propagates a read of a consumer's pending entries (docs/reference/DIFFERENCES.md). */
const REREADS = /^XREADGROUP .*STREAMS (?!\S* >$|\S* \S* > >$)/is;
const pools = { ...POOLS, ...EXPIRING_POOLS };

function areAlike(a, b) {
  return a?.length === b?.length && a.every((word, i) => word === b[i] || areNear(word, b[i]));
}

function areNear(a, b) {
  return /^\d{13,19}$/.test(a) && /^\d{13,19}$/.test(b) && Math.abs(Number(a) - Number(b)) <= CLOCKS_MS;
}

const shown = (words) =>
  words === undefined ? '(the end)' : JSON.stringify(words.map((word) => word.slice(0, 60))).slice(0, 400);

class Side {
  static async of(peer) {
    const side = new Side();
    side.peer = peer;
    side.listener = await Listener.attach(peer.port);
    return side;
  }

  async run(requests, seed) {
    const mark = ['SET', `mark-${seed}`, 'x'];
    const size = options.volatile ? GROUP : requests.length;
    let slowestMs = 0;
    for (let at = 0; at < requests.length; at += size) {
      const since = performance.now();
      await this.peer.send(Buffer.concat([...requests.slice(at, at + size), ...CLEAN]));
      slowestMs = Math.max(slowestMs, performance.now() - since);
      if (options.volatile) await sleep(TTL_MS + CLOCK_TICK_MS); // the keys of this group expire
    }
    await this.peer.ask('RESET');
    await this.peer.ask('SELECT', '15');
    await this.peer.ask(...mark);
    const stream = await this.listener.take(encode(...mark));
    await this.peer.ask('SELECT', '0');
    return { commands: splitFrames(stream).frames.map(decode), slowestMs };
  }
}

let passed = 0;
let failed = 0;

async function runCase(sides, seed) {
  const random = new Random(seed);
  const drawn = Array.from({ length: Number(options.length) }, () => makeRequest(random.pick(trees), random, pools));
  const made = drawn.filter((args) => !ENDS_STREAM.test(args.join(' ')) && !REREADS.test(args.join(' ')));
  const requests = [['FLUSHALL'], ...made].map((args, i) =>
    Buffer.concat([encode('PUBLISH', BEFORE, String(i)), encode(...args.map((arg) => arg.toString('latin1')))]),
  );
  const [real, own] = await Promise.all(sides.map((side) => side.run(requests, seed)));
  if (options.volatile && Math.max(real.slowestMs, own.slowestMs) > IN_TIME_MS) return;
  const [theirs, ours] = [real.commands, own.commands];
  const at = theirs.findIndex((words, i) => !areAlike(words, ours[i]));
  if (at < 0 && theirs.length === ours.length) return void passed++;
  failed++;
  if (failed > SHOWN) return;
  const place = at < 0 ? theirs.length : at;
  const [, , number] = theirs.slice(0, place).findLast(([name, to]) => name === 'PUBLISH' && to === BEFORE) ?? [];
  const said = made.slice(Math.max(0, number - 1), Number(number) + 1).map((args) => shown(args.map(String)));
  console.log(`\nseed ${seed}: the streams differ at ${said.join(' or ')}`);
  for (let i = Math.max(0, place - AROUND); i < place; i++) console.log(`        ${shown(theirs[i])}`);
  for (let i = place; i < place + AROUND; i++) {
    console.log(`  redis ${shown(theirs[i])}`);
    console.log(`  ours  ${shown(ours[i])}`);
  }
}

try {
  const peers = await Promise.all(['real', 'ours'].map((kind) => Peer.start(kind, CONFIG)));
  for (const peer of peers) await peer.ask('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
  const sides = await Promise.all(peers.map(Side.of));
  for (const peer of peers)
    await until(async () => (await peer.field('slave0', 'replication')).includes('online'), { timeoutMs: TIMEOUT_MS });
  for (let i = 0; i < Number(options.cases); i++) await runCase(sides, Number(options.seed) + i);
  printSummary(passed, failed);
} finally {
  await stopAll();
}
