/**
 * Broken and correct web applications, with the verdict that `sextet race` must reach. http-app.mjs serves the `routes`
 * of a row behind a session, two rate limiters and an access log, unless the row `isBare`. A route returns a status, a
 * body and headers. `seed` is the setup request, and a row with a `schema` gets a Postgres database.
 *
 * A variant has a verdict, a pattern for the report, and flags. `strict` has those that differ with `--strict`.
 */
import { randomBytes, randomUUID, scryptSync } from 'node:crypto';

const WINNER = /second winner\)/;
const STATE = /wrong state\)/;
const VALUE = /wrong value\)/;
const show = (redis, key) => async () => [200, { value: await redis.get(key) }];

/** True for the first caller. */
async function claim({ redis, isFixed }) {
  if (isFixed) return (await redis.set('claimed', 1, 'NX')) !== null;
  return !(await redis.exists('claimed')) && Boolean(await redis.set('claimed', 1));
}

/** No reply and no GET shows how often `effect` has run. */
const once = (effect) => (app) => ({
  async 'POST /pay'() {
    if (await claim(app)) await effect(app);
    return [202];
  },
  'GET /paid': show(app.redis, 'claimed'),
});

const secret = (name, answer) => ({
  name: `a one-time secret ${name}`,
  variants: { broken: ['fails', WINNER], fixed: ['complete', /setup requests.*: seed/] },
  seed: ({ redis }) => redis.set('secret', 'swordfish', 'EX', 600),
  routes: ({ redis, isFixed }) => ({
    'GET /reveal': async () =>
      answer(await (isFixed ? redis.getdel('secret') : redis.get('secret').finally(() => redis.del('secret')))),
  }),
});

/** A row whose bug shows only in a stored value. `exempt` is a value for `--ignore` that hides it. */
const hidden = (name, pattern, exempt, { routes, ...row }) => ({
  name,
  variants: {
    broken: ['incomplete', new RegExp(`The notes have 1 warning.*${pattern.source}.*--strict fails`, 's')],
    fixed: ['complete'],
    ignored: ['complete', /./, '--ignore', exempt],
  },
  strict: { broken: ['fails', pattern] },
  routes: (app) => ({
    'POST /act': () => app.redis.set('acted', 1).then(() => routes(app)),
    'GET /acted': show(app.redis, 'acted'),
  }),
  ...row,
});

/** A correct program. Its GET shows none of the values that it stores. */
const correct = (name, verdict, act, row) => ({
  name,
  variants: { fixed: [verdict] },
  routes: (app) => ({
    'POST /ann': () => act(app, 'ann').then(() => app.redis.incr('n').then(() => [201])),
    'POST /bob': () => act(app, 'bob').then(() => app.redis.incr('n').then(() => [201])),
    'GET /n': show(app.redis, 'n'),
  }),
  ...row,
});

const seconds = () => Math.floor(Date.now() / 1000);

