/** explore(), and the lost requests and replies of disturb(). */
import { createConnection } from 'node:net';
import { text } from 'node:stream/consumers';
import { Cluster as RedisCluster, Redis, type RedisOptions } from 'ioredis';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type * as api from '../../src/embed/public.js';
import { explore, startCluster, startServer } from '../../src/package/start.js';
import { captureReports } from './explore-output.js';

captureReports();

const cleanups: (() => unknown)[] = [];

afterEach(async () => {
  vi.restoreAllMocks().useRealTimers();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function withServer(options: api.ServerOptions = {}, clientOptions: RedisOptions = {}) {
  const server = await startServer(options);
  const tls = server.tls && { tls: server.tls };
  const client = new Redis(server.url, { retryStrategy: () => 1, lazyConnect: true, ...tls, ...clientOptions });
  cleanups.push(
    () => server.close(),
    () => client.disconnect(),
  );
  await client.on('error', () => {}).connect();
  return { server, client };
}

async function withCluster(options: api.ClusterOptions) {
  const cluster = await startCluster(options);
  const client = new RedisCluster(cluster.addresses, { retryDelayOnFailover: 5 }).on('error', () => {});
  cleanups.push(
    () => cluster.close(),
    () => client.disconnect(),
  );
  return { cluster, client };
}

/** Sends a pipeline, and resolves with all output once the server closes the connection. */
function pipeline({ port, host }: api.Server, ...commands: string[]): Promise<string> {
  const socket = createConnection(port, host);
  socket.write(`${[...commands, 'QUIT'].join('\r\n')}\r\n`);
  return text(socket);
}

function errorOf(search: Promise<api.ExploreSummary>): Promise<api.SextetError> {
  return search.then(
    (summary) => expect.fail(summary.text),
    (error) => error,
  );
}

async function failedCases(search: Promise<api.ExploreSummary>): Promise<string[]> {
  const error = await errorOf(search);
  expect(error.message).toMatch(/^explore\(\) ran/);
  expect(error.message).not.toContain('Note:');
  return error.failures!.map((each) => each.case);
}

function countsOnce(target: api.Server | api.Cluster, increment: () => Promise<unknown>): () => Promise<void> {
  return async () => {
    await increment();
    const count = await target.command('GET', 'n');
    if (count !== '1') throw new Error(`n is ${count}`);
  };
}

describe('disturb()', () => {
  test.each([
    ['request', '1', ':1\r\n+PONG\r\n'],
    ['reply', '2', ''],
  ])('a lost %s ends its pipeline', async (drop, count, output) => {
    const { server } = await withServer({ control: true });
    await server.command('SEXTET', 'DISTURB', 'INCR', 'SKIP', 1, 'DROP', drop);
    expect(await pipeline(server, 'INCR n', 'PING', 'INCR n', 'INCR n')).toBe(output);
    expect(await server.command('GET', 'n')).toBe(count);
  });

  test('a transaction runs if the reply to EXEC is lost, but not if a QUEUED is', async () => {
    const { server } = await withServer();
    server.disturb('INCR', { drop: 'reply' });
    server.disturb('EXEC', { drop: 'reply' });
    expect(await pipeline(server, 'MULTI', 'INCR a', 'EXEC')).toBe('');
    expect(await pipeline(server, 'MULTI', 'INCR b', 'EXEC')).toBe('');
    expect(await server.command('MGET', 'a', 'b')).toEqual([null, '1']);
  });

  test.each([{}, { delayMs: 1 }])(
    'ioredis repeats a transaction without a reply, as in explore(): %o',
    async (more) => {
      const { server, client } = await withServer();
      const run = countsOnce(server, () => client.multi().incr('n').exec());
      await expect(explore(server, run, { only: 'lost-reply@3' })).rejects.toThrow('n is 2');
      server.disturb('EXEC', { drop: 'reply', ...more });
      await expect(run()).rejects.toThrow('n is 2');
    },
  );

  test('SEXTET DISTURB keeps its own reply in a pipeline, so that no client resends it forever', async () => {
    const { server } = await withServer({ control: true });
    expect(await pipeline(server, 'SEXTET DISTURB INCR DROP REPLY', 'INCR n')).toBe('+OK\r\n');
  });

  test('a lost reply does not take the replies to other clients', async () => {
    const { server, client } = await withServer();
    const job = client.blpop('q', 0);
    await expect.poll(() => server.command('CLIENT', 'LIST')).toContain('flags=b');
    server.disturb('INCR', { drop: 'reply' });
    await pipeline(server, 'RPUSH q a', 'INCR n');
    expect(await job).toEqual(['q', 'a']);
  });

  test.each([
    ['blocked', ['DEL', 'q'], ['RPUSH', 'q', 'a']],
    ['paused', ['CLIENT', 'PAUSE', 99_999, 'WRITE'], ['CLIENT', 'UNPAUSE']],
  ])('a %s command loses its reply when it gets one', async (_, stop, release) => {
    const { server } = await withServer({ data: { q: ['a'] } });
    await server.command(...stop);
    server.disturb('BLPOP', { drop: 'reply' });
    const output = pipeline(server, 'PING', 'BLPOP q 0', 'INCR n');
    await expect.poll(() => server.command('CLIENT', 'LIST')).toContain('flags=b');
    await server.command(...release);
    expect(await output).toBe('+PONG\r\n');
    expect(await server.command('DBSIZE')).toBe(0);
  });

  test('skip counts only the matching calls', async () => {
    const { server } = await withServer();
    server.disturb('*', { key: 'a', error: 'ERR no', skip: 1 });
    expect(await pipeline(server, 'INCR b', 'INCR a', 'INCR a', 'INCR a')).toBe(':1\r\n:1\r\n-ERR no\r\n:2\r\n+OK\r\n');
    expect(() => server.disturb('GET', { drop: 'reply', error: 'ERR no' })).toThrow('cannot combine');
  });
});

describe('explore() on a server', () => {
  test('a failure names the fault, the commands and the option that replays it', async () => {
    const { server, client } = await withServer({ password: 'secret', tls: true, clock: 'manual' });
    const run = countsOnce(server, async () => {
      await client.config('SET', 'masterauth', 'secret');
      await client.set('\x1b[2J\n', 'x'.repeat(100));
      await client.incr('n');
    });
    const error = await errorOf(explore(server, run));
    expect(error.message).toMatchInlineSnapshot(`
      "explore() ran 6 cases over 3 commands, and 1 failed.

      lost-reply@3: The server ran command 3 (INCR), but the connection closed before the reply arrived.

          1  CONFIG SET masterauth (redacted)
          2  SET "\\x1b[2J\\n" xxxxxxxxxxxxxxxxxxxx...xxxxxxxxxxxxxxxxxxxx#09ecb6
        > 3  INCR n
          4  INCR n

      The function then failed:
        n is 2

      To replay this case, pass { only: 'lost-reply@3' }.
      To accept lost-reply@3, pass { accept: ['lost-reply INCR n (error: n is 2)'] }."
    `);
    expect(error.failures).toEqual([{ case: 'lost-reply@3', error: error.cause }]);
    expect(await failedCases(explore(server, run, { only: 'lost-reply@3' }))).toEqual(['lost-reply@3']);
    expect(await explore(server, run, { faults: ['lost-request'] })).toMatchObject({
      commands: 3,
      cases: 3,
      complete: true,
      notes: [],
    });
  });

  test("the data and the test's latest snapshot stay as they were", async () => {
    const { server, client } = await withServer();
    await server.snapshot();
    await client.set('k', 'before');
    await explore(server, () => client.set('k', 'during'));
    expect(await client.get('k')).toBe('before');
    await server.restore();
    expect(await client.get('k')).toBeNull();
  });

  test('a script that the client loads once stays cached, and counts as one command', async () => {
    const { server, client } = await withServer();
    let digest = '0'.repeat(40);
    const load = vi.fn(async () => (digest = String(await client.script('LOAD', 'redis.call("INCR", KEYS[1])'))));
    const call = () => client.evalsha(digest, 1, 'n');
    const run = countsOnce(server, () => call().catch(() => load().then(call)));
    expect(await failedCases(explore(server, run))).toEqual(['lost-reply@1']);
    expect(load).toHaveBeenCalledOnce();
  });

  test('a case that hangs fails, and its later writes do not reach the next case', async () => {
    const { server, client } = await withServer({ data: { q: ['a'] } });
    const run = countsOnce(server, () => client.blpop('q', 0).then(() => client.incr('n')));
    const { failures } = await errorOf(explore(server, run, { faults: ['lost-reply'], timeoutMs: 1000 }));
    expect(failures).toMatchObject([{ error: { code: 'TIMEOUT' } }, { error: { message: 'n is 2' } }]);
  });

  test('the next case waits for a client that is still reconnecting', async () => {
    const { server, client } = await withServer(
      {},
      { enableOfflineQueue: false, maxRetriesPerRequest: 0, retryStrategy: () => 20 },
    );
    expect(await explore(server, () => client.get('k').catch(() => null))).toMatchObject({ cases: 2, notes: [] });
  });

  test('a client that never reconnects ends the search instead of failing the other cases', async () => {
    const { server, client } = await withServer({}, { retryStrategy: () => null });
    const { failures, message } = await errorOf(explore(server, () => client.get('k')));
    expect(failures).toMatchObject([{ case: 'lost-request@1' }]);
    expect(message).toContain('1 case did not run');
  });

  test('commands that differ and faults that are not reached cause a warning', async () => {
    const { server, client } = await withServer();
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    let runs = 0;
    const summary = await explore(server, () => Promise.all([runs++ < 2 && client.del('k'), client.get('k')]));
    expect(summary.text).toContain('ran 2 cases over 2 commands, and all passed');
    expect(summary.text).toContain('command 1 was DEL k at first, and GET k in lost-request@1');
    expect(summary.text).toContain('before the fault was reached in lost-request@2, lost-reply@2');
    expect(warn).toHaveBeenCalledExactlyOnceWith(summary.text, 'SextetWarning');
    runs = 0;
    const initializing = await explore(server, () => Promise.all([runs++ === 0 && client.del('k'), client.get('k')]));
    expect(initializing).toMatchObject({ commands: 1, notes: [expect.stringContaining('follow the second run')] });
  });

  test('a command that the function does not await causes a warning', async () => {
    const { server, client } = await withServer();
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const summary = await explore(server, () => client.get('k').then(() => void client.incr('n')));
    expect(summary.notes).toEqual([expect.stringContaining('INCR n arrived after the function had ended')]);
    expect(warn).toHaveBeenCalledOnce();
  });

  test('fake timers do not stop the search', async () => {
    const { server } = await withServer();
    vi.useFakeTimers();
    expect(
      await failedCases(
        explore(
          server,
          countsOnce(server, () => pipeline(server, 'INCR n')),
        ),
      ),
    ).toEqual(['lost-request@1']);
  });

  test('REST requests are counted and lose their replies', async () => {
    const { server } = await withServer({ rest: true });
    const { url, token } = server.rest!;
    const send = async () => (await fetch(`${url}/incr/n`, { headers: { authorization: `Bearer ${token}` } })).json();
    expect(
      await failedCases(
        explore(
          server,
          countsOnce(server, () => send().catch(send)),
        ),
      ),
    ).toEqual(['lost-reply@1']);
  });

  test('a search that can inject no fault is an error', async () => {
    const { server, client } = await withServer();
    const get = () => client.get('k');
    const rows: [() => unknown, api.ExploreOptions, string][] = [
      [() => Promise.reject(new Error('broken')), {}, 'fails without a fault:\n  broken'],
      [() => Promise.all([client.ping(), server.command('GET', 'k')]), {}, 'sent no command'],
      [() => Promise.all(Array.from({ length: 1001 }, get)), {}, 'sent 1001 commands'],
      [() => explore(server, get), {}, 'Another explore()'],
      [get, { only: 'lost-reply@2' }, 'There is no case lost-reply@2, only lost-reply@1'],
      [get, { only: 'lost-reply@0' }, 'must be a case such as'],
      [get, { only: 'lost-reply@1', faults: ['lost-request'] }, "needs 'lost-reply'"],
      [get, { faults: [] }, 'must not be empty'],
      [get, { faults: ['failover'] }, 'needs a cluster with replicas'],
    ];
    for (const [run, options, message] of rows) await expect(explore(server, run, options)).rejects.toThrow(message);
    await expect(explore(client as never, get)).rejects.toThrow(/^The first argument [^{]*$/);
  });

  test.each(['restore', 'close'] as const)("a fixture's %s() ends the search of an abandoned test", async (method) => {
    const { server, client } = await withServer();
    await server.snapshot();
    const run = vi.fn(() => client.get('k').then(() => server[method]()));
    await expect(explore(server, run)).rejects.toThrow(`because ${method}() was called`);
    expect([run.mock.calls.length, server.isRunning]).toEqual([1, method === 'restore']);
  });
});

describe('explore() on a cluster', () => {
  test('a failover repeats or loses a write, lets no key expire, and is reversed', async () => {
    const { cluster, client } = await withCluster({ replicas: 1, clock: 'manual' });
    const primary = cluster.primaryOf('n');
    const owners = new Set<api.ClusterNode>();
    await cluster.command('SET', 'volatile', 'v', 'PX', 50);
    const run = countsOnce(cluster, async () => {
      await client.incr('n');
      owners.add(cluster.primaryOf('n'));
      expect(await cluster.command('PTTL', 'volatile')).toBe(50);
    });
    const { failures } = await errorOf(explore(cluster, run, { faults: ['failover', 'lost-write', 'migration'] }));
    expect(failures).toMatchObject([
      { case: 'failover@1', error: { message: 'n is 2' } },
      { case: 'lost-write@1', error: { message: 'n is null' } },
    ]);
    expect([owners.size, cluster.primaryOf('n').id]).toEqual([3, primary.id]);
    const transaction = countsOnce(cluster, () => client.multi().incr('n').exec());
    await expect(explore(cluster, transaction, { only: 'failover@3' })).rejects.toThrow('n is 2');
    await explore(cluster, () => expect(pipeline(primary, 'PING', 'GET n')).resolves.toMatch('PONG'), {
      only: 'failover@1',
    });
  });

  test('a migration gives ASK and then MOVED, and the summary names the faults that were left out', async () => {
    const { cluster } = await withCluster({ primaries: 2, data: { k: 'v' } });
    const node = cluster.primaryOf('k');
    const outputs: string[] = [];
    const run = async () => outputs.push((await pipeline(node, 'GET k')) + (await pipeline(node, 'GET k')));
    const { cases, notes } = await explore(cluster, run);
    expect(outputs).toContainEqual(expect.stringMatching(/^-ASK .*-MOVED /s));
    expect([cases, notes]).toEqual([
      6,
      [expect.stringContaining("'failover'"), expect.stringContaining("'lost-write'")],
    ]);
    await expect(explore(node, run)).rejects.toThrow('needs the whole cluster');
  });

  test("with durability: 'quorum', no acknowledged write is lost", async () => {
    const { cluster, client } = await withCluster({ replicas: 1, durability: 'quorum' });
    const run = countsOnce(cluster, () => client.incr('n'));
    expect(await explore(cluster, run, { only: 'lost-write@1' })).toMatchObject({ cases: 1 });
  });
});
