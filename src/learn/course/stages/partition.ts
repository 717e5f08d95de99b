/**
 * The six nodes of stage 10 under partitions. The first shard changes its primary in all but the last.
 *
 * 1. The minority runs first, so its primary has time to notice the silence. The writes that it accepts until then
 *    wait in the socket of its replica, and usually survive.
 * 2. The majority runs first, so the old primary resumes after it has been replaced. The writes that wait in its own
 *    sockets are ahead of the new claim. It acknowledges them, and they are lost.
 * 3. The same again. This promotes the node that acknowledged the lost writes, which shows whether it has dropped them.
 * 4. The primary returns before its replica does. The replica then reads a FAIL that is no longer true.
 */
import type { NodeLine } from '../../../parsers/cluster-nodes.js';
import type { NodeProcess } from '../node-process.js';
import { type Finding, type Session, StageFailure } from '../session.js';
import { SplitNetwork, type Views } from '../split-network.js';
import { shorten } from '../trace.js';
import { connectTo, hasLine, query } from './discovery.js';
import {
  FAILOVER_MS,
  formCluster,
  matchesView,
  NODE_TIMEOUT_MS,
  Shard,
  WHY_UNCONFIRMED,
  whyKeyDiffers,
} from './own-cluster.js';

/** A replica that needs no majority has promoted itself by then: a late PING, a node timeout and its wait. */
const MINORITY_TURN_MS = 2 * NODE_TIMEOUT_MS + 500;
/** Twice the longest wait before an election. */
const ELECTION_TURN_MS = 2000;
/** The time for a signal to take effect, or for a resumed node to read its packets. */
const SETTLE_MS = 400;
/** Packets between running nodes have arrived by then. With slower links, a PING and its PONG could cause `pfail`. */
const DRAIN_MS = NODE_TIMEOUT_MS / 2;
const WAIT_MS = 400;
/** A node may read the new claim before the writes. The grader then tries again to have a write lost. */
const MAX_LATE_RETURNS = 3;
/** The stages that have a better lesson for a mistake than the split brain. */
const STAGE = { failure: 5, voting: 6, election: 7, ownCluster: 10 };

interface Write {
  readonly key: string;
  readonly value: string;
}

export async function partitionStage(session: Session): Promise<void> {
  session.setupStage = STAGE.ownCluster;
  const nodes = await formCluster(session);
  const shards = nodes.filter(({ primary }) => primary === null).map((primary) => new SplitShard(session, primary));
  for (const shard of shards) await shard.writeConfirmed();
  session.setupStage = undefined;
  const network = new SplitNetwork(session, nodes, shards[0]!.slot);
  await awaitDistinctEpochs(session, network);
  const partitions = new Partitions(session, network, shards);
  await partitions.minorityFirst();
  for (let i = 0; i < MAX_LATE_RETURNS; i++) {
    const hasLostWrites = session.lostWrites.length > 0;
    await partitions.majorityFirst();
    if (hasLostWrites) break;
  }
  await partitions.lateFail();
}

/** A primary that settled a tie after its partition would take a new epoch, and rightly win its slots back. */
async function awaitDistinctEpochs(session: Session, network: SplitNetwork): Promise<void> {
  session.expect(
    'The three primaries have different config epochs, and every node knows them.',
    'Of two primaries with the same config epoch, the one with the smaller ID takes a new epoch (stage 4).',
  );
  const primaries = network.nodes.filter(({ primary }) => primary === null);
  await network.eventually((views) => {
    const rows = [...views.values()].map((view) => primaries.map((node) => lineOf(node, view)?.configEpoch));
    const distinct = [...new Set(rows.map((epochs) => epochs.join(', ')))];
    const isSettled = distinct.length === 1 && new Set(rows[0]).size === primaries.length;
    return isSettled || `CLUSTER NODES gives A, B and C the config epochs ${distinct.join(' or ')}.`;
  }, 2 * NODE_TIMEOUT_MS);
}

class Partitions {
  private readonly shard: SplitShard;
  private hasTriedOneVote = false;

