/** Starts and closes many in-process servers and clusters, and checks for leaks. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tries } from '../../support/tries.js';

const LIBRARY = join(import.meta.dirname, '..', '..', '..', 'lib', 'sextet.cjs');
const SERVERS = tries(100);
const CLUSTERS = tries(10);

/**
 * Runs in its own process, so that memory can be measured. Each server has an open connection, a script and a delayed
 * reply when it is closed. All servers reuse the first one's port, which shows that it was released.
 */
const PROGRAM = `
const { connect } = require('node:net');
const { setTimeout: delay } = require('node:timers/promises');
const { startCluster, startServer } = require(process.argv[1]);
const refs = [];
let port = 0;

async function cycleServer(i) {
  const server = await startServer({ port });
  port = server.port;
  refs.push(new WeakRef(server));
  const socket = connect(port, server.host).on('error', () => {}).resume();
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.write('SUBSCRIBE news\\r\\n');
  await server.command('EVAL', "return redis.call('SET', KEYS[1], ARGV[1])", 1, 'k', 'x'.repeat(100000));
  server.disturb('GET', { delayMs: 3600000 });
  server.command('GET', 'k').catch(() => {});
  if (i % 2 === 0) server.pause();
  await server.close();
  await closed;
}

async function cycleCluster() {
  const cluster = await startCluster();
  refs.push(new WeakRef(cluster), ...cluster.nodes.map((node) => new WeakRef(node)));
  await cluster.primaryOf('k').command('SET', 'k', 'v');
  await cluster.close();
}

/** The pipe to the test process is always active. */
const active = () => process.getActiveResourcesInfo();
process.stderr; // node:assert opens it when the reply parser is loaded
const first = active();

/** Collects garbage until nothing is left. The bound turns a leak into a failed assertion instead of a hang. */
async function measure() {
  let alive;
  for (let i = 0; i < 200 && (alive !== 0 || active().length > first.length); i++) {
    await delay(10); // a WeakRef keeps its target until the end of the current job
    gc();
    alive = refs.filter((each) => each.deref() !== undefined).length;
  }
  gc(); // finishes the concurrent release of array buffers
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return { alive, active: active(), arrayBuffers, heapUsed };
}

(async () => {
  for (let i = 0; i < 4; i++) await cycleServer(i);
  await cycleCluster();
  const before = await measure();
  for (let i = 0; i < ${SERVERS}; i++) await cycleServer(i);
  for (let i = 0; i < ${CLUSTERS}; i++) await cycleCluster();
  console.log(JSON.stringify({ first, before, after: await measure(), count: refs.length }));
})();`;

const MB = 1024 * 1024;

test('closed servers and clusters leave no port, timer or memory behind', () => {
  const recorded = execFileSync(process.execPath, ['--expose-gc', '-e', PROGRAM, '--', LIBRARY], { encoding: 'utf8' });
  const { after, before, count, first } = JSON.parse(recorded);
  expect(count).toBe(4 + SERVERS + (1 + CLUSTERS) * 4);
  expect([after.alive, after.active]).toEqual([0, first]);
  expect(after.arrayBuffers - before.arrayBuffers).toBeLessThan(MB);
  expect(after.heapUsed - before.heapUsed).toBeLessThan(5 * MB);
});
