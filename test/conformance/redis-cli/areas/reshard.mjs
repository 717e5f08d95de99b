/**
 * Checks the subcommands of `redis-cli --cluster`: reshard, rebalance, add-node, del-node and others.
 *
 *   A B C ──reshard──▶ ──add D──▶ rebalance ──add E, a replica──▶ del E, add F ──▶ drain D ──▶ del D F
 *
 * After each step all keys are read back, and `--cluster check` must pass.
 */
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../../support/checks.mjs';
import { until } from '../../../support/until.mjs';
import {
  manageInteractively,
  countKeys,
  expectClean,
  manage,
  manageOk,
  addressOf,
  slotCounts,
  DataSet,
  untilAgreed,
} from '../../cluster/managed.mjs';
import { cli, clusterNodes, redisCli, runCli, untilOk } from '../../cluster/nodes.mjs';
import { formPrimaries, hasNoOpenSlot } from '../cluster.mjs';
import { queryDump } from '../dump.mjs';

const NODE_TIMEOUT_MS = 5_000;
const OK_LIMIT_MS = 20_000;
const PREFIX = 'm';

export const RESHARD = {
  name: 'reshard',
  about: '--cluster reshard, rebalance, add-node, del-node, set-timeout and backup',
  nodeCount: 6,
  nodeTimeoutMs: NODE_TIMEOUT_MS,
  setUp: (nodes) => formPrimaries(nodes.slice(0, 3)),
  isIntact: hasNoOpenSlot,
  async suite(checks, nodes, { dir }) {
    const dataSet = new DataSet(PREFIX);
    const filled = await checks.check('three primaries store keys of all types', () => dataSet.fill(nodes[0].port));
    const sim = { folder: dir, trio: nodes.slice(0, 3), fourth: nodes[3], spare: nodes.slice(4), dataSet };
    const after = (needed) => ({ ...sim, check: (name, run, more = needed) => checks.check(name, run, more) });
    await reshard(after(filled));
    await theRest(after(filled));
    await withPassword(after(filled));
    const grown = await grow(after(filled));
    await shrink(after(grown), await withReplica(after(grown)));
  },
};

// ── reshard ─────────────────────────────────────────────────────────────────

async function reshard({ check, trio, dataSet }) {
  const [a, b, c] = trio;
  const gives = async (words, dialogue, from, to, slots) => {
    const counts = await slotCounts(a);
    const { code, all, unasked } = await manageInteractively(['reshard', ...words], dialogue);
    expectSame([code, unasked], [0, 0], `exit code and unused answers\n${all.slice(-400)}`);
    await expectClean(trio);
    const now = await slotCounts(a);
    expectSame(now.get(to.id), counts.get(to.id) + slots, `slots of the target\n${all.slice(-400)}`);
    if (from !== null) expectSame(now.get(from.id), counts.get(from.id) - slots, 'slots of the source');
    await dataSet.expectWhole(a.port, c.port);
  };
  await check('an interactive reshard moves 300 slots from one node', () =>
    gives([addressOf(a)], answers(300, b, [a.id, 'done'], 'yes'), a, b, 300),
  );
  await check('an interactive reshard with "all" moves 120 slots from the other nodes', () =>
    gives([addressOf(b)], answers(120, c, ['all'], 'yes'), null, c, 120),
  );
  await check('a reshard with options moves 200 slots back', () => {
    const options = ['--cluster-from', b.id, '--cluster-to', a.id, '--cluster-slots', '200', '--cluster-yes'];
    return gives([addressOf(c), ...options], [], b, a, 200);
  });
  await check('reshard from all, one key at a time', () => {
    const options = ['--cluster-from', 'all', '--cluster-to', b.id, '--cluster-slots', '50', '--cluster-yes'];
    return gives([addressOf(a), ...options, '--cluster-pipeline', '1', '--cluster-timeout', '5000'], [], null, b, 50);
  });
  await check('no slot or key was lost or duplicated', async () => {
    const sum = (counts) => [...counts.values()].reduce((total, count) => total + count, 0);
    expectSame(sum(await slotCounts(b)), 16_384, 'slots');
    expectSame(await countKeys(trio), dataSet.size, 'keys');
  });
  await check('declining the reshard plan changes nothing', async () => {
    const counts = await slotCounts(a);
    const { all } = await manageInteractively(['reshard', addressOf(a)], answers(10, b, [a.id, 'done'], 'no'));
    expectMatch(all, /Resharding plan:/, 'the plan');
    expectSame([...(await slotCounts(a))].sort(), [...counts].sort(), 'slots');
  });
}

