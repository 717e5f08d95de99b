/**
 * Six copies of the student's program, joined with the commands of `redis-cli --cluster create`.
 *
 * The first shard's keys must take every path: the stream (A to A1, then A is killed), the copy for a new replica (A1
 * to the returned A, then A1 is killed), and the disk (A is killed while it has no replica).
 */
import type { NodeLine } from '../../../parsers/cluster-nodes.js';
import { formatRanges, rangesIn, setRange } from '../../../slots/slot-set.js';
import { LOCALHOST } from '../../../deploy/ports.js';
import { NodeProcess } from '../node-process.js';
import { ReplicaClient } from '../replica-client.js';
import type { Finding, Session } from '../session.js';
import { checkCopies } from './copy.js';
import { checkClientSession, checkEmpty, connectTo, hasLine, mapsSlots, mustReturn, query } from './discovery.js';

export const NODE_TIMEOUT_MS = 3000;
/** Enough for the detection and a second election. */
export const FAILOVER_MS = 8 * NODE_TIMEOUT_MS;
const KEYS_PER_ROUND = 10;
const WAIT_MS = 400;
/** Without these, a real server would lose its keys in a kill. */
const PERSISTENCE = ['--appendonly', 'yes', '--appendfsync', 'no'];
export const WHY_UNCONFIRMED =
  'The grader sees only the result, so either side can be at fault. The primary must answer REPLCONF and PSYNC, and ' +
  'send one stream to all replicas. The replica must connect and send REPLCONF ACK. Both must count the same bytes.';

type SixNodes = [NodeProcess, NodeProcess, NodeProcess, NodeProcess, NodeProcess, NodeProcess];

function createNodes(session: Session): SixNodes {
  const create = (name: string) =>
    Object.assign(new NodeProcess(session, name), { nodeTimeoutMs: NODE_TIMEOUT_MS, extraArguments: PERSISTENCE });
  const [A, B, C, A1, B1, C1] = [create('A'), create('B'), create('C'), create('A1'), create('B1'), create('C1')];
  setRange(A.slots, { from: 0, to: 5460 });
  setRange(B.slots, { from: 5461, to: 10922 });
  setRange(C.slots, { from: 10923, to: 16382 });
  setRange(A.slots, { from: 16383, to: 16383 }); // CLUSTER SLOTS needs a second row for A
  return [A, B, C, A1, B1, C1];
}

export async function formCluster(session: Session): Promise<SixNodes> {
  const nodes = createNodes(session);
  for (const node of nodes) await startEmpty(session, node);
  for (const node of nodes.slice(0, 3)) await addSlots(session, node);
  const [A, B, C, A1, B1, C1] = nodes;
  await meet(session, nodes);
  [A1.primary, B1.primary, C1.primary] = [A, B, C];
  for (const node of [A1, B1, C1]) await node.mustReply(`CLUSTER REPLICATE ${node.primary!.id}`, 'OK');
  await awaitAgreement(session, nodes);
  return nodes;
}

/** The checks of a single node come first, because they can tell which side of replication is at fault. */
export function ownClusterStage(session: Session): Promise<void> {
  return session.runClusters(checkCommands, checkCopies, checkFailovers);
}

async function checkCommands(session: Session): Promise<void> {
  const [A, B] = createNodes(session);
  await startEmpty(session, A);
  await checkClientSession(session, A);
  await addSlots(session, A);
  await checkSlotsKept(session, A, B);
}

