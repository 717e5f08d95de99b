/** Servers and clusters inside of a program, one after the other: nothing of them is left when they are closed. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tries } from '../../support/tries.js';

const LIBRARY = join(import.meta.dirname, '..', '..', '..', 'lib', 'sextet.cjs');
const SERVERS = tries(100);
const CLUSTERS = tries(10);

/** Runs in a process of its own, whose memory nobody else uses. Each server has a guest that stays to the end, a script
 *  and a late answer; all have the port of the first one, which must therefore be free again. */
const PROGRAM = `
const { connect } = require('node:net');
const { setTimeout: delay } = require('node:timers/promises');
const { startCluster, startServer } = require(process.argv[1]);
const seen = [];
let port = 0;

async function serve(i) {
  const server = await startServer({ port });
  port = server.port;
  seen.push(new WeakRef(server));
  const guest = connect(port, server.host).on('error', () => {}).resume();
  const gone = new Promise((resolve) => guest.once('close', resolve));
  guest.write('SUBSCRIBE news\\r\\n');
  await server.command('EVAL', "return redis.call('SET', KEYS[1], ARGV[1])", 1, 'k', 'x'.repeat(100000));
  server.disturb('GET', { delayMs: 3600000 });
  server.command('GET', 'k').catch(() => {});
  if (i % 2 === 0) server.pause();
  await server.close();
  await gone;
}

async function gather() {
  const cluster = await startCluster();
  seen.push(new WeakRef(cluster), ...cluster.nodes.map((node) => new WeakRef(node)));
  await cluster.primaryOf('k').command('SET', 'k', 'v');
  await cluster.close();
}

/** The pipe to the test is there from the beginning. */
const active = () => process.getActiveResourcesInfo();
const first = active();

/** Collects garbage until nothing is left. The bound turns a leak into a failed assertion instead of a hang. */
async function measure() {
  let alive;
  for (let i = 0; i < 200 && (alive !== 0 || active().length > first.length); i++) {
    await delay(10); // a WeakRef keeps its target until the end of the turn
    gc();
    alive = seen.filter((each) => each.deref() !== undefined).length;
  }
  gc(); // finishes the concurrent release of array buffers
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return { alive, active: active(), arrayBuffers, heapUsed };
}

(async () => {
  for (let i = 0; i < 4; i++) await serve(i);
  await gather();
  const before = await measure();
  for (let i = 0; i < ${SERVERS}; i++) await serve(i);
  for (let i = 0; i < ${CLUSTERS}; i++) await gather();
  console.log(JSON.stringify({ first, before, after: await measure(), count: seen.length }));
})();`;

const MB = 1024 * 1024;

test('closed servers and clusters leave no port, timer or memory behind', () => {
  const said = execFileSync(process.execPath, ['--expose-gc', '-e', PROGRAM, '--', LIBRARY], { encoding: 'utf8' });
  const { after, before, count, first } = JSON.parse(said);
  expect(count).toBe(4 + SERVERS + (1 + CLUSTERS) * 4);
  expect([after.alive, after.active]).toEqual([0, first]);
  expect(after.arrayBuffers - before.arrayBuffers).toBeLessThan(MB);
  expect(after.heapUsed - before.heapUsed).toBeLessThan(5 * MB);
});
