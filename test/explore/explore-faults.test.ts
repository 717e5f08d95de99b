/** The lasting faults of explore(), and the independence of its cases. The part `explore` compares them with Redis. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import { createCluster } from 'redis';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type * as api from '../../src/embed/public.js';
import { explore, startCluster, startServer } from '../../src/package/start.js';
import { captureReports } from './explore-output.js';

captureReports();

const SCRIPT = 'return redis.call("GET", KEYS[1])';
const DIGEST = createHash('sha1').update(SCRIPT).digest('hex');
const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  vi.restoreAllMocks();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function withServer(options: api.ServerOptions = {}, clientOptions: RedisOptions = {}) {
  const server = await startServer(options);
  const tls = server.tls && { tls: server.tls };
  const client = new Redis(server.url, { ...tls, ...clientOptions }).on('error', () => {});
  cleanups.push(
    () => server.close(),
    () => client.disconnect(),
  );
  return { server, client };
}

async function withCluster(options: api.ClusterOptions, maxRedirections: number) {
  const cluster = await startCluster(options);
  const client = new Cluster(cluster.addresses, { maxRedirections, retryDelayOnMoved: 20 }).on('error', () => {});
  cleanups.push(
    () => cluster.close(),
    () => client.disconnect(),
  );
  return { cluster, client };
}

function failedCases(search: Promise<api.ExploreSummary>): Promise<string[]> {
  return search.then(
    () => [],
    (error: api.SextetError) =>
      error.failures?.length ? error.failures.map((each) => each.case).sort() : Promise.reject(error),
  );
}

describe('silence', () => {
  test.each([
    [[], null],
    [['DROP', 'REPLY'], '1'],
  ])('a silent connection gets no reply until clear() closes it: %j', async (more, count) => {
    const { server, client } = await withServer({ control: true });
    await server.command('SEXTET', 'DISTURB', 'INCR', 'SILENCE', ...more);
    let output = '';
    const socket = createConnection(server.port, server.host).on('data', (bytes) => (output += bytes));
    socket.write('CLIENT SETNAME silent\r\n');
    await once(socket, 'data');
    socket.write('INCR n\r\nINCR n\r\nQUIT\r\n');
    await server.advance(60_000);
    expect(await client.get('n')).toBe(count);
    expect(await client.client('LIST')).toContain('name=silent');
    await Promise.all([once(socket, 'close'), server.clear()]);
    expect(output).toBe('+OK\r\n');
    expect(() => server.disturb('GET', { silence: true, delayMs: 1 })).toThrow('cannot combine');
  });

  test('a client without a timeout hangs, and can then serve the check', async () => {
    const { server, client } = await withServer();
    const get = () => client.get('k');
    const search = explore(server, get, { faults: ['silence'], timeoutMs: 1000, check: get });
    await expect(search).rejects.toMatchObject({ failures: [{ case: 'silence@1', error: { code: 'TIMEOUT' } }] });
    await expect(search).rejects.not.toThrow('check');
  });
});

describe('restart', () => {
  test('the data stays, and the scripts are forgotten', async () => {
    const { server, client } = await withServer({ password: 'secret', tls: true, clock: 'manual' });
    const run = async () => {
      await client.set('k', 'v');
      expect(await client.eval(SCRIPT, 1, 'k')).toBe('v');
      await client.evalsha(DIGEST, 1, 'k');
    };
    expect(await failedCases(explore(server, run, { faults: ['restart'] }))).toEqual(['restart@3']);
  });

  test('restart@0 refuses the first connection, even after a slow start and command()', async () => {
    const { server, client } = await withServer({}, { lazyConnect: true });
    const run = async () => {
      await sleep(400, await server.command('SET', 'k', 'v'));
      const socket = createConnection(server.port, server.host);
      await once(socket, 'connect').finally(() => socket.destroy());
      await client.get('k');
    };
    await expect(explore(server, run, { only: 'restart@0' })).rejects.toThrow('ECONNREFUSED');
  });

  test('command() waits for the server', async () => {
    const { server, client } = await withServer({ data: { k: 'v' } }, { maxRetriesPerRequest: 0 });
    const run = () => client.get('k').catch(async () => expect(await server.command('GET', 'k')).toBe('v'));
    expect(await explore(server, run, { only: 'restart@1' })).toMatchObject({ cases: 1 });
  });

  test.each(['restart@0', 'restart@1'])('restore() during %s leaves the server usable', async (only) => {
    const { server, client } = await withServer({}, { maxRetriesPerRequest: 0 });
    await server.snapshot();
    const run = () => client.get('k').catch(() => server.restore());
    await expect(explore(server, run, { only })).rejects.toThrow('restore() was called');
    await expect.poll(() => client.ping(), { timeout: 10_000 }).toBe('PONG');
  });
});

test("the summary names the faults that 'all' adds", async () => {
  const { server, client } = await withServer({}, { socketTimeout: 500 });
  const get = () => client.get('k');
  expect((await explore(server, get)).text).toContain('(lost-request, lost-reply).\nNot tried: restart, silence');
  const { text } = await explore(server, get, { faults: 'all' });
  expect(text).toContain('(lost-request, lost-reply, restart, silence');
  expect(text).toContain('need a cluster: failover, lost-write, migration, open-slot, dead-primary.');
});

test('dead-primary and open-slot outlast a few retries, and are reversed', async () => {
  const { cluster, client } = await withCluster({ replicas: 1, clock: 'manual', data: { '{k}a': 1, '{k}b': 2 } }, 3);
  const primary = cluster.primaryOf('k');
  const search = explore(cluster, () => client.mget('{k}a', '{k}b'), { faults: ['dead-primary', 'open-slot'] });
  expect(await failedCases(search)).toEqual(['dead-primary@1', 'open-slot@1']);
  expect(cluster.primaryOf('k').id).toBe(primary.id);
});

describe('one case does not affect another', () => {
  test('a replica forgets the script that it got in an earlier failover', async () => {
    const { cluster, client } = await withCluster({ replicas: 1 }, 16);
    const run = async () => [
      await client.eval(SCRIPT, 1, 'k'),
      await client.get('k'),
      await client.evalsha(DIGEST, 1, 'k'),
    ];
    expect(await failedCases(explore(cluster, run, { faults: ['failover'] }))).toEqual(['failover@2', 'failover@3']);
  });

  test('a node keeps a script that ioredis remembers having sent to it', async () => {
    const { cluster, client } = await withCluster({}, 16);
    client.defineCommand('read', { numberOfKeys: 1, lua: SCRIPT });
    const run = async () => {
      await client.get('k');
      await client.get('k');
      expect(await client.pipeline([['read', 'k']]).exec()).toEqual([[null, null]]);
    };
    expect(await failedCases(explore(cluster, run, { faults: ['migration'] }))).toEqual([]);
  });

  test('a migration closes no connection of a client that remembers no script', async () => {
    const { cluster } = await withCluster({}, 16);
    const onError = vi.fn();
    const client = await createCluster({ rootNodes: cluster.rootNodes })
      .on('error', onError)
      .on('node-error', onError)
      .connect();
    cleanups.push(() => client.destroy());
    const send = () => client.eval(SCRIPT, { keys: ['k'] });
    for (const run of [send, () => client.evalSha(DIGEST, { keys: ['k'] }).catch(send)])
      await explore(cluster, () => client.get('k').then(run), { faults: ['migration'] });
    expect(onError).not.toHaveBeenCalled();
  });

  test('a write from a timer is named, and does not reach the next run', async () => {
    const { server, client } = await withServer();
    vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const run = async () => {
      expect(await client.get('n')).toBeNull();
      setTimeout(() => client.incr('n'), 30);
    };
    const notes = [expect.stringContaining('INCR n arrived after')];
    expect(await explore(server, run)).toMatchObject({ cases: 2, notes });
  });
});
