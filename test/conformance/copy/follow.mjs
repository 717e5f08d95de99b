/**
 * `sextet copy --follow` between two clusters under INCR and RPUSH writers. Each round causes one random fault on one
 * side, stops the writers, and waits until ordinary read commands find the same data on both sides.
 *
 *   --rounds N   Default: 100        --seed N        --source KIND, --target KIND   Default: real
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { moveSlot } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { differences, readAll } from './data.mjs';
import { ask, startCli, startDeployment } from './deployments.mjs';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    source: { type: 'string', default: 'real' },
    target: { type: 'string', default: 'real' },
  },
});

const random = seeded(Number(options.seed));
const pick = (list) => list[Math.floor(random() * list.length)];
const cwd = mkdtempSync(join(tmpdir(), 'sextet-follow-'));
const shape = { primaries: 3, replicas: 1 };
const [source, target] = await Promise.all(
  [options.source, options.target].map((kind) => startDeployment({ kind }, shape)),
);
const KEYS = Array.from({ length: 12 }, (_, i) => `{${i}}`);
const startFollower = () => startCli(['copy', source.address, target.address, '--follow'], { cwd });
let follower = startFollower();
process.once('exit', () => follower.child.kill('SIGKILL'));

/** A copy that loses a node while it makes its plan exits, so no fault may come before its first key. */
async function awaitFirstKey() {
  const [from, to] = [source, target].map((side) => side.connect().on('error', () => {}));
  const starts = String(await from.incr('starts'));
  await until(async () => (await to.get('starts')) === starts, { timeoutMs: 60_000 });
  for (const client of [from, to]) client.disconnect();
}

async function withRole(side, role) {
  const roles = await Promise.all(side.servers.map((server) => ask(server, 'ROLE')));
  return side.servers.filter((_, i) => roles[i][0] === role);
}

/** Waits until every replica is in sync and all nodes agree on the slots. */
function settle(side) {
  return until(async () => {
    const infos = await Promise.all(side.servers.map((server) => ask(server, 'INFO', 'replication')));
    const maps = await Promise.all(
      side.servers.map(async (server) => JSON.stringify(await ask(server, 'CLUSTER', 'SLOTS'))),
    );
    const states = await Promise.all(side.servers.map((server) => ask(server, 'CLUSTER', 'INFO')));
    const tables = await Promise.all(side.servers.map((server) => ask(server, 'CLUSTER', 'NODES')));
    if (tables.some((table) => table.match(/slave/g)?.length !== shape.primaries)) return false;
    const inSync = infos.filter((info) => info.includes('master_link_status:up')).length;
    return (
      inSync === shape.primaries && new Set(maps).size === 1 && states.every((state) => state.includes('state:ok'))
    );
  });
}

/** A manual failover gives up after five seconds, for example if the voters have recently voted for the same shard. */
async function promote(replica, ...how) {
  const isPrimary = async () => (await ask(replica, 'ROLE'))[0] === 'master';
  const attempt = async () => {
    await ask(replica, 'CLUSTER', 'FAILOVER', ...how).catch(() => {}); // refused if an election has just been won
    return until(isPrimary, { timeoutMs: 6000 }).catch(() => false);
  };
  await until(attempt, { timeoutMs: 180_000 });
}

const FAULTS = {
  'kill -9 of the copy': async () => {
    follower.child.kill('SIGKILL');
    await follower.ended;
    follower = startFollower();
    await awaitFirstKey();
  },
  'cut links': async (side) => {
    for (const server of await withRole(side, 'master'))
      for (const type of ['replica', 'normal']) await ask(server, 'CLIENT', 'KILL', 'TYPE', type);
  },
  failover: async (side) => promote(pick(await withRole(side, 'slave'))),
  'crash of a primary': async (side) => {
    const replica = pick(await withRole(side, 'slave'));
    const [, , port] = await ask(replica, 'ROLE');
    const i = side.servers.findIndex((server) => server.port === port);
    const crashed = side.servers[i];
    // The replica falls behind first, so that the failover loses writes that the primary has acknowledged.
    replica.process.kill('SIGSTOP');
    await ask(crashed, 'CLIENT', 'KILL', 'TYPE', 'replica');
    await sleep(300);
    crashed.process.kill('SIGKILL');
    await until(() => crashed.hasExited());
    replica.process.kill('SIGCONT');
    await promote(replica, 'FORCE');
    side.servers[i] = await startServer({ ...side.options, port, dir: crashed.dir });
    replaced.push(crashed);
  },
  reshard: async (side) => {
    const primaries = await withRole(side, 'master');
    for (const key of [pick(KEYS), pick(KEYS), pick(KEYS)]) {
      const slot = await ask(primaries[0], 'CLUSTER', 'KEYSLOT', key);
      const [, , [, port]] = (await ask(primaries[0], 'CLUSTER', 'SLOTS')).find(
        ([first, last]) => first <= slot && slot <= last,
      );
      const [to, other] = primaries.filter((server) => server.port !== port).sort(() => random() - 0.5);
      await moveSlot(
        slot,
        primaries.find((server) => server.port === port),
        to,
        [other],
      );
      await settle(side);
    }
  },
};
const replaced = [];

