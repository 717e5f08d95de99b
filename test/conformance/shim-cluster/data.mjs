/** Keys that enter or leave a cluster: `import`, `backup`, and a reshard that fails halfway. */
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keySlot } from '../../../src/slots/key-slot.ts';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { ClusterNode } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const RESULT = /^(\[OK|\[WARN|\*\*\* Importing|Migrating .*OK$)/;
const slotOf = (key) => keySlot(Buffer.from(key), 0, key.length);

async function startSource(trial, options = {}) {
  const server = await startServer({ kind: trial.node.kind, ...options });
  const source = Object.assign(ClusterNode.of(server), { id: 'no ID', at: `127.0.0.1:${server.port}` });
  trial.nodes.push(source);
  return source;
}

/** Runs a command with one key as a cluster client does. */
async function follow(nodes, ...args) {
  let [node] = nodes;
  for (let asks = false, hops = 0; ; hops++) {
    try {
      return (await Promise.all([asks && node.call('ASKING'), node.call(...args)]))[1];
    } catch (error) {
      const [, kind, port] = /^(ASK|MOVED) .*:(\d+)$/.exec(error.message) ?? [];
      if (kind === undefined || hops === 10_000) throw error;
      [node, asks] = [nodes.find((one) => one.port === Number(port)), kind === 'ASK'];
    }
  }
}

export async function imports(trial) {
  const nodes = await trial.cluster([1, 1, 1], {}, { config: { requirepass: 'cluster' }, login: ['cluster'] });
  const source = await startSource(trial);
  await source.call('ACL', 'SETUSER', 'ops', 'on', '>other', '~*', '&*', '+@all');
  await source.call('CONFIG', 'SET', 'requirepass', 'source');
  const into = `--cluster import ${nodes[0].at} -a cluster --no-auth-warning`;
  const step = async (flags, options) => {
    await trial.step(`${into} ${flags}`, { only: RESULT, ...options });
    const values = [
      await follow(nodes, 'GET', 'text'),
      await follow(nodes, 'HGET', 'hash', 'field'),
      (await follow(nodes, 'TTL', 'hash')) > 0,
    ];
    trial.record.push(JSON.stringify([(await source.call('KEYS', '*')).sort(), values]));
  };
  await source.call('SELECT', 1);
  await source.call('SET', 'elsewhere', 1);
  await source.call('SELECT', 0);
  await source.call('SET', 'text', 'old');
  await source.call('HSET', 'hash', 'field', 'value');
  await source.call('EXPIRE', 'hash', 9999);
  const from = `--cluster-from ${source.at}`;
  await step('--cluster-copy');
  await step('--cluster-from nowhere');
  await step(`--cluster-from ${nodes[1].at} --cluster-from-pass cluster`);
  await step(from);
  await step(`${from} --cluster-from-pass wrong`);
  await step(`${from} --cluster-from-pass source --cluster-copy`);
  await source.call('SET', 'text', 'new');
  await step(`${from} --cluster-from-pass source --cluster-copy`);
  await step(`${from} --cluster-from-pass source`);
  await step(`${from} --cluster-from-user ops --cluster-from-pass other --cluster-copy --cluster-replace`);
  await source.call('SET', 'text', 'newest');
  await nodes[0].call('CLUSTER', 'SETSLOT', 0, 'MIGRATING', nodes[1].id);
  await step(`${from} --cluster-from-pass source --cluster-replace`);
  await nodes[0].call('CLUSTER', 'SETSLOT', 0, 'STABLE');
  await step(`${from} --cluster-from-askpass --cluster-replace`, { input: 'source\n' });
  await step(`${from} --cluster-from-pass source`);
  await trial.snapshot(nodes);
}

export async function backups(trial) {
  const nodes = await trial.cluster([2, 1, 1]);
  const [a, b, c] = nodes;
  for (let i = 0; i < 30; i++) await follow(nodes, 'SET', `key${i}`, i);
  const root = mkdtempSync(join(tmpdir(), 'sextet-test-'));
  const dir = mkdtempSync(join(root, 'backup-'));
  const step = async (directory) => {
    const { code, lines } = await trial.run(`--cluster backup ${a.at} ${directory}`);
    trial.record.push(`exit ${code}`, ...lines.filter((line) => code === 0 && RESULT.test(line)).sort());
    const files = [];
    for (const name of readdirSync(dir)) {
      const label = trial.neutral(name.replace(/-(\d+)-/, ':$1-'));
      if (name === 'nodes.json') {
        const entries = readFileSync(join(dir, name), 'utf8').split(/(?<=\n {2}\}),?\n|(?<=^\[)\n/);
        trial.record.push(...entries.map((entry) => trial.neutral(entry.replace('"port": ', '"port":'))).sort());
      } else files.push([label, name]);
    }
    for (const [label, name] of files.sort()) {
      const home = mkdtempSync(join(root, 'node-'));
      copyFileSync(join(dir, name), join(home, 'dump.rdb'));
      const loaded = await startSource(trial, { dir: home });
      trial.record.push(`${label} ${(await loaded.call('KEYS', '*')).sort()}`);
      await loaded.kill();
    }
  };
  try {
    await step(join(dir, 'missing'));
    await step(dir);
    await follow(nodes, 'SET', 'later', 1);
    await c.call('CLUSTER', 'SETSLOT', 6000, 'IMPORTING', b.id);
    await b.call('CLUSTER', 'SETSLOT', 6000, 'MIGRATING', c.id);
    await step(`${dir}/`);
    trial.record = trial.record.map((line) => line.replace(dir, '<dir>'));
  } finally {
    rmSync(root, { recursive: true });
  }
}

/** MIGRATE moves a key in one step. Our import must not lose the writes that arrive between its steps. */
export async function busyImport(trial) {
  const nodes = await trial.cluster([1, 1, 1]);
  const source = await startSource(trial);
  const keys = Array.from({ length: 40 }, (_, i) => `key${i}`);
  await source.call('MSET', ...keys.flatMap((key) => [key, 'x']));
  const expected = new Map(keys.map((key) => [key, 'x']));
  let isRunning = true;
  const line = `--cluster import ${nodes[0].at} --cluster-from ${source.at}`;
  const running = trial.run(line).finally(() => (isRunning = false));
  for (let i = 0; isRunning; i++) {
    const key = keys[(i * 7) % keys.length];
    if ((await source.call('SET', key, `v${i}`, 'XX')) !== null) expected.set(key, `v${i}`);
  }
  const { code } = await running;
  const left = await source.call('KEYS', '*');
  expectSame(code, left.length === 0 ? 0 : 1, 'the exit code');
  for (const key of keys)
    expectSame(
      await (left.includes(key) ? source.call('GET', key) : follow(nodes, 'GET', key)),
      expected.get(key),
      key,
    );
}

/** The target fills up in the middle of a group of slots, while a client creates keys in all of them. */
export async function fullTarget(trial) {
  const nodes = await trial.cluster([1, 1, 1]);
  const [a, b] = nodes;
  const tags = [];
  for (let i = 0, found = 0; found < 64; i++) {
    const slot = slotOf(`t${i}`);
    if (slot >= 64 || tags[slot]) continue;
    tags[slot] = `{t${i}}`;
    found++;
  }
  const expected = new Map();
  const set = async (key, value) => expected.set(key, (await follow(nodes, 'SET', key, value)) && value);
  for (const tag of tags) await set(tag, 'small');
  for (let i = 0; i < 40; i++) await set(`${tags[9]}${i}`, 'x'.repeat(200_000));
  await b.call('CONFIG', 'SET', 'maxmemory', Number(await b.field('memory', 'used_memory')) + 3_000_000);
  const move = `--cluster-from ${a.id} --cluster-to ${b.id} --cluster-slots 64 --cluster-yes --cluster-pipeline 1`;
  const openOn = async (node) =>
    [...(await node.call('CLUSTER', 'NODES')).matchAll(/\[(\d+)-/g)]
      .map(([, slot]) => Number(slot))
      .sort((x, y) => x - y);
  const verify = async () => {
    for (const [key, value] of expected) expect((await follow(nodes, 'GET', key)) === value, `${key} is lost`);
  };
  const fail = async () => {
    const { code, stderr } = await trial.run(`--cluster reshard ${a.at} ${move}`);
    expectSame(code, 1, 'the exit code');
    return stderr;
  };
  const repair = async () => {
    await b.call('CONFIG', 'SET', 'maxmemory', 0);
    expectSame((await trial.run(`--cluster fix ${a.at}`)).code, 0, 'the exit code of fix');
    await verify();
  };
  expectMatch(
    await fail(),
    /OOM.*\n9 of 64 slots have moved.*: 9\. .*\n.*"(redis|valkey)-cli --cluster fix /,
    'stderr',
  );
  expectSame(`${await openOn(a)} ${await openOn(b)}`, '9 9', 'the open slots');
  await verify();
  await repair();

  // This time the target accepts the client's keys until the end, and refuses only those of the source.
  await b.call('ACL', 'SETUSER', 'default', '-restore-asking');
  let isRunning = true;
  const running = fail().finally(() => (isRunning = false));
  await until(async () => !isRunning || (await openOn(a)).length > 0, { intervalMs: 1 });
  for (let i = 0; isRunning; i++) await set(`${tags[10 + (i % 54)]}new${i}`, 'through ASK');
  await running;
  const open = await openOn(a);
  expectSame(String(await openOn(b)), String(open), 'the open slots of the target');
  for (const slot of open)
    for (const node of [a, b])
      expect((await node.call('CLUSTER', 'COUNTKEYSINSLOT', slot)) > 0, `${slot} is not split`);
  await verify();
  await b.call('ACL', 'SETUSER', 'default', '+@all');
  await repair();
}
