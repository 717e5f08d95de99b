/**
 * Checks that three Redis nodes and three sextet nodes form one cluster with CLUSTER MEET.
 *
 *   real 0 ──MEET──▶ ours 3 ──MEET──▶ real 1 ──MEET──▶ ours 4        each kind sends MEET to the other,
 *   ours 5 ──MEET──▶ real 2           real 2 ──MEET──▶ ours 3        and gossip does the rest
 *
 * Then one node of each kind is killed and restarted. The others must detect the failure and the recovery.
 */
import { expect, expectSame } from '../../support/checks.mjs';
import { startNodes } from '../../support/cluster.mjs';
import { until } from '../../support/until.mjs';
import { manageOk, addressOf, DataSet, untilAgreed } from './managed.mjs';
import { keysOf, readByCli, writeByCli } from './keys.mjs';
import { checkPubSub, checkShardUnsubscribe } from './listeners.mjs';
import { cli, clusterInfo, clusterNodes, clusterSlots, withTempDir, untilOk } from './nodes.mjs';

const NODE_TIMEOUT_MS = 2_000;
const AGREE_LIMIT_MS = 30_000;
const FAIL_LIMIT_MS = 30_000;
const SLOTS = 16_384;
const KEYS = 200;

// biome-ignore format: who meets whom
const MEETS = [[0, 3], [3, 1], [1, 4], [5, 2], [2, 3]];

export async function checkMixed(checks, kind) {
  checks.heading(`a mixed cluster of three redis-server nodes and three ${kind} nodes`);
  await withTempDir(async (folder) => {
    const members = [...Array(3).fill({ kind: 'real' }), ...Array(3).fill({ kind })];
    const nodes = await startNodes(members, { dir: folder, nodeTimeoutMs: NODE_TIMEOUT_MS });
    try {
      await form(checks, nodes);
      await serveKeys(checks, nodes);
      await checkPubSub(checks, nodes);
      await loseAndRegain(checks, nodes, nodes[4]);
      await loseAndRegain(checks, nodes, nodes[1]);
      await moveBetweenKinds(checks, nodes);
      await moveKeysBetweenKinds(checks, nodes);
    } finally {
      await Promise.all(nodes.map((node) => node.server.stop()));
    }
  });
}

async function form(checks, nodes) {
  await checks.check('MEET replies OK in both directions', async () => {
    for (const [from, to] of MEETS)
      expectSame(await cli(nodes[from].port, 'cluster', 'meet', '127.0.0.1', nodes[to].port), 'OK', `at ${from}`);
  });
  await checks.check('all six nodes are connected to each other', () => untilAllLinked(nodes));
  await checks.check('each node gets a sixth of the slots', async () => {
    for (const [i, { port }] of nodes.entries()) {
      const [first, end] = [i, i + 1].map((n) => Math.floor((n * SLOTS) / nodes.length));
      expectSame(await cli(port, 'cluster', 'addslotsrange', first, end - 1), 'OK', `at ${port}`);
    }
  });
  await checks.check('all six nodes report cluster_state:ok', () => untilOk(nodes, AGREE_LIMIT_MS));
  await checks.check('all six agree on CLUSTER SLOTS', () => untilAgreed(nodes));
  await checks.check('the config epochs of all six differ, and all six agree on them', () => untilEpochsAgree(nodes));
}

function untilAllLinked(nodes) {
  return until(
    async () => {
      const views = await Promise.all(nodes.map(({ port }) => clusterNodes(port)));
      return views.every((rows) => rows.length === nodes.length && rows.every(({ link }) => link === 'connected'));
    },
    { timeoutMs: AGREE_LIMIT_MS, describe: () => cli(nodes[0].port, 'cluster', 'nodes') },
  );
}

async function untilEpochsAgree(nodes) {
  let views = [];
  const epochsOf = (rows) => rows.map(({ id, epoch }) => `${id} ${epoch}`).sort();
  await until(
    async () => {
      views = await Promise.all(nodes.map(async ({ port }) => epochsOf(await clusterNodes(port))));
      const epochs = new Set(views[0].map((line) => line.split(' ')[1]));
      return epochs.size === nodes.length && views.every((view) => view.join() === views[0].join());
    },
    { timeoutMs: AGREE_LIMIT_MS, describe: () => views.map((view) => view.join(' ')).join('\n') },
  );
}

async function serveKeys(checks, nodes) {
  const keys = keysOf('mixed', KEYS);
  await checks.check(`${KEYS} keys are written through redis-cli -c`, () => writeByCli(nodes[0].port, keys));
  for (const { port, name } of nodes)
    await checks.check(`the keys are read through redis-cli -c, starting at ${name}`, () => readByCli(port, keys));
}