async function checkFailovers(session: Session): Promise<void> {
  const nodes = await formCluster(session);
  const [A, B, C, A1] = nodes;
  const shard = new Shard(session, A);
  const shards = [shard, new Shard(session, B), new Shard(session, C)];
  await checkWait(session, shards[1]!);
  for (const each of shards) await each.writeConfirmed();
  await shard.checkKeyCount();

  await failOver(session, nodes, shard, A1);
  session.expect('A1 has every write that WAIT confirmed.', whyKeyDiffers('A', 'A1'));
  await shard.verify();
  await shard.write();

  await A.start();
  session.expect(
    'A returns, and becomes a replica of A1.',
    'The claim of A1 takes the last slot of A (stage 7). A1 must send that claim, A must follow it, and ' +
      'the others must take the role of A from its heartbeats.',
  );
  A.primary = A1;
  await awaitAgreement(session, nodes);
  await shard.writeConfirmed();
  await failOver(session, nodes, shard, A);
  session.expect('A has every confirmed write, including those from before its return.', whyKeyDiffers('A1', 'A'));
  await shard.verify();
  await shard.write();

  await A.kill();
  await A.start();
  session.expect(
    'A is killed and returns before any replica replaces it. It still has its keys.',
    'A still owns its slots. It must have saved each SET or "set", whether a client or its former primary sent it.',
  );
  await shard.verify();
  session.expect('B and C still have their keys.', 'Their shards had no failover.');
  for (const each of shards.slice(1)) await each.verify();

  session.expect('With B and C killed, CLUSTER INFO has the state fail.', 'One of three voters is not a majority.');
  await Promise.all([B.kill(), C.kill()]);
  await session.eventually(() => hasLine(A, 'CLUSTER INFO', 'cluster_state:fail'), 2 * NODE_TIMEOUT_MS);
}

async function startEmpty(session: Session, node: NodeProcess): Promise<void> {
  await node.start();
  session.expect('CLUSTER MYID returns the ID that CLUSTER NODES flags "myself".', 'Tools name a node by its ID.');
  const myself = (await node.view()).find(({ flags }) => flags.includes('myself'));
  session.check(myself !== undefined || 'CLUSTER NODES has no such line.');
  node.id = myself!.id;
  session.trace.names.set(node.id, node.name);
  await mustReturn(session, node, 'CLUSTER MYID', node.id);
  await checkEmpty(session, node);
}

async function addSlots(session: Session, node: NodeProcess): Promise<void> {
  session.expect('CLUSTER ADDSLOTS takes every slot that it names.', 'redis-cli names thousands in one command.');
  const slots = rangesIn(node.slots).flatMap(({ from, to }) =>
    Array.from({ length: to - from + 1 }, (_, i) => from + i),
  );
  await mustReturn(session, node, `CLUSTER ADDSLOTS ${slots.join(' ')}`, 'OK');
  session.check(await lists(node, [node]));
}

async function checkSlotsKept(session: Session, node: NodeProcess, other: NodeProcess): Promise<void> {
  await node.kill();
  await node.start();
  session.expect('The slots of CLUSTER ADDSLOTS survive a kill.', 'A node saves its state before it replies.');
  session.check(await lists(node, [node]));
  for (const bad of [0, 16384, -1, 'x']) await mustRefuseSlots(session, node, `${other.pickKey().slot} ${bad}`);
}

async function mustRefuseSlots(session: Session, node: NodeProcess, slots: string): Promise<void> {
  session.expect(
    'CLUSTER ADDSLOTS returns an error and takes nothing if a slot is invalid or has an owner.',
    'Taking a slot from its owner would lose its keys, and an operator relies on an error changing nothing.',
  );
  const reply = await node.ask(`CLUSTER ADDSLOTS ${slots}`);
  session.check(reply.startsWith('-') || `CLUSTER ADDSLOTS ${slots} to ${node.name} got no error.`);
  session.check(await lists(node, [node]));
}

