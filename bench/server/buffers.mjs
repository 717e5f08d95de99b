/**
 * Measures the time and resident memory of large requests, large replies and clients that do not read.
 *
 *   node bench/server/buffers.mjs
 *
 * It writes a 512 MiB value, reads it, and reads it nine times in one reply. Then 100 clients request 10 MB each
 * without reading. Memory should track the data that is held and be released afterwards; the `after` rows are measured
 * a few seconds later. First-round times mean little, because the first access to new memory is slow on virtual
 * machines. sextet runs with the glibc settings of `npm start` (src/deploy/up/launch.ts).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../test/support/client.mjs';
import { startServer, stopAll } from '../../test/support/launcher.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { fixed, thousands } from '../numbers.mjs';

const MIB = 1024 * 1024;
const VALUE = Buffer.alloc(512 * MIB, 'v');
const STALLED_CLIENTS = 100;
const SETTLE_MS = 7_000;

/** Returns the ms until the reply has arrived. The reply is discarded, because it can be gigabytes. */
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

/** The environment that src/deploy/up/launch.ts gives its nodes. */
process.env.MALLOC_ARENA_MAX = '1';
process.env.MALLOC_MMAP_THRESHOLD_ = '131072';

async function measure(kind) {
  const server = await startServer({ kind });
  const { pid, port } = server;
  console.log(`\n${kind}`);
  row('started', server.startedMs, pid);
  const client = await server.connect();
  row('SET of 512 MiB', await time(client, 'SET', 'k', VALUE), pid);
  row('GET of 512 MiB', await time(client, 'GET', 'k'), pid);
  row('GET again', await time(client, 'GET', 'k'), pid);
  row('MGET, nine times in one reply', await time(client, 'MGET', ...Array(9).fill('k')), pid);
  await sleep(SETTLE_MS);
  row('after', SETTLE_MS, pid);
  await client.call('SET', 'k', 'v'.repeat(10_000));
  const stalled = Array.from({ length: STALLED_CLIENTS }, () => new Client(port).socket.pause());
  for (const socket of stalled) socket.write('GET k\r\n'.repeat(1000));
  await sleep(3_000);
  row(`${STALLED_CLIENTS} stalled clients, 10 MB each`, 3_000, pid);
  let slowest = 0;
  for (let i = 0; i < 1000; i++) slowest = Math.max(slowest, await time(client, 'PING'));
  row('slowest of 1,000 PINGs meanwhile', slowest, pid);
  for (const socket of stalled) socket.destroy();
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
