/**
 * Invariants 3 to 7: votes are persisted before they are sent, a primary votes once per epoch and only for a valid
 * request, a winner needs a majority, and each epoch has at most one winner.
 */
import { parseNodesConf } from '../../gossip/nodes-conf.js';
import type { NodeId, SavedCluster } from '../../gossip/node-table.js';
import { decodePacket, type PacketOf } from '../../gossip/bus/packet-codec.js';
import { MESSAGE_FLAG, MESSAGES } from '../../gossip/bus/packet-layout.js';
import { slotsIn } from '../../slots/slot-set.js';
import { LOG_SUFFIXES, statesInLogs } from '../../node/cluster/state-record.js';
import type { Machine } from '../simulation/machine.js';
import { isPacket, typeOf } from '../simulation/trace.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';
import { type CoreStep, isPromotion, packetOf } from './core-step.js';

const CONF = 'nodes.conf';
const CONFIG_EPOCH_AT = 24;
const PRIMARY_BIT = 1;
const FLAGS_AT = 2250;
const AUTH_REQUEST = MESSAGES.findIndex(([name]) => name === 'FAILOVER_AUTH_REQUEST');
const AUTH_ACK = MESSAGES.findIndex(([name]) => name === 'FAILOVER_AUTH_ACK');

/** Invariants 3 and 4: votes and epochs are fsynced before they are sent, so that a power failure cannot undo them. */
export class DurableVotesWatcher implements Watcher {
  /** The candidate that each voter voted for in each epoch. */
  private readonly given = new Map<string, string>();
  private readonly shownEpoch = new Map<Machine, number>();

  constructor(private readonly sim: Simulation) {}

  sent(machine: Machine, to: string, bytes: Uint8Array): void {
    if (!isPacket(bytes)) return;
    const type = typeOf(bytes);
    if (type === AUTH_ACK) this.checkVote(machine, to, bytes);
    else if (type === AUTH_REQUEST) this.checkCandidacy(machine, bytes);
    else this.checkClaim(machine, bytes);
  }

  private checkVote(machine: Machine, to: string, bytes: Uint8Array): void {
    const decoded = decodePacket(bytes);
    if (!decoded.ok) return;
    const { senderId, currentEpoch } = decoded.packet.sender;
    const kept = savedOf(machine)?.lastVoteEpoch ?? -1;
    if (kept < currentEpoch)
      this.sim.violate(
        '3: a vote is durable before it is visible',
        `${machine.name} voted in epoch ${currentEpoch}, but ${kept} is on disk`,
      );
    const vote = `${senderId} in epoch ${currentEpoch}`;
    const other = this.given.get(vote);
    if (other !== undefined) this.sim.violate('3: one vote per epoch', `${vote} voted for ${other} and for ${to}`);
    this.given.set(vote, to);
  }

  private checkCandidacy(machine: Machine, bytes: Uint8Array): void {
    const decoded = decodePacket(bytes);
    if (!decoded.ok) return;
    const { currentEpoch } = decoded.packet.sender;
    const kept = savedOf(machine)?.currentEpoch ?? -1;
    if (kept < currentEpoch)
      this.sim.violate(
        '4: a candidacy is durable before it is visible',
        `${machine.name} requested votes in epoch ${currentEpoch}, but ${kept} is on disk`,
      );
  }

  private checkClaim(machine: Machine, bytes: Uint8Array): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset);
    if ((view.getUint16(FLAGS_AT) & PRIMARY_BIT) === 0) return;
    const epoch = view.getUint32(CONFIG_EPOCH_AT + 4);
    if (this.shownEpoch.get(machine) === epoch) return;
    this.shownEpoch.set(machine, epoch);
    const kept = savedOf(machine)?.nodes.find((node) => node.myself)?.configEpoch ?? -1;
    if (kept < epoch)
      this.sim.violate(
        '4: a claim is durable before it is visible',
        `${machine.name} announced config epoch ${epoch}, but ${kept} is on disk`,
      );
  }
}

/**
 * Returns the cluster state that the node would load from nodes.conf and its log files after a power failure that loses
 * all unsynced data.
 */
function savedOf({ disk }: Machine): SavedCluster | null {
  const inPlace = disk.durable(CONF) ?? new Uint8Array(0);
  const states = statesInLogs(
    inPlace,
    LOG_SUFFIXES.map((ending) => disk.durable(CONF + ending)),
  );
  const read = parseNodesConf(states?.at(-1)?.text ?? inPlace);
  return read.ok ? read.saved : null;
}

