/**
 * Reshards under load: `node test/conformance/cluster/under-load.mjs [--slots 2000] [--writers 4] [--kills]`.
 *
 *   4 writers (ioredis cluster clients)   ──▶  A B C       redis-cli moves 2,000 slots from A to B and back
 *   each increments its own keys               │ │ │       no write may be lost, and no writer may see an error
 *                                              a b c       replicas; --kills kills a primary every 5 s
 *
 * Each writer owns its keys (writers.mjs), so it can verify that they hold the last acknowledged value or a later one.
 * With `--kills`, only writes confirmed by WAIT count, because a failover can lose the others. A killed primary
 * restarts empty after its replica has taken over, and the next kill waits until it is in sync. `--server real` runs
 * against Redis. `--seed` picks the first victim. Each writer counts as a case.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { startCluster } from '../../support/cluster.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { wholeNumber } from '../../support/slice.mjs';
import { manageInteractively, expectClean, manage, manageOk, addressOf, slotCounts } from './managed.mjs';
import { cli, withTempDir, untilOk } from './nodes.mjs';
import { Counter, WaitingWriter } from './writers.mjs';

const { values: options } = parseArgs({
  options: {
    slots: { type: 'string', default: '2000' },
    writers: { type: 'string', default: '4' },
    keys: { type: 'string', default: '2000' },
    seed: { type: 'string', default: '1' },
    server: { type: 'string', default: 'ours' },
    kills: { type: 'boolean', default: false },
    timeout: { type: 'string', default: '2000' },
  },
});

const OK_LIMIT_MS = 60_000;
const KILL_EVERY_MS = 5_000;
/** A whole pass of SETs would overwrite the lost writes. Also, each WAIT times out on a primary without a replica. */
const WRITES_AFTER_KILLS = 10;
/** Answers yes to every prompt of `--cluster fix`. */
const FIX = Array(4).fill(["(type 'yes' to accept): ", 'yes']);
/** A failover takes the node timeout plus a second or two, and longer on a busy machine. */
const DEAD_LIMIT_MS = 30_000;

/** The slots that `moveOn` has begun to move. */
const movedSlots = new Set();

/** Moves the slots with redis-cli and returns the duration in seconds. */
async function moveAll(from, to) {
  const begunAt = performance.now();
  const words = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', options.slots];
  await manageOk(['reshard', addressOf(to), ...words, '--cluster-yes']);
  return (performance.now() - begunAt) / 1000;
}

/** Moves slots between the current primaries while nodes are killed. An interrupted reshard is fixed and resumed. */
async function moveOn(nodes) {
  const begunAt = performance.now();
  for (let moved = 0; moved < Number(options.slots); ) {
    const witness = await anyUp(nodes);
    const counts = [...(await slotCounts(witness))].filter(([, count]) => count > 0).sort((x, y) => y[1] - x[1]);
    const words = ['--cluster-from', counts[0][0], '--cluster-to', counts.at(-1)[0]];
    const slots = String(Number(options.slots) - moved);
    const { code, all } = await manage([
      'reshard',
      addressOf(witness),
      ...words,
      '--cluster-slots',
      slots,
      '--cluster-yes',
    ]);
    const begun = all.match(/(?<=^Moving slot )\d+(?= from)/gm) ?? [];
    for (const slot of begun) movedSlots.add(slot);
    moved += Math.max(0, begun.length - (code === 0 ? 0 : 1));
    if (code === 0) continue;
    await until(async () => (await rolesOf(nodes)).areInSync, { timeoutMs: OK_LIMIT_MS }); // the victim is back
    await manageInteractively(['fix', addressOf(await anyUp(nodes))], FIX);
  }
  return (performance.now() - begunAt) / 1000;
}

function anyUp(nodes) {
  return until(async () => {
    for (const node of nodes) if ((await cli(node.port, 'ping')) === 'PONG') return node;
    return null;
  });
}

/**
 * Every few seconds, kills a primary whose replica is in sync, and restarts it after the failover. A primary that dies
 * with a slot that its replica has not learned about yet returns as a primary with that slot, as in Redis.
 */
async function killPrimaries(nodes, goesOn) {
  let kills = 0;
  while (goesOn()) {
    await sleep(KILL_EVERY_MS);
    await adopt(nodes);
    const { pairs } = await rolesOf(nodes);
    if (pairs.length === 0) continue;
    const [victim, successor] = pairs[(wholeNumber(options.seed) + kills++) % pairs.length];
    const story = () => diagnostics(nodes, `${victim.name} was killed`, successor);
    await victim.kill();
    await until(async () => ((await slotCounts(successor)).get(successor.id) ?? 0) > 0, {
      timeoutMs: DEAD_LIMIT_MS,
      describe: story,
    });
    await victim.start();
    await cli(victim.port, 'config', 'set', 'repl-diskless-sync-delay', '0');
    await until(async () => (await rolesOf(nodes)).areInSync, { timeoutMs: DEAD_LIMIT_MS, describe: story });
  }
  return kills;
}

/**
 * Classifies the nodes: primaries with a synced replica (`pairs`), without one (`alone`), and without slots (`idle`).
 */