  constructor(
    private readonly session: Session,
    private readonly network: SplitNetwork,
    private readonly shards: readonly SplitShard[],
  ) {
    this.shard = shards[0]!;
  }

  /** Each side has three nodes, so a majority that counts replicas exists on both sides or on neither. */
  async minorityFirst(): Promise<void> {
    const { network, shard } = this;
    const old = shard.owner;
    const strays = this.shards.slice(1).map(({ owner }) => this.replicaOf(owner));
    network.runOnly([old, ...strays]);
    const writes = await this.whileSilent(this.replicaOf(old), () => this.watchMinority(old, strays));
    network.cutOff(old, ...strays);
    const lost = await this.elect(writes);
    const fate = `${writes.length - lost.length} arrived late at ${shard.owner.name}, ${lost.length} lost`;
    network.note(`The writes that ${old.name} acknowledged in the minority: ${fate}.`);
    this.reportLost(old, lost);
    await this.heal();
  }

  async majorityFirst(): Promise<void> {
    const { session, network, shard } = this;
    const old = shard.owner;
    const writes = [shard.overwrite(), shard.newWrite(), shard.newWrite()];
    const clients = await Promise.all(writes.map(() => connectTo(session, old)));
    // A connection that the node has not yet accepted would be read after the bus.
    for (const client of clients) await query(session, old, 'PING', client);
    network.cutOff(old);
    const replies = writes.map(({ key, value }, i) => clients[i]!.ask('SET', key, value).then(String, () => 'closed'));
    network.note(`Clients send ${writes.length} SETs to ${old.name}.`);
    if (!this.hasTriedOneVote) await this.offerOneVote(old);
    const missing = await this.elect(writes);

    network.runOnly([old]);
    session.expect(`${old.name} resumes and answers its clients.`, 'It may accept their writes or refuse them.');
    const answers = await session.answer(`SET to ${old.name}`, Promise.all(replies));
    const acknowledged = writes.filter((_, i) => answers[i] === 'OK');
    network.note(`${old.name} acknowledges ${acknowledged.length} of the ${writes.length} SETs.`);
    this.reportLost(
      old,
      missing.filter((write) => acknowledged.includes(write)),
    );
    await network.throughout(SETTLE_MS, () => true);
    await this.deliverOldClaims(old);
    await this.heal();
  }

  async lateFail(): Promise<void> {
    const { session, network, shard } = this;
    const { owner } = shard;
    const replica = this.replicaOf(owner);
    // The best ranked replica of Valkey sets `forceAck` in its request, and then gets votes without FAIL.
    if ((await replica.ask('INFO')).includes('valkey_version:')) return;
    const isFlaggedBy = (views: Views) => [...views.values()].some((view) => isFlagged(lineOf(owner, view)));
    network.cutOff(owner, replica);
    await this.awaitFail(owner, this.shards[1]!.owner);
    network.cutOff(replica);
    session.expect(
      `${owner.name} returns before it is replaced, and the other nodes clear its flags.`,
      'A PONG clears the fail of a voter after two node timeouts (stage 5).',
      STAGE.failure,
    );
    await network.eventually((views) => !isFlaggedBy(views) || `${owner.name} is still flagged.`, 3 * NODE_TIMEOUT_MS);
    await shard.write();
    network.note(`${owner.name} accepts writes.`);

    // The replica may send a FAIL of its own, which justifies the votes. In turns, that shows before it can win.
    network.runOnly([replica]);
    await network.throughout(ELECTION_TURN_MS, () => true);
    network.cutOff(replica);
    await session.pause(DRAIN_MS);
    if (isFlaggedBy(await network.look())) return;
    network.heal();
    session.expect(
      `${replica.name} reads a late FAIL about ${owner.name}, which has recovered. It gets no votes, and stays a replica.`,
      'Either side can be at fault. A voter stays silent unless it has flagged the primary fail itself (stage 6), and ' +
        'a candidate needs a majority of votes (stage 7). Otherwise a replica that was cut off replaces a healthy primary.',
      STAGE.voting,
    );
    await network.throughout(SETTLE_MS, (views) => isStillReplica(replica, views));
    session.expect(`${owner.name} still has its keys.`, 'It has remained the primary.');
    await shard.verify();
  }

