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
import { cli, redisCli, runCli } from '../../cluster/nodes.mjs';
import { formPrimaries, hasNoOpenSlot } from '../cluster.mjs';
import { settingUp } from '../problems.mjs';

/** Keys with this tag share one slot, which the first of three primaries owns. */
const TAG = '{mend-9}';
const SLOT = '51';
const EMPTY_SLOT = '0';
const KEYS_IN_SLOT = 20;
const YES = Array(4).fill(["(type 'yes' to accept): ", 'yes']);

const dataSet = new DataSet('fix');

async function formAndFill(nodes) {
  await formPrimaries(nodes);
  await dataSet.fill(nodes[0].port);
}

export const FIX = {
  name: 'fix',
  about: '--cluster fix',
  nodeCount: 3,
  async setUp(nodes) {
    await formAndFill(nodes);
    for (let i = 0; i < KEYS_IN_SLOT; i++)
      expectSame(await cli(nodes[0].port, '-c', 'set', `${TAG}:${i}`, `value-${i}`), 'OK', 'SET');
  },
  isIntact: hasNoOpenSlot,
  suite: checkFix,
};

export const IMPORT = {
  name: 'import',
  about: '--cluster import',
  nodeCount: 3,
  setUp: formAndFill,
  suite: checkImport,
};

async function setSlot({ port }, ...words) {
  expectSame(await cli(port, 'cluster', 'setslot', SLOT, ...words), 'OK', words.join(' '));
}

async function ownerOf(nodes) {
  const owners = await Promise.all(
    nodes.map(async (node) => ((await cli(node.port, 'cluster', 'countkeysinslot', SLOT)) === '0' ? null : node)),
  );
  const lines = JSON.parse(await cli(nodes[0].port, '-2', '--json', 'cluster', 'slots'));
  const [, , [, port]] = lines.find(([from, to]) => from <= Number(SLOT) && Number(SLOT) <= to);
  return { owner: nodes.find((node) => node.port === port), holders: owners.filter((node) => node !== null) };
}

async function migrateKeys(from, to, count) {
  const keys = (await cli(from.port, 'cluster', 'getkeysinslot', SLOT, String(count))).split('\n');
  const answer = await cli(from.port, 'migrate', '127.0.0.1', String(to.port), '', '0', '2000', 'keys', ...keys);
  expectSame(answer, 'OK', 'MIGRATE');
}

/** Runs `fix`, then asserts that every key of the slot exists once, on the slot's owner. */
async function expectFixed(nodes) {
  const { all: before } = await manage(['check', addressOf(nodes[1])]);
  expectMatch(before, /\[(WARNING|ERR)\]/, 'check found no problem to fix');
  const { code, all } = await manageInteractively(['fix', addressOf(nodes[1])], YES);
  expectSame(code, 0, `exit code of fix\n${all}`);
  await expectClean(nodes);
  const { owner, holders } = await ownerOf(nodes);
  expect(
    holders.length === 1 && holders[0] === owner,
    `expected keys only at ${owner.port}, found them at ${holders.map(({ port }) => port)}`,
  );
  expectSame(await cli(owner.port, 'cluster', 'countkeysinslot', SLOT), String(KEYS_IN_SLOT), 'keys in the slot');
  const numbers = Array.from({ length: KEYS_IN_SLOT }, (_, i) => i);
  const { all: values } = await runCli(['-p', String(owner.port)], {
    input: numbers.map((i) => `get ${TAG}:${i}\n`).join(''),
  });
  expectSame(values, numbers.map((i) => `value-${i}\n`).join(''), 'the values in the slot');
  await dataSet.expectWhole(nodes[2].port);
}

async function openSlot(owner, to) {
  await setSlot(to, 'importing', owner.id);
  await setSlot(owner, 'migrating', to.id);
}

