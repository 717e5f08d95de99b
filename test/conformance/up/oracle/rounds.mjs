/**
 * A round of the comparison with Redis is: commands with writes after each, a stop, and `up`.
 * Only sextet also gets starts that do not finish, because they must make no difference.
 */
import { join } from 'node:path';
import { expect } from '../../../support/checks.mjs';
import { randomProgress, STARTS } from '../starts.mjs';
import { COMMANDS, flushAll } from './commands.mjs';
import { Pair } from './pair.mjs';
import { Redis, Sextet } from './sides.mjs';
import { AOF_STOPS, CLUSTER_STOPS, STOPS } from './stops.mjs';

/** Only an action may change a role: node IDs would decide a replica migration, and the machine's load a failover. */
const FIXED_ROLES = { 'cluster-migration-barrier': 99, 'cluster-node-timeout': 40_000 };
const cluster = (appendonly) => ({ isCluster: true, size: 6, config: { appendonly, ...FIXED_ROLES } });
const replicated = (appendonly) => ({ isCluster: false, size: 2, config: { appendonly } });

export const ORACLE_SHAPES = {
  cluster: cluster('yes'),
  'cluster-rdb': cluster('no'),
  replicated: replicated('yes'),
  'replicated-rdb': replicated('no'),
};

/** Returns `count` names. Every name comes once before any is repeated. */
function draw(table, count, random) {
  const left = [];
  return Array.from({ length: count }).flatMap(() => {
    if (left.length === 0) left.push(...Object.keys(table));
    return left.splice(Math.floor(random() * left.length), 1);
  });
}

/** Spreads all commands over the rounds. With enough rounds, each is directly followed by a stop. */
function randomActions(commands, stops, rounds, random) {
  const perRound = Math.ceil(Object.keys(commands).length / rounds);
  const drawn = draw(commands, perRound * rounds, random);
  const starts = draw(STARTS, rounds, random);
  const someStart = () => starts.splice(0, random() < 0.5 ? 1 : 0);
  return draw(stops, rounds, random).flatMap((stop) => [...drawn.splice(0, perRound), stop, ...someStart()]);
}

export async function compareWithRedis(deployment, shape, random, { rounds, actions }) {
  const commands = { ...(shape.isCluster ? COMMANDS : { write() {} }), flushall: flushAll };
  const stops = {
    ...STOPS,
    ...(shape.config.appendonly === 'yes' && AOF_STOPS),
    ...(shape.isCluster && CLUSTER_STOPS),
  };
  const all = { ...commands, ...stops, ...STARTS };
  const names = actions?.split(',') ?? randomActions(commands, stops, Number(rounds), random);
  for (const name of names) expect(name in all, `${name} is not one of ${Object.keys(all)}`);
  const isDown = (name) => name in stops || name in STARTS;
  const isOrdered = isDown(names.at(-1)) && names.every((name, i) => !(name in STARTS) || isDown(names[i - 1]));
  expect(isOrdered, `The end and each unfinished start must follow one of ${Object.keys(stops)}`);

  const redis = new Redis(join(deployment.dir, '../redis'), shape);
  const pair = new Pair(new Sextet(deployment, shape), redis, random, deployment.log);
  try {
    await pair.create(shape.size);
    for (const [i, name] of names.entries()) {
      pair.log(`--- ${name}`);
      if (name in STARTS) await STARTS[name](deployment, randomProgress(deployment, pair.pick.bind(pair)));
      else await all[name](pair);
      if (names[i + 1] in STARTS) continue;
      if (isDown(name)) await pair.up();
      await pair.write();
    }
  } finally {
    await pair.both((side) => side.destroy());
  }
}
