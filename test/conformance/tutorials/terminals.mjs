/**
 * Follows "Creating a Redis Cluster": six directories, each with a foreground server in its own terminal.
 *
 * The tutorial's `--cluster create` command lacks the node addresses. It is first run as written and then with them.
 */
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { withWorkspace, createCluster, isReplicaOf, killPrimary, typed } from './workspace.mjs';

const SIX = [6001, 6002, 6003, 6004, 6005, 6006];
const WAIT_MS = 60_000;

export async function checkTerminals(checks, kind) {
  checks.heading('"Creating a Redis Cluster"');
  await withWorkspace(kind, SIX, async (workspace) => {
    const terminals = new Map();
    const begun = await checks.check(
      'Running redis in cluster mode: ./src/redis-server ./redis.conf in six terminals',
      () => start(workspace, terminals),
    );
    if (!begun) return;
    await checks.check('each node logs that it found no cluster configuration, and its ID', () =>
      introduced(terminals),
    );
    await checks.check('Creating the cluster: without addresses, redis-cli reports a usage error', async () => {
      expectMatch(
        (await workspace.type('cd 6001/src && ./redis-cli --cluster create --cluster-replicas 1')).all,
        /\[ERR\] Wrong number of arguments/,
        'it',
      );
    });
    await checks.check('create --cluster-replicas 1: three lines "Adding replica", all 16384 slots covered', () =>
      createCluster(workspace, SIX),
    );
    await checks.check('6001, 6002 and 6003 are masters, the others follow them', () => roles(workspace));
    await checks.check('redis-cli -c -p 6001: foo is stored on 6003 and can be read through 6002', () =>
      keys(workspace),
    );
    await checks.check('restarted nodes keep their IDs and keys', () => again(workspace, terminals));
    await checks.check('the cluster survives the kill of a primary', async () => {
      const rest = await killPrimary(workspace, SIX);
      terminals.delete(SIX.find((port) => !rest.includes(port)));
    });
    await checks.check('Ctrl-C in each terminal ends its server with exit code 0', async () => {
      for (const port of SIX) await workspace.end(port, 'SIGINT');
      expectSame(await Promise.all([...terminals.values()].map(({ ended }) => ended)), Array(5).fill(0), 'exit codes');
    });
  });
}

async function start(workspace, terminals) {
  for (const port of SIX) {
    workspace.file(`${port}/redis.conf`, [
      `port ${port}`,
      'cluster-enabled yes',
      'cluster-config-file nodes.conf',
      'cluster-node-timeout 5000',
      'appendonly yes',
    ]);
    await workspace.type(`mkdir -p ${port}/src && ln -sf '${workspace.server}' "$(command -v redis-cli)" ${port}/src`);
    open(workspace, terminals, port);
  }
  await workspace.allAnswer(SIX);
}

function open(workspace, terminals, port) {
  terminals.set(port, workspace.terminal('./src/redis-server ./redis.conf', workspace.here(String(port))));
}

function introduced(terminals) {
  for (const { text } of terminals.values()) {
    expectMatch(
      text,
      /^\d+:M .* \* (No cluster configuration found, I'm|Starting as a new .* ID) [0-9a-f]{40}$/m,
      'its terminal',
    );
    expectMatch(text, /^\d+:M .* \* Ready to accept connections$/m, 'its terminal');
  }
}

async function roles(workspace) {
  const masters = await Promise.all([6001, 6002, 6003].map((port) => workspace.id(port)));
  await workspace.views(SIX, (rows) => masters.every((id) => rows.some(isReplicaOf(id))));
}

async function keys(workspace) {
  const sent = `-> Redirected to slot [12182] located at 127.0.0.1:${workspace.port(6003)}`;
  expectSame(
    (await typed(workspace, 'cd 6001 && ./src/redis-cli -c -p 6001', ['set foo bar'])).text,
    [sent, 'OK'],
    'at 6001',
  );
  expectSame((await typed(workspace, 'redis-cli -c -p 6002', ['get foo'])).text, [sent, 'bar'], 'at 6002');
}

async function again(workspace, terminals) {
  const ids = await Promise.all(SIX.map((port) => workspace.id(port)));
  for (const port of SIX) await workspace.end(port, 'SIGINT');
  for (const port of SIX) open(workspace, terminals, port);
  await workspace.allAnswer(SIX);
  expectSame(await Promise.all(SIX.map((port) => workspace.id(port))), ids, 'ids');
  await workspace.info(SIX, /cluster_state:ok/);
  await until(async () => (await workspace.type('redis-cli -c -p 6001 get foo')).out.trim() === 'bar', {
    timeoutMs: WAIT_MS,
  });
}
