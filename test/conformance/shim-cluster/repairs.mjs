/** The states that `fix` repairs. Each concerns a slot of the first of three primaries. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { untilAgreed } from '../../support/cluster.mjs';
import { until } from '../../support/until.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { sliceOf } from '../../support/slice.mjs';

/** Returns operations on an unused slot of `owner`. */
async function nextSlot(trial, owner) {
  trial.tag = (trial.tag ?? 0) + 1;
  const { tag } = trial;
  const key = (name) => `{${tag}}${name}`;
  const slot = await owner.call('CLUSTER', 'KEYSLOT', key(''));
  if (slot > 5460) return nextSlot(trial, owner);
  const set = (node, ...state) => node.call('CLUSTER', 'SETSLOT', slot, ...state);
  const asking = (node, ...args) => node.call('ASKING').then(() => node.call(...args));
  /** Writes one key for each letter. */
  const put = async (node, letters, value = 'v') => {
    for (const letter of letters) await asking(node, 'SET', key(letter), value);
  };
  const imports = (node, letters = '', value = 'v') =>
    set(node, 'IMPORTING', owner.id).then(() => put(node, letters, value));
  return {
    slot,
    put,
    imports,
    get: (node, letter) => asking(node, 'GET', key(letter)),
    migrates: (to) => set(owner, 'MIGRATING', to.id),
    takes: (node) => set(node, 'NODE', node.id),
    strays: (node, letters) => imports(node, letters).then(() => set(node, 'STABLE')),
    drop: (node) => node.client.tryCall('CLUSTER', 'DELSLOTS', slot),
  };
}

/** Each step is an operation of `nextSlot`, a node and keys. */
// biome-ignore format: a table
const STATES = {
  'migration without moved keys':  'put a xy, imports b, migrates b',
  'migration of an empty slot':    'imports b, migrates b',
  'migration with most keys left': 'put a xy, imports b z, migrates b',
  'migration with most moved':     'put a x, imports b yz, migrates b',
  'migration with all moved':      'imports b yz, migrates b',
  'migration with equal copies':   'put a x, imports b xy, migrates b',
  'only migrating':                'put a x, migrates b',
  'only importing':                'put a x, imports b',
  'importing with keys':           'put a wx, imports b y, imports c z',
  'importing with equal copies':   'put a xy, imports b x',
  'importing with the most keys':  'put a x, imports b yz',
  'two importers':                 'put a x, imports b, imports c, migrates c',
  'another importer':              'put a x, imports b, migrates c',
  'a target that has restarted':   'put a x, strays b yz, migrates b',
  'no owner, keys on one node':    'put a xy, drop a',
  'no owner, keys on two nodes':   'put a x, strays b yz, drop a',
  'no owner, open':                'imports b yz, drop a',
};

async function prepare(trial, [a, b, c], steps) {
  const operations = await nextSlot(trial, a);
  for (const [name, node, ...args] of steps.split(', ').map((step) => step.split(' ')))
    await operations[name]({ a, b, c }[node], ...args);
  return operations;
}

async function expectKeys({ get }, node, letters, value = 'v') {
  for (const letter of letters) expectSame(await get(node, letter), value, `the key ${letter}`);
}

const YES = { answers: ['yes', 'yes', 'yes'] };

function threePrimaries(trial, shared) {
  return trial.cluster([1, 1, 1], {}, { config: { 'cluster-require-full-coverage': 'no' }, ...shared });
}

