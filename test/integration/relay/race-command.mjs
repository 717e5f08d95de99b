/** `sextet race` on real Postgres. After each call, the database must be unchanged, and nothing may be left. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { runRace } from '../../support/run-race.mjs';
import { until } from '../../support/until.mjs';
import { load } from './packages.mjs';

const SCHEMA = `
  CREATE SCHEMA "My Shop";
  ALTER DATABASE store SET search_path = "My Shop", public;
  SET search_path = "My Shop";
  CREATE TABLE products (id int PRIMARY KEY, sold int, twice int GENERATED ALWAYS AS (2 * sold) STORED);
  CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY, product int REFERENCES products ON DELETE RESTRICT,
    created timestamptz DEFAULT now());
  CREATE FUNCTION sell() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN UPDATE products SET sold = sold + 1; RETURN NEW; END';
  CREATE TRIGGER sell AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION sell();
  INSERT INTO products VALUES (1, 0);
  INSERT INTO orders (product) VALUES (1)`;
const CONTENTS = `
  SELECT o.xmin, o.*, sold, last_value, ARRAY(SELECT datname FROM pg_database ORDER BY 1)
  FROM orders o, products, orders_id_seq`;

async function withSession(url, use) {
  const client = new (load('pg').Client)(url);
  await client.connect();
  return use(client).finally(() => client.end());
}

const query = (url, sql) => withSession(url, async (client) => (await client.query(sql)).rows);

async function race(url, mode, flags = [], { interruptsAt, file = 'race.http' } = {}) {
  const before = await query(url, CONTENTS);
  const helpers = [];
  const witness = createServer((socket) => helpers.push(socket.resume())).listen(0, '127.0.0.1');
  await once(witness, 'listening');
  const env = { ...process.env, DATABASE_URL: url, WITNESS_PORT: witness.address().port };
  const args = [file, ...flags, '--', 'node', 'race-app.mjs', mode];
  try {
    const result = await runRace(args, { cwd: import.meta.dirname, env, interruptsAt });
    assert.deepEqual(await query(url, CONTENTS), before);
    await until(() => helpers.every(({ closed }) => closed), { describe: () => 'the helper is still running' });
    return result;
  } finally {
    witness.close();
    for (const socket of helpers) socket.destroy();
  }
}

function expectEnd({ code, output }, expected, pattern) {
  assert(code === expected && pattern.test(output) && !output.includes('secret'), `exit code ${code}\n${output}`);
}

export async function raceCommandChecks(checks, { url, host, port }) {
  await query(url, "CREATE ROLE clerk LOGIN CREATEDB PASSWORD 'secret@1'");
  await query(url, 'CREATE DATABASE store OWNER clerk');
  const [asOwner, asSuperuser] = [`postgres://clerk:secret%401@${host}:${port}/store`, url.replace(/\w+$/, 'store')];
  await query(asOwner, SCHEMA);

  await checks.check('race: a broken application fails beside another session, and a case replays', async () => {
    const result = await withSession(asOwner, () => race(asOwner, 'broken', ['--json']));
    expectEnd(result, 1, /"pairs": 6,.*pairs, and 2 failed: redeem\+redeem, buy\+buy\./s);
    const only = JSON.parse(result.stdout).failures.at(-1).case;
    expectEnd(await race(asOwner, 'broken', ['--only', only]), 1, /INSERT INTO orders.*product: 1, sold: 3/s);
  });
  await checks.check('race: the fixed application passes', async () =>
    expectEnd(await race(asSuperuser, 'fixed', ['--json']), 0, /"complete": true/),
  );
  await checks.check('race: IDs may swap, and a server without concurrency gets a warning', async () => {
    const raceOne = (mode, route) => race(asOwner, mode, ['--var', `route=${route}`], { file: 'race-one.http' });
    expectEnd(await raceOne('fixed', 'swap'), 0, /^(?!.*one request at a time).*in: .*invoice, order/s);
    expectEnd(await raceOne('single', 'redeem/x'), 0, /one request at a time/);
  });
  await checks.check('race: Ctrl-C and a crash leave nothing behind', async () => {
    for (const interruptsAt of [/Copying/, /Pair 1/])
      expectEnd(await race(asOwner, 'fixed', [], { interruptsAt }), 130, interruptsAt);
    const crash = ['--var', 'route=crash', '--only', 'buy+buy:race@2B'];
    expectEnd(await race(asOwner, 'fixed', crash), 1, /application ended with exit code 3/);
  });
}