function answers(slots, to, sources, isFine) {
  return [
    ['How many slots do you want to move (from 1 to 16384)? ', slots],
    ['What is the receiving node ID? ', to.id],
    ...sources.map((source, i) => [`Source node #${i + 1}: `, source]),
    ['Do you want to proceed with the proposed reshard plan (yes/no)? ', isFine],
  ];
}

// ── add-node, rebalance ─────────────────────────────────────────────────────

async function grow({ check, trio, fourth, dataSet }) {
  const four = [...trio, fourth];
  const added = await check('add-node adds a fourth primary without slots', async () => {
    const all = await manageOk(['add-node', addressOf(fourth), addressOf(trio[0])]);
    expectMatch(all, /\[OK\] New node added correctly\./, 'the output');
    await untilOk(four, OK_LIMIT_MS);
    expectSame((await slotCounts(trio[0])).get(fourth.id), 0, 'slots of the new node');
  });
  const afterAdding = (name, run) => check(name, run, added);
  await afterAdding('rebalance leaves a node without slots alone', async () => {
    await manageOk(['rebalance', addressOf(trio[0])]);
    await expectClean(four);
    expectSame((await slotCounts(trio[0])).get(fourth.id), 0, 'slots of the new node');
  });
  await afterAdding('rebalance --cluster-simulate moves nothing', async () => {
    const before = await slotCounts(trio[0]);
    await manageOk(['rebalance', addressOf(trio[0]), '--cluster-use-empty-masters', '--cluster-simulate']);
    expectSame([...(await slotCounts(trio[0]))].sort(), [...before].sort(), 'slots');
  });
  const grown = await afterAdding(
    'rebalance --cluster-use-empty-masters assigns slots to the new node by its weight',
    async () => {
      const weight = ['--cluster-weight', `${fourth.id}=0.1`];
      const all = await manageOk(['rebalance', addressOf(trio[1]), '--cluster-use-empty-masters', ...weight]);
      await expectClean(four);
      const counts = await slotCounts(trio[0]);
      expect(
        Math.abs(counts.get(fourth.id) - 16_384 / 31) <= 4,
        `expected about 528 slots on the new node, found ${[...counts.values()]}\n${all}`,
      );
      await dataSet.expectWhole(fourth.port, trio[2].port);
    },
  );
  await afterAdding('rebalance gives more slots to a node with a higher weight', async () => {
    const weights = ['--cluster-weight', `${trio[0].id}=1.1`, `${fourth.id}=0.1`, '--cluster-threshold', '1'];
    await manageOk(['rebalance', addressOf(trio[1]), ...weights]);
    await expectClean(four);
    const counts = await slotCounts(trio[1]);
    const share = counts.get(trio[0].id) / counts.get(trio[1].id);
    expect(share > 1.08 && share < 1.12, `expected a ratio of about 1.1, found ${[...counts.values()]}`);
    await dataSet.expectWhole(trio[1].port);
  });
  return grown;
}

