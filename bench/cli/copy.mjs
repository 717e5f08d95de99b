/**
 * `--parts copy`: `sextet copy` between two redis-server processes, beside a full sync of the same data to a real
 * replica. Both times run from the start of the command until the last key is in the target. The source's keys are
 * strings of 32 bytes. Pass `--keys 40000000 --rounds 1` to see how time and memory grow.
 */
import { ask, startCli, startDeployment } from '../../test/conformance/copy/deployments.mjs';
import { callOnce } from '../../test/support/client.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const start = () => startDeployment({ kind: 'real', config: { 'enable-debug-command': 'yes' } });

/** Returns the seconds that `fill` takes to fill a new server. */
async function timed(keys, fill) {
  const target = await start();
  const startedAt = performance.now();
  await fill(target.servers[0]);
  const seconds = (performance.now() - startedAt) / 1000;
  const count = await ask(target.servers[0], 'DBSIZE');
  await target.stop();
  if (count !== keys) throw new Error(`the target has ${count} of ${keys} keys`);
  return seconds;
}

export async function measureCopy({ keys, rounds }, verdicts) {
  const source = await start();
  // Populating 40 million keys can outlast the client's usual time limit.
  await callOnce({ port: source.servers[0].port, timeoutMs: 0 }, 'DEBUG', 'POPULATE', keys, 'key', 32);
  const times = { sync: [], copy: [] };
  let peakKiB = 0;
  const sync = async (replica) => {
    await ask(replica, 'REPLICAOF', '127.0.0.1', source.address);
    const isUp = async () => (await ask(replica, 'INFO', 'replication')).includes('master_link_status:up');
    await until(isUp, { timeoutMs: 600_000 });
  };
  const copy = async ({ port }) => {
    const run = startCli(['copy', source.address, String(port)]);
    const sampler = setInterval(() => (peakKiB = Math.max(peakKiB, residentKiB(run.child.pid, 'VmHWM') || 0)), 100);
    run.child.once('exit', () => clearInterval(sampler));
    const { code, output } = await run.ended;
    if (code !== 0) throw new Error(output);
  };
  for (let round = 0; round < rounds; round++) {
    times.sync.push(await timed(keys, sync));
    times.copy.push(await timed(keys, copy));
  }
  await source.stop();
  const figures = { keys, syncSeconds: median(times.sync), copySeconds: median(times.copy), peakMB: peakKiB / 1024 };
  const ratio = figures.copySeconds / figures.syncSeconds;
  console.log(
    `\ncopy of ${keys} keys: ${figures.copySeconds.toFixed(2)} s in ${figures.peakMB.toFixed(0)} MB; ` +
      `full sync: ${figures.syncSeconds.toFixed(2)} s; ratio ${ratio.toFixed(2)} ${verdicts.judge('copy', '', ratio)}`,
  );
  return figures;
}
