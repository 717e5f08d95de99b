/** Starts servers and clusters for the tests of `sextet copy`, and runs the CLI against them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { callOnce } from '../../support/client.mjs';
import { formCluster } from '../../support/cluster.mjs';
import { PROJECT, startServer } from '../../support/launcher.mjs';

const CONFIG = { 'repl-diskless-sync-delay': 0 };

/** A standalone server if `primaries` is 0, and otherwise a cluster. */
export async function startDeployment(server, { primaries = 0, replicas = 0, config = {} } = {}) {
  const clustered = primaries > 0 ? { 'cluster-enabled': 'yes', 'cluster-node-timeout': 10_000 } : {};
  const options = { ...server, config: { ...CONFIG, ...clustered, ...server.config, ...config } };
  const count = Math.max(1, primaries * (1 + replicas));
  const servers = await Promise.all(Array.from({ length: count }, () => startServer(options)));
  const shards = Array.from({ length: primaries }, (_, shard) => servers.filter((_, i) => i % primaries === shard));
  if (primaries > 0) await formCluster(shards);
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