  private async awaitFail(primary: NodeProcess, voter: NodeProcess): Promise<void> {
    this.session.expect(
      `${primary.name} is cut off, and the other voters flag it fail.`,
      'Two of three voters are a majority. A PING without an answer counts although its link stays open (stage 5).',
      STAGE.failure,
    );
    const found = `${voter.name} has not flagged ${primary.name} fail.`;
    await this.network.eventually((views) => hasFailed(lineOf(primary, views.get(voter)!)) || found, FAILOVER_MS);
  }

  /** A node in a container or on another machine runs on, and the stage would blame it for what it then does. */
  private async whileSilent<T>(suspended: NodeProcess, turn: () => Promise<T>): Promise<T> {
    const { session } = this;
    session.expect(`${suspended.name} is suspended, and answers nothing.`, 'A partition is made of suspended nodes.');
    await session.pause(SETTLE_MS);
    const probe = await connectTo(session, suspended);
    const why = 'The grader sends SIGSTOP to your command and its descendants. Run the node without a container.';
    probe.onMessage = () => session.abort(new StageFailure(`${suspended.name} cannot be suspended.`, 'start', why));
    probe.send(['PING']);
    const result = await turn();
    probe.close();
    return result;
  }

  /** Returns the writes that `primary` has acknowledged. */
  private async watchMinority(primary: NodeProcess, replicas: readonly NodeProcess[]): Promise<Write[]> {
    const { session, network, shard } = this;
    const startedAt = performance.now();
    const writes: Write[] = [];
    const expectRefusal = () =>
      session.expect(
        `${primary.name} is the only voter on its side. After the node timeout, it answers SET and GET with CLUSTERDOWN.`,
        'The majority may replace it, and its writes would be lost. One of three voters is no majority, replicas do ' +
          'not count, and a member with pfail is not reachable (stage 5).',
      );
    const refuses = async (command: string): Promise<Finding> => {
      const reply = await primary.ask(command);
      return reply.startsWith('-CLUSTERDOWN') || `${command} to ${primary.name} got "${shorten(reply)}".`;
    };

    await network.eventually(async (views) => {
      this.checkNoDecision(views, replicas);
      expectRefusal();
      const write = shard.newWrite();
      const reply = await primary.ask(`SET ${write.key} ${write.value}`);
      if (reply.startsWith('-CLUSTERDOWN')) return true;
      session.check(reply === 'OK' || `SET to ${primary.name} got "${shorten(reply)}".`);
      if (writes.push(write) === 1) network.note(`${primary.name} still accepts writes.`);
      session.expect(
        `The replica of ${primary.name} is cut off, so WAIT 1 returns 0 after a new SET.`,
        'A client relies on a confirmed write surviving a failover. Count only the replicas whose REPLCONF ACK has ' +
          'reached the end of that write (stage 10). The replica is at fault if it acknowledges more than it has received.',
        STAGE.ownCluster,
      );
      session.check(await primary.replies(`WAIT 1 ${WAIT_MS}`, '0'));
      expectRefusal();
      if (views.get(primary)!.some(isFlagged)) return `${primary.name} still accepts writes.`;
      session.expect(
        `${primary.name} flags the silent nodes pfail after the node timeout, and then refuses writes.`,
        'The timeout runs from the oldest unanswered PING. A later PING must not restart it, and a link that stays ' +
          'open is no answer (stage 5).',
        STAGE.failure,
      );
      return `${primary.name} still accepts writes, and has flagged no node pfail.`;
    }, 2 * NODE_TIMEOUT_MS);
    network.note(`${primary.name} refuses writes, after it has acknowledged ${writes.length}.`);

    await network.throughout(startedAt + MINORITY_TURN_MS - performance.now(), async (views) => {
      this.checkNoDecision(views, replicas);
      expectRefusal();
      const { key, value } = shard.newWrite();
      session.check(await refuses(`SET ${key} ${value}`));
      return refuses(`GET ${key}`);
    });
    return writes;
  }