async function meet(session: Session, nodes: readonly NodeProcess[]): Promise<void> {
  const [first, ...others] = nodes as [NodeProcess, ...NodeProcess[]];
  const expectAgreement = () =>
    session.expect(
      'Five nodes meet A, and three become replicas. CLUSTER NODES, SLOTS and INFO show that on every node.',
      'redis-cli waits until all nodes agree, and a client may ask any of them where the slots are. The node that ' +
        'Found names may format its reply wrongly, or may have missed or not been sent a heartbeat (stages 2 to 4).',
    );
  expectAgreement();
  // redis-cli ignores the reply. Without this command, the rule for equal config epochs separates the nodes.
  for (const [i, node] of nodes.entries()) await node.ask(`cluster set-config-epoch ${i + 1}`);
  for (const node of others) await node.mustReply(`cluster meet ${LOCALHOST} ${first.port}`, 'OK');
  await awaitAgreement(session, nodes);
  for (const node of nodes)
    await session.eventually(() => hasLine(node, 'CLUSTER INFO', `cluster_known_nodes:${nodes.length}`));
  await mustRefuseSlots(session, others[0]!, String(first.pickKey().slot));
  expectAgreement();
}

async function lists(node: NodeProcess, members: readonly NodeProcess[]): Promise<Finding> {
  return matchesView(node, await node.view(), members);
}

/** Compares CLUSTER NODES on `node` with the roles and slots of `members`. */
export function matchesView(node: NodeProcess, view: readonly NodeLine[], members: readonly NodeProcess[]): Finding {
  for (const { id, name, address, port, primary, slots } of members) {
    const line = view.find((each) => each.id === id);
    const where = `CLUSTER NODES on ${node.name}`;
    if (line?.port !== port) return `${where} does not list ${name} at ${address}.`;
    if (line.primaryId !== (primary?.id ?? null))
      return `${where} does not list ${name} as ${primary ? `a replica of ${primary.name}` : 'a primary'}.`;
    const [found, expected] = [line.slots, rangesIn(slots)].map((ranges) => formatRanges(ranges) || 'no slots');
    if (found !== expected) return `${where} gives ${name} ${found!.slice(0, 100)} instead of ${expected}.`;
  }
  return true;
}

async function awaitAgreement(session: Session, live: readonly NodeProcess[]): Promise<void> {
  for (const node of live) {
    await session.eventually(() => lists(node, live), 2 * NODE_TIMEOUT_MS);
    await session.eventually(() => mapsSlots(session, node, live));
    await session.eventually(() => hasLine(node, 'CLUSTER INFO', 'cluster_state:ok'), 2 * NODE_TIMEOUT_MS);
  }
}

/** The grader joins as a second replica, which acknowledges all but the last byte of a write. */
async function checkWait(session: Session, shard: Shard): Promise<void> {
  const primary = shard.owner;
  await shard.write();
  const replica = await ReplicaClient.connect(session, primary);
  replica.acknowledge(replica.streamAt);
  session.expect(
    'The stream has each SET of a client, with the same bytes.',
    'The grader is the replica here, so the primary is at fault.',
  );
  const client = await connectTo(session, primary);
  await mustReturn(session, primary, `SET ${primary.pickKey().key} café`, 'OK', client);
  const value = '$5\r\ncaf\xc3\xa9\r\n';
  await replica.receives(() => replica.received.includes(value), 'later SET with the five bytes of "café"');
  replica.acknowledge(replica.received.indexOf(value) + value.length - 1);

  session.expect(`The replica of ${primary.name} acknowledges a SET, and WAIT 1 returns 1.`, WHY_UNCONFIRMED);
  const isConfirmed = async () => (await query(session, primary, `WAIT 1 ${WAIT_MS}`, client)) !== 0;
  await session.eventually(async () => (await isConfirmed()) || 'WAIT 1 still returns 0.', NODE_TIMEOUT_MS);
  session.expect(
    'A second replica lacks the last byte of that SET. WAIT 1 returns 1, and WAIT 2 returns 1 after its timeout.',
    'A replica counts only when its REPLCONF ACK has reached the end of the write, and the offset counts every byte ' +
      'of the stream, including a copy. WAIT waits for enough replicas or its timeout, and 0 means no limit.',
  );
  await mustReturn(session, primary, 'WAIT 1 0', 1, client);
  const startedAt = performance.now();
  await mustReturn(session, primary, `WAIT 2 ${WAIT_MS}`, 1, client);
  session.check(performance.now() - startedAt > WAIT_MS / 2 || `WAIT 2 ${WAIT_MS} returned before its timeout.`);
  let hasReturned = false;
  client.onMessage = () => (hasReturned = true);
  client.send(['WAIT', 2, 0]);
  await session.pause(WAIT_MS);
  await query(session, primary, 'PING');
  session.check(!hasReturned || 'WAIT 2 0 returned without a second acknowledgement.');
  replica.connection.close();
}

