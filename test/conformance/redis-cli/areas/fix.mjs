/**
 * Checks `redis-cli --cluster fix` after interrupted slot migrations, and `import` from a standalone server.
 *
 *   source migrating, target importing, keys on both    fix moves the remaining keys
 *   only one side has the slot open                     fix closes the slot or finishes the migration
 *   an unassigned slot, with or without keys            fix assigns it to the node that has the keys
 */
import { expect, expectMatch, expectSame } from '../../../support/checks.mjs';
import { startServer } from '../../../support/launcher.mjs';
import {
  manageInteractively,
  countKeys,
  expectClean,
  manage,
  manageOk,
  addressOf,
  DataSet,
} from '../../cluster/managed.mjs';
import { cli, redisCli, runCli, withCluster } from '../../cluster/nodes.mjs';

/** Keys with this tag share one slot, which the first of three primaries owns. */
const TAG = '{mend-9}';
const KEYS_IN_SLOT = 20;
const YES = Array(4).fill(["(type 'yes' to accept): ", 'yes']);

export function checkFix(checks, server) {
  return withCluster(server, async (nodes) => {
    const dataSet = new DataSet('fix');
    await dataSet.fill(nodes[0].port);
    const sim = { checks, nodes, dataSet, slot: await cli(nodes[0].port, 'cluster', 'keyslot', TAG) };
    for (let i = 0; i < KEYS_IN_SLOT; i++) await cli(nodes[0].port, '-c', 'set', `${TAG}:${i}`, `value-${i}`);
    await openSlots(sim);
    await uncoveredSlots(sim);
  });
}

/** `server` and `source` are the options that start the nodes and the standalone server. */
export function checkImport(checks, server, source = server) {
  return withCluster(server, async (nodes) => {
    const dataSet = new DataSet('fix');
    await dataSet.fill(nodes[0].port);
    await importFrom({ checks, nodes, dataSet }, source);
  });
}

async function setSlot({ port }, slot, ...words) {
  expectSame(await cli(port, 'cluster', 'setslot', slot, ...words), 'OK', words.join(' '));
}

async function ownerOf(slot, nodes) {
  const owners = await Promise.all(
    nodes.map(async (node) => ((await cli(node.port, 'cluster', 'countkeysinslot', slot)) === '0' ? null : node)),
  );
  const lines = JSON.parse(await cli(nodes[0].port, '--json', 'cluster', 'slots'));
  const [, , [, port]] = lines.find(([from, to]) => from <= Number(slot) && Number(slot) <= to);
  return { owner: nodes.find((node) => node.port === port), holders: owners.filter((node) => node !== null) };
}

async function migrateSomeKeys(from, to, slot) {
  const keys = (await cli(from.port, 'cluster', 'getkeysinslot', slot, '7')).split('\n');
  const answer = await cli(from.port, 'migrate', '127.0.0.1', String(to.port), '', '0', '2000', 'keys', ...keys);
  expectSame(answer, 'OK', 'MIGRATE of seven keys');
}

/** Runs `fix`, then asserts that every key of the slot exists once, on the slot's owner. */
async function expectFixed({ nodes, slot, dataSet }) {
  const { all: before } = await manage(['check', addressOf(nodes[1])]);
  expectMatch(before, /\[(WARNING|ERR)\]/, 'check found no problem to fix');
  const { code, all } = await manageInteractively(['fix', addressOf(nodes[1])], YES);
  expectSame(code, 0, `exit code of fix\n${all}`);
  await expectClean(nodes);
  const { owner, holders } = await ownerOf(slot, nodes);
  expect(
    holders.length === 1 && holders[0] === owner,
    `expected keys only at ${owner.port}, found them at ${holders.map(({ port }) => port)}`,
  );
  expectSame(await cli(owner.port, 'cluster', 'countkeysinslot', slot), String(KEYS_IN_SLOT), 'keys in the slot');
  await dataSet.expectWhole(nodes[2].port);
  return all.match(/>>> [A-Z][^\n]*slot[^\n]*/g)?.join(' ');
}

