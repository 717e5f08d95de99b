/**
 * One node of stage 10 sends a copy, loses its primary during a copy, and is killed. Between real processes a copy is
 * over too quickly to interrupt, and a missing key could be the fault of either side, so the other side is scripted.
 */
import { type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer, restart, startAmong } from '../peer.js';
import { ReplicaClient } from '../replica-client.js';
import { EMPTY_SNAPSHOT, GETACK, ReplicationSource } from '../replication-source.js';
import type { Session } from '../session.js';
import { connectTo, mustKeepBytes, mustReturn, setBytes } from './discovery.js';
import { asksForVotes, awaitRequest, failOver, mustNotAsk, NODE_TIMEOUT_MS, takeOver } from './election.js';

const ELECTION_STAGE = 7;
const KEY_COUNT = 20;
const WAIT_MS = 200;

export async function checkCopies(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const peers = createPeers(session, node, 'A', 'B', 'C', 'A1', 'A2');
  const { A, B, C, A1, A2 } = peers;
  shareSlots(node, B, C);
  A.primary = A1.primary = A2.primary = node;
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  const copies = new Copies(session, node, peers);
  await startAmong(session, node, Object.values(peers));
  // A node that has its keys in the snapshot, as real servers do, rightly takes an empty one for a whole copy.
  if ((await checkSentCopy(session, node)) === 'in the snapshot') return;
  await copies.interruptSecondCopy();
  await copies.interruptFirstCopies();
  await copies.checkDisk();
}

/** Returns where the node's copy has its keys. */
async function checkSentCopy(session: Session, node: NodeProcess): Promise<'in the snapshot' | 'in the stream'> {
  await node.awaitServing();
  const keys = Array.from({ length: KEY_COUNT }, (_, i) => `${node.pickKey().key}${i}`);
  for (const key of keys) await node.mustReply(`SET ${key} one`, 'OK');
  const replica = await ReplicaClient.connect(session, node);
  const isStreamed = replica.snapshotSize === EMPTY_SNAPSHOT.length;
  // The first ACK would correct a primary that has taken its own copy for acknowledged.
  if (isStreamed) await mustNotCount(session, node);
  replica.acknowledge(replica.streamAt);
  session.expect(
    'The copy has every key of the primary. After a snapshot of 18 bytes, a PING follows the last key.',
    'The grader is the replica here, so the primary is at fault. A replica can win an election once it has that PING ' +
      'or a longer snapshot, and would lack any key that comes later.',
  );
  const copyEnd = () => (isStreamed ? replica.received.search(/\$4\r\nPING\r\n/i) : replica.streamAt);
  await replica.receives(() => copyEnd() >= 0, 'PING');
  const copy = replica.received.slice(0, copyEnd());
  for (const key of keys) session.check(copy.includes(key) || `The copy ends without the key ${key}.`);
  if (!isStreamed) return 'in the snapshot';

  await mustNotCount(session, node);
  await checkTwoReplicas(session, node, replica);
  return 'in the stream';
}

async function mustNotCount(session: Session, node: NodeProcess): Promise<void> {
  session.expect(
    'The new replica has acknowledged none of the SETs of its copy, so WAIT does not count it.',
    'A replica counts only when its REPLCONF ACK has reached the last write. The SETs of a copy count as writes.',
  );
  await node.mustReply(`WAIT 1 ${WAIT_MS}`, '0');
}

/** There is one WAIT, because the GETACKs of repeated ones would make up for bytes that a replica has missed. */
async function checkTwoReplicas(session: Session, node: NodeProcess, first: ReplicaClient): Promise<void> {
  const second = await ReplicaClient.connect(session, node);
  second.acknowledge(second.streamAt);
  const replicas = [first, second];
  session.expect(
    'Two replicas acknowledge every byte that they receive, so WAIT 2 returns 2.',
    'The offset counts the bytes of one stream. A replica that misses some, such as the copy for another, stays ' +
      'behind. WAIT waits for enough replicas, with 0 for no limit, and other connections are served meanwhile.',
  );
  const client = await connectTo(session, node);
  await mustReturn(session, node, `SET ${node.pickKey().key} two`, 'OK', client);
  let count: unknown;
  client.onMessage = (reply) => (count = reply);
  client.send(['WAIT', 2, 0]);
  await session.eventually(() => {
    for (const replica of replicas) replica.acknowledge(replica.received.length);
    return count === 2 || 'WAIT 2 0 has not returned 2.';
  });
  for (const { connection } of replicas) connection.close();
}

class Copies {
  private readonly tag: string;
  private readonly sources = new Map<Member, ReplicationSource>();

  constructor(
    private readonly session: Session,
    private readonly node: NodeProcess,
    private readonly peers: Record<'A' | 'B' | 'C' | 'A1' | 'A2', Peer>,
  ) {
    this.tag = node.pickKey().key;
    for (const primary of [peers.A, peers.A1, peers.A2])
      this.sources.set(primary, Object.assign(new ReplicationSource(session, primary, node), { snapshot: 'empty' }));
  }