async function withReplica({ check, trio, fourth, spare: [fifth, sixth], dataSet }) {
  const five = [...trio, fourth, fifth];
  const added = await check('add-node --cluster-slave --cluster-master-id adds a replica of that primary', async () => {
    const options = ['--cluster-slave', '--cluster-master-id', trio[0].id];
    const all = await manageOk(['add-node', ...options, addressOf(fifth), addressOf(trio[1])]);
    expectMatch(all, /\[OK\] New node added correctly\./, 'the output');
    await untilOk(five, OK_LIMIT_MS);
    await until(async () => (await primaryOf(fifth, trio[1])) === trio[0].id, { timeoutMs: OK_LIMIT_MS });
  });
  await check('the new replica syncs the keys of its primary', () => inSync(fifth, trio[0]), added);
  const removed = await check(
    'del-node removes the replica from the cluster',
    async () => {
      await manageOk(['del-node', addressOf(trio[1]), fifth.id]);
      await expectClean([...trio, fourth]);
      expectSame((await clusterNodes(trio[0].port)).length, 4, 'nodes known');
      expectSame((await clusterNodes(fifth.port)).length, 1, 'nodes known to the removed node');
    },
    added,
  );
  const selected = await check(
    'add-node --cluster-slave selects a primary automatically',
    async () => {
      const all = await manageOk(['add-node', addressOf(sixth), addressOf(fourth), '--cluster-slave']);
      expectMatch(all, /Automatically selected (master|primary) 127\.0\.0\.1:\d+/, 'the selected primary');
      await untilOk([...trio, fourth, sixth], OK_LIMIT_MS); // the removed node is banned for a minute
      await until(async () => /^[0-9a-f]{40}$/.test(await primaryOf(sixth, trio[1])), { timeoutMs: OK_LIMIT_MS });
      const id = await primaryOf(sixth, trio[1]);
      await inSync(
        sixth,
        five.find((node) => node.id === id),
      );
    },
    removed,
  );
  await check(
    'a reshard adds and removes the keys on the replica too',
    async () => {
      const id = await primaryOf(sixth, trio[1]);
      const primary = five.find((node) => node.id === id);
      const other = trio.find((node) => node !== primary);
      for (const [from, to] of [
        [primary, other],
        [other, primary],
      ]) {
        const options = ['--cluster-from', from.id, '--cluster-to', to.id, '--cluster-slots', '100', '--cluster-yes'];
        await manageOk(['reshard', addressOf(trio[0]), ...options]);
        await inSync(sixth, primary);
      }
      await dataSet.expectWhole(trio[1].port);
    },
    selected,
  );
  return selected;
}

async function primaryOf(node, witness) {
  return (await clusterNodes(witness.port)).find(({ id }) => id === node.id)?.primary;
}

/** The keys of a node, and its replies to reading the data set. Both nodes of a shard redirect the same reads. */
async function contentOf({ port }) {
  const keys = (await cli(port, 'keys', '*')).split('\n').sort();
  const input = `readonly\n${new DataSet(PREFIX).reads().join('\n')}\n`;
  return [...keys, (await runCli(['-p', String(port)], { input })).all].join('\n');
}

async function inSync(replica, primary) {
  await until(
    async () => {
      const [a, b] = await Promise.all([replica, primary].map(contentOf));
      return a === b && /master_link_status:up/.test(await cli(replica.port, 'info', 'replication'));
    },
    {
      timeoutMs: OK_LIMIT_MS,
      intervalMs: 200,
      describe: async () =>
        `expected the primary's data on the replica\n${await cli(replica.port, 'info', 'replication')}`,
    },
  );
}

// ── del-node ────────────────────────────────────────────────────────────────

async function shrink({ check, trio, fourth, spare: [, sixth], dataSet }, replicated) {
  await check('del-node refuses a primary that has slots', async () => {
    const { code, all } = await manage(['del-node', addressOf(trio[0]), fourth.id]);
    expectSame(code, 1, `exit code\n${all}`);
    expectMatch(all, /is not empty!/, 'the output');
  });
  const emptied = await check('resharding all of its slots empties the fourth node', async () => {
    const slots = String((await slotCounts(trio[0])).get(fourth.id));
    const options = ['--cluster-from', fourth.id, '--cluster-to', trio[0].id, '--cluster-slots', slots];
    await manageOk(['reshard', addressOf(trio[0]), ...options, '--cluster-yes']);
    await untilAgreed(trio);
    expectSame((await slotCounts(trio[0])).get(fourth.id), 0, 'slots of the fourth');
    await untilEmptyOrReplica(fourth, trio[0]);
    await dataSet.expectWhole(trio[0].port);
  });
  await check(
    'del-node removes both added nodes',
    async () => {
      for (const node of [sixth, fourth]) await manageOk(['del-node', addressOf(trio[0]), node.id]);
      await expectClean(trio);
      expectSame((await clusterNodes(trio[0].port)).length, 3, 'nodes known');
      await dataSet.expectWhole(trio[0].port);
    },
    emptied.status === 'passed' ? replicated : emptied,
  );
}