export async function repairs(trial, { slice }) {
  const nodes = await threePrimaries(trial);
  const [a] = nodes;
  for (const [name, steps] of sliceOf(Object.entries(STATES), slice)) {
    trial.record.push(name);
    const { slot, get } = await prepare(trial, nodes, steps);
    await trial.step(`--cluster fix ${a.at}`, {
      ...YES,
      only: /^(\[WARNING|\[ERR\] Nodes|>>> Fixing|>>> Covering|The following)/,
    });
    // redis-cli raises the new owner's epoch first, and the old owner deletes its keys if it hears of that in time.
    await trial.snapshot(nodes, { countsKeys: false });
    if (trial.tool === 'theirs') continue;
    const [, , [, port]] = (await a.call('CLUSTER', 'SLOTS')).find(([from, to]) => from <= slot && slot <= to);
    const owner = nodes.find((node) => node.port === port);
    for (const letter of (steps.match(/\b[w-z]+\b/g) ?? []).join('')) expectSame(await get(owner, letter), 'v', name);
    for (const node of nodes)
      if (node !== owner) expectSame(await node.call('CLUSTER', 'COUNTKEYSINSLOT', slot), 0, name);
  }
}

/** --cluster-yes does not answer the questions of `fix`, and only a search finds the keys on a wrong node. */
export async function questions(trial) {
  const nodes = await threePrimaries(trial);
  const [a] = nodes;
  await prepare(trial, nodes, 'drop a');
  await trial.step(`--cluster fix ${a.at} --cluster-yes`);
  await trial.step(`--cluster fix ${a.at}`, { ...YES, only: /^The following/ });
  await untilAgreed(nodes);
  await prepare(trial, nodes, 'put a xy, strays c z');
  await trial.step(`--cluster check ${a.at} --cluster-search-multiple-owners`, { only: /^(\[| {4})/ });
}

/** In these states redis-cli fails or deletes keys, so the expected result is that every key can be read. */
export async function safety(trial) {
  const nodes = await trial.cluster([1, 1, 2]);
  const [a, b, c, replica] = nodes;
  const fix = async (flags, code, pattern = /All 16384 slots covered/) => {
    const result = await trial.run(`--cluster fix ${a.at} ${flags}`.trim(), YES);
    const output = `${result.lines.slice(-8).join('\n')}\n${result.stderr}`;
    expectSame(result.code, code, output);
    expectMatch(output, pattern, 'the output');
  };

  const spread = await prepare(trial, nodes, 'put a v, imports b w, imports c xyz, migrates b');
  const taken = await prepare(trial, nodes, 'imports b x, migrates b, takes b');
  await until(async () => (await a.call('CLUSTER', 'NODES')).includes(` ${taken.slot} `));
  const hidden = await prepare(trial, nodes, 'put a x, strays c yz');
  const dropped = await prepare(trial, nodes, 'put a x, strays b yz, drop a, drop b, drop c');
  await fix('--cluster-search-multiple-owners', 0);
  await expectKeys(spread, c, 'vwxyz');
  await expectKeys(taken, b, 'x');
  await expectKeys(hidden, c, 'xyz');
  await expectKeys(dropped, b, 'xyz');

  const conflict = await prepare(trial, nodes, 'put a x new, imports b xy old, migrates b');
  await fix('', 1, /different values/);
  await expectKeys(conflict, a, 'x', 'new');
  await expectKeys(conflict, b, 'xy', 'old');
  await fix('--cluster-replace', 0);
  await expectKeys(conflict, b, 'x', 'new');

  const force = '--cluster-fix-with-unreachable-masters';
  await replica.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  await replica.untilSynced(c);
  await c.call('CONFIG', 'SET', 'requirepass', 'other');
  await fix(force, 1, /still has a link/);
  await c.kill();
  await until(async () => /master,fail /.test(await a.call('CLUSTER', 'NODES')));
  await fix('', 1, /primaries are unreachable/);
  await fix(force, 1, /only copy/);
  await replica.kill();
  await fix(force, 0);
  await expectKeys(dropped, b, 'xyz');
}

/**
 * Two nodes claim the same slots. Gossip would end that at once, but Redis 7.0 ignores gossip about a slot that it
 * imports. No command leads to this state, so the node with the lower epoch reads it from nodes.conf.
 */
export function claims(trial) {
  return withTempDir(async (dir) => {
    const kind = trial.node.kind === 'ours' ? 'ours' : 'real';
    const [a, b, c] = await threePrimaries(trial, { dir, kind, profile: 'redis-7.0' });
    const kept = await prepare(trial, [a, b], 'put a xy, imports b z');
    const lost = await prepare(trial, [a, b], 'put a x, imports b yz');
    await a.call('CLUSTER', 'BUMPEPOCH');
    await b.call('SAVE');
    await b.call('CLUSTER', 'SAVECONFIG');
    await b.server.stop('SIGTERM');
    const path = join(b.dir, 'nodes.conf');
    const withoutOwner = readFileSync(path, 'utf8').replace(' 0-5460', '');
    writeFileSync(path, withoutOwner.replace(' 5461-', ` ${kept.slot} ${lost.slot} 5461-`));
    await b.start();
    await until(async () => (await b.field('cluster', 'cluster_slots_assigned')) === '16384');
    expectMatch(await b.call('CLUSTER', 'NODES'), new RegExp(`myself.* ${kept.slot} `), 'the second claim');
    const { code, stderr } = await trial.run(`--cluster fix ${c.at}`);
    expectSame(code, 0, stderr);
    await expectKeys(kept, a, 'xyz');
    await expectKeys(lost, b, 'xyz');
    await trial.stop();
  });
}

/** Only Valkey has several databases in a cluster. */
export async function databases(trial) {
  const valkey = { kind: trial.node.kind === 'ours' ? 'ours' : 'valkey', profile: 'valkey-9' };
  const nodes = await trial.cluster([1, 1], {}, { ...valkey, config: { 'cluster-databases': 4 } });
  for (const node of nodes) await node.call('SELECT', 3);
  const { get } = await prepare(trial, nodes, 'put a wx, imports b xyz, migrates b');
  const { code, stderr } = await trial.run(`--cluster fix ${nodes[0].at}`);
  expectSame(code, 0, stderr);
  for (const letter of 'wxyz') expectSame(await get(nodes[1], letter), 'v', `the key ${letter}`);
}
