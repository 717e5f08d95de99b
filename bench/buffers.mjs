/**
 * What long requests, long replies and deaf clients cost: time and resident memory, ours beside redis-server.
 *
 *   node bench/buffers.mjs
 *
 * One value of 512 MiB goes in, comes out, comes out nine times in one reply; then a hundred clients ask for 10 MB each
 * and read nothing. What counts is that memory follows what is really held, and comes back: `after` is some seconds
 * later. The first touch of fresh memory is slow on virtual machines, so times of the first round say little. Ours is
 * started as `npm start` starts it, with glibc told to give buffers back (src/tools/launch.ts).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../test/support/client.mjs';
import { startServer, stopAll } from '../test/support/launcher.mjs';
import { residentKiB } from '../test/support/process-stats.mjs';
import { fixed, thousands } from './numbers.mjs';

const MIB = 1024 * 1024;
const VALUE = Buffer.alloc(512 * MIB, 'v');
const DEAF = 100;
const SETTLE_MS = 7_000;

/** Milliseconds until the reply has arrived. It is not kept: it may have gigabytes. */
async function time(client, ...command) {
  const begunAt = performance.now();
  client.send(...command);
  await client.skipFrame();
  return performance.now() - begunAt;
}

function row(what, ms, pid) {
  console.log(
    `  ${what.padEnd(34)}${thousands(ms).padStart(8)} ms${fixed(residentKiB(pid) / 1024, 0).padStart(8)} MiB`,
  );
}

/** What src/tools/launch.ts gives its nodes. */
process.env.MALLOC_ARENA_MAX = '1';
process.env.MALLOC_MMAP_THRESHOLD_ = '131072';

async function measure(kind) {
  const server = await startServer({ kind });
  const { pid, port } = server;
  console.log(`\n${kind}`);
  row('started', server.startedMs, pid);
  const client = await server.connect();
  row('SET of 512 MiB', await time(client, 'SET', 'k', VALUE), pid);
  row('GET of it', await time(client, 'GET', 'k'), pid);
  row('GET again', await time(client, 'GET', 'k'), pid);
  row('MGET, nine times in one reply', await time(client, 'MGET', ...Array(9).fill('k')), pid);
  await sleep(SETTLE_MS);
  row('after', SETTLE_MS, pid);
  await client.call('SET', 'k', 'v'.repeat(10_000));
  const deaf = Array.from({ length: DEAF }, () => new Client(port).socket.pause());
  for (const socket of deaf) socket.write('GET k\r\n'.repeat(1000));
  await sleep(3_000);
  row(`${DEAF} deaf clients, 10 MB each`, 3_000, pid);
  let slowest = 0;
  for (let i = 0; i < 1000; i++) slowest = Math.max(slowest, await time(client, 'PING'));
  row('slowest of 1,000 PINGs meanwhile', slowest, pid);
  for (const socket of deaf) socket.destroy();
  await sleep(SETTLE_MS);
  row('after', SETTLE_MS, pid);
  client.close();
  await server.stop();
}

try {
  for (const kind of ['ours', 'real']) await measure(kind);
} finally {
  await stopAll();
}
