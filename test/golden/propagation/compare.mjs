/**
 * Runs random commands against redis-server and a sextet node, and compares their replication streams.
 *
 *   npx tsx test/golden/propagation/compare.mjs strings,keys,collections 1 20000
 *                                               groups of random.ts, seed, command count
 *
 * The streams are compared after every 100 steps, and the first difference is printed with its context. One step in ten
 * is a short transaction.
 */
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { Client } from '../../support/client.mjs';
import { withServer } from '../../support/launcher.mjs';
import { seeded } from '../seeded.mjs';
import { TestNode } from '../../support/test-node.js';
import { linesOf } from '../../support/stream-text.js';
import { GENERATORS, Random } from '../random.js';
import { Listener, SETTINGS, streamSince } from './listener.mjs';

const [groups = 'strings,keys,collections', seed = '1', steps = '10000'] = process.argv.slice(2);
const BATCH = 100;

/** Returns one command or a short transaction. */
function next(random, generators) {
  if (random.below(10) > 0) return [random.pick(generators)(random)];
  const inside = Array.from({ length: random.below(5) }, () => random.pick(generators)(random));
  return [['MULTI'], ...inside, ['EXEC']];
}

/** Compares two lines, allowing for clock skew between the servers. */
function alike(a, b) {
  const [want, got] = [a.split(' '), (b ?? '').split(' ')];
  return want.length === got.length && want.every((word, i) => word === got[i] || areNear(word, got[i]));
}

function areNear(a, b) {
  if (a.startsWith('{now') && b.startsWith('{now')) return true;
  const areTimestamps = /^\d{13,}$/.test(a) && /^\d{13,}$/.test(b);
  return areTimestamps && Math.abs(Number(BigInt(a) - BigInt(b))) < 100;
}

const options = { kind: 'real', config: { 'enable-debug-command': 'yes' } };
await withServer(options, async ({ port }, client) => {
  const marker = await Client.connect(port);
  for (const setting of SETTINGS) await client.inline(`CONFIG SET ${setting}`);
  await client.inline('DEBUG SET-ACTIVE-EXPIRE 0');
  const listener = await Listener.attach(port);
  const ours = new TestNode('enable-debug-command yes');
  const session = ours.connect();
  const start = ours.host.wallMs();
  session.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
  let propagated = Buffer.alloc(0);
  ours.node.dispatcher.propagation.setSink('stream', {
    append: (bytes, from, to) => void (propagated = Buffer.concat([propagated, bytes.subarray(from, to)])),
  });
  const random = new Random(seeded(Number(seed)));
  const generators = groups.split(',').flatMap((group) => GENERATORS.get(group) ?? []);
  await client.inline('FLUSHALL');
  session.cmd('FLUSHALL');
  let findings = 0;
  for (let step = 0; step < Number(steps) && findings < 5; step += BATCH) {
    const sent = [];
    for (let i = 0; i < BATCH; i++) {
      const args = next(random, generators);
      const now = Date.now();
      ours.host.nowMs = now - start;
      sent.push(...args);
      await client.exchange(Buffer.concat(args.map(encodeRequest)));
      for (const each of args) session.runBytes(each);
    }
    const [now, theirs] = [Date.now(), await streamSince(marker, listener)];
    const [want, got] = [linesOf(theirs, now), linesOf(propagated, now)];
    propagated = Buffer.alloc(0);
    const at = want.findIndex((line, k) => !alike(line, got[k]));
    if (at < 0 && want.length === got.length) continue;
    findings++;
    console.log(`from ${step} on, line ${at} of ${want.length}`);
    console.log(`  redis ${JSON.stringify(want.slice(Math.max(0, at - 2), at + 3)).slice(0, 600)}`);
    console.log(`  ours  ${JSON.stringify(got.slice(Math.max(0, at - 2), at + 3)).slice(0, 600)}`);
  }
  console.log(`${findings} differences`);
  process.exitCode = findings === 0 ? 0 : 1;
  for (const each of [client, marker, listener]) each.close();
});
