/**
 * Runs random commands against redis-server and sextet's command handlers, and compares replies and keyspace events.
 *
 *   npx tsx test/golden/compare.mjs strings,keys 1 20000        groups of random.ts, seed, command count
 *
 * Prints each difference with the command's index; add such a case to a golden file. Times may differ by one unit.
 * Known difference: OBJECT REFCOUNT of a copied small integer.
 */
import { Client } from '../support/client.mjs';
import { withServer } from '../support/launcher.mjs';
import { seeded } from './seeded.mjs';
import { CommandRunner } from '../support/command-runner.js';
import { normalizeReply } from '../support/play-golden.js';
import { GENERATORS, Random } from './random.js';

const [groups = 'strings,keys', seed = '1', steps = '10000'] = process.argv.slice(2);
const MAX_FINDINGS = 20;
const EVENT = /__keyevent@(\d+)__:(.*)/;

/** Extracts keyspace events from a subscriber's messages, in the format of `CommandRunner.events`. */
function eventsIn(bytes) {
  const lines = bytes.toString('latin1').split('\r\n');
  return lines.flatMap((line, at) => {
    const event = lines[at - 4] === 'pmessage' || lines[at - 2]?.startsWith('__keyevent@*') ? EVENT.exec(line) : null;
    return event === null ? [] : [`${event[2]} ${event[1]} ${lines[at + 2]}`];
  });
}

function bagOf(args) {
  if (args[0] === 'HGETALL') return 'bag of pairs';
  return args[0] === 'SMEMBERS' || args[0] === 'SPOP' ? 'bag' : 'exact';
}

/** EXPIRETIME can differ by one second for a key with a relative TTL. */
function areNeighbours(a, b) {
  return a.startsWith(':') && b.startsWith(':') && Math.abs(Number(a.slice(1)) - Number(b.slice(1))) <= 1;
}

function shortened(value) {
  return JSON.stringify(value).slice(0, 300);
}

const options = { kind: 'real', config: { 'enable-debug-command': 'yes' } };
await withServer(options, async ({ port }, client) => {
  const listener = await Client.connect(port);
  await client.inline('CONFIG SET notify-keyspace-events KEAnm');
  await client.inline('DEBUG SET-ACTIVE-EXPIRE 0');
  await listener.call('PSUBSCRIBE', '__keyevent@*');
  const random = new Random(seeded(Number(seed)));
  const generators = groups.split(',').flatMap((group) => GENERATORS.get(group) ?? []);
  const ours = new CommandRunner();
  let findings = 0;
  for (let step = 0; step < Number(steps) && findings < MAX_FINDINGS; step++) {
    const args = random.pick(generators)(random);
    ours.now = Date.now();
    const theirs = await client.callRaw(...args);
    listener.send('PING', 'end of events');
    const theirEvents = eventsIn(await listener.readUntil('end of events\r\n'));
    const reply = ours.runBytes(args);
    const compare = bagOf(args);
    const pairs = [[normalizeReply(theirs, compare), normalizeReply(reply, compare)]];
    if (args[0] === 'EXPIRETIME' && areNeighbours(theirs.toString(), reply.toString())) pairs.pop();
    pairs.push([theirEvents, ours.events]);
    for (const [want, got] of pairs) {
      if (JSON.stringify(want) === JSON.stringify(got)) continue;
      findings++;
      console.log(`${step} ${shortened(args)}\n  redis ${shortened(want)}\n  ours  ${shortened(got)}`);
    }
  }
  console.log(`${findings} differences`);
  process.exitCode = findings === 0 ? 0 : 1;
  client.close();
  listener.close();
});
