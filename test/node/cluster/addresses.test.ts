/** Address changes and reuse, with complete nodes in virtual time. 7004 is the replica of 7001. */
import { expect, test } from 'vitest';
import { Stage } from '../../../src/sim/scenarios/stage.js';

const FOREVER_MS = 1_000_000;
const KEY_OF_7001 = 'b'; // slot 3300
const LIMITED_USER = ['user repl on >secret +psync +replconf +ping', 'masteruser repl', 'masterauth secret'] as const;

function cluster(conf: readonly string[] = []): Stage {
  const stage = new Stage({ seed: 1, primaries: 3, replicasEach: 1, conf });
  stage.at('7001', 'SET', KEY_OF_7001, 'kept');
  stage.at('7002', 'SET', 'c', 'foreign');
  stage.pass(500);
  expect(stage.at('7004', 'DBSIZE')).toBe(':1');
  return stage;
}

/** 7002 restarts at the address of 7001. */
function reuseAddress(stage: Stage, otherDownMs = FOREVER_MS, power = false): void {
  stage.fault({ kind: 'swap', atMs: 0, machine: '7002', downMs: 100, other: '7001', otherDownMs, power });
}

test.each([
  ['CLUSTER MYID is allowed', [], false],
  ['CLUSTER MYID is allowed, after a power loss', [], true],
  ['the replication user may not run CLUSTER MYID', LIMITED_USER, false],
  ['the replication user may not run CLUSTER MYID, after a power loss', LIMITED_USER, true],
])("a replica keeps its keys and is promoted when another node takes its primary's address: %s", (_, conf, power) => {
  const stage = cluster(['cluster-node-timeout 4000', ...conf]);
  reuseAddress(stage, FOREVER_MS, power);
  stage.waitForPrimary('7004', 10_000);
  expect(stage.sim.violation).toBeNull();
  expect(stage.at('7004', 'GET', KEY_OF_7001)).toBe('$4 kept');
});

test("after a primary's address is reused, clients get CLUSTERDOWN and CLUSTER EXPLAIN gives the reason", () => {
  const stage = cluster(['cluster-node-timeout 10000']);
  const [lost, found] = [stage.id('7001'), stage.id('7002')];
  reuseAddress(stage);
  stage.pass(3000);
  expect(stage.at('7003', 'GET', KEY_OF_7001)).toBe('-CLUSTERDOWN Hash slot not served');
  expect(stage.at('7003', 'CLUSTER', 'EXPLAIN')).toMatch(/ owner-no-address .* ailing .* no-address /);
  expect(stage.at('7003', 'CLUSTER', 'EXPLAIN', '3300')).toContain('owner-no-address');
  expect(stage.at('7004', 'INFO', 'replication')).toContain(`10.0.0.1:7001 is node ${found}, not the primary ${lost}`);
  expect(stage.sim.violation).toBeNull();
});

test('two primaries that swap addresses within the node timeout are not failed over', () => {
  const stage = cluster(['cluster-node-timeout 10000', 'appendonly yes', 'appendfsync always']);
  reuseAddress(stage, 2000);
  stage.pass(15_000);
  stage.waitForAgreement(1000);
  expect(stage.sim.violation).toBeNull();
  expect([stage.isPrimary('7001'), stage.isPrimary('7002')]).toEqual([true, true]);
  expect(stage.at('7004', 'INFO', 'replication')).toMatch(/master_host:10.0.0.2 .* master_link_status:up/);
});

test('a node that restarts at a new address advertises it', () => {
  const stage = cluster();
  stage.fault({ kind: 'move', atMs: 0, machine: '7006', downMs: 100, address: '10.0.7.7' });
  stage.pass(2000);
  for (const name of ['7006', '7001'])
    expect(stage.at(name, 'CLUSTER', 'NODES')).toContain(`${stage.id('7006')} 10.0.7.7:7006@17006`);
});
