/** Correct tests must pass, and neither a rule nor a snapshot may hide wrong data. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parseRule, ruleFor } from '../../src/explore/accept.js';
import { withoutNewSnapshots } from '../../src/explore/snapshot-use.js';
import { explore } from '../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newServer, PATIENT } from './schedule/helpers.js';

vi.setConfig({ testTimeout: 60_000 });

async function setUp() {
  const server = await newServer();
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const search = (run, options = {}) => explore(server, run, { ...PATIENT, ...options });
  return { client: ioredis(server), search, warn };
}

test('the expiry of a session that the test needs is a note, and hides no other expiry', async () => {
  const { client, search } = await setUp();
  const visits =
    (work) =>
    async ({ together }) => {
      const session = `session:${randomUUID()}`;
      await together(() => client.multi().set(session, 1, 'EX', 2_592_000).set('rate', 1, 'EX', 60).exec());
      await together(async () => (await client.get(session)) && client.incr('views').then(work));
      assert.deepEqual([await client.get('views'), (await client.ttl('rate')) === -1], ['1', false]);
    };
  const correct = visits(() => {});
  expect((await search(correct)).text).toMatch(/Left out expiry@4: the test also fails if session:/);
  for (const options of [{ faults: ['expiry'] }, { only: 'expiry@4' }])
    expect(await firstFailure(search(correct, options))).toBe('expiry@4');
  const losesTtl = visits(async () => (await client.exists('rate')) && client.incr('rate'));
  expect(await firstFailure(search(losesTtl))).toBe('expiry@7');
});

test('a failed check after an expiry counts, even if it fails whenever the key expires', async () => {
  const { client, search } = await setUp();
  await client.set('limit', 1, 'EX', 600);
  const check = async () => assert.notEqual(await client.ttl('limit'), -1);
  expect(await firstFailure(search(({ together }) => together(() => client.incr('limit')), { check }))).toBe(
    'expiry@2',
  );
});

test("with 'all', a pause that outlasts a session that the test needs is a note", async () => {
  const server = await newServer();
  const client = new Redis(server.url, { retryStrategy: () => 1, socketTimeout: 500 }).on('error', () => {});
  onTestFinished(() => client.disconnect());
  await client.set('session', 1, 'EX', 2_592_000);
  const run = ({ together }) => together(async () => assert.equal(await client.get('session'), '1'));
  const options = { ...PATIENT, faults: 'all', mayFail: true } as const;
  expect((await explore(server, run, options)).text).toMatch(/Left out expiry@2, pause@2: the test also fails/);
  expect(await firstFailure(explore(server, run, { ...options, faults: ['pause'] }))).toBe('pause@2');
});

test('the rule for a lost view does not accept a lost payment, unless it lacks the message', async () => {
  const { client, search, warn } = await setUp();
  const add = (item) => async () => client.set('session:1', `${await client.get('session:1')} ${item}`);
  const run =
    (view, payment) =>
    async ({ together }) => {
      await together(add('view'), add('payment'));
      assert.match(await client.get('session:1'), /view/, view);
      assert.match(await client.get('session:1'), /payment/, payment);
    };
  const named = run('lost view', 'lost payment');
  const { message } = await errorOf(search(named, { accept: ['* (assertion: lost view)'] }));
  expect(message).toContain("'race GET session:* (assertion: lost payment)'");
  await search(named, { accept: ['* GET session:* (assertion)'] });
  expect(warn).not.toHaveBeenCalled();
  await search(run('lost', 'lost'), { accept: ['* (assertion: lost)'] });
  expect(warn.mock.calls[0][0]).toContain('accepted failures at 2 places');
});

test("a rule for the check's message does not accept the function's assertion", async () => {
  const { client, search } = await setUp();
  const pay = async () => assert.equal(await client.incr('n'), 1, 'payment');
  const check = async () => assert.equal(await client.get('n'), '1', 'view');
  expect((await errorOf(search(pay, { check, accept: ['* (assertion: view)'] }))).message).toContain(': payment)');
  await search(pay, { check, accept: ['* (assertion)'] });
});

test.each([
  ['assertion', "Expected values to be strictly equal:\n\n'2' !== '1'", '2 !== 1'],
  ['assertion', 'Expected values to be equal:\n+ actual - expected\n  {\n+   n: 2\n-   n: 1\n  }', '+ n: 2 - n: 1'],
  ['assertion', 'expect(received).toBe(expected)\n\nExpected: 1\nReceived: 2', 'Expected: 1 Received: 2'],
  ['assertion', 'AssertionError: assert 2 == 1\n +  where 2 = f()', 'AssertionError: assert 2 == 1'],
  ['error', `"Émile's" $(order) \`a81f3c\` is not 1!`, 'Émile s order # is not 1'],
  ['error', `1${' word'.repeat(30)}`, `1${' word'.repeat(19)}`],
  ['exit', '--- FAIL: TestPay (0.01s)\n  pay_test.go:31: got 2, want 1', 'got 2, want 1'],
])('the rule for the %s %j has the words %j', (kind, message, words) => {
  const failure = (message) => ({ fault: 'race', wentOn: true, thrown: { kind, error: { message } } });
  const rule = ruleFor(failure(message));
  expect(rule).toContain(`: ${words})`);
  expect(parseRule(rule).matches(failure(message))).toBe(true);
  expect(parseRule(rule).matches(failure(message.replaceAll('1', '10')))).toBe(false);
});

test('a snapshot that each case would record is refused, also in a helper that hides the error', async () => {
  const { client, search } = await setUp();
  const numbered = (value) => expect(value).toMatchSnapshot();
  const empty = (value) => expect(value).toMatchInlineSnapshot();
  const searches = [
    () => search(() => client.incr('n').then(numbered)),
    () => search(() => client.incr('n').then(empty)),
    () => search(() => client.incr('n'), { check: () => numbered(1) }),
    () =>
      search(({ together }) =>
        together(() =>
          client
            .get('n')
            .then(numbered)
            .catch(() => {}),
        ),
      ),
  ];
  for (const start of searches) await expect(start()).rejects.toThrow(/^[^\n]* would be recorded anew in each run/);
});

test('in other runners, the source shows a snapshot', async () => {
  const guard = (source: string) => withoutNewSnapshots([new Function('t', source)], {}, async () => 'searched');
  await expect(guard('t.assert.snapshot(1)')).rejects.toThrow('assert.snapshot() would be recorded anew');
  expect(await guard('t.assert.ok(1); // not t.assert.snapshot(1)')).toBe('searched');
});

test('an inline snapshot judges every case, even under --update', async () => {
  const { client, search } = await setUp();
  const { snapshotState } = expect.getState();
  const mode = snapshotState._updateSnapshot;
  onTestFinished(() => void (snapshotState._updateSnapshot = mode));
  snapshotState._updateSnapshot = 'all';
  await search(async () => expect(await client.set('k', 1)).toMatchInlineSnapshot(`"OK"`));
  const counts = async () => expect(await client.incr('n')).toMatchInlineSnapshot(`1`);
  expect(await firstFailure(search(counts))).toBe('lost-reply@1');
  const outdated = async () => expect(await client.set('k', 1)).toMatchInlineSnapshot(`"old"`);
  await search(outdated).catch(() => {});
  expect(snapshotState._inlineSnapshots.splice(0)).toEqual([]); // the changes that Vitest would make to this file
  snapshotState.unmatched.clear();
});
