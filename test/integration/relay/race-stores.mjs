/** `sextet race` beside a real Redis and Postgres that stand for the user's own. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { startServer } from '../../support/launcher.mjs';
import { freePort } from '../../support/ports.mjs';
import { runRace } from '../../support/run-race.mjs';
import { load } from './packages.mjs';

/** The shell stays, so that the server is a descendant, as under `npm start`. */
const COMMAND = ['sh', '-c', 'node "$0"; exit $?', join(import.meta.dirname, 'race-stores-app.mjs')];
const NO_WARNING = /^(?!.*(Only --reset|A program connected))/s;
const OLD_PG_DUMP = '#!/bin/sh\necho "pg_dump: error: aborting because of server version mismatch" >&2; exit 1';

/** `files` are in the working directory, which is also first on the PATH. */
async function race({ settings = {}, files, flags = [], redisPid }, exitCode, pattern = /./) {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-race-'));
  // Another test could take a port that `race` has picked while the application starts.
  const request = `POST http://127.0.0.1:${await freePort()}/buy`;
  const all = { 'a.http': request, '.env': '', 'settings.json': JSON.stringify(settings), ...files };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(cwd, name), text, { mode: 0o700 });
  const env = { PATH: cwd + delimiter + process.env.PATH };
  const { code, output } = await runRace(['a.http', ...flags, '--', ...COMMAND], { cwd, env, redisPid });
  rmSync(cwd, { recursive: true });
  assert(code === exitCode && pattern.test(output) && !output.includes('secret'), `exit code ${code}\n${output}`);
  return output;
}

