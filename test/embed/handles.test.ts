/** How the objects of the API print themselves, and commands for all primaries. */
import { inspect } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../src/package/start.js';

const password = 'hunter2';

async function started(starting) {
  const handle = await starting;
  onTestFinished(() => handle.close());
  return handle;
}

const printed = (handle) =>
  inspect(handle, { depth: null })
    .replace(/127.0.0.1:\d+/g, 'A')
    .replace(/\s+/g, ' ');

test('a server prints its address and state, and neither that nor an error shows its password', async () => {
  const server = await started(startServer({ password }));
  expect(printed(server)).toBe("Server { address: 'A', isRunning: true }");
  server.pause();
  expect(printed(server)).toContain('isPaused: true');
  server.kill();
  expect(printed(server)).toContain('isRunning: false');
  await expect(server.command('PING')).rejects.toThrow('The server at 127.0.0.1:');
});

test('a cluster and a Sentinel group print their members', async () => {
  expect(printed(await started(startCluster({ password, primaries: 1, proxy: true })))).toBe(
    "Cluster { nodes: [ ClusterNode { address: 'A', role: 'primary', state: 'ok' } ], " +
      "proxy: ProxyEndpoint { address: 'A' } }",
  );
  expect(printed(await started(startSentinel({ password, replicas: 0, sentinels: 1 })))).toBe(
    "SentinelDeployment { name: 'mymaster', servers: [ Server { address: 'A', isRunning: true } ], " +
      "sentinels: [ SentinelProcess { address: 'A', isRunning: true } ] }",
  );
});

test('commandAll() reaches every primary or none, and command() points to it once', async () => {
  const cluster = await started(startCluster({ data: { a: 1, b: 2, c: 3 } }));
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  for (const name of ['PING', 'flushall', 'FLUSHALL']) await cluster.command(name);
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/'FLUSHALL'.*commandAll/), 'SextetWarning']]);

  cluster.nodes[1].pause();
  await expect(cluster.commandAll('FLUSHALL')).rejects.toThrow('cannot reach the primary of slot 5461');
  cluster.nodes[1].resume();
  expect(await cluster.commandAll('DBSIZE')).toEqual([0, 1, 1]);
  await cluster.commandAll('FLUSHALL');
  expect((await cluster.keys()).size).toBe(0);
  await expect(cluster.commandAll('NOPE')).rejects.toMatchObject({ code: 'REPLY_ERROR' });
});