async function openSlots(sim) {
  const { checks, nodes, slot } = sim;
  const { owner } = await ownerOf(slot, nodes);
  const [other, third] = nodes.filter((node) => node !== owner);
  await checks.check('fix: half of the keys were moved', async () => {
    await setSlot(other, slot, 'importing', owner.id);
    await setSlot(owner, slot, 'migrating', other.id);
    await migrateSomeKeys(owner, other, slot);
    return expectFixed(sim);
  });
  await checks.check('a half-migrated slot gives local replies, ASK, TRYAGAIN and MOVED', () => redirections(sim));
  await checks.check('fix: the slot is migrating, but no node is importing', async () => {
    const { owner: now } = await ownerOf(slot, nodes);
    await setSlot(now, slot, 'migrating', nodes.find((node) => node !== now).id);
    return expectFixed(sim);
  });
  await checks.check('fix: the slot is importing, but no node is migrating', async () => {
    const { owner: now } = await ownerOf(slot, nodes);
    await setSlot(
      nodes.find((node) => node !== now),
      slot,
      'importing',
      now.id,
    );
    return expectFixed(sim);
  });
  await checks.check('fix: two nodes are importing, and the owner migrates to one', async () => {
    const { owner: now } = await ownerOf(slot, nodes);
    const [to, too] = nodes.filter((node) => node !== now);
    await setSlot(to, slot, 'importing', now.id);
    await setSlot(too, slot, 'importing', now.id);
    await setSlot(now, slot, 'migrating', to.id);
    await migrateSomeKeys(now, to, slot);
    return expectFixed(sim);
  });
  await checks.check('fix: all keys were moved, but SETSLOT NODE was not sent', async () => {
    const { owner: now } = await ownerOf(slot, nodes);
    const to = now === third ? other : third;
    await setSlot(to, slot, 'importing', now.id);
    await setSlot(now, slot, 'migrating', to.id);
    for (let i = 0; i < 3; i++) await migrateSomeKeys(now, to, slot).catch(() => {});
    return expectFixed(sim);
  });
}

/** Compares the replies on both sides of a migration with those of Redis. */
async function redirections({ nodes, slot }) {
  const { owner } = await ownerOf(slot, nodes);
  const to = nodes.find((node) => node !== owner);
  await setSlot(to, slot, 'importing', owner.id);
  await setSlot(owner, slot, 'migrating', to.id);
  await migrateSomeKeys(owner, to, slot);
  const [gone] = (await cli(to.port, 'cluster', 'getkeysinslot', slot, '1')).split('\n');
  const [here] = (await cli(owner.port, 'cluster', 'getkeysinslot', slot, '1')).split('\n');
  const [ask, moved] = [`ASK ${slot} ${addressOf(to)}`, `MOVED ${slot} ${addressOf(owner)}`];
  const again = 'TRYAGAIN Multiple keys request during rehashing of slot';
  const redirectsAtExec = redisCli.profile === 'valkey-9';
  // biome-ignore format: a table
  const rows = [
    [owner, '',       `exists ${here}`,              '1'],
    [owner, '',       `exists ${gone}`,              ask],
    [owner, '',       `mget ${here} ${gone}`,        again],
    [owner, '',       `mget ${gone} ${TAG}:new`,     ask],
    [owner, '',       `set ${TAG}:new x`,            ask],
    [to,    '',       `exists ${gone}`,              moved],
    [to,    'asking', `exists ${gone}`,              '1'],
    [to,    'asking', `exists ${here}`,              '0'],
    [to,    'asking', `mget ${here} ${gone}`,        again],
    [owner, 'multi',  `exists ${here}`,              'QUEUED'],
    [owner, 'multi',  `exists ${gone}`,              redirectsAtExec ? 'QUEUED' : ask],
    ...(redirectsAtExec ? [[owner, `multi\nexists ${gone}`, 'exec', ask]] : []),
  ];
  for (const [node, before, command, expected] of rows) {
    const { answer } = await sendByCli(node, before, command);
    expectSame(answer, expected, `${before} ${command} at the ${node === owner ? 'owner' : 'target'}`);
  }
  for (const [node, end] of [
    [to, 'stable'],
    [owner, 'stable'],
  ])
    await setSlot(node, slot, end);
  await setSlot(to, slot, 'importing', owner.id);
  await setSlot(owner, slot, 'migrating', to.id);
  const busy = await cli(owner.port, 'cluster', 'setslot', slot, 'node', to.id);
  expectMatch(
    busy,
    /Can't assign hashslot \d+ to a different node while I still hold keys for this hash slot\./,
    'NODE',
  );
  const { code, all } = await manageInteractively(['fix', addressOf(nodes[0])], YES);
  expectSame(code, 0, `exit code of fix\n${all}`);
  await expectClean(nodes);
}