  async interruptSecondCopy(): Promise<void> {
    const { session, peers } = this;
    const { A, B, C } = peers;
    await this.follow(A, 100);
    await this.sendCopy(A);
    this.sources.get(A)!.disconnect();
    await this.dieDuringCopy(A, '1');
    // A node that has dropped its keys for the new copy is safe too, as long as it waits for the end of that copy.
    if (!(await asksForVotes(session, B, A.currentEpoch))) await this.sendCopy(A);
    await failOver(session, A, this.sources.get(A)!, [B, C]);
    await this.mustHaveCopy(
      'Your node had all keys of A before it reconnected, and A died during the second copy. Your node still has them.',
      'The grader sent the keys, so the replica has lost them. A replica that reconnects keeps its keys, because its ' +
        'primary may die before the next copy is complete.',
    );
  }

  /** Each of the three events makes the node drop a whole copy. */
  async interruptFirstCopies(): Promise<void> {
    const { session, node, peers, tag } = this;
    const { B, C, A1, A2 } = peers;
    await node.mustReply(`SET ${tag}dropped own`, 'OK');
    await this.follow(A1, 200);
    await this.mustWaitForCopy(A1, 'Your node has lost its slots to A1');
    await this.sendCopy(A1);

    await this.follow(A2, 300);
    await this.mustWaitForCopy(A2, 'Your node has left A1 for A2');
    await this.sendCopy(A2, `SET ${tag}dropped replicated`);
    session.expect('The copy is complete, so your node asks for votes.', 'Its primary has failed.', ELECTION_STAGE);
    const epoch = await awaitRequest(session, B, A2.currentEpoch);

    await this.restart();
    session.expect(
      `The epoch ${epoch} of your election survives a restart.`,
      'A node that forgets it could use an epoch twice. Save it before you ask for votes.',
      ELECTION_STAGE,
    );
    const { currentEpoch } = (await B.ping()).sender;
    session.check(currentEpoch >= epoch || `Your header has the current epoch ${currentEpoch}.`);
    await this.mustWaitForCopy(A2, 'Your node has restarted as a replica');
    await this.sendCopy(A2);
    await failOver(session, A2, this.sources.get(A2)!, [B, C]);
    await this.mustHaveCopy(
      'Your node has the values of the last copy from A2.',
      'The grader sent the keys, so the replica is at fault. A new copy overwrites the keys of an earlier one.',
    );
    session.expect(
      'Your node dropped its keys when it started as a replica.',
      'A key that the primary does not have would reappear after a failover.',
      ELECTION_STAGE,
    );
    await node.mustReply(`GET ${tag}dropped`, '(nil)');
  }

  /** The second kill finds a node that empties its file when it has read it. */
  async checkDisk(): Promise<void> {
    const { session, node, tag } = this;
    await setBytes(session, node, `${tag}bytes`);
    for (const kill of ['first', 'second']) {
      await this.restart();
      await this.mustHaveCopy(
        `After the ${kill} kill as a primary, your node still has its keys.`,
        'It may return before it is replaced. Save each SET before you reply or acknowledge, whether a client or ' +
          'your former primary sent it, and replay the file at each start.',
      );
      await mustKeepBytes(session, node, `${tag}bytes`);
      session.expect(
        'A key that your node has dropped does not return after a kill.',
        'Empty the file when you drop your keys. Otherwise a restart brings back writes that the cluster has lost.',
      );
      await node.mustReply(`GET ${tag}dropped`, '(nil)');
    }
  }

  private async follow(winner: Peer, epoch: number): Promise<void> {
    this.session.expect(
      `${winner.name} claims the slots of the shard, and your node becomes its replica.`,
      'A claim has taken your last slot, or that of your primary.',
      ELECTION_STAGE,
    );
    await takeOver(winner, this.node, epoch);
  }

  private async mustWaitForCopy(primary: Peer, event: string): Promise<void> {
    await this.dieDuringCopy(primary, 'old');
    this.session.expect(
      `${event}, and ${primary.name} dies before the PING that ends the copy. Your node starts no election.`,
      'The winner would replace all keys of the shard with a few. After a snapshot of 18 bytes, a replica has ' +
        'synchronized only when the PING arrives. An earlier copy does not count once its keys are dropped.',
    );
    await mustNotAsk(this.session, this.peers.B, primary.currentEpoch);
  }

  /** A client's WAIT can put a GETACK into a copy, and only PING ends the copy. */
  private async dieDuringCopy(primary: Peer, firstValue: string): Promise<void> {
    const { B } = this.peers;
    const source = this.openSource(primary);
    await source.send(`SET ${this.tag}first ${firstValue}`, GETACK);
    await B.settle();
    primary.isSilent = source.isLoading = true;
    source.disconnect();
    await B.announceFailure(primary);
  }

  private sendCopy(primary: Peer, ...more: string[]): Promise<void> {
    return this.openSource(primary).replicate(
      `SET ${this.tag}first 1`,
      `set ${this.tag}last 2`,
      ...more,
      'PING',
      GETACK,
    );
  }

  private async mustHaveCopy(expected: string, why: string): Promise<void> {
    this.session.expect(expected, why);
    await this.node.mustReply(`GET ${this.tag}last`, '2');
    await this.node.mustReply(`GET ${this.tag}first`, '1');
  }

  private openSource(primary: Peer): ReplicationSource {
    this.session.expect(
      `Your node connects to ${primary.name}, and reads a snapshot of 18 bytes and then the keys as SETs.`,
      'A replica retries after an error or a lost connection, and acknowledges the bytes of the stream.',
    );
    return Object.assign(this.sources.get(primary)!, { isLoading: false });
  }

  private async restart(): Promise<void> {
    const peers = Object.values(this.peers);
    await restart(this.node, peers);
    await awaitLinks(this.session, peers);
  }
}
