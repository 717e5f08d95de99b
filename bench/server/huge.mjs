/**
 * Measures client stalls while one huge stream is saved, trimmed, migrated and freed, on sextet and Redis.
 *
 *   node bench/server/huge.mjs 1000000        entries of three fields; ten million take some minutes and 600 MB
 *
 * A stall is the longest PING, minus the time that either side waited for a CPU according to Linux. On both servers
 * MIGRATE, DEL, COPY and XTRIM block clients until they finish.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../test/support/client.mjs';
import { startServer, stopAll } from '../../test/support/launcher.mjs';
import { cpuTicks } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';

const AT_ONCE = 20_000;
const FIELDS = "'sensor', i, 'place', 'hall', 'value', i * 0.5";

/** Returns the ms that the server and this process spent waiting for a CPU, or 0 if the system does not report it. */
function waitedMs(server) {
  const waited = (pid) => Number(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1').split(' ')[1]) / 1e6;
  try {
    return waited(server) + waited(process.pid);
  } catch {
    return 0;
  }
}

/** Pings a server until shortly after `work` is done. Returns the longest stall and the CPU time, in ms. */
async function during({ pid, port }, work) {
  const client = new Client(port);
  let isOver = false;
  let stall = 0;
  const pings = (async () => {
    while (!isOver) {
      const [since, waited] = [performance.now(), waitedMs(pid)];
      await client.call('PING');
      stall = Math.max(stall, performance.now() - since - (waitedMs(pid) - waited));
      await sleep(1);
    }
  })();
  const ticks = cpuTicks(pid);
  await work();
  await sleep(500);
  isOver = true;
  await pings;
  client.close();
  return { stall, cpu: (cpuTicks(pid) - ticks) * 10 };
}

async function save(client) {
  await client.call('BGSAVE');
  const isSaved = async () => (await client.call('INFO', 'persistence')).includes('rdb_bgsave_in_progress:0');
  await until(isSaved, { intervalMs: 50, timeoutMs: 3_600_000 });
}

async function measure(kind, entries) {
  const config = { 'busy-reply-threshold': '0' };
  const [here, there] = [await startServer({ kind, config }), await startServer({ kind, config })];
  const client = new Client({ port: here.port, timeoutMs: 0 });
  for (let from = 1; from <= entries; from += AT_ONCE) {
    const to = Math.min(entries, from + AT_ONCE - 1);
    await client.call('EVAL', `for i = ${from}, ${to} do redis.call('XADD', 'log', i .. '-0', ${FIELDS}) end`, 0);
  }
  const expire = async () => {
    await client.call('PEXPIRE', 'expires', 10);
    await sleep(300);
  };
  // biome-ignore format: a table
  const steps = [
    ['nothing',              () => sleep(1000)],
    ['BGSAVE',               () => save(client)],
    ['BGSAVE once more',     () => save(client)],
    ['COPY',                 () => client.call('COPY', 'log', 'expires')],
    ['expiry',               expire],
    ['COPY once more',       () => client.call('COPY', 'log', 'copy')],
    ['UNLINK',               () => client.call('UNLINK', 'copy')],
    ['XTRIM of a tenth',     () => client.call('XTRIM', 'log', 'MAXLEN', Math.floor(entries * 0.9))],
    ['MIGRATE',              () => client.call('MIGRATE', '127.0.0.1', there.port, 'log', 0, 600_000)],
  ];
  for (const [name, work] of steps) {
    const { stall, cpu } = await during(here, work);
    console.log(`${kind}  ${name.padEnd(18)}${stall.toFixed(1).padStart(8)} ms stall${String(cpu).padStart(8)} ms CPU`);
  }
  client.close();
  const other = new Client(there.port);
  const { stall } = await during(there, () => other.call('DEL', 'log'));
  console.log(`${kind}  ${'DEL'.padEnd(18)}${stall.toFixed(1).padStart(8)} ms stall`);
  other.close();
  await Promise.all([here.stop(), there.stop()]);
}

try {
  for (const kind of ['ours', 'real']) await measure(kind, Number(process.argv[2] ?? 1_000_000));
} finally {
  await stopAll();
}