async function sendByCli(node, before, command) {
  const input = `${before === '' ? '' : `${before}\n`}${command}\n`;
  const { out } = await runCli(['-p', String(node.port)], { input });
  return { answer: out.trimEnd().split('\n').at(-1) };
}

async function uncoveredSlots(sim) {
  const { checks, nodes, slot } = sim;
  const forgotten = async (number) => {
    for (const { port } of nodes) await cli(port, 'cluster', 'delslots', number);
  };
  const withKeys = 'fix: an unassigned slot with keys';
  if (redisCli.profile === 'redis-8') {
    checks.skip(withKeys, 'Redis 8.8 counts no keys in an unassigned slot, so fix cannot find their node');
  } else {
    await checks.check(withKeys, async () => {
      await forgotten(slot);
      return expectFixed(sim);
    });
  }
  await checks.check('fix: an unassigned slot without keys', async () => {
    let empty = 0;
    for (; ; empty++) {
      const counts = nodes.map(({ port }) => cli(port, 'cluster', 'countkeysinslot', String(empty)));
      if ((await Promise.all(counts)).every((count) => count === '0')) break;
    }
    await forgotten(String(empty));
    return expectFixed(sim);
  });
}

async function importFrom({ checks, nodes, dataSet }, source) {
  const { kind } = source;
  const server = await startServer(source);
  const outside = new DataSet(`from-${kind}`);
  try {
    const before = await countKeys(nodes);
    await checks.check(
      `import --cluster-copy from a standalone ${kind} server keeps the keys on both sides`,
      async () => {
        await outside.fill(server.port);
        await manageOk(['import', addressOf(nodes[0]), '--cluster-from', addressOf(server), '--cluster-copy']);
        expectSame(Number(await cli(server.port, 'dbsize')), outside.size, 'keys on the source');
        expectSame(await countKeys(nodes), before + outside.size, 'keys in the cluster');
        await outside.expectWhole(nodes[1].port);
      },
    );
    await checks.check('a second import fails with BUSYKEY', async () => {
      const { all } = await manage(['import', addressOf(nodes[0]), '--cluster-from', addressOf(server)]);
      expectMatch(all, /BUSYKEY Target key name already exists\./, 'the output');
      expectSame(Number(await cli(server.port, 'dbsize')), outside.size, 'keys on the source');
    });
    await checks.check('import --cluster-replace moves all keys', async () => {
      await manageOk(['import', addressOf(nodes[0]), '--cluster-from', addressOf(server), '--cluster-replace']);
      expectSame(await cli(server.port, 'dbsize'), '0', 'keys on the source');
      expectSame(await countKeys(nodes), before + outside.size, 'keys in the cluster');
      await outside.expectWhole(nodes[2].port);
      await dataSet.expectWhole(nodes[2].port);
    });
  } finally {
    await server.stop();
  }
}