/** Errors are expected during a fault. Whatever the source ends up with, the target must have the same. */
async function write(client, state) {
  for (let n = 0; state.isWriting; n++) {
    const key = KEYS[n % KEYS.length];
    const element = `${state.round}.${n} `.padEnd(30, String(Math.sin(n)));
    const commands = [
      client.incr(`${key}count`),
      client.rpush(`${key}list`, element),
      client.ltrim(`${key}list`, -600, -1),
    ];
    commands.push(n % 5 === 0 ? client.del(`${key}short`) : client.rpush(`${key}short`, n));
    await Promise.race([Promise.allSettled(commands), sleep(1000, null, { ref: false })]);
    await sleep(1);
  }
}

async function readSide(side) {
  const client = side.connect().on('error', () => {});
  return readAll(client).finally(() => client.disconnect());
}

/**
 * A target that has lost a deletion has a key whose writer the follower cannot know. The follower keeps such keys and
 * reports their number (docs/operate/COPY.md). This deletes them as the user would, but only if that number is right.
 */
async function deleteReportedKeys(output, inSource, inTarget) {
  const reported = [...output.matchAll(/(\d+) keys? of the target may have been deleted/g)].at(-1)?.[1];
  const kept = Object.keys(inTarget).filter((key) => !(key in inSource));
  if (kept.length !== Number(reported)) return;
  const client = target.connect().on('error', () => {});
  await Promise.all(kept.map((key) => client.del(key))).finally(() => client.disconnect());
}

await Promise.all([source, target].map(settle));
await awaitFirstKey();
let [passed, failed] = [0, 0];
for (let round = 1; round <= Number(options.rounds) && failed === 0; round++) {
  const [name, fault] = pick(Object.entries(FAULTS));
  const side = pick([source, target]);
  const state = { round, isWriting: true };
  const printed = follower.output.length;
  const client = source.connect().on('error', () => {});
  const writing = write(client, state);
  await sleep(200 + random() * 300);
  await fault(side);
  await sleep(random() * 300);
  state.isWriting = false;
  await writing;
  client.disconnect();
  await settle(side);
  let different = [];
  // The follower may still be writing, so a key can change its type or vanish between two commands of a read.
  const isEqual = async () => {
    if (follower.child.exitCode !== null) throw new Error('The follower has exited.');
    try {
      const sides = [await readSide(source), await readSide(target)];
      different = differences(...sides);
      if (name === 'crash of a primary' && side === target)
        await deleteReportedKeys(follower.output.slice(printed), ...sides);
    } catch (error) {
      console.log(`       round ${round}: reading again after: ${error.message}`);
      return false;
    }
    return different.length === 0;
  };
  const isOk = await until(isEqual, { timeoutMs: 60_000, intervalMs: 200 }).catch((error) =>
    console.log(error.message),
  );
  console.log(`${isOk ? 'ok    ' : 'FAILED'} round ${round}: ${name} (${side === source ? 'source' : 'target'})`);
  if (isOk) passed++;
  else console.log(`${++failed}: these differ: ${different}\n${follower.output.slice(-2000)}`);
}
follower.child.kill('SIGKILL');
await Promise.all([follower.ended, source.stop(), target.stop(), ...replaced.map((server) => server.stop())]);
rmSync(cwd, { recursive: true, force: true });
printSummary(passed, failed);
