/** The report of explore(), and the options that decide what counts as a failure. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Redis, type RedisOptions } from 'ioredis';
import { expect, onTestFinished, test, vi } from 'vitest';
import type * as api from '../../src/embed/public.js';
import { explore, startServer } from '../../src/package/start.js';
import { captureReports } from './explore-output.js';

captureReports();

const NO_RETRY = { maxRetriesPerRequest: 0 };

async function setUp(options: RedisOptions = {}) {
  const server = await startServer({ data: { balance: 100, jobs: ['a'] } });
  const client = new Redis(server.url, { retryStrategy: () => 1, lazyConnect: true, ...options });
  onTestFinished(() => {
    vi.restoreAllMocks();
    client.disconnect();
    return server.close();
  });
  await client.on('error', () => {}).connect();
  const errorOf = (run: () => unknown, given?: api.ExploreOptions): Promise<api.SextetError> =>
    explore(server, run, given).then(
      (summary) => expect.fail(summary.text),
      (error) => error,
    );
  return { server, client, errorOf };
}

const casesOf = ({ failures }: api.SextetError): string[] => failures!.map((each) => each.case);
const rulesOf = ({ message }: Error): string[] => message.match(/lost-\w+ [A-Z]+[^']*\)(?=')/g)!;

test('a double charge inside MULTI comes before the connection errors', async () => {
  const { server, client, errorOf } = await setUp();
  const error = await errorOf(async () => {
    await client.multi().decrby('balance', 30).sadd('paid', 'order:1').exec();
    expect(await server.command('GET', 'balance')).toBe('70');
  });
  expect(error.message).toMatchInlineSnapshot(`
    "explore() ran 8 cases over 4 commands, and 4 failed.

    --- Cause 1 of 2: a failed assertion (1 case) ---

    lost-reply@4: The server ran command 4 (EXEC), but the connection closed before the reply arrived.

        1  MULTI
        2  DECRBY balance 30
        3  SADD paid order:1
      > 4  EXEC
        5  MULTI
        6  DECRBY balance 30
        7  SADD paid order:1
        8  EXEC

    The function then failed:
      expected '40' to be '70' // Object.is equality

    To replay this case, pass { only: 'lost-reply@4' }.
    To accept lost-reply@4, pass { accept: ['lost-reply EXEC balance (assertion: expected 40 to be 70 // Object.is equality)'] }.

    --- Cause 2 of 2: a connection error (3 cases) ---

    lost-request@2: The connection closed before command 2 (DECRBY) reached the server.

        1  MULTI
      > 2  DECRBY balance 30

    The function then failed:
      Command aborted due to connection close

    To replay this case, pass { only: 'lost-request@2' }.
    Also failed: lost-request@3, lost-request@4.
    To accept lost-request@2, pass { accept: ['lost-request DECRBY balance (connection)'] }.

    If the caller may get a connection error, pass { mayFail: true }, and assert on the data in the option 'check'."
  `);
  expect(error.cause).toMatchObject({ actual: '40' });
});

test('causes differ by assertion and by value, but not by random ID', async () => {
  const { client, errorOf } = await setUp();
  const { message } = await errorOf(async () => {
    for (const key of ['a', 'b']) assert((await client.incr(key)) === 1, `wrong ${randomUUID()}`);
    assert((await client.incr('c')) === 1, `wrong ${randomUUID()}`);
    for (const by of [1, 2, 3, 4]) assert.equal(await client.incrby(`n${by}`, by), by);
  });
  expect(message).toContain('Cause 1 of 6: a failed assertion (2 cases)');
  expect(message).toMatch(/Other causes:\n {2}lost-reply@7: .*8 !== 4/);
});

test('mayFail allows errors under a fault, and the summary names them', async () => {
  const { server, client, errorOf } = await setUp(NO_RETRY);
  const get = () => client.get('k');
  for (const mayFail of [true, (error: Error) => error.name === 'MaxRetriesPerRequestError'])
    expect((await explore(server, get, { mayFail })).text).toContain('2 cases ended with an allowed error: Reached');
  expect(casesOf(await errorOf(get, { mayFail: () => false }))).toHaveLength(2);
  expect((await errorOf(() => client.incr('jobs'), { mayFail: true })).message).toContain('fails without a fault');
});

test.each([true, () => true])('mayFail: %s covers neither an assertion nor a hang', async (mayFail) => {
  const { client, errorOf } = await setUp();
  const count = async () => assert.equal(await client.incr('n'), 1);
  const wrapped = () => count().catch((cause) => Promise.reject(new Error('failed', { cause })));
  for (const run of [count, wrapped, () => client.blpop('jobs', 0)])
    expect(casesOf(await errorOf(run, { mayFail, timeoutMs: 1000 }))).toEqual(['lost-reply@1']);
});

test('check finds the half of a transfer behind an error, even through a client that is reconnecting', async () => {
  const { client, errorOf } = await setUp({ ...NO_RETRY, enableOfflineQueue: false, retryStrategy: () => 20 });
  const transfer = () => client.decrby('balance', 30).then(() => client.incrby('shop', 30));
  const check = async () => {
    const [balance, shop] = await client.mget('balance', 'shop');
    if (Number(balance) + Number(shop) !== 100) throw new Error('money is missing');
  };
  const error = await errorOf(transfer, { mayFail: true, check });
  expect(casesOf(error)).toEqual(['lost-request@2', 'lost-reply@1']);
  expect(error.message).toMatch(/over 2 commands.*The function failed:.*The check then failed:\n {2}money/s);
  expect(error.message).not.toContain('MGET');
  expect((await errorOf(transfer, { check })).cause).toMatchObject({ message: 'money is missing' });
  expect((await errorOf(transfer, { check: assert.fail })).message).toContain('check of explore() fails without');
});

test('an offered rule survives new numbers and IDs, and accepts nothing else', async () => {
  const { server, client, errorOf } = await setUp();
  const count = async (key: string) => assert.equal(await client.incr(key), 1);
  const visit = () => count(`visits:${randomUUID()}:it's $(x)`);
  const accept = rulesOf(await errorOf(visit));
  expect(accept).toEqual(['lost-reply INCR visits:*:* (assertion: 2 !== 1)']);
  const { text } = await explore(server, () => client.get('k').then(visit), { accept: [...accept, 'lost-request'] });
  expect(text).toContain('Accepted 1 case: lost-reply@2.');
  expect(text).toContain("No failed case matches the rule 'lost-request'");
  expect(casesOf(await errorOf(() => visit().then(() => count('sales')), { accept }))).toEqual(['lost-reply@2']);
  for (const rule of ['lost-reply INCR (connection)', 'lost-reply GET'])
    expect(casesOf(await errorOf(visit, { accept: [rule] }))).toEqual(['lost-reply@1']);
  for (const rule of ['lost-reply@1', 'lost INCR', 'lost-reply (wrong)', '* (error: $)'])
    expect((await errorOf(visit, { accept: [rule] })).code).toBe('INVALID_OPTION');
});

test('a budget goes to writes first, and warns of the cases that it leaves out', async () => {
  const { server, client } = await setUp();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const slow = () => new Promise((resolve) => setTimeout(resolve, 5));
  const run = () => Promise.all([client.get('k'), client.set('k', 1), slow()]);
  const { text } = await explore(server, run, { budgetMs: 1 });
  expect(text).toContain('3 cases did not run, because the time budget ended: lost-request@2, lost-request@1, lost');
  expect(warn).toHaveBeenCalledOnce();
});

test.each([30, 300])('keys that differ only between two runs of %i bytes look different', async (length) => {
  const { client, errorOf } = await setUp(NO_RETRY);
  const keys = ['a', 'b'].map((middle) => 'x'.repeat(length) + middle + 'y'.repeat(length));
  const { message } = await errorOf(() => client.mget(keys));
  const [, first, second] = /MGET (\S+) (\S+)/.exec(message)!;
  expect(first).not.toBe(second);
  expect(first === keys[0]).toBe(length === 30);
});

test('a restore() during a case names it and the failures so far, and frees the server', async () => {
  const { server, client, errorOf } = await setUp();
  await server.snapshot();
  const listeners = process.listenerCount('exit');
  let restored: Promise<void> | undefined;
  const { message } = await errorOf(async () => {
    assert.equal(await client.incr('a'), 1);
    if ((await client.incr('b')) === 2) await (restored = server.restore());
  });
  await restored;
  expect(message).toMatch(/stopped in lost-reply@2, because restore\(\) was called.*lost-reply@1: /s);
  expect(await explore(server, () => client.get('a'))).toMatchObject({ cases: 2 });
  expect(process.listenerCount('exit')).toBe(listeners);
});

test("a failed assertion does not hide the check's", async () => {
  const { server, client, errorOf } = await setUp();
  const add = async () => {
    assert(await client.setnx('k', 1), 'not added');
    await client.expire('k', 500);
  };
  const check = async () => assert((await server.command('TTL', 'k')) !== -1, 'no TTL');
  expect((await errorOf(add, { check })).message).toMatch(/not added\nThe check then failed:\n {2}no TTL/);
});

test('mayFail does not cover a client that stays broken after the last case', async () => {
  const { client, errorOf } = await setUp({ retryStrategy: () => null });
  const { message } = await errorOf(() => client.get('k'), { mayFail: true, only: 'lost-reply@1' });
  expect(message).toContain('After lost-reply@1 the function fails even without a fault');
});

test('a hang on a silent connection is a cause of its own, with its remedy', async () => {
  const { client, errorOf } = await setUp();
  const options: api.ExploreOptions = { faults: ['lost-reply', 'silence'], timeoutMs: 1000 };
  const { message } = await errorOf(() => client.blpop('jobs', 0), options);
  expect(message).toMatch(/Cause 2 of 2: a hang.*socketTimeout.*'silence \(hang\)'/s);
});

test('a worker that waits without a timeout gets no null from a reset, but does from a later restore()', async () => {
  const { server, client } = await setUp();
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  await server.snapshot();
  const worker = client.duplicate().on('error', () => {});
  onTestFinished(() => worker.disconnect());
  await worker.connect();
  const work = async () => {
    while (await worker.brpoplpush('waiting', 'active', 0)) await worker.set('done', 1);
  };
  const stopped = work();
  const { text } = await explore(
    server,
    async () => {
      await client.lpush('waiting', 'job');
      await expect.poll(() => server.command('GET', 'done'), { interval: 5, timeout: 2500 }).toBe('1');
    },
    { faults: ['lost-request'] },
  );
  expect(text).toContain('all passed');
  await expect.poll(() => server.command('CLIENT', 'LIST')).toContain('flags=b');
  await server.restore();
  await stopped;
});

test('the fault of a pop that is still blocked at the end of a case does not hit a later job', async () => {
  const { server, client } = await setUp();
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const isBlocked = () => expect.poll(() => server.command('CLIENT', 'LIST'), { interval: 5 }).toContain('flags=b');
  let job = client.blpop('q', 0);
  const serve = async () => {
    await server.command('LPUSH', 'q', 'job');
    await job;
    await client.set('done', 1);
    job = client.blpop('q', 0);
    await isBlocked();
  };
  await isBlocked();
  const onClose = vi.fn();
  client.on('close', onClose);
  await expect(explore(server, serve, { only: 'lost-reply@2' })).rejects.toThrow('before the fault was reached');
  expect(onClose).not.toHaveBeenCalled();
  await server.command('LPUSH', 'q', 'last');
  expect(await job).toEqual(['q', 'last']);
});