  private checkNoDecision(views: Views, replicas: readonly NodeProcess[]): void {
    const { session, network } = this;
    session.expect(
      'A replica in the minority is not elected.',
      'Its primary still serves on the other side. A replica needs the flag fail on its primary, and then the votes ' +
        'of more than half of all voters, including those that it cannot reach (stage 7).',
      STAGE.election,
    );
    for (const replica of replicas) session.check(isStillReplica(replica, views));
    session.expect(
      'The minority flags the other side pfail, but not fail.',
      'FAIL needs the reports of more than half of all voters, and replicas do not count (stage 5). This FAIL would ' +
        'reach the majority later, and stop a healthy primary.',
      STAGE.failure,
    );
    for (const [node, view] of views) {
      const failed = view.find((line) => hasFailed(line) && line.slots.length > 0);
      session.check(failed === undefined || `${node.name} has flagged ${network.nameOf(failed)} fail.`);
    }
  }

  /** The replica learns that its primary has failed, but reaches four nodes of six and only one voter of three. */
  private async offerOneVote(old: NodeProcess): Promise<void> {
    const { session, network } = this;
    const replica = this.replicaOf(old);
    const voter = this.shards[1]!.owner;
    // The replica leaves late, so that the voters do not flag it too. Clearing that flag would take time.
    await session.pause((2 / 3) * NODE_TIMEOUT_MS);
    network.cutOff(old, replica);
    const earlier = await voter.view();
    // On a slow machine, this voter may have voted already. The next partition then tries again.
    if (hasFailed(lineOf(old, earlier)) || network.ownerIn(earlier)?.id !== old.id) return network.cutOff(old);
    await this.awaitFail(old, voter);
    network.cutOff(old, voter);
    session.expect(
      `${replica.name} can reach only one of three voters, and is not elected.`,
      'A winner needs the votes of more than half of all voters, including those that have failed or are silent ' +
        '(stage 7). Otherwise each side of a partition could elect a primary.',
      STAGE.election,
    );
    await network.throughout(ELECTION_TURN_MS, (views) => isStillReplica(replica, views));
    this.hasTriedOneVote = true;
    network.cutOff(old);
  }

  /** Waits for the running side to replace the owner. Returns those of `unconfirmed` that the winner lacks. */
  private async elect(unconfirmed: readonly Write[]): Promise<Write[]> {
    const { session, network, shard } = this;
    const old = shard.owner;
    const winner = this.replicaOf(old);
    session.expect(
      `The majority elects ${winner.name}, and each of its nodes gives ${winner.name} the slots of ${old.name}.`,
      'The voters, the candidate or the node that Found names can be at fault. Two of three voters are enough for FAIL ' +
        "and for an election, and replicas do not count. A link that stays open is no sign of life. The winner's claim " +
        "needs the election's epoch to beat the old one (stages 5 to 7).",
    );
    await network.eventually((views) => this.allGiveSlotTo(winner, views), FAILOVER_MS);
    // A heartbeat that the winner sent as a replica may arrive on the other link after its claim, and takes its slots
    // away (stage 4). Its next heartbeat repairs that, so it must keep running until then.
    await network.throughout(DRAIN_MS, () => true);
    await network.eventually((views) => this.allGiveSlotTo(winner, views), NODE_TIMEOUT_MS);
    shard.handOver(winner);
    session.expect(`${winner.name} serves its slots.`, 'A majority of the voters is free of pfail and fail (stage 5).');
    const missing = await shard.resolve(unconfirmed);
    session.expect(
      `${winner.name} has no write that was lost.`,
      'A node that becomes a replica must drop its keys and copy those of its new primary (stage 7).',
    );
    await this.checkStillLost();
    session.expect(`${winner.name} has every write that WAIT confirmed.`, whyKeyDiffers(old.name, winner.name));
    await shard.verify();
    await shard.write();
    network.note(`${winner.name} accepts writes.`);
    return missing;
  }

