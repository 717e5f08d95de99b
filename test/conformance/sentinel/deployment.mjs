/** Starts a primary, two replicas and sentinels as processes. Each can be sextet, Redis or Valkey. */
import { callOnce } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

export const NAME = 'mymaster';

export async function startDeployment({ server, sentinels: kinds, downAfterMs = 2000 }) {
  const config = { 'repl-diskless-sync-delay': 0 };
  const primary = await startServer({ kind: server, config });
  const replicaConfig = { ...config, replicaof: `127.0.0.1 ${primary.port}` };
  const replicas = await Promise.all([1, 2].map(() => startServer({ kind: server, config: replicaConfig })));
  const isLinked = async ({ port }) => String(await callOnce(port, 'INFO')).includes('master_link_status:up');
  for (const replica of replicas) await until(() => isLinked(replica));
  const monitoring = {
    'sentinel monitor': `${NAME} 127.0.0.1 ${primary.port} 2`,
    'sentinel down-after-milliseconds': `${NAME} ${downAfterMs}`,
    'sentinel failover-timeout': `${NAME} 10000`,
  };
  const sentinels = await Promise.all(
    kinds.map((kind) => startServer({ kind, config: monitoring, args: ['--sentinel'] })),
  );
  for (const { port } of sentinels)
    await until(async () => String(await callOnce(port, 'INFO')).includes(`slaves=2,sentinels=${kinds.length}`));
  const all = [primary, ...replicas, ...sentinels];
  return { primary, replicas, sentinels, stop: () => Promise.all(all.map((each) => each.stop('SIGKILL'))) };
}

export async function primaryPortOf({ port }) {
  return Number((await callOnce(port, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', NAME))[1]);
}

/** Waits until all sentinels name the same new primary, and returns its port. */
export function untilSwitched(sentinels, former) {
  return until(async () => {
    const ports = new Set(await Promise.all(sentinels.map(primaryPortOf)));
    return ports.size === 1 && !ports.has(former.port) && [...ports][0];
  });
}

/** Runs SENTINEL FAILOVER while a client keeps writing to the old primary. Returns the acknowledged and kept writes. */
export async function failOverUnderWrites({ primary, sentinels }) {
  const writer = await primary.connect();
  let acknowledged = 0;
  let isDone = false;
  const writing = (async () => {
    while (!isDone) acknowledged = await writer.call('INCR', 'counter');
  })().catch(() => {}); // the old primary closes its clients or refuses the write
  await until(() => acknowledged > 100);
  await callOnce(sentinels[0].port, 'SENTINEL', 'FAILOVER', NAME);
  const promoted = await untilSwitched(sentinels, primary);
  isDone = true;
  await writing;
  writer.close();
  return { acknowledged, kept: Number(await callOnce(promoted, 'GET', 'counter')) };
}
