/**
 * `relay()` with real databases: `node test/integration/relay/run.mjs`.
 *
 * `--only` selects `races`, `fixes`, `command`, `stores`, `postgres` or `mariadb`.
 * `--cases N --seed S` selects N races or drivers of each.
 */
import assert from 'node:assert/strict';
import { expect, expectMatch } from '../../support/checks.mjs';
import { startMariadb, startPostgres } from '../../support/databases.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { DRIVERS, exploreCounter, withPool } from './drivers.mjs';
import { raceCommandChecks } from './race-command.mjs';
import { raceStoreChecks } from './race-stores.mjs';
import { exploreShop, RACES } from './races.mjs';

/** More than one packet of MySQL. */
const LARGE_BYTES = 17_000_000;
const started = new Map();

function running(start) {
  if (!started.has(start)) started.set(start, start());
  return started.get(start);
}

async function expectFailure(search, pattern) {
  const failureOf = (options) => search(options).then(({ text }) => expect(false, text), Object);
  const beganAt = performance.now();
  const { message, failures } = await failureOf();
  const seconds = ((performance.now() - beganAt) / 1000).toFixed(1);
  expect(pattern.test(message) && failures?.length > 0 && !message.includes('secret'), message);
  const only = failures[0].case;
  const replay = await failureOf({ only });
  expect(pattern.test(replay.message) && replay.failures[0]?.case === only, `${only} again:\n${replay.message}`);
  return `${only}, ${/\d+ cases/.exec(message)} in ${seconds} s`;
}

async function expectComplete(search) {
  const { text, cases } = await search;
  expectMatch(text, /was complete.*\n.*Redis and (Postgres|MySQL)/, 'the summary');
  return `${cases} cases`;
}

async function races(checks, _, slice) {
  const database = await running(startPostgres);
  for (const { name, broken, error } of sliceOf(RACES, slice))
    await checks.check(`${name} fails, and replays`, () =>
      expectFailure((options) => exploreShop(database, broken, error, options), new RegExp(error)),
    );
}

async function fixes(checks, _, slice) {
  const database = await running(startPostgres);
  for (const { name, fixed, error } of sliceOf(RACES, slice))
    await checks.check(`${name} passes when fixed`, () => expectComplete(exploreShop(database, fixed, error)));
}

const DRIVER_CHECKS = {
  'a lost update shows its statements': (pool) =>
    expectFailure((options) => exploreCounter(pool, '', options), /SELECT n FROM counters.*-> 1 row.*was lost/s),
  'a row lock blocks the other actor': (pool) => expectComplete(exploreCounter(pool, 'FOR UPDATE', { depth: 1 })),
  'a crash rolls the transaction back': (pool) =>
    expectComplete(exploreCounter(pool, 'FOR UPDATE', { faults: ['crash'] })),
  async 'errors and large values arrive'({ redis, db, explore }) {
    const value = 'x'.repeat(LARGE_BYTES);
    assert((await db.query('SELECT lower(?) AS v', [value]))[0].v === value);
    async function actor() {
      await assert.rejects(async () => db.query('SELECT n FROM missing WHERE id = ?', [1]), /missing/);
      await assert.rejects(async () => db.query('INSERT INTO counters VALUES (?, 0)', [1]), /duplicate/i);
      assert.equal((await db.query("SELECT repeat('x', 300000) AS v"))[0].v.length, 300_000);
      await redis.incr('requests');
    }
    return expectComplete(explore(({ together }) => together(actor, actor), { depth: 0 }));
  },
  async 'a database that is not reset makes the search incomplete'({ redis, db, explore }) {
    const read = () => redis.get('n').then(() => db.query('SELECT n FROM counters'));
    const write = () => db.query('UPDATE counters SET n = 5');
    const { text } = await explore(({ together }) => together(read, write), { depth: 0 });
    expectMatch(text, /incomplete.*runs differ.*counters/, 'the summary');
    const count = () => db.query('UPDATE counters SET n = n + 1');
    const counted = await explore(({ together }) => together(read, count), { depth: 0 });
    expectMatch(counted.text, /every case.*counters.*other data in equal runs/, 'the summary with a counter');
  },
};

const drivers = (kind, start) => async (checks, _, slice) => {
  const database = await running(start);
  for (const [name, connect] of sliceOf(DRIVERS[kind], slice))
    for (const [title, check] of Object.entries(DRIVER_CHECKS))
      await checks.check(`${name} on ${kind}: ${title}`, () => withPool(database, connect, check));
};

const suites = {
  races,
  fixes,
  command: async (checks) => raceCommandChecks(checks, await running(startPostgres)),
  stores: async (checks) => raceStoreChecks(checks, await running(startPostgres)),
  postgres: drivers('postgres', startPostgres),
  mariadb: drivers('mariadb', startMariadb),
};
await runSuites('relay', [], suites);
for (const { value } of await Promise.allSettled(started.values())) await value?.stop();