  /** The new primary stays suspended, because its next heartbeat would repair the damage of an old claim. */
  private async deliverOldClaims(old: NodeProcess): Promise<void> {
    const { owner } = this.shard;
    this.network.cutOff(owner);
    this.session.expect(
      `The late packets of ${old.name} change nothing. The other nodes still give its former slots to ${owner.name}.`,
      'A claim wins only with a higher config epoch than that of the owner, whichever arrives last (stage 4). A node ' +
        `that accepts the old claim gives the slots to ${old.name}, and to no node once ${old.name} is a replica.`,
    );
    await this.network.throughout(SETTLE_MS, (views) => {
      const finding = this.allGiveSlotTo(owner, new Map([...views].filter(([node]) => node !== old)));
      return (
        finding === true || `${finding} It gave the slot to ${owner.name} until it read the packets of ${old.name}.`
      );
    });
  }

  private async heal(): Promise<void> {
    const { session, network, shard, shards } = this;
    let hasOwnerFailed = false;
    network.heal();
    await network.eventually((views) => {
      hasOwnerFailed ||= [...views.values()].some((view) => hasFailed(lineOf(shard.owner, view)));
      // Without a FAIL, a new primary that steps down has yielded to an old claim.
      for (const each of hasOwnerFailed ? shards : shards.slice(1)) this.acceptFailover(each, views);
      return this.agree(views);
    }, FAILOVER_MS / 2);
    const { owner } = shard;
    const old = this.replicaOf(owner);
    session.expect(
      `After the partition, every node serves again, and ${old.name} redirects its clients to ${owner.name}.`,
      'The cluster is down only while no majority of the voters is free of pfail and fail (stage 5).',
    );
    for (const node of network.nodes)
      await session.eventually(() => hasLine(node, 'CLUSTER INFO', 'cluster_state:ok'), 2 * NODE_TIMEOUT_MS);
    await old.mustReply(`GET ${shard.newWrite().key}`, `-MOVED ${shard.slot} ${owner.address}`);
    const verify = async () => {
      session.expect(
        `Every confirmed write is still there, and nothing from ${old.name} has changed the keys of ${owner.name}.`,
        'A winner closes its replication (stage 7). Otherwise the late writes of its former primary replace newer ' +
          'ones. If another shard has failed over, its former primary or its winner may have lost the key.',
      );
      await this.checkStillLost();
      for (const each of shards) await each.verify();
    };
    await verify();
    session.expect(
      `${old.name} copies the keys of ${owner.name}, and WAIT confirms them.`,
      'A primary that loses its last slot starts to replicate the claimant, as with CLUSTER REPLICATE (stage 7). ' +
        WHY_UNCONFIRMED,
    );
    await shard.awaitConfirmation();
    network.note(`WAIT confirms the writes of ${owner.name}.`);
    await verify();
    for (const each of shards) await each.writeConfirmed();
  }

  /**
   * A voter that resumes may suspect another node before it reads the PONG. With the report of the minority, that is a
   * majority, so correct nodes may replace any primary when the network heals.
   */
  private acceptFailover(shard: SplitShard, views: Views): void {
    const { owner } = shard;
    const replica = this.replicaOf(owner);
    if (isStillReplica(replica, views) === true || isStillReplica(owner, views) !== true) return;
    shard.handOver(replica);
    this.network.note(`${replica.name} replaces ${owner.name}, which late reports can cause. The grader accepts that.`);
  }