async function checkFix(checks, nodes) {
  /** `damage` gets the slot's owner, and then the other nodes. */
  const fixes = (name, damage) =>
    checks.check(`fix: ${name}`, async () => {
      await settingUp(async () => {
        const { owner } = await ownerOf(nodes);
        await damage(owner, ...nodes.filter((node) => node !== owner));
      });
      await expectFixed(nodes);
    });
  const unassign = async (slot) => {
    for (const { port } of nodes) expectSame(await cli(port, 'cluster', 'delslots', slot), 'OK', 'CLUSTER DELSLOTS');
  };

  await fixes('half of the keys were moved', async (owner, to) => {
    await openSlot(owner, to);
    await migrateKeys(owner, to, 7);
  });
  await fixes('the slot is migrating, but no node is importing', (owner, to) => setSlot(owner, 'migrating', to.id));
  await fixes('the slot is importing, but no node is migrating', (owner, to) => setSlot(to, 'importing', owner.id));
  await fixes('two nodes are importing, and the owner migrates to one', async (owner, to, third) => {
    await setSlot(third, 'importing', owner.id);
    await openSlot(owner, to);
    await migrateKeys(owner, to, 7);
  });
  await fixes('all keys were moved, but SETSLOT NODE was not sent', async (owner, _, to) => {
    await openSlot(owner, to);
    await migrateKeys(owner, to, KEYS_IN_SLOT);
  });
  const withKeys = 'an unassigned slot with keys';
  if (redisCli.profile !== 'redis-8') await fixes(withKeys, () => unassign(SLOT));
  else checks.skip(`fix: ${withKeys}`, 'Redis 8.8 counts no keys in an unassigned slot, so fix cannot find their node');
  await fixes('an unassigned slot without keys', () => unassign(EMPTY_SLOT));
  // This check leaves the slot open.
  await checks.check('a half-migrated slot gives local replies, ASK, TRYAGAIN and MOVED', () => redirections(nodes));
}

/** Compares the replies on both sides of a migration with those of Redis. */
async function redirections(nodes) {
  const { owner } = await settingUp(() => ownerOf(nodes));
  const to = nodes.find((node) => node !== owner);
  await settingUp(() => openSlot(owner, to).then(() => migrateKeys(owner, to, 7)));
  const [gone] = (await cli(to.port, 'cluster', 'getkeysinslot', SLOT, '1')).split('\n');
  const [here] = (await cli(owner.port, 'cluster', 'getkeysinslot', SLOT, '1')).split('\n');
  const [ask, moved] = [`ASK ${SLOT} ${addressOf(to)}`, `MOVED ${SLOT} ${addressOf(owner)}`];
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
  const busy = await cli(owner.port, 'cluster', 'setslot', SLOT, 'node', to.id);
  expectMatch(
    busy,
    /Can't assign hashslot \d+ to a different node while I still hold keys for this hash slot\./,
    'NODE',
  );
}

async function sendByCli(node, before, command) {
  const input = `${before === '' ? '' : `${before}\n`}${command}\n`;
  const { out } = await runCli(['-p', String(node.port)], { input });
  return { answer: out.trimEnd().split('\n').at(-1) };
}

/** `server` has the options that start the standalone server. */
async function checkImport(checks, nodes, { server: options }) {
  const outside = new DataSet('outside');
  const total = dataSet.size + outside.size;
  let server;
  const line = (...flags) => ['import', addressOf(nodes[0]), '--cluster-from', addressOf(server), ...flags];
  try {
    const copied = await checks.check('import --cluster-copy keeps the keys on both sides', async () => {
      await settingUp(async () => {
        server = await startServer(options);
        await outside.fill(server.port);
      });
      await manageOk(line('--cluster-copy'));
      await outside.expectWhole(server.port, nodes[1].port);
      expectSame(await countKeys(nodes), total, 'keys in the cluster');
    });
    const afterCopy = (name, run) => checks.check(name, run, copied);
    await afterCopy('a second import fails with BUSYKEY', async () => {
      expectMatch((await manage(line())).all, /BUSYKEY Target key name already exists\./, 'the output');
      expectSame(Number(await cli(server.port, 'dbsize')), outside.size, 'keys on the source');
    });
    await afterCopy('import --cluster-replace moves all keys', async () => {
      expectSame(await cli(nodes[0].port, '-c', 'set', 's:outside:0', 'replace-me'), 'OK', 'SET');
      await manageOk(line('--cluster-replace'));
      expectSame(await cli(server.port, 'dbsize'), '0', 'keys on the source');
      expectSame(await countKeys(nodes), total, 'keys in the cluster');
      await outside.expectWhole(nodes[2].port);
      await dataSet.expectWhole(nodes[2].port);
    });
  } finally {
    await server?.stop('SIGKILL');
  }
}