export const HTTP_ORACLE = [
  hidden('two wrong passwords that count as one', /key fails:ann: 1, serially 2/, 'fails:*', {
    async routes({ redis, isFixed }) {
      if (isFixed) await redis.multi().incr('fails:ann').expire('fails:ann', 600).exec();
      else await redis.set('fails:ann', Number(await redis.get('fails:ann')) + 1, 'EX', 600);
      return [200, 'wrong password'];
    },
  }),
  hidden('a lost debit in a row', /table accounts \(id=2\)\.balance: 70, serially 40/, 'balance', {
    schema: `CREATE TABLE accounts (id serial PRIMARY KEY, balance int, at timestamp(0), extra json);
      INSERT INTO accounts (balance, extra) SELECT 100, '{}' FROM generate_series(1, 50)`,
    async routes({ db, isFixed }) {
      const [{ balance }] = (await db.query('SELECT balance FROM accounts WHERE id = 2')).rows;
      await db.query(`UPDATE accounts SET balance = ${isFixed ? 'balance' : balance} - 30, at = now() WHERE id = 2`);
      return [204];
    },
  }),
  hidden('a lost debit in JSON text, under a random key', /key wallet:.*balance: 70, serially 40/, 'balance', {
    seed: ({ redis, memory }) => redis.set((memory.key = `wallet:${randomUUID()}`), '{"balance":100}'),
    async routes({ redis, memory: { key }, isFixed }) {
      const debit = (text) => JSON.stringify({ balance: JSON.parse(text).balance - 30, at: Date.now() });
      const swap = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[1], ARGV[2])";
      for (;;) {
        const old = await redis.get(key);
        if (await (isFixed ? redis.eval(swap, 1, key, old, debit(old)) : redis.set(key, debit(old)))) return [204];
      }
    },
  }),
  correct(
    'rows with serials, UUIDs, hashed passwords and times in seconds',
    'complete',
    async ({ db }, name) => {
      const hash = scryptSync('secret', randomBytes(8), 16, { N: 2 }).toString('base64');
      const [{ id }] = (await db.query('INSERT INTO users (name, hash) VALUES ($1, $2) RETURNING id', [name, hash]))
        .rows;
      await db.query('INSERT INTO audit (owner, data) VALUES ($1, $2)', [id, JSON.stringify({ id, at: seconds() })]);
    },
    {
      schema: `CREATE TABLE users (id serial PRIMARY KEY, name text, hash text, at timestamp(0) DEFAULT now());
        CREATE TABLE audit (n bigserial, token uuid DEFAULT gen_random_uuid(), owner int REFERENCES users, data text)`,
    },
  ),
  correct(
    'keys with short random IDs, sessions, random bytes and times in seconds',
    'complete',
    async ({ redis }, name) => {
      const id = randomBytes(3).toString('base64url');
      const window = `rate:${seconds()}`;
      await redis.multi().incr(window).expire(window, 60).exec();
      await redis.hset(`link:${id}`, { name, at: seconds(), salt: randomBytes(16) });
      await redis.set(`sess_${randomUUID()}`, JSON.stringify({ name, cookie: { expires: new Date() } }), 'EX', 60);
      await redis.multi().zadd('newest', seconds(), id).xadd('events', '*', 'id', id).exec();
    },
  ),
  ...[503, 429].map((status) => ({
    name: `a lock that refuses the loser with ${status}`,
    variants: { fixed: ['warns', /serially 201/] },
    routes: ({ redis }) => ({
      async 'POST /buy'() {
        if (!(await redis.set('lock', randomUUID(), 'EX', 60, 'NX'))) return [status];
        await redis.multi().incr('sold').rpush('orders', randomUUID()).del('lock').exec();
        return [201];
      },
      'GET /sold': show(redis, 'sold'),
    }),
  })),
  {
    name: 'a 500 that the second caller gets serially too',
    variants: { fixed: ['warns', /join also fails without a race \(join then join\): 500/] },
    routes: ({ redis }) => ({
      'POST /join': async () => ((await redis.get('member')) ? [500] : redis.set('member', 1).then(() => [201])),
      'GET /member': show(redis, 'member'),
    }),
  },
  {
    name: 'a 500 that does not replay',
    variants: { fixed: ['incomplete', /failed once, but did not replay/] },
    isBare: true,
    routes: ({ redis, memory }) => ({
      async 'POST /add'() {
        const before = Number(await redis.get('n'));
        return [(await redis.incr('n')) !== before + 1 && memory.calls++ === 0 ? 500 : 200];
      },
      'GET /n': show(redis, 'n'),
    }),
  },
  secret('that is then not found', (text) => [text ? 200 : 404, { text }]),
  secret('that is then null', (text) => [200, { text }]),
  {
    name: 'a job that is enqueued twice',
    variants: {
      broken: ['fails', /elements of jobs: 2, serially 1/],
      ignored: ['complete', /./, '--ignore', 'job*'],
      fixed: ['complete'],
    },
    routes: once(({ redis }) => redis.rpush('jobs', randomUUID())),
  },
  {
    name: 'two charges in keys with UUIDs',
    variants: { broken: ['fails', /keys charge:\*: 2, serially 1/], fixed: ['complete'] },
    routes: once(({ redis }) => redis.set(`charge:${randomUUID()}`, 30)),
  },
  {
    name: 'two charges in keys with a TTL',
    variants: { broken: ['incomplete', /key charge:.*: 2 values, serially 1 value/], fixed: ['complete'] },
    strict: { broken: ['fails', VALUE] },
    routes: once(({ redis }) => redis.set(`charge:12:34${randomUUID()}`, 30, 'EX', 600)),
  },
  {
    name: 'two charges in rows with UUIDs',
    variants: { broken: ['fails', /rows of charges: 2, serially 1/], fixed: ['complete'] },
    schema: 'CREATE TABLE charges (id uuid)',
    routes: once(({ db }) => db.query('INSERT INTO charges VALUES ($1)', [randomUUID()])),
  },
  {
    name: 'a signup whose loser breaks a constraint',
    variants: {
      broken: ['fails', /returns 500 \{"data".*status 500\)/s],
      'with other outcomes accepted': ['fails', /status 500\)/, '--accept', '* (assertion: signup+signup odd reply)'],
      'with a rule of 0.5.0': ['warns', /accepted/, '--accept', '* (assertion: signup+signup returned)'],
      fixed: ['warns', /already taken/],
    },
    schema: 'CREATE TABLE users (id serial, name text UNIQUE)',
    routes: ({ db, isFixed }) => ({
      async 'POST /signup'() {
        if ((await db.query('SELECT id FROM users')).rowCount > 0) return [422, 'exists'];
        const added = await db.query(
          `INSERT INTO users (name) VALUES ('a') ${isFixed ? 'ON CONFLICT DO NOTHING' : ''}`,
        );
        return added.rowCount > 0 ? [201] : [422, 'already taken'];
      },
      async 'GET /users'() {
        const [{ count }] = (await db.query('SELECT count(*) FROM users')).rows;
        return [200, { count, users: (await db.query('SELECT * FROM users')).rows }];
      },
    }),
  },
  {
    name: 'a counter that is read back',
    variants: { broken: ['fails', /likes\.body\.data\.n: '1', serially '2'/], fixed: ['warns', /odd reply/] },
    routes: ({ redis, isFixed }) => ({
      async 'POST /like'() {
        if (isFixed) await redis.hincrby('post', 'n', 1);
        else await redis.hset('post', 'n', Number(await redis.hget('post', 'n')) + 1);
        return [200, await redis.hgetall('post')];
      },
      'GET /likes': async () => [200, await redis.hgetall('post')],
    }),
  },
  {
    name: 'a lock that refuses the second caller',
    variants: { broken: ['fails', STATE], fixed: ['warns', /409/] },
    routes: ({ redis, isFixed }) => ({
      async 'POST /buy'() {
        if (!isFixed) await redis.incr('sold');
        if (!(await redis.set('lock', 1, 'EX', 60, 'NX'))) return [409];
        await redis.multi().incr('sold').rpush('orders', randomUUID()).del('lock').exec();
        return [201];
      },
      'GET /sold': show(redis, 'sold'),
    }),
  },
  ...[[], ['EX', 600]].map((ttl) => ({
    name: `a cache ${ttl.length > 0 ? 'with' : 'without'} a TTL that reports its hits`,
    variants: { broken: ['fails', /1 failed: price\+raise/], fixed: ['passes', /cached/] },
    strict: {
      broken: ['fails', /1 failed: price\+raise/, '--ignore', 'cached,stats'],
      fixed: ['complete', /./, '--ignore', 'cached,stats'],
    },
    seed: ({ redis }) => redis.set('price', 10),
    routes: ({ redis, other, isFixed }) => ({
      async 'GET /price'() {
        const cached = await redis.get('copy');
        await redis.hincrby('stats', cached === null ? 'misses' : 'hits', 1);
        const price = cached ?? (await redis.get('price'));
        if (cached === null) await redis.set('copy', price, ...ttl, ...(isFixed ? ['NX'] : []));
        return [200, { price, cached: cached !== null }];
      },
      'PUT /raise': async () => [200, [await other.set('price', 20), await other.set('copy', 20, ...ttl)]],
    }),
  })),
  {
    name: 'a repeated DELETE',
    variants: { broken: ['fails', STATE], fixed: ['warns', /odd reply/] },
    strict: { fixed: ['fails', WINNER] },
    seed: ({ redis }) => redis.mset('item', 1, 'items', 1),
    routes: ({ redis, isFixed }) => ({
      async 'DELETE /item'() {
        if (!(await redis.exists('item'))) return [404];
        if ((await redis.del('item')) || !isFixed) await redis.decr('items');
        return [204];
      },
      'GET /items': show(redis, 'items'),
    }),
  },
  {
    name: 'a repeated logout',
    variants: { fixed: ['warns', /odd reply/] },
    strict: { fixed: ['fails', WINNER] },
    routes: ({ redis }) => ({
      'POST /logout': (session) => redis.del(session).then(() => [200]),
      'GET /me': () => [200, 'ann'],
    }),
  },
  {
    name: 'a list that is rotated',
    variants: { broken: ['warns', /odd state/], fixed: ['complete'] },
    seed: ({ redis }) => redis.rpush('songs', 'a', 'b', 'c'),
    routes: ({ redis, isFixed }) => ({
      async 'POST /rotate'() {
        const [a, b, c] = await redis.lrange('songs', 0, -1);
        await (isFixed ? redis.rpoplpush('songs', 'songs') : redis.multi().del('songs').rpush('songs', c, a, b).exec());
        return [204];
      },
      'GET /songs': async () => [200, await redis.lrange('songs', 0, -1)],
    }),
  },
  {
    name: 'a job that is pending',
    variants: { fixed: ['complete'] },
    async start({ other: worker }) {
      for (;;) if (await worker.blpop('jobs', 0)) await worker.set('job', 'done');
    },
    routes: ({ redis }) => ({
      'POST /export': async () => (await redis.multi().set('job', 'pending').rpush('jobs', 1).exec()) && [202],
      'GET /job': show(redis, 'job'),
    }),
  },
  {
    name: 'a job that a timer ends',
    variants: { fixed: ['passes'] },
    isBare: true,
    routes: ({ redis, other }) => ({
      async 'POST /export'() {
        await redis.set('job', 'pending');
        setTimeout(() => other.set('job', 'done'), 30);
        return [202];
      },
      'GET /job': show(redis, 'job'),
    }),
  },
  {
    name: 'a log that is written after the response',
    variants: { fixed: ['passes'] },
    routes: ({ redis }) => ({
      async 'POST /add'() {
        setTimeout(() => redis.rpush('audit', 1), 15);
        return [200, await redis.incr('n')];
      },
      'GET /n': show(redis, 'n'),
    }),
  },
  {
    name: "BullMQ's own keys",
    variants: { fixed: ['passes'] },
    strict: { fixed: ['passes', /./, '--ignore', 'bull:*'] },
    isBare: true,
    start(app) {
      const { Queue, Worker } = app.load('bullmq');
      app.queue = new Queue('mail', { connection: app.redis });
      const connection = app.redis.duplicate({ maxRetriesPerRequest: null });
      app.worker = new Worker('mail', () => connection.incr('sent').then(() => {}), { connection });
    },
    seed: ({ worker }) => worker.waitUntilReady(),
    routes: (app) => ({ 'POST /mail': () => app.queue.add('mail', {}).then(() => [202]) }),
  },
  {
    name: 'requests that never reach their handler',
    variants: {
      fixed: ['incomplete', /^(?!.*REDIS_URL)(?=.*never succeeded: 401)(?=.*never succeeded: 307 to \/b\/)/s],
    },
    isBare: true,
    routes: ({ redis }) => ({
      'POST /a': () => [401, 'expired'],
      'POST /b': () => [307, '', { location: '/b/' }],
      'POST /add': async () => [200, await redis.incr('n')],
      'GET /n': show(redis, 'n'),
    }),
  },
  ...[3, 12, 16].map((limit) => ({
    name: `a limiter in memory that allows ${limit} requests`,
    variants: { fixed: ['incomplete', /^(?!.*(REDIS_URL|--ignore)).*add .*200 .* 429 .*slow down.*outlived a run/s] },
    isBare: true,
    routes: ({ redis, memory }) => ({
      'POST /add': async () => (++memory.calls > limit ? [429, 'slow down'] : [200, await redis.incr('n')]),
      'GET /n': show(redis, 'n'),
    }),
  })),
  {
    name: 'a bug beside a GET that a limiter in memory refuses',
    variants: { broken: ['fails', /wrong count\)/] },
    isBare: true,
    routes: (app) => ({
      ...once(({ redis }) => redis.rpush('jobs', 1))(app),
      'GET /news': () => [++app.memory.calls > 1 ? 429 : 200],
    }),
  },
  {
    name: 'requests with separate keys, and a user in a global variable',
    variants: { broken: ['fails', /1 failed: ann\+bob/], fixed: ['complete', /raced 6 pairs.*Skipped 4 pairs/s] },
    isBare: true,
    routes({ redis, isFixed, memory }) {
      const visit = (user) => async () => {
        memory.user = user;
        await redis.get('settings');
        await redis.incr(isFixed ? user : memory.user);
        return [204];
      };
      return {
        'POST /ann': visit('ann'),
        'POST /bob': visit('bob'),
        'GET /a': show(redis, 'ann'),
        'GET /b': show(redis, 'bob'),
      };
    },
  },
  {
    name: 'requests with separate keys, and one record outside the stores',
    variants: { broken: ['fails', /1 failed: name\+mail/], fixed: ['complete'] },
    isBare: true,
    seed: ({ memory }) => Object.assign(memory, { user: {} }),
    routes({ redis, isFixed, memory }) {
      const edit = (field) => async () => {
        const before = memory.user;
        await redis.get('settings');
        await redis.del(field);
        memory.user = { ...(isFixed ? memory.user : before), [field]: 'new' };
        return [204];
      };
      return {
        'PUT /name': edit('name'),
        'PUT /mail': edit('mail'),
        'GET /user': () => redis.get('settings').then(() => [200, memory.user]),
      };
    },
  },
  {
    name: 'a GET that breaks on a duplicate',
    variants: {
      'with the state accepted': ['fails', /status 500\)/, '--accept', '* (assertion: pay+pay wrong state)'],
    },
    isBare: true,
    routes: (app) => ({
      ...once(({ redis }) => redis.incr('charges'))(app),
      'GET /paid': async () => [(await app.redis.get('charges')) > 1 ? 500 : 200],
    }),
  },
  {
    name: 'tables that are linked only by a view, a trigger or a foreign key',
    variants: { fixed: ['complete', /Skipped 2 pairs[^:]*: parent\+other, child\+other\./] },
    isBare: true,
    schema: `CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE);
      CREATE TABLE other (id int); CREATE VIEW shelf AS TABLE child; CREATE TABLE fires (id int);
      CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM other; RETURN NEW; END';
      CREATE TRIGGER f AFTER INSERT ON fires EXECUTE FUNCTION f()`,
    seed: ({ redis }) => redis.set('used', 1),
    routes({ db }) {
      const run = (sql) => async () => [200, (await db.query(sql)).rows];
      return {
        'POST /parent': run('DELETE FROM parent'),
        'POST /child': run('DELETE FROM child'),
        'POST /other': run('INSERT INTO other VALUES (1)'),
        'POST /fires': run('INSERT INTO fires VALUES (1)'),
        'GET /shelf': run('SELECT * FROM fires LEFT JOIN shelf USING (id)'),
      };
    },
  },
];
