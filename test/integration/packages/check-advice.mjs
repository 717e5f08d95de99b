/**
 * Follows the advice of the cluster check on three real shards: `check-advice.mjs [--only ioredis]`.
 *
 * Each case runs three times. The original program gets the advice from the check, and goes wrong on the real cluster.
 * The changed program then has the result on that cluster that the original had on the standalone server.
 */
import { isDeepStrictEqual } from 'node:util';
import sextet from '../../../lib/sextet.cjs';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { formCluster, startCluster, untilAgreed } from '../../support/cluster.mjs';
import { startServer } from '../../support/launcher.mjs';
import { startWithModules } from '../../conformance/modules/real-modules.mjs';
import { runSuites } from '../../support/suites.mjs';
import { CASES, KEYS } from './check-advice-cases.mjs';
import { CLIENTS } from './check-advice-clients.mjs';

const MODULES = ['json', 'timeseries'];
const SERVERS = {
  'redis-7.0': () => startCluster({ kind: 'real' }),
  async 'redis-8'() {
    const shard = async () => [
      await startWithModules(MODULES, { kind: 'redis8', config: { 'cluster-enabled': 'yes' } }),
    ];
    return formCluster(await Promise.all([shard(), shard(), shard()]));
  },
  'valkey-9': () => startCluster({ kind: 'valkey' }),
  'valkey-9 with two databases': () => startCluster({ kind: 'valkey', config: { 'cluster-databases': 2 } }),
  standalone: async () => ({ nodes: [await startServer({ kind: 'real' })] }),
};
const started = {};

/** Moves one key to another shard, and later the rest of its slot. Does nothing on a standalone server. */
function migrationOn(nodes) {
  let finish = () => {};
  const moveKey = async (key) => {
    if (nodes.length === 1) return;
    const slot = await nodes[0].call('CLUSTER', 'KEYSLOT', key);
    const keys = await Promise.all(nodes.map((node) => node.call('CLUSTER', 'GETKEYSINSLOT', slot, 10)));
    const i = keys.findIndex(({ length }) => length > 0);
    const [source, target, third] = [...nodes, ...nodes].slice(i);
    const move = (...names) => source.call('MIGRATE', '127.0.0.1', target.port, '', 0, 30_000, 'KEYS', ...names);
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id);
    await source.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    await move(key);
    finish = async () => {
      await move(...keys[i]);
      for (const node of [target, source, third]) await node.call('CLUSTER', 'SETSLOT', slot, 'NODE', target.id);
      await untilAgreed(nodes);
    };
  };
  return { moveKey, endMigration: () => finish() };
}

async function runOn(nodes, { connect }, program, keys, database = 0) {
  const client = await connect(nodes[0].port, nodes.length > 1, database);
  return program(client, keys, migrationOn(nodes)).finally(client.close);
}

async function emptyNodes(name) {
  started[name] ??= await SERVERS[name]();
  for (const { port } of started[name].nodes) await callOnce(port, 'FLUSHALL');
  return started[name].nodes;
}

async function runChecked(driver, compat, { before, advice }) {
  const server = await sextet.startServer({ compat, modules: MODULES, checkCluster: true });
  const expected = await runOn([server], driver, before, KEYS).finally(() => server.kill());
  const findings = server.findings.takeReport().causes.flatMap((cause) => cause.findings);
  await server.close();
  return { expected, finding: findings.find((finding) => advice.every((each) => finding.advice.includes(each))) };
}

async function follow(client, driver, row) {
  const { server = 'redis-7.0', before, after = before, afterOn = { server }, reportedOnlyWith = client } = row;
  const { expected, finding } = await runChecked(driver, server, row);
  expectSame(finding !== undefined, reportedOnlyWith === client, 'whether the report has the advice');
  const original = await runOn(await emptyNodes(server), driver, before, KEYS).catch(String);
  const shown = `before: ${JSON.stringify(original)}`;
  expect(isDeepStrictEqual(original, expected) === (row.worksWith === client), shown);

  const keys = row.advice.includes('tag') ? /With a tag: "(.*)", "(.*)"/.exec(finding.fix).slice(1) : KEYS;
  const changed = await runOn(await emptyNodes(afterOn.server), driver, after, keys, afterOn.database).catch(String);
  if (row.refusedBy === client) expectMatch(changed, /not possible to use in cluster mode/, 'the refusal');
  else expectSame(changed, expected, 'the result after following the advice');
  return shown;
}

async function checkClient(checks, client) {
  checks.heading(`the advice of the cluster check, with ${client}`);
  const driver = CLIENTS[client]();
  for (const row of CASES)
    await checks.check(`${row.advice.join(', ')}: ${row.name}`, () => follow(client, driver, row));
  driver.stop?.();
}

const suites = Object.keys(CLIENTS).map((client) => [client, (checks) => checkClient(checks, client)]);
await runSuites('check-advice', ['redis-server'], Object.fromEntries(suites));