/** A primary that loses its last slot can become a replica of the new owner, and then has that node's keys. */
async function untilEmptyOrReplica(node, taker) {
  const row = (await clusterNodes(node.port)).find(({ flags }) => flags.includes('myself'));
  if (row.flags.includes('slave')) await inSync(node, taker);
  else expectSame(await cli(node.port, 'dbsize'), '0', 'the key count');
}

// ── set-timeout, call, info, backup ─────────────────────────────────────────

async function theRest({ check, folder, trio, dataSet }) {
  await check('set-timeout changes cluster-node-timeout on every node', async () => {
    const all = await manageOk(['set-timeout', addressOf(trio[0]), '7000']);
    expectMatch(all, /\b3 OK, 0 ERR\./, 'the summary');
    for (const { port } of trio)
      expectSame(await cli(port, 'config', 'get', 'cluster-node-timeout'), 'cluster-node-timeout\n7000', `at ${port}`);
  });
  await check('call, to primaries only and to replicas only', async () => {
    const all = await manageOk(['call', addressOf(trio[0]), 'ping', '--cluster-only-masters']);
    expectSame(all.match(/: PONG$/gm)?.length, 3, all);
    expect(
      !/PONG/.test((await manage(['call', addressOf(trio[0]), 'ping', '--cluster-only-replicas'])).all),
      'expected no PONG from a cluster without replicas, found one',
    );
  });
  await check('info counts the keys', async () => {
    const all = await manageOk(['info', addressOf(trio[0])]);
    expectMatch(all, new RegExp(`\\[OK\\] ${dataSet.size} keys in 3 (masters|primaries)\\.`), 'the total');
  });
  await check('backup writes a snapshot of each primary', async () => {
    const backup = join(folder, 'backup');
    mkdirSync(backup);
    const all = await manageOk(['backup', addressOf(trio[0]), backup]);
    expectMatch(all, /\[OK\] Backup created into: /, 'the output');
    const listed = JSON.parse(readFileSync(join(backup, 'nodes.json'), 'utf8')).map(({ name }) => name);
    expectSame(listed.sort(), trio.map(({ id }) => id).sort(), 'the nodes in nodes.json');
    const files = readdirSync(backup).filter((name) => name.endsWith('.rdb'));
    expectSame(files.length, 3, `${readdirSync(backup)}`);
    for (const { id, port } of trio) {
      const dump = readFileSync(join(backup, files.find((name) => name.includes(id)) ?? `${id}.rdb`));
      const keys = (await cli(port, 'keys', '*')).split('\n').sort();
      const strings = keys.filter((key) => key.startsWith('s:'));
      const [dumped, values] = await queryDump(dump, redisCli.profile, ['KEYS *', `MGET ${strings.join(' ')}`]);
      expectSame(dumped.sort(), keys, `the keys in the snapshot of ${port}`);
      expectSame(
        values,
        strings.map((key) => `value-${key.split(':')[2]}`),
        `the strings in the snapshot of ${port}`,
      );
    }
  });
}

/** With redis-cli -a, each MIGRATE must authenticate with the target. */
async function withPassword({ check, trio, dataSet }) {
  const [a, b] = trio;
  const login = ['-a', 'secret', '--no-auth-warning'];
  const guarded = await check('call sets a password on every node', async () => {
    await manageOk(['call', addressOf(a), 'config', 'set', 'requirepass', 'secret']);
    expectMatch(await cli(a.port, 'ping'), /NOAUTH/, 'without the password');
  });
  await check(
    'reshard -a makes MIGRATE authenticate with the target',
    async () => {
      const options = ['--cluster-from', a.id, '--cluster-to', b.id, '--cluster-slots', '200', '--cluster-yes'];
      await manageOk(['reshard', addressOf(a), ...options, ...login]);
      await manageOk(['check', addressOf(b), ...login]);
      const sizes = await Promise.all(trio.map(async ({ port }) => Number(await cli(port, ...login, 'dbsize'))));
      expectSame(
        sizes.reduce((sum, size) => sum + size, 0),
        dataSet.size,
        'keys',
      );
      await manageOk(['call', addressOf(a), 'config', 'set', 'requirepass', '', ...login]);
    },
    guarded,
  );
}