const adviceIn = (output) => /--allow [^\s"]+/.exec(output)[0].split(' ');

async function withSession(connectionString, use) {
  const client = new (load('pg').Client)({ connectionString, application_name: 'pgAdmin' });
  await client.connect();
  return use(client).finally(() => client.end());
}

const query = (url, sql) => withSession(url, (client) => client.query(sql));

export async function raceStoreChecks(checks, postgres) {
  await redisChecks(checks);
  await postgresChecks(checks, postgres);
}

async function redisChecks(checks) {
  const server = await startServer({ kind: 'real', config: { unixsocket: 'redis.sock' } });
  const url = `redis://127.0.0.1:${server.port}`;
  const redis = new (load('ioredis'))(url);
  const raceWithRedis = (setting, ...expected) => race({ redisPid: server.pid, ...setting }, ...expected);
  const checkUntouched = (title, run) =>
    checks.check(`race: ${title}`, async () => {
      await redis.flushall();
      await run();
      assert.doesNotMatch(await redis.info('keyspace'), /keys=/);
    });
  await checkUntouched('a broker in .env gets no job', () =>
    raceWithRedis({ files: { '.env': `BASE=${url}\nCELERY_BROKER_URL=\${BASE}/3` } }, 0),
  );
  await checkUntouched('an application that ignores REDIS_URL gets no request', async () => {
    await raceWithRedis({ settings: { cache: url } }, 1, /your own Redis at .*\(redis-server\)/);
    await raceWithRedis({ settings: { cache: join(server.dir, 'redis.sock') } }, 1, /your own Redis at .*redis\.sock/);
  });
  await checks.check('race: a connection for a single command stops the search', async () => {
    const stopped = new RegExp(`your own Redis at 127.0.0.1:${server.port}\\b.* so it was stopped`);
    let output = '';
    // On a busy machine, `race` can see the connection while it is open. That stop is right too, but infers nothing.
    for (let run = 0; run < 10 && !output.includes('inferred'); run++) {
      await redis.del('visits');
      output = await raceWithRedis({ settings: { counterPort: server.port } }, 1, stopped);
    }
    assert.match(output, /so it was stopped.*\n.*inferred/);
    assert((await redis.get('visits')) <= 3);
  });
  await checks.check('race: the Redis of another test stops nothing', async () => {
    await race({ settings: { counterPort: server.port } }, 0, NO_WARNING);
  });
  await checks.check('race: a connection for a single command warns if only --reset permits it', async () => {
    const setting = { settings: { counterPort: server.port }, flags: ['--reset', 'true'] };
    await raceWithRedis(setting, 0, /Warning: Only --reset/);
  });
  await checks.check("race: a lock with a short TTL fails beside another program's connections", async () => {
    const ping = () => once(connect(server.port, '127.0.0.1').end('PING\r\n').resume(), 'close');
    for (let i = 0; i < 1800; i++) await ping();
    const timer = setInterval(ping, 5);
    const setting = { settings: { lockMs: 1000 }, files: { '.env': `OTHER_URL=${url}` } };
    await raceWithRedis(setting, 1, /1 failed/).finally(() => clearInterval(timer));
  });
  await checks.check('race: the --allow of a stop permits that store and no other', async () => {
    const cache = join(server.dir, 'redis.sock');
    const flags = adviceIn(await raceWithRedis({ settings: { cache } }, 1));
    const settings = { cache, counterPort: server.port };
    flags.push(...adviceIn(await raceWithRedis({ settings, flags }, 1, /your own Redis at 127/)));
    await raceWithRedis({ settings, flags, files: { '.env': `CELERY_BROKER_URL=${url}/3` } }, 0, NO_WARNING);
  });
  await checks.check('race: mail and a store of --reset keep working, and are named', async () => {
    const mail = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
    await once(mail.unref(), 'listening');
    const settings = { cache: url, mailPort: mail.address().port };
    const files = { '.env': `CELERY_BROKER_URL=${url}/3`, 'reset.sh': `redis-cli -p ${server.port} flushall` };
    const named = new RegExp(`also connected to (?=.*:${server.port})(?=.*:${settings.mailPort})`);
    const flags = ['--reset', './reset.sh', '--json'];
    const output = await raceWithRedis({ settings, files, flags }, 0, named);
    assert.match(output, /"warnings": \[\s+"Only --reset.*"text": ".*Only --reset.*Warning: Only --reset/s);
    await raceWithRedis({ settings, files, flags: [...flags, ...adviceIn(output)] }, 0, NO_WARNING);
    mail.close();
  });
  redis.disconnect();
}

async function postgresChecks(checks, { url, host, port }) {
  await query(url, "CREATE ROLE keeper LOGIN CREATEDB PASSWORD 'secret'; CREATE ROLE web LOGIN PASSWORD 'secret'");
  await query(url, 'CREATE DATABASE usual OWNER keeper');
  const [asOwner, asSuperuser] = [`postgres://keeper:secret@${host}:${port}/usual`, url.replace(/\w+$/, 'usual')];
  await query(asOwner, 'CREATE TABLE orders (n int); GRANT INSERT ON orders TO web');
  // The owner may not repeat this in the copy.
  await query(asSuperuser, 'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO web');
  const flags = ['--database', asOwner];
  const takeOrders = async () => (await query(asOwner, 'DELETE FROM orders')).rowCount;

  await checks.check('race: a login with a fixed name and the port of PGPORT reaches the copy', async () => {
    await race({ flags, settings: { database: { host, database: 'usual' } } }, 0);
    assert.equal(await takeOrders(), 0);
  });
  await checks.check('race: a login to a database that was not copied stops the search', async () => {
    const settings = { database: { host, database: 'usual' } };
    const advice = adviceIn(await race({ flags: ['--database', url], settings }, 1, /asked for the database usual/));
    assert.equal(await takeOrders(), 0);
    await race({ flags: ['--database', url, ...advice], settings }, 0, NO_WARNING);
    assert((await takeOrders()) > 0);
  });
  await checks.check('race: a database in a settings file gets no second request', async () => {
    await race({ files: { '.env': `OTHER_URL=${asOwner}` } }, 2, /names a database/);
    for (const [each, pattern] of [
      [[], /your own Postgres.*--allow/s],
      [flags, /^(?!.*--(allow|reset)).*your own Postgres.*No option permits usual/s],
    ]) {
      await race({ flags: each, settings: { database: { connectionString: asOwner } } }, 1, pattern);
      assert((await takeOrders()) <= 1);
    }
  });
  await checks.check('race: --reset allows a second database, but not the original', async () => {
    const direct = { connectionString: asOwner };
    await race({ flags: [...flags, '--reset', 'true'], settings: { database: direct } }, 1, /instead of the copy/);
    assert((await takeOrders()) <= 1);
    await race({ flags: [...flags, '--allow', asOwner], settings: { database: direct } }, 1, /instead of the copy/);
    assert((await takeOrders()) <= 1);
    for (const database of [direct, { host, database: 'usual' }])
      await race(
        { flags: ['--database', url, '--reset', 'true'], settings: { database } },
        0,
        /Only --reset permitted/,
      );
  });
  await checks.check(
    "race: another program's health check and ANALYZE are no reason to stop, unlike a change",
    async () => {
      await query(asOwner, 'INSERT INTO orders VALUES (1)');
      const running = (sql) => ({
        flags: [...flags, '--reset', `pg_isready -d ${asOwner} && psql -c '${sql}' ${asOwner}`],
      });
      await race(running('ANALYZE orders'), 0);
      for (const sql of [
        'INSERT INTO orders VALUES (1)',
        'TRUNCATE orders',
        'ALTER TABLE orders ALTER n SET DEFAULT 1',
      ])
        await race(running(sql), 1, /instead of the copy/);
    },
  );
  await checks.check('race: a copy beside an idle session keeps owners and grants', () =>
    withSession(asOwner, async () => {
      const as = (user) => ({ database: { user, password: 'secret' } });
      await race({ flags, settings: as('web') }, 0, /lacks grants/);
      await race({ flags: ['--database', asSuperuser], settings: as('keeper') }, 0);
    }),
  );
  await checks.check('race: if pg_dump fails, it helps to close the sessions that the message names', async () => {
    const setting = { flags, files: { pg_dump: OLD_PG_DUMP } };
    await withSession(asOwner, ({ processID }) =>
      race(setting, 1, new RegExp(`version mismatch.*pid ${processID} \\(pgAdmin, user keeper`, 's')),
    );
    await race(setting, 0);
  });
}