/** The grader does not see the connection between two of the student's nodes. */
export function whyKeyDiffers(primary: string, replica: string): string {
  return (
    `The grader sees only the result, so either side can be at fault. As the primary, ${primary} must send all keys ` +
    `and each later SET, however it is spelled, and confirm only acknowledged writes. As the replica, ${replica} must ` +
    'apply them, and keep its keys when it reconnects and when it wins.'
  );
}

async function failOver(
  session: Session,
  nodes: readonly NodeProcess[],
  shard: Shard,
  replica: NodeProcess,
): Promise<void> {
  const victim = shard.owner;
  session.expect(
    `${victim.name} is killed. ${replica.name} takes over. CLUSTER NODES and SLOTS show that on every node.`,
    `The grader sees only the result, so any side can be at fault. The voters must flag ${victim.name} and vote, and ` +
      `${replica.name} must have synchronized, ask and win (stages 5 to 7). Every node must then apply its claim, also ` +
      'to CLUSTER SLOTS, where clients find the new primary.',
  );
  await victim.kill();
  [replica.slots, victim.slots] = [victim.slots, replica.slots];
  replica.primary = null;
  shard.owner = replica;
  await session.eventually(() => lists(replica, [replica]), FAILOVER_MS);
  const live = nodes.filter((node) => node !== victim);
  await awaitAgreement(session, live);
}

/** The keys that one shard must have. */
export class Shard {
  protected readonly written = new Map<string, string>();
  private round = 0;

  constructor(
    protected readonly session: Session,
    public owner: NodeProcess,
  ) {}

  /** Adds keys and overwrites the first. The "é" has two bytes, so a length in characters is wrong. */
  async write(): Promise<void> {
    const { session, owner, written } = this;
    session.expect(`${owner.name} accepts writes.`, 'A primary serves its slots with or without a replica.');
    const added = Array.from({ length: KEYS_PER_ROUND }, () => `${owner.pickKey().key}é`);
    this.round++;
    for (const [i, key] of [...written.keys()].slice(0, 1).concat(added).entries()) {
      written.set(key, `café-${this.round}-${i}`);
      await owner.mustReply(`${i % 2 === 0 ? 'SET' : 'set'} ${key} ${written.get(key)}`, 'OK');
    }
  }

  async writeConfirmed(): Promise<void> {
    const { session, owner } = this;
    await this.write();
    session.expect(`The replica of ${owner.name} synchronizes, and WAIT confirms the writes.`, WHY_UNCONFIRMED);
    await this.awaitConfirmation();
  }

  async awaitConfirmation(): Promise<void> {
    await this.session.eventually(() => this.owner.replies(`WAIT 1 ${WAIT_MS}`, '1'), NODE_TIMEOUT_MS);
  }

  async checkKeyCount(): Promise<void> {
    const { session, owner, written } = this;
    session.expect('DBSIZE and INFO have the number of keys.', 'redis-cli --cluster check and the lab show it.');
    await mustReturn(session, owner, 'DBSIZE', written.size);
    session.check(await hasLine(owner, 'INFO', `db0:keys=${written.size}`));
  }

  async verify(): Promise<void> {
    for (const [key, value] of this.written) await this.owner.mustReply(`GET ${key}`, value);
  }
}