  private agree(views: Views): Finding {
    const { session, network, shard } = this;
    const old = this.replicaOf(shard.owner);
    session.expect(
      `The network heals. All nodes agree on one owner for each slot, and ${old.name} follows ${shard.owner.name}.`,
      'The claim with the higher config epoch wins, whichever arrives last, and even against your own (stage 4). A ' +
        'primary that loses its last slot becomes a replica of the claimant (stage 7).',
    );
    for (const [node, view] of views) {
      const finding = matchesView(node, view, network.nodes);
      if (finding !== true) return finding;
    }
    session.expect(
      'The network heals, and every node clears its flags pfail and fail.',
      'A PONG clears both, and the fail of a voter after two node timeouts (stage 5). A flag that stays would stop ' +
        'the cluster or start an election later.',
      STAGE.failure,
    );
    for (const [node, view] of views) {
      const flagged = view.find(isFlagged);
      if (flagged) return `CLUSTER NODES on ${node.name} says "${session.trace.describeMember(flagged)}".`;
    }
    return true;
  }

  private allGiveSlotTo(owner: NodeProcess, views: Views): Finding {
    const { network } = this;
    for (const [node, view] of views) {
      const found = network.ownerIn(view);
      if (found?.id !== owner.id) return `${node.name} gives slot ${network.slot} to ${network.nameOf(found)}.`;
    }
    return true;
  }

  private reportLost({ name }: NodeProcess, writes: readonly Write[]): void {
    for (const { key, value } of writes) this.session.lostWrites.push({ node: name, key, value });
  }

  /** A write that has returned leaves the list, where the report would call it lost and permitted. */
  private async checkStillLost(): Promise<void> {
    const { lostWrites } = this.session;
    const { owner } = this.shard;
    let finding: Finding = true;
    for (const write of [...lostWrites]) {
      const { node, key, value } = write;
      if ((await owner.ask(`GET ${key}`)) !== value) continue;
      lostWrites.splice(lostWrites.indexOf(write), 1);
      finding =
        `GET ${key} to ${owner.name} got "${value}". ${node} acknowledged that write in the minority, and its ` +
        'successor lacked it. Such a write may be lost, but must not return.';
    }
    this.session.check(finding);
  }

  private replicaOf(primary: NodeProcess): NodeProcess {
    return this.network.nodes.find((node) => node.primary === primary)!;
  }
}

function lineOf(node: NodeProcess, view: readonly NodeLine[]): NodeLine | undefined {
  return view.find(({ id }) => id === node.id);
}

function hasFailed(line: NodeLine | undefined): boolean {
  return line?.flags.includes('fail') === true;
}

/** True for `pfail` or `fail`. */
function isFlagged(line: NodeLine | undefined): boolean {
  return hasFailed(line) || line?.flags.includes('fail?') === true;
}

function isStillReplica(node: NodeProcess, views: Views): Finding {
  return Boolean(lineOf(node, views.get(node)!)?.primaryId) || `${node.name} has made itself a primary.`;
}

/** A shard that also gets writes that WAIT does not confirm. Those are all in one slot. */
class SplitShard extends Shard {
  private readonly tag = this.owner.pickKey();
  readonly slot = this.tag.slot;
  private count = 0;

  newWrite(): Write {
    return { key: `${this.tag.key}${++this.count}`, value: `unconfirmed-${this.count}` };
  }

  /** A write to the key that each `write` replaces, so that the two sides of a partition disagree about its value. */
  overwrite(): Write {
    return { ...this.newWrite(), key: [...this.written.keys()][0]! };
  }

  handOver(replica: NodeProcess): void {
    const old = this.owner;
    [replica.slots, old.slots] = [old.slots, replica.slots];
    [replica.primary, old.primary] = [null, replica];
    this.owner = replica;
  }

  /** A new primary may have or lack each of `writes`, but that must never change again. Returns those that it lacks. */
  async resolve(writes: readonly Write[]): Promise<Write[]> {
    const { session, owner, written } = this;
    for (const { key, value } of writes) {
      let reply = '';
      await session.eventually(async () => {
        reply = await owner.ask(`GET ${key}`);
        return !reply.startsWith('-') || `GET ${key} to ${owner.name} got "${shorten(reply)}".`;
      }, 2 * NODE_TIMEOUT_MS);
      written.set(key, reply === value ? value : (written.get(key) ?? '(nil)'));
    }
    return writes.filter(({ key, value }) => written.get(key) !== value);
  }
}