/**
 * Invariant 5: a node votes only if it owns slots, it has not yet voted in this epoch, and either the candidate's
 * primary has failed or the request is for a manual failover.
 */
export function votesHaveCause(step: CoreStep): string | null {
  const { before, after, effects } = step;
  const packet = packetOf(step);
  const votes = effects.some((effect) => effect.kind === 'Send' && effect.packet.type === 'FAILOVER_AUTH_ACK');
  if (!votes) return null;
  if (packet?.type !== 'FAILOVER_AUTH_REQUEST') return 'voted without a request';
  const { sender } = packet;
  if (after.me.role !== 'primary' || after.slots.countOf(after.me.id) === 0)
    return 'voted although it is not a primary with slots';
  if (sender.currentEpoch !== after.currentEpoch)
    return `voted for epoch ${sender.currentEpoch} in epoch ${after.currentEpoch}`;
  if (before.lastVoteEpoch >= after.currentEpoch) return `voted twice in epoch ${after.currentEpoch}`;
  const candidate = before.nodes.get(sender.senderId);
  if (candidate?.role !== 'replica' || candidate.primaryId === null)
    return 'voted for a node that is not a known replica';
  const isForced = (sender.messageFlags & MESSAGE_FLAG.forceAck) !== 0;
  if (before.nodes.get(candidate.primaryId)?.health !== 'failed' && !isForced)
    return "voted although the candidate's primary has not failed";
  return newerOwner(step, packet);
}

function newerOwner({ before }: CoreStep, { sender }: PacketOf<'FAILOVER_AUTH_REQUEST'>): string | null {
  for (const slot of slotsIn(sender.slots)) {
    const owner = before.abandoned.has(slot) ? null : (before.owners[slot] ?? null);
    const epoch = owner === null ? 0 : (before.nodes.get(owner)?.configEpoch ?? 0);
    if (epoch > sender.configEpoch) return `voted although slot ${slot} has an owner with a higher epoch`;
  }
  return null;
}

/**
 * Invariants 6 and 7: an elected replica has the votes of a majority, and no other replica wins the same epoch with
 * one of its voters. Two majorities are disjoint only if a candidate has missed a change of the voters.
 */
export class Elections {
  private readonly votes = new Map<Machine, Map<number, Set<NodeId>>>();
  private readonly winners = new Map<number, Machine[]>();

  /**
   * Checks a promotion by election. A promotion by an admin command is skipped, because it needs no votes and the
   * resulting epoch may collide with another node's epoch.
   */
  readonly isWon = (step: CoreStep): string | null => {
    const packet = packetOf(step);
    if (packet?.type === 'FAILOVER_AUTH_ACK')
      this.votersOf(step.machine, packet.sender.currentEpoch).add(packet.sender.senderId);
    if (!isPromotion(step) || step.event.kind === 'AdminCommand') return null;
    const { before, machine, after } = step;
    // A winner keeps a higher config epoch that CLUSTER BUMPEPOCH gave it during the election.
    const isBumped = before.nodes.get(before.myId)?.configEpoch === after.me.configEpoch;
    const epoch = isBumped && packet?.type === 'FAILOVER_AUTH_ACK' ? packet.sender.currentEpoch : after.me.configEpoch;
    const voters = this.votersOf(machine, epoch).size;
    const electorate = new Set(before.owners.filter((owner) => owner !== null));
    const quorum = Math.floor(electorate.size / 2) + 1;
    if (voters < quorum) return `6: promoted in epoch ${epoch} by ${voters} of ${quorum} voters`;
    const mine = this.votersOf(machine, epoch);
    const winners = this.winners.get(epoch) ?? [];
    const rival = winners.find(
      (other) => other !== machine && [...this.votersOf(other, epoch)].some((id) => mine.has(id)),
    );
    if (rival !== undefined) return `7: ${rival.name} has already won epoch ${epoch}`;
    if (winners.some((other) => other !== machine)) step.sim.allowances.use('disjoint-voters', epoch);
    this.winners.set(epoch, [...winners, machine]);
    return null;
  };

  private votersOf(machine: Machine, epoch: number): Set<NodeId> {
    const byEpoch = this.votes.get(machine) ?? new Map<number, Set<NodeId>>();
    this.votes.set(machine, byEpoch);
    const voters = byEpoch.get(epoch) ?? new Set<NodeId>();
    byEpoch.set(epoch, voters);
    return voters;
  }
}