/** Kills a node, waits until nodes of both kinds flag it as FAIL, and restarts it. */
async function loseAndRegain(checks, nodes, victim) {
  const others = nodes.filter((node) => node !== victim);
  await victim.kill();
  for (const kindOfWitness of new Set(others.map(({ kind }) => kind))) {
    const witnesses = others.filter(({ kind }) => kind === kindOfWitness);
    await checks.check(`${kindOfWitness} nodes see ${victim.name} fail when it is killed`, () =>
      until(
        async () => {
          const views = await Promise.all(witnesses.map(({ port }) => clusterNodes(port)));
          return views.every((rows) => rows.find(({ id }) => id === victim.id)?.flags.includes('fail'));
        },
        { timeoutMs: FAIL_LIMIT_MS, describe: () => cli(witnesses[0].port, 'cluster', 'nodes') },
      ),
    );
  }
  await checks.check('cluster_state is fail on every node while its slots are not served', () =>
    until(
      async () => {
        const states = await Promise.all(others.map(async ({ port }) => (await clusterInfo(port)).cluster_state));
        return states.every((state) => state === 'fail');
      },
      { timeoutMs: FAIL_LIMIT_MS },
    ),
  );
  await checks.check('a node logs that the quorum for FAIL was reached', () => {
    const line = new RegExp(`${victim.id} .* \\(quorum reached\\)`);
    expect(
      others.some((node) => line.test(node.server.log())),
      'no node logged it',
    );
    const announced = new RegExp(`(about|announces that) ${victim.id}`);
    const heard = others.filter((node) => announced.test(node.server.log())).map(({ kind }) => kind);
    return `told by a FAIL message: ${heard.join(' ')}`;
  });
  const id = victim.id;
  await victim.start();
  await checks.check(`${victim.name} restarts with the same ID, and the cluster recovers`, async () => {
    expectSame(victim.id, id, 'the node ID');
    await untilOk(nodes, FAIL_LIMIT_MS);
    await untilAgreed(nodes);
  });
}

/** Moves an empty slot between the two kinds and back, with the commands that redis-cli's reshard uses. */
async function moveBetweenKinds(checks, nodes) {
  const slot = '3'; // owned by the first Redis node
  const channel = 'c27898'; // hashes to that slot
  for (const [from, to] of [
    [nodes[0], nodes[5]],
    [nodes[5], nodes[0]],
  ]) {
    await checks.check(`slot ${slot} moves from ${from.name} to ${to.name}, and all agree`, async () => {
      for (const key of ['mixed', 'key'])
        expect((await cli(from.port, 'cluster', 'keyslot', key)) !== slot, `${key} is in slot ${slot}`);
      await giveSlot(slot, from, to);
      await untilAgreed(nodes);
      const owner = (await clusterSlots(nodes[1].port)).find((line) => covers(line, Number(slot)));
      expect(owner.includes(to.id), owner);
    });
    await checkShardUnsubscribe(checks, to, from, channel, () => giveSlot(slot, to, from));
    await untilAgreed(nodes);
    await giveSlot(slot, from, to);
  }
}

async function giveSlot(slot, from, to) {
  await clusterCommand(to, 'setslot', slot, 'importing', from.id);
  await clusterCommand(from, 'setslot', slot, 'migrating', to.id);
  await clusterCommand(to, 'setslot', slot, 'node', to.id);
  await clusterCommand(from, 'setslot', slot, 'node', to.id);
}

/** Migrates keys of all types between the two kinds and back, so each restores the other's DUMP payloads. */
async function moveKeysBetweenKinds(checks, nodes) {
  const stock = new DataSet('mixed');
  const [real, ours] = [nodes[0], nodes[5]];
  await checks.check('keys of all types are written to both kinds', () => stock.fill(ours.port));
  for (const [from, to] of [
    [real, ours],
    [ours, real],
  ])
    await checks.check(`reshard moves 600 slots and their keys from ${from.name} to ${to.name}`, async () => {
      const before = Number(await cli(to.port, 'dbsize'));
      const words = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', '600', '--cluster-yes'];
      await manageOk(['reshard', addressOf(to), ...words]);
      await untilAgreed(nodes);
      await stock.expectWhole(from.port, to.port);
      const keys = Number(await cli(to.port, 'dbsize')) - before;
      expect(keys > 0, 'no key moved');
      return `${keys} keys`;
    });
}

function covers(line, slot) {
  const [from, to] = line.split(' ')[0].split('-').map(Number);
  return from <= slot && slot <= to;
}

async function clusterCommand({ port }, ...words) {
  expectSame(await cli(port, 'cluster', ...words), 'OK', words.join(' '));
}
