/** `together` with real clients: the faults `race` and `late-reply`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { describe, expect, test, vi } from 'vitest';
import type { Cluster, ExploreContext, Server } from '../../../src/embed/public.js';
import { explore } from '../../../src/package/start.js';
import {
  errorOf,
  firstFailure,
  ioredis,
  newCluster,
  newServer,
  nodeRedis,
  PATIENT,
  SENDERS,
  type Send,
} from './helpers.js';
import { interleavings } from './model.js';
import { captureReports } from '../explore-output.js';

captureReports();

vi.setConfig({ testTimeout: 60_000 });

function countsAll<Client>(
  target: Server | Cluster,
  clients: Client[],
  increment: (client: Client) => Promise<unknown>,
) {
  return async ({ together }: ExploreContext): Promise<void> => {
    await together(...clients.map((client) => () => increment(client)));
    assert.equal(await target.command('GET', 'n'), String(clients.length), 'An update was lost');
  };
}

async function readAndWrite(send: Send): Promise<void> {
  await send('SET', 'n', String(Number(await send('GET', 'n')) + 1));
}

describe.each([
  ['ioredis', 'separate', 'server'],
  ['ioredis', 'shared', 'server'],
  ['ioredis', 'separate', 'cluster'],
  ['ioredis', 'shared', 'cluster'],
  ['node-redis', 'separate', 'server'],
  ['node-redis', 'shared', 'server'],
  ['node-redis', 'separate', 'cluster'],
  ['pool', 'shared', 'server'],
] as const)('%s, %s, on a %s', (library, sharing, kind) => {
  const sharesConnection = sharing === 'shared' && library !== 'pool';

  async function setUp() {
    const target = await (kind === 'server' ? newServer() : newCluster());
    const first = await SENDERS[library](target);
    return { target, senders: [first, sharing === 'shared' ? first : await SENDERS[library](target)] };
  }

  test('a lost update is found, and replays', async () => {
    const { target, senders } = await setUp();
    const run = countsAll(target, senders, readAndWrite);
    const only = sharesConnection ? 'race@2B' : 'race@3B';
    expect(await firstFailure(explore(target, run, PATIENT))).toBe(only);
    for (let i = 0; i < 3; i++) expect(await firstFailure(explore(target, run, { ...PATIENT, only }))).toBe(only);
  });

  test('a script and a polling lock pass', async () => {
    const { target, senders } = await setUp();
    const locked = countsAll(target, senders, async (send) => {
      while ((await send('SET', 'lock', '1', 'NX', 'PX', '60000')) === null) await sleep(1);
      await readAndWrite(send);
      await send('EVAL', 'return redis.call("DEL", KEYS[1])', '1', 'lock');
    });
    const { text, notes } = await explore(target, locked, { ...PATIENT, depth: 1 });
    expect(text).toContain('complete at depth 1');
    expect(notes).toEqual(sharesConnection ? [expect.stringContaining('share a connection')] : []);
  });

  test.skipIf(sharesConnection)('the server sees exactly the orders of the model', async () => {
    const { target, senders } = await setUp();
    const orders = new Set<unknown>();
    const actors = senders.map((send, id) => async () => {
      for (let i = 0; i < 2 + id; i++) await send('APPEND', 'order', String(id));
    });
    const check = async () => orders.add(await target.command('GET', 'order'));
    await explore(target, ({ together }) => together(...actors), { ...PATIENT, faults: ['race'], depth: 9, check });
    expect([...orders].sort()).toEqual(interleavings([2, 3]));
  });
});

test('the report has a column for each actor, and marks the change', async () => {
  const server = await newServer();
  const senders = [await SENDERS.ioredis(server), await SENDERS.ioredis(server)];
  const { message } = await errorOf(explore(server, countsAll(server, senders, readAndWrite), PATIENT));
  expect(message).toContain(`race@3B: B went ahead at step 3.

       A              | B
    1  starts         |
    2  GET n -> (nil) |
  > 3                 | starts
    4                 | GET n -> (nil)
    5                 | SET n 1 -> OK
                      | returns
    6  SET n 1 -> OK  |
       returns        |
`);
  const accept = [...message.matchAll(/'([^']+ \(assertion: [^']+\))'/g)].map(([, rule]) => rule!);
  const accepted = await explore(server, countsAll(server, senders, readAndWrite), { ...PATIENT, accept });
  expect(accepted.text).toContain('all passed or were accepted');
});

test.each(['ioredis', 'node-redis'])(
  '%s: another actor can run inside a pipeline, but not a transaction',
  async (library) => {
    const server = await newServer();
    const [io, node, reader] = [ioredis(server), await nodeRedis(server), ioredis(server)];
    const write = (isAtomic: boolean): Promise<unknown> =>
      library === 'ioredis'
        ? (isAtomic ? io.multi() : io.pipeline()).incr('n').incr('n').exec()
        : node.multi().incr('n').incr('n').exec(!isAtomic);
    const search = (isAtomic: boolean) =>
      explore(
        server,
        ({ together }) =>
          together(
            () => write(isAtomic),
            async () => assert.notEqual(await reader.get('n'), '1'),
          ),
        PATIENT,
      );
    expect(await firstFailure(search(false))).toBe('race@3B');
    await search(true);
  },
);

test('WATCH protects separate connections, but not a shared one', async () => {
  const server = await newServer();
  const [a, b] = [ioredis(server), ioredis(server)];
  async function increment(client: Redis): Promise<void> {
    await client.watch('n');
    const next = Number(await client.get('n')) + 1;
    if ((await client.multi().set('n', next).exec()) === null) await increment(client);
  }
  await explore(server, countsAll(server, [a, b], increment), PATIENT);
  expect((await errorOf(explore(server, countsAll(server, [a, a], increment), PATIENT))).message).toContain(
    'WATCH does not protect',
  );
});

test.each(['ioredis', 'node-redis'] as const)(
  '%s: a blocking lock passes, and a blocked command times out',
  async (library) => {
    const server = await newServer({ data: { token: ['x'] } });
    const senders = [await SENDERS[library](server), await SENDERS[library](server)];
    const locked = countsAll(server, senders, async (send) => {
      await send('BLPOP', 'token', '0');
      await readAndWrite(send);
      await send('RPUSH', 'token', 'x');
    });
    expect((await explore(server, locked, PATIENT)).notes).toEqual([]);
    await explore(
      server,
      async ({ together }) => expect(await together(() => senders[0]!('BLPOP', 'none', '2'))).toEqual([null]),
      PATIENT,
    );
  },
);

test.each(['ioredis', 'node-redis'])(
  '%s: a message is missed unless the subscription precedes the check',
  async (library) => {
    const server = await newServer();
    const [reader, writer, io, node] = [ioredis(server), ioredis(server), ioredis(server), await nodeRedis(server)];
    const waitsForJob =
      (subscribesFirst: boolean) =>
      async ({ together }: ExploreContext) => {
        let isDone = false;
        const onMessage = (): void => void (isDone = true);
        const subscribe = () =>
          library === 'ioredis' ? io.on('message', onMessage).subscribe('done') : node.subscribe('done', onMessage);
        const check = async () => (await reader.get('done')) && onMessage();
        await together(
          () => (subscribesFirst ? subscribe().then(check) : check().then(subscribe)),
          () => writer.set('done', 1).then(() => writer.publish('done', 'job')),
        );
        await Promise.all([io.unsubscribe('done'), node.unsubscribe('done')]);
        io.off('message', onMessage);
        assert(isDone);
      };
    expect(await firstFailure(explore(server, waitsForJob(false), PATIENT))).toBe('race@3B');
    await explore(server, waitsForJob(true), PATIENT);
  },
);

test('a late reply fills a local cache after its invalidation', async () => {
  const server = await newServer({ data: { k: 'old' } });
  const [a, b] = [ioredis(server), ioredis(server)];
  async function run({ together }: ExploreContext): Promise<void> {
    let cached: string | null = null;
    await together(
      async () => (cached = await a.get('k')),
      () => b.set('k', 'new').then(() => (cached = null)),
    );
    assert.notEqual(cached, 'old');
  }
  await explore(server, run, { ...PATIENT, faults: ['race'] });
  expect(await firstFailure(explore(server, run, PATIENT))).toBe('late-reply@2B');
});

test('others() exposes a critical section that only sleeps', async () => {
  const server = await newServer();
  const clients = [ioredis(server), ioredis(server)];
  const excludes = (work: (context: ExploreContext) => Promise<void>) => (context: ExploreContext) => {
    let owners = 0;
    async function enter(client: Redis): Promise<void> {
      if (await client.exists('lock')) return;
      await client.set('lock', 1);
      assert.equal(++owners, 1);
      await work(context);
      owners--;
      await client.del('lock');
    }
    return context.together(...clients.map((client) => () => enter(client)));
  };
  await explore(
    server,
    excludes(() => sleep(1)),
    { ...PATIENT, depth: 1 },
  );
  expect(
    await firstFailure(
      explore(
        server,
        excludes(({ others }) => others()),
        PATIENT,
      ),
    ),
  ).toBe('race@3B');
});

test('a failure in the default order is a case if the actors overlapped', async () => {
  const server = await newServer();
  const clients = [ioredis(server), ioredis(server)];
  const run = (context: ExploreContext) =>
    countsAll(server, clients, async (client) => {
      const n = Number(await client.get('n'));
      await context.others();
      await client.set('n', n + 1);
    })(context);
  expect(await firstFailure(explore(server, run, PATIENT))).toBe('race@1A');
  expect(await firstFailure(explore(server, run, { ...PATIENT, only: 'race@1A' }))).toBe('race@1A');
  await expect(
    explore(
      server,
      countsAll(server, clients, (client) => client.get('n')),
    ),
  ).rejects.toThrow('fails without a fault');
});

test('a large request that is held still runs after its connection has closed', async () => {
  const server = await newServer();
  const other = ioredis(server);
  const request = `*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$200000\r\n${'x'.repeat(200_000)}\r\nAPPEND k y\r\n`;
  await explore(
    server,
    async ({ together }) => {
      await together(
        () => once(connect(server.port, server.host).end(request).resume(), 'close'),
        () => other.get('k'),
      );
      await together(
        async () => assert.equal(await other.strlen('k'), 200_001),
        () => other.get('k'),
      );
    },
    { ...PATIENT, depth: 1 },
  );
});

test('the summary names an unusual end, a budget, and a case that never happened', async () => {
  const server = await newServer();
  const claims = [ioredis(server), ioredis(server)].map(
    (client) => async () => (await client.get('k')) ?? client.set('k', 'taken'),
  );
  const run = ({ together }: ExploreContext) => together(...claims);
  expect((await explore(server, run, PATIENT)).notes).toEqual([
    expect.stringContaining("race@3B passed, but ended with results that no serial order gives: 'OK', 'OK'."),
  ]);
  const warn = vi.mocked(process.emitWarning).mockClear();
  expect((await explore(server, run, { ...PATIENT, budgetMs: 1 })).text).toContain('The time budget ended the search');
  expect(warn).toHaveBeenCalled();
  await expect(explore(server, run, { only: 'race@40B' })).rejects.toThrow('1 case never happened');
});

test('connection and cluster faults run on request, in the default order', async () => {
  const cluster = await newCluster({ replicas: 1 });
  const run = countsAll(cluster, [ioredis(cluster), ioredis(cluster)], (client) => client.incr('n'));
  expect((await explore(cluster, run, PATIENT)).text).toMatch(/not tried.*lost-reply/i);
  const { failures } = await errorOf(
    explore(cluster, run, { ...PATIENT, faults: ['race', 'lost-request', 'lost-reply', 'failover', 'migration'] }),
  );
  expect(failures!.map((each) => each.case)).toEqual(['lost-reply@1', 'lost-reply@2', 'failover@1', 'failover@2']);
});

test('a misuse gets an error that names it', async () => {
  const server = await newServer();
  const client = ioredis(server);
  const get = () => client.get('k');
  for (const options of [{ faults: ['race'] }, { only: 'race@1B' }, { only: 'pause@1B' }, { depth: 1 }] as const)
    await expect(explore(server, get, options)).rejects.toThrow('together()');
  await expect(explore(server, ({ together }) => together(get() as never))).rejects.toThrow('pass functions');
  await expect(explore(server, ({ together }) => together(() => together(get)))).rejects.toThrow('still running');
  await expect(explore(server, ({ together }) => void together(get, get))).rejects.toThrow('Await together()');
  await expect(
    explore(server, ({ together }) =>
      get().then(() =>
        together(
          () => 1,
          () => 2,
        ),
      ),
    ),
  ).rejects.toThrow('sent no command');
});
