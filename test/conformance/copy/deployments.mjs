/** Starts servers and clusters for the tests of `sextet copy`, and runs the CLI against them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { callOnce } from '../../support/client.mjs';
import { PROJECT, startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

export const SLOTS = 16_384;
const CONFIG = { 'repl-diskless-sync-delay': 0 };

/** A standalone server if `primaries` is 0, and otherwise a cluster. */
export async function startDeployment(server, { primaries = 0, replicas = 0, config = {} } = {}) {
  const clustered = primaries > 0 ? { 'cluster-enabled': 'yes', 'cluster-node-timeout': 10_000 } : {};
  const options = { ...server, config: { ...CONFIG, ...clustered, ...server.config, ...config } };
  const count = Math.max(1, primaries * (1 + replicas));
  const servers = await Promise.all(Array.from({ length: count }, () => startServer(options)));
  if (primaries > 0) await formCluster(servers, primaries);
  const { port } = servers[0];
  return {
    servers,
    options,
    address: String(port),
    isCluster: primaries > 0,
    connect: (db = 0) =>
      primaries > 0
        ? new Cluster([{ host: '127.0.0.1', port }], { slotsRefreshTimeout: 60_000 })
        : new Redis({ host: '127.0.0.1', port, db }),
    stop: () => Promise.all(servers.map((one) => one.stop('SIGKILL'))),
  };
}

export const ask = (server, ...args) => callOnce(server.port, ...args);

async function formCluster(servers, primaries) {
  for (const [i, server] of servers.entries()) {
    const [from, to] = [i, i + 1].map((n) => Math.floor((Math.min(n, primaries) * SLOTS) / primaries));
    if (to > from) await ask(server, 'CLUSTER', 'ADDSLOTS', ...Array.from({ length: to - from }, (_, n) => from + n));
    await ask(server, 'CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
    for (const other of servers.slice(0, i)) await ask(server, 'CLUSTER', 'MEET', '127.0.0.1', other.port);
  }
  const isFormed = async (server) => {
    const [info, nodes] = [await ask(server, 'CLUSTER', 'INFO'), await ask(server, 'CLUSTER', 'NODES')];
    return (
      info.includes('cluster_state:ok') &&
      info.includes(`known_nodes:${servers.length}\r`) &&
      !nodes.includes('handshake')
    );
  };
  for (const server of servers) await until(() => isFormed(server));
  for (const [i, server] of servers.slice(primaries).entries())
    await ask(server, 'CLUSTER', 'REPLICATE', await ask(servers[i % primaries], 'CLUSTER', 'MYID'));
  for (const server of servers.slice(primaries))
    await until(async () => (await ask(server, 'INFO', 'replication')).includes('master_link_status:up'));
}

/** Moves a slot key by key, as `redis-cli --cluster reshard` does. `others` are the remaining primaries. */
export async function moveSlot(slot, from, to, others = []) {
  const [fromId, toId] = await Promise.all([from, to].map((server) => ask(server, 'CLUSTER', 'MYID')));
  await ask(to, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', fromId);
  await ask(from, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', toId);
  for (;;) {
    const keys = await ask(from, 'CLUSTER', 'GETKEYSINSLOT', slot, 2);
    if (keys.length === 0) break;
    await ask(from, 'MIGRATE', '127.0.0.1', to.port, '', 0, 60_000, 'KEYS', ...keys);
  }
  for (const server of [to, from, ...others]) await ask(server, 'CLUSTER', 'SETSLOT', slot, 'NODE', toId);
}

/** Starts `sextet`. `output` grows while it runs, and `ended` resolves to its exit code and output. */
export function startCli(args, { cwd = process.cwd(), env = {} } = {}) {
  const child = spawn(process.execPath, [join(PROJECT, 'bin', 'sextet.js'), ...args], {
    cwd,
    env: { ...process.env, NO_COLOR: '1', ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const run = { child, output: '' };
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text) => (run.output += text));
  return Object.assign(run, { ended: once(child, 'close').then(([code]) => ({ code, output: run.output })) });
}

export const runCli = (...args) => startCli(args).ended;