async function rolesOf(nodes) {
  const infos = await Promise.all(nodes.map(({ port }) => cli(port, 'info', 'replication')));
  const counts = await slotCounts(nodes[infos.findIndex((info) => info.includes('role:'))]);
  const replicas = nodes.filter((_, i) => infos[i].includes('role:slave'));
  const inSync = nodes.filter((_, i) => infos[i].includes('master_link_status:up'));
  const replicaOf = ({ port }) => inSync.find((node) => infos[nodes.indexOf(node)].includes(`master_port:${port}\r`));
  const primaries = nodes.filter((node) => !replicas.includes(node));
  const serving = primaries.filter(({ id }) => (counts.get(id) ?? 0) > 0);
  return {
    pairs: serving.map((node) => [node, replicaOf(node)]).filter(([, successor]) => successor !== undefined),
    areInSync: infos.every((info) => info.includes('role:')) && inSync.length === replicas.length,
    alone: serving.filter((node) => replicaOf(node) === undefined),
    idle: primaries.filter((node) => !serving.includes(node)),
  };
}

/** Makes each primary without slots a replica of a primary that has no replica, as an operator would. */
async function adopt(nodes) {
  const { alone, idle } = await rolesOf(nodes);
  for (const [i, node] of idle.entries()) if (alone[i]) await cli(node.port, 'cluster', 'replicate', alone[i].id);
}

/** Collects diagnostics for a timeout: CLUSTER NODES and the end of each log. */
async function diagnostics(nodes, what, witness) {
  const logs = nodes.map((node) => `${node.name} ${node.id}\n${node.server.logTail()}`);
  return [what, await cli(witness.port, 'cluster', 'nodes'), ...logs].join('\n');
}

function percentile(values, share) {
  const sorted = values.sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))];
}

/** Waits until each writer has made `count` more writes. */
function untilEachHasWritten(writers, count) {
  const targets = writers.map(({ writes }) => writes + count);
  const describe = () => writers.map(({ writes }, i) => `writer ${i} has ${writes} of ${targets[i]} writes`).join(', ');
  return until(() => writers.every(({ writes }, i) => writes >= targets[i]), { describe });
}

/**
 * Returns a writer's lost writes, except in slots that moved during the kills. MIGRATE does not wait for replicas, so
 * Redis too loses a confirmed key if its new primary dies right after the move.
 */
async function lostBy(writer, { port }) {
  const lost = [];
  for (const line of await writer.lost()) {
    if (movedSlots.has(await cli(port, 'cluster', 'keyslot', line.split(': ')[0]))) console.log(`  allowed: ${line}`);
    else lost.push(line);
  }
  return lost;
}

async function runUnderLoad(nodes) {
  const [a, b] = nodes;
  const ports = nodes.map(({ port }) => port);
  const writers = Array.from({ length: Number(options.writers) }, (_, i) =>
    options.kills ? new WaitingWriter(i, ports) : new Counter(i, ports),
  );
  const running = writers.map((writer) => writer.run(Number(options.keys)));
  await untilEachHasWritten(writers, Number(options.keys));
  let isMoving = true;
  const killing = options.kills ? killPrimaries(nodes, () => isMoving) : Promise.resolve(0);
  const move = (from, to) => (options.kills ? moveOn(nodes) : moveAll(from, to));
  const seconds = [await move(a, b), await move(b, a)];
  isMoving = false;
  const kills = await killing;
  await untilEachHasWritten(writers, options.kills ? WRITES_AFTER_KILLS : Number(options.keys));
  for (const writer of writers) writer.isRunning = false;
  await Promise.all(running);
  await untilOk(nodes, OK_LIMIT_MS);
  if (!options.kills) await expectClean(nodes);
  const lostByWriter = await Promise.all(writers.map((writer) => lostBy(writer, a)));
  const lost = lostByWriter.flat();
  const errors = writers.flatMap((writer) => writer.errors);
  for (const line of [...lost, ...errors].slice(0, 20)) console.log(`  ${line}`);
  const latencies = writers.flatMap((writer) => writer.latencies);
  const writes = writers.reduce((sum, writer) => sum + writer.writes, 0);
  const [median, p99, most] = [0.5, 0.99, 1].map((share) => percentile(latencies, share).toFixed(1));
  console.log(
    `${options.slots} slots there and back: ${seconds.map((s) => s.toFixed(1)).join(' s and ')} s, ${kills} kills`,
  );
  console.log(`${writes} writes, median ${median} ms, p99 ${p99} ms, longest ${most} ms`);
  console.log(`lost ${lost.length}, errors ${errors.length}`);
  for (const writer of writers) writer.end();
  const failed = writers.filter((writer, i) => writer.errors.length + lostByWriter[i].length > 0).length;
  return { passed: writers.length - failed, failed };
}

try {
  await withTempDir(async (folder) => {
    const [replicas, nodeTimeoutMs] = [options.kills ? 1 : 0, Number(options.timeout)];
    const { nodes } = await startCluster({ replicas, kind: options.server, dir: folder, nodeTimeoutMs });
    try {
      const { passed, failed } = await runUnderLoad(nodes);
      printSummary(passed, failed);
    } finally {
      await Promise.all(nodes.map((node) => node.server.stop()));
    }
  });
} finally {
  await stopAll();
}
