/**
 * A property of `explore`: a case has the same verdict in a search as it has alone, on new servers with a new client.
 * The programs are random. Their client outlives the runs, because that is where state can survive a reset.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import sextet from '../../../lib/sextet.cjs';
import { expectSame } from '../../support/checks.mjs';
import { ioredis, ioredisCluster } from './clients.mjs';

const DEFAULT_PROGRAMS = 8;
const STEPS_PER_PROGRAM = 2;
const SCRIPT = 'return redis.call("GET", KEYS[1])';
const DIGEST = createHash('sha1').update(SCRIPT).digest('hex');

/** Each step gets its own key. All keys share a slot. */
const STEPS = {
  incr: async (redis, key) => assert.equal(await redis.incr(key), 1),
  lock: async (redis, key) => assert.ok(await redis.set(key, 'token', 'NX')),
  evalsha: (redis, key) => redis.eval(SCRIPT, 1, key).then(() => redis.evalsha(DIGEST, 1, key)),
  'defined script': (redis, key) => redis.remove(key),
  'pipelined script': async (redis, key) => assert.ifError((await redis.pipeline().remove(key).exec())[0][0]),
};

const TARGETS = [
  {
    start: () => sextet.startServer(),
    connect: ioredis,
    faults: ['lost-request', 'lost-reply', 'restart', 'silence'],
  },
  {
    start: () => sextet.startCluster({ replicas: 1, config: { 'cluster-node-timeout': 1000 } }),
    connect: (cluster, redisOptions) =>
      ioredisCluster(cluster.nodes[0], { maxRedirections: 1000, retryDelayOnMoved: 20, redisOptions }),
    faults: ['failover', 'lost-write', 'migration', 'open-slot', 'dead-primary'],
  },
];

function programOf(seed, index) {
  const [late, first, distance, ...bytes] = createHash('sha256').update(`${seed} ${index}`).digest();
  const target = TARGETS[index % TARGETS.length];
  const pick = (list, number) => list[number % list.length];
  const faults = [first, first + 1 + (distance % (target.faults.length - 1))].map((n) => pick(target.faults, n));
  const steps = bytes.slice(0, STEPS_PER_PROGRAM).map((byte) => pick(Object.keys(STEPS), byte));
  return { ...target, faults, steps, leavesWork: late % 2 === 0 };
}

/** Returns the failed cases, each with the class of its error. */
async function search({ start, connect, steps, leavesWork }, options) {
  const target = await start();
  const redis = connect(target, { socketTimeout: 1000 });
  redis.defineCommand('remove', { numberOfKeys: 1, lua: 'redis.call("DEL", KEYS[1])' });
  const run = async () => {
    for (const [i, step] of steps.entries()) await STEPS[step](redis, `{app}:${i}`);
    assert.equal(await target.command('EXISTS', '{app}:late'), 0);
    if (leavesWork) setTimeout(() => redis.incr('{app}:late').catch(() => {}), 40);
  };
  try {
    await sextet.explore(target, run, { timeoutMs: 60_000, ...options });
    return [];
  } catch (error) {
    // `lost-write` has no case at a read.
    if (!error.failures?.length && !/There is no case|applies to none/.test(error.message)) throw error;
    return error.failures.map((each) => `${each.case} ${each.error.name}`);
  } finally {
    redis.disconnect();
    await target.close();
  }
}

export async function alone(checks, _, { cases = DEFAULT_PROGRAMS, seed }) {
  checks.heading('Each case alone');
  process.removeAllListeners('warning'); // every search would name the late write
  for (let index = 0; index < Number(cases); index++) {
    const program = programOf(seed, index);
    const { faults, steps, leavesWork } = program;
    await checks.check(
      `${steps.join(', ')}${leavesWork ? ', late write' : ''} under ${faults.join(', ')}`,
      async () => {
        const inSearch = (await search(program, { faults })).sort().join(', ');
        const commands = steps.length + steps.filter((step) => step === 'evalsha').length;
        const separate = [];
        for (const fault of faults)
          for (let at = fault === 'restart' ? 0 : 1; at <= commands; at++)
            separate.push(...(await search(program, { only: `${fault}@${at}` })));
        expectSame(inSearch, separate.sort().join(', '), 'the search (found) differs from its cases alone (expected)');
        return inSearch || 'all pass';
      },
    );
  }
}
