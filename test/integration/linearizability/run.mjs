/**
 * Records the history of six processes under faults, and checks it with Porcupine. With `durability quorum` it must be
 * linearizable, and the shard must be writable during each single fault. Without the mode it must not be linearizable.
 * Linux only.
 *
 *    --durability quorum    or async
 *    --profile valkey-9     or redis-8; under redis-7.0 no slots move
 *    --rounds 60            the faults below take turns, and so do the shards
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { needPrograms } from '../../../scripts/apt.mjs';
import { Checks, expect } from '../../support/checks.mjs';
import { startCluster, untilAgreed } from '../../support/cluster.mjs';
import { until } from '../../support/until.mjs';
import { wholeNumber } from '../../support/slice.mjs';
import { Network } from '../soak/network.mjs';
import { History, TAGS } from './history.mjs';

const { durability, profile, rounds } = parseArgs({
  options: {
    durability: { type: 'string', default: 'quorum' },
    profile: { type: 'string', default: 'valkey-9' },
    rounds: { type: 'string', default: '60' },
  },
}).values;
const isDurable = durability === 'quorum';
needPrograms('go');

const dir = mkdtempSync(join(tmpdir(), 'sextet-history-'));
const network = new Network();
const history = new History();
const layout = [];
for (const _ of TAGS) layout.push([await network.addNode(), await network.addNode()]);
const config = { durability, appendonly: 'yes', appendfsync: 'always' };
const { nodes, shards } = await startCluster({ layout, profile, config, dir, nodeTimeoutMs: 1500 });

const write = (node, tag) => history.perform(node.client, `{${tag}}0`, true);

/** Resolves to the first of these nodes that acknowledges a write. */
function untilWritable(candidates, tag) {
  const find = async () => {
    for (const node of candidates) if (await write(node, tag)) return node;
  };
  return until(find, { describe: () => candidates.map((node) => node.server.logTail()).join('\n\n') });
}

async function untilHealed() {
  await untilAgreed(nodes);
  const isComplete = (info) => info.master_link_status !== 'down' && (!isDurable || info.in_sync_replicas === '1');
  await until(async () => (await Promise.all(nodes.map((node) => node.info('replication')))).every(isComplete));
}

async function isolate(victim, survivor, tag, resets) {
  network.isolate([victim]);
  const doubtful = write(victim, tag);
  await untilWritable([survivor], tag);
  network.heal({ resets });
  await doubtful;
}

async function pause(victim, survivor, tag) {
  victim.server.process.kill('SIGSTOP');
  await untilWritable([survivor], tag).finally(() => victim.server.process.kill('SIGCONT'));
}

async function kill(victim, survivor, tag) {
  await victim.kill();
  await untilWritable([survivor], tag);
  await victim.start();
}

async function loseData(victim) {
  await victim.kill();
  rmSync(join(victim.dir, 'appendonlydir'), { recursive: true });
  await victim.start();
}

async function killAll() {
  await Promise.all(nodes.map((node) => node.kill()));
  await Promise.all(nodes.map((node) => node.start()));
}

async function moveSlot(primary, _replica, tag) {
  const from = shards.findIndex((shard) => shard.includes(primary));
  const [sources, targets] = [shards[from], shards[(from + 1) % shards.length]];
  const slot = await primary.call('CLUSTER', 'KEYSLOT', tag);
  // A busy machine can cause a failover, so all pairs are tried. Replicas refuse.
  const isMoved = async () => {
    for (const target of targets) {
      if (await write(target, tag)) return true;
      if (profile === 'redis-8') await target.client.tryCall('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
      for (const source of profile === 'redis-8' ? [] : sources)
        await source.client.tryCall('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', target.id);
    }
  };
  await until(isMoved, { intervalMs: 300 });
}

async function failOver(_primary, replica, tag) {
  const isPromoted = async () => {
    if (await write(replica, tag)) return true;
    await replica.client.tryCall('CLUSTER', 'FAILOVER');
  };
  await until(isPromoted, { intervalMs: 1000 });
}

const FAULTS = Object.entries({
  'the primary is cut off': (primary, replica, tag) => isolate(primary, replica, tag, false),
  ...(profile === 'redis-7.0' ? {} : { 'a slot moves': moveSlot }),
  'all nodes are killed': killAll,
  'the primary restarts without its data': loseData,
  'the primary is paused': pause,
  'the primary is killed': kill,
  'the replica is cut off': (primary, replica, tag) => isolate(replica, primary, tag, true),
  'the replica is paused': (primary, replica, tag) => pause(replica, primary, tag),
  'the replica is killed': (primary, replica, tag) => kill(replica, primary, tag),
  'the replica takes over on request': failOver,
});

async function play(fault, tag) {
  await untilHealed();
  const primary = await untilWritable(nodes, tag);
  const replica = shards.find((shard) => shard.includes(primary)).find((node) => node !== primary);
  await untilHealed(); // a slow write may have cost the replica its place
  await fault(primary, replica, tag);
  for (const each of TAGS) await untilWritable(nodes, each);
}

const checks = new Checks();
history.start(nodes);
for (let round = 0; round < wholeNumber(rounds) && checks.failed === 0; round++) {
  const [name, fault] = FAULTS[round % FAULTS.length];
  await checks.check(`writable again after ${name}`, () => play(fault, TAGS[round % TAGS.length]));
}
await Promise.all([history.stop(), ...nodes.map((node) => node.kill())]);
network.close();
await checks.check(`Porcupine finds the history ${isDurable ? '' : 'not '}linearizable`, async () => {
  const verdicts = await history.judge(join(dir, 'history.jsonl'));
  const summary = `${history.operations.length} operations; by key: ${verdicts.join(' ')}`;
  expect(isDurable ? verdicts.every((each) => each === 'Ok') : verdicts.includes('Illegal'), summary);
  return summary;
});
if (checks.failed === 0) rmSync(dir, { recursive: true, force: true, maxRetries: 10 });
else {
  for (const node of nodes) writeFileSync(join(node.dir, 'log'), node.server.log());
  console.log(`The history and the logs are in ${dir}`);
}
checks.printSummary();
