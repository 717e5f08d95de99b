/** The operator's commands, and the seeded sequences that are drawn from them. Nodes are named by their index. */
import { seeded } from '../../../golden/seeded.mjs';
import { SLOTS } from '../../../support/cluster.mjs';
import { until } from '../../../support/until.mjs';

export const NODES = 5;
const MAX_COMMANDS = 3;
const KEYS = 30;
/** The servers abort a manual failover after this time. */
const FAILOVER_TIMEOUT_MS = 5000;
/** It belongs to node 0 and has no keys. */
const EMPTY_SLOT = 0;

/** A refusal is a valid outcome, so replies are ignored. The effects are compared. */
const cluster = (node, ...args) => node.client.tryCall('CLUSTER', ...args);

async function reset(node, how) {
  await node.client.tryCall('FLUSHALL');
  await cluster(node, 'RESET', how);
  node.id = await cluster(node, 'MYID');
}

/** Each node takes the keys of its own slots, and redirects the others. */
export async function writeKeys(node, prefix) {
  await until(async () => (await node.field('cluster', 'cluster_state')) === 'ok');
  await Promise.all(Array.from({ length: KEYS }, (_, i) => node.client.tryCall('SET', `${prefix}${i}`, 'v')));
}

async function reuse(node) {
  await reset(node, 'SOFT');
  await cluster(node, 'ADDSLOTSRANGE', 0, SLOTS - 1);
  await writeKeys(node, 'new');
}

/** The command only starts a failover. A script waits until the nodes know the result, which may never come. */
async function failOver(node, nodes, ...how) {
  if ((await cluster(node, 'FAILOVER', ...how)) !== 'OK') return;
  const giveUpAt = performance.now() + FAILOVER_TIMEOUT_MS;
  const isKnown = async () => {
    const lists = await Promise.all(nodes.map((each) => cluster(each, 'NODES')));
    return !new RegExp(`^${node.id} \\S+ \\S*slave`, 'm').test(lists.join('\n'));
  };
  await until(async () => (await isKnown()) || performance.now() > giveUpAt);
}

async function forgetEverywhere(node, nodes) {
  for (const other of nodes) await cluster(other, 'FORGET', node.id);
}

async function deleteNode(node, nodes) {
  await forgetEverywhere(node, nodes);
  await reset(node, 'SOFT');
}

async function assignSlot(node, nodes) {
  await cluster(node, 'SETSLOT', EMPTY_SLOT, 'IMPORTING', nodes[0].id);
  for (const each of new Set([node, ...nodes])) await cluster(each, 'SETSLOT', EMPTY_SLOT, 'NODE', node.id);
}

const ANY = [0, 1, 2, 3, 4];
/** Node 3 starts as a replica, and node 4 as a primary without slots. */
const SPARE = [3, 3, 4];

/** For each command: the nodes that may get it, and what it does with that node, another node and all nodes. */
// biome-ignore format: a table
const COMMANDS = {
  'reset':      [ANY,   (node) => reset(node, 'SOFT')],
  'reset-hard': [ANY,   (node) => reset(node, 'HARD')],
  'reuse':      [ANY,   (node) => reuse(node)],
  'forget':     [ANY,   (node, other) => cluster(node, 'FORGET', other.id)],
  'forget-all': [ANY,   (node, _, nodes) => forgetEverywhere(node, nodes)],
  'del-node':   [SPARE, (node, _, nodes) => deleteNode(node, nodes)],
  'meet':       [ANY,   (node, other) => node.meet(other)],
  'replicate':  [SPARE, (node, other) => cluster(node, 'REPLICATE', other.id)],
  'failover':   [SPARE, (node, _, nodes) => failOver(node, nodes)],
  'force':      [SPARE, (node, _, nodes) => failOver(node, nodes, 'FORCE')],
  'takeover':   [SPARE, (node, _, nodes) => failOver(node, nodes, 'TAKEOVER')],
  'setslot':    [ANY,   (node, _, nodes) => assignSlot(node, nodes)],
  'bumpepoch':  [ANY,   (node) => cluster(node, 'BUMPEPOCH')],
};
const WITH_OTHER = ['forget', 'meet', 'replicate'];

/** Returns steps such as `forget:1:3` and `wait`. */
export function drawSequence(seed) {
  const random = seeded(seed);
  const pick = (list) => list[Math.floor(random() * list.length)];
  const drawSteps = () => {
    const name = pick(Object.keys(COMMANDS));
    const node = pick(COMMANDS[name][0]);
    const others = WITH_OTHER.includes(name) ? [pick(ANY.filter((other) => other !== node))] : [];
    return [...(random() < 0.3 ? ['wait'] : []), [name, node, ...others].join(':')];
  };
  return Array.from({ length: 1 + Math.floor(random() * MAX_COMMANDS) }, drawSteps).flat();
}

export function runCommand(step, nodes) {
  const [name, node, other] = step.split(':');
  if (!Object.hasOwn(COMMANDS, name)) throw new Error(`Unknown command "${name}". Use ${Object.keys(COMMANDS)}.`);
  return COMMANDS[name][1](nodes[node], nodes[other], nodes);
}
