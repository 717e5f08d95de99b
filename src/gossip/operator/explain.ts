/**
 * Builds the reply of CLUSTER EXPLAIN: the reasons for the cluster's state, as this node sees it.
 *
 * This file decides nothing. It calls the same pure functions that drive the protocol and reports their verdicts with
 * the numbers behind them. A refused vote is never sent over the bus, so a candidate only knows which voters are
 * silent. The reason is in the voter's own CLUSTER EXPLAIN.
 */

import { explainDurability } from '../durable/report.js';
import type { ClusterState, Promotion, VoteRecord } from '../cluster-state.js';
import { describeNotPromoted, type ElectionStep, judgeCandidacy, type NotPromoted } from '../failover/election.js';
import { candidacy } from '../failover/candidate.js';
import { describeNotMigrating, judgeMigration, migration, type NotMigrating } from '../failover/replica-migration.js';
import { describeRescue } from '../failover/rescue.js';
import { describeDoubt, describeNotServing, type NotServing } from '../members/coverage.js';
import { silenceOf } from '../members/failure.js';
import type { Millis, Node, NodeId } from '../node-table.js';
import { NEVER } from '../node-table.js';
import { describeRefusal, type VoteRefusal } from '../failover/vote.js';

/** A value in the CLUSTER EXPLAIN reply. Objects are Maps, which preserve field order. */
export type ExplainValue = string | number | null | readonly ExplainValue[] | Map<string, ExplainValue>;

export type ExplainSubject = { kind: 'cluster' } | { kind: 'node'; id: NodeId } | { kind: 'slot'; slot: number };

/** All `reason` codes, grouped by subject. Programs depend on these codes, so they must not change. */
export interface Reasons {
  readonly service: 'served' | 'owner-no-address' | NotServing['why'];
  readonly candidacy: Exclude<ElectionStep['next'], 'wait'> | NotPromoted['why'];
  readonly replica: Reasons['candidacy'] | 'replica-unreachable' | 'candidate';
  readonly silence: 'voter-failed' | 'voter-suspected' | 'voter-moved-on' | 'no-answer';
  readonly migration: 'go' | NotMigrating['why'];
  readonly promotion: Promotion['cause'];
  readonly vote: 'granted' | VoteRefusal['why'];
  readonly health: 'answers' | 'ping-unanswered' | 'silent' | 'quorum' | 'told' | 'handshake' | 'no-address' | 'myself';
  readonly slot:
    | ('served' | 'moved' | 'migrating' | 'slot-unbound' | 'cluster-down')
    | ('owner-failed' | 'owner-no-address' | 'owner-replaced' | 'owner-gave-up');
}

/** A reason code and the sentence that explains it to the user. */
type Because<Subject extends keyof Reasons> = [why: Reasons[Subject], words: string];

/** Builds the CLUSTER EXPLAIN reply for the cluster, a node or a slot. Returns null for an unknown node. */
export function explainSubject(state: ClusterState, subject: ExplainSubject, now: Millis): ExplainValue {
  switch (subject.kind) {
    case 'cluster':
      return explainCluster(state, now);
    case 'slot':
      return explainSlot(state, subject.slot);
    case 'node': {
      const node = state.table.get(subject.id);
      return node && explainNode(state, node, now);
    }
  }
}

// ── the cluster and this node ───────────────────────────────────────────────
function explainCluster(state: ClusterState, now: Millis): ExplainValue {
  const { health, me } = state;
  const ailing = state.table.members().filter((node) => node.health !== 'ok' || node.noAddress);
  const [why, words] = clusterReason(state);
  return new Map<string, ExplainValue>([
    ['node', me.id],
    ['role', me.role],
    ['state', health.state],
    ['reason', why],
    ['words', words],
    ['epoch', state.currentEpoch],
    ['ailing', ailing.map((node) => summarizeHealth(state, node, now))],
    ['failover', explainFailover(state, now)],
    ['migration', explainMigration(state, now)],
    ['votes', [...state.verdicts].map(([id, record]) => explainVote(id, record, now))],
    ...(state.durable === null ? [] : [['durability', explainDurability(state.durable)] as const]),
    ['promotion', explainPromotion(state, now)],
  ]);
}

function clusterReason(state: ClusterState): Because<'service'> {
  const { health } = state;
  if (health.state === 'fail') return [health.why, describeNotServing(health)];
  if (state.doubt !== null) return ['stalled', `commands wait, because ${describeDoubt(state.doubt)}`];
  const lost = state.voters().find((node) => node.noAddress);
  if (lost) return ['owner-no-address', `the slots of ${lost.id} are not served because another node has its address`];
  return ['served', 'the cluster is up'];
}

function summarizeHealth(state: ClusterState, node: Node, now: Millis): ExplainValue {
  const [why, words] = healthReason(state, node, now);
  return new Map<string, ExplainValue>([
    ['node', node.id],
    ['health', node.health],
    ['reason', why],
    ['words', words],
  ]);
}

/** Explains the state of this replica's failover election. Returns null on a primary. */
function explainFailover(state: ClusterState, now: Millis): ExplainValue {
  if (state.me.role !== 'replica' || state.durable !== null) return null;
  const facts = candidacy(state, now);
  const judgement = judgeCandidacy(facts, now);
  const { epoch, votes } = state.election ?? { epoch: null, votes: new Set<NodeId>() };
  return new Map<string, ExplainValue>([
    ['primary', state.me.primaryId],
    ['next', judgement.next],
    ['reason', judgement.next === 'wait' ? judgement.because.why : judgement.next],
    ['words', describeStep(state, judgement)],
    ['data', state.data],
    ['offset', state.me.replOffset],
    ['data-age-ms', Number.isFinite(facts.dataAgeMs) ? facts.dataAgeMs : null],
    ['rank', facts.rank],
    ['election-epoch', epoch],
    ['quorum', facts.quorum],
    ['granted-by', [...votes]],
    ['silent', epoch === null ? [] : silentVoters(state, epoch, votes)],
  ]);
}

function describeStep(state: ClusterState, judgement: ElectionStep): string {
  const rescue = state.rescue === null ? '' : `${describeRescue(state.rescue)}; `;
  return (
    rescue + (judgement.next === 'wait' ? describeNotPromoted(judgement.because) : `the next step is ${judgement.next}`)
  );
}

const PROMOTION_WORDS: Readonly<Record<Promotion['cause'], string>> = {
  failure: 'which was marked FAIL',
  manual: 'after CLUSTER FAILOVER',
  rescue: 'which had restarted without its data',
  takeover: 'after CLUSTER FAILOVER TAKEOVER',
};

/** Explains how this primary replaced its predecessor. Returns null if it has not done so since it started. */
function explainPromotion({ promotion }: ClusterState, now: Millis): ExplainValue {
  if (promotion === null) return null;
  const { cause, replaced, epoch, votes, quorum, at } = promotion;
  const how =
    cause === 'takeover'
      ? `it took epoch ${epoch} without an election`
      : `it won the election in epoch ${epoch} with the votes of ${votes.join(', ')} (${quorum} needed)`;
  return new Map<string, ExplainValue>([
    ['replaced', replaced],
    ['reason', cause],
    ['words', `this node replaced ${replaced}, ${PROMOTION_WORDS[cause]}; ${how}`],
    ['epoch', epoch],
    ['granted-by', votes],
    ['ms-ago', now - at],
  ]);
}

/** Lists the voters that have not voted for us, each with the likely reason. */
function silentVoters(state: ClusterState, epoch: number, votes: ReadonlySet<NodeId>): ExplainValue[] {
  return state
    .voters()
    .filter((voter) => !votes.has(voter.id))
    .map((voter) => {
      const [why, words] = missingVoteReason(voter, epoch);
      return new Map<string, ExplainValue>([
        ['node', voter.id],
        ['reason', why],
        ['words', words],
      ]);
    });
}

function missingVoteReason(voter: Node, epoch: number): Because<'silence'> {
  if (voter.health === 'failed') return ['voter-failed', 'the voter is marked FAIL'];
  if (voter.health === 'suspected') return ['voter-suspected', 'the voter is flagged PFAIL'];
  if (voter.heardEpoch > epoch) return ['voter-moved-on', `the voter is already in epoch ${voter.heardEpoch}`];
  return ['no-answer', 'the voter refused or its vote is in flight; run CLUSTER EXPLAIN on it for the reason'];
}

function explainMigration(state: ClusterState, now: Millis): ExplainValue {
  if (state.me.role !== 'replica' || state.durable !== null) return null;
  const verdict = judgeMigration(migration(state, now));
  return new Map<string, ExplainValue>([
    ['reason', verdict.go ? 'go' : verdict.because.why],
    ['words', verdict.go ? `this replica is about to migrate to ${verdict.to}` : describeNotMigrating(verdict.because)],
  ]);
}

function explainVote(candidate: NodeId, { verdict, epoch, at }: VoteRecord, now: Millis): ExplainValue {
  return new Map<string, ExplainValue>([
    ['candidate', candidate],
    ['epoch', epoch],
    ['ms-ago', now - at],
    ['verdict', verdict.granted ? 'granted' : 'refused'],
    ['reason', verdict.granted ? 'granted' : verdict.refusal.why],
    ['words', verdict.granted ? 'this node granted its vote' : describeRefusal(verdict.refusal)],
  ]);
}

// ── a node ──────────────────────────────────────────────────────────────────
function explainNode(state: ClusterState, node: Node, now: Millis): ExplainValue {
  const [why, words] = healthReason(state, node, now);
  const record = state.verdicts.get(node.id);
  const reports = state.failReportsOf(node, now).map(
    ([reporter, at]) =>
      new Map<string, ExplainValue>([
        ['node', reporter],
        ['ms-ago', now - at],
      ]),
  );
  return new Map<string, ExplainValue>([
    ['node', node.id],
    ['role', node.role],
    ['primary', node.primaryId],
    ['health', node.health],
    ['reason', why],
    ['words', words],
    ['silent-ms', node === state.me ? 0 : silenceOf(node, now)],
    ['reports', reports],
    ['reports-needed', state.quorum()],
    ['config-epoch', (state.table.primaryOf(node) ?? node).configEpoch],
    ['slots', state.slotCount(node)],
    ['replicas', state.table.replicasOf(node).map((replica) => explainReplica(state, replica, now))],
    ['failover', node === state.me ? explainFailover(state, now) : null],
    ['vote', record ? explainVote(node.id, record, now) : null],
  ]);
}

/** Explains whether a replica could be promoted, based on what this node knows about it. */
function explainReplica(state: ClusterState, replica: Node, now: Millis): ExplainValue {
  const siblings = state.table.all().filter((node) => node !== replica && node.primaryId === replica.primaryId);
  const rank = siblings.filter((node) => !node.noFailover && node.replOffset > replica.replOffset).length;
  const [why, words] = replicaReason(state, replica, rank, now);
  return new Map<string, ExplainValue>([
    ['node', replica.id],
    ['health', replica.health],
    ['offset', replica.replOffset],
    ['rank', rank],
    ['reason', why],
    ['words', words],
  ]);
}

function replicaReason(state: ClusterState, replica: Node, rank: number, now: Millis): Because<'replica'> {
  if (replica === state.me) {
    const judgement = judgeCandidacy(candidacy(state, now), now);
    return [judgement.next === 'wait' ? judgement.because.why : judgement.next, describeStep(state, judgement)];
  }
  if (replica.health !== 'ok')
    return ['replica-unreachable', `the replica is flagged ${replica.health === 'failed' ? 'FAIL' : 'PFAIL'}`];
  if (replica.noAddress) return ['replica-unreachable', "another node has the replica's address"];
  if (replica.noFailover) return ['failover-switched-off', 'cluster-replica-no-failover is set on the replica'];
  if (state.table.primaryOf(replica)?.health !== 'failed') return ['primary-is-up', 'its primary is not marked FAIL'];
  if (replica.replOffset === 0) return ['never-synced', 'the replica announces replication offset 0'];
  if (rank > 0) return ['fellow-has-data', `its replica rank is ${rank}: a sibling replica has more data`];
  return ['candidate', 'the replica appears eligible; run CLUSTER EXPLAIN on it for details'];
}

/** The reason why a node is healthy, PFAIL or FAIL. */
function healthReason(state: ClusterState, node: Node, now: Millis): Because<'health'> {
  if (node === state.me) return ['myself', 'this is the node that you asked'];
  if (node.inHandshake) return ['handshake', 'the handshake is not complete'];
  if (node.noAddress) return ['no-address', 'another node replied at its address'];
  const silentMs = silenceOf(node, now);
  const limitMs = state.options.nodeTimeoutMs;
  if (node.health === 'failed') return failReason(node, silentMs, now);
  if (node.health === 'suspected') {
    const agreeing = state.failReportsOf(node, now).length + (state.me.role === 'primary' ? 1 : 0);
    const reports = `${agreeing} of the ${state.quorum()} reports needed for FAIL`;
    return ['silent', `PFAIL: silent for ${silentMs} ms (node timeout ${limitMs} ms); ${reports}`];
  }
  if (silentMs > 0)
    return ['ping-unanswered', `a ping has been pending for ${silentMs} ms (node timeout ${limitMs} ms)`];
  return ['answers', 'the node replies to pings'];
}

function failReason({ failedAt, failedBy }: Node, silentMs: Millis, now: Millis): Because<'health'> {
  const since = failedAt === NEVER ? '' : ` for ${now - failedAt} ms`;
  const silence = silentMs > 0 ? `; silent for ${silentMs} ms` : '; it replies again, but FAIL is not cleared yet';
  if (failedBy === null) return ['quorum', `FAIL${since}: reported by a quorum of primaries${silence}`];
  return ['told', `FAIL${since}: announced by ${failedBy}${silence}`];
}

// ── a slot ──────────────────────────────────────────────────────────────────
function explainSlot(state: ClusterState, slot: number): ExplainValue {
  const owner = state.ownerOf(slot);
  const [why, words] = slotReason(state, slot, owner);
  return new Map<string, ExplainValue>([
    ['slot', slot],
    ['owner', owner?.id ?? null],
    ['reason', why],
    ['words', words],
    ['config-epoch', owner?.configEpoch ?? null],
    ['migrating-to', state.moves.migratingTo(slot)],
    ['importing-from', state.moves.importingFrom(slot)],
  ]);
}

function slotReason(state: ClusterState, slot: number, owner: Node | null): Because<'slot'> {
  const { health } = state;
  if (owner === null) return ['slot-unbound', 'the slot is unassigned'];
  if (health.state === 'fail')
    return ['cluster-down', `this node sees the cluster as down: ${describeNotServing(health)}`];
  const successor = owner.health === 'failed' ? state.successorOf(slot) : null;
  if (successor !== null)
    return [
      'owner-replaced',
      `the owner is marked FAIL and ${successor.id} serves the slot; end the import with CLUSTER SETSLOT`,
    ];
  if (owner.health === 'failed') return ['owner-failed', 'the owner is marked FAIL and no replica has taken over yet'];
  if (owner.noAddress) return ['owner-no-address', "another node has the owner's address"];
  if (state.abandoned.has(slot))
    return ['owner-gave-up', 'the owner no longer claims the slot, and no other node claims it'];
  if (owner !== state.me) return ['moved', `${owner.id} serves the slot`];
  return state.moves.migratingTo(slot) === null
    ? ['served', 'this node serves the slot']
    : ['migrating', 'the slot is migrating; this node serves the keys that it still has'];
}

// ── summary ─────────────────────────────────────────────────────────────────
/**
 * Returns a short summary for the recorded test traces: why the cluster is down, why this replica is not promoted or
 * does not migrate, and how this node voted.
 */
export function explain(state: ClusterState, now: Millis): string[] {
  const judgement = judgeCandidacy(candidacy(state, now), now);
  const votes = [...state.verdicts].map(([id, { verdict }]) =>
    verdict.granted
      ? `Voted for ${id} in epoch ${verdict.epoch}.`
      : `Refused to vote for ${id}: ${describeRefusal(verdict.refusal)}.`,
  );
  const { health } = state;
  const facts = migration(state, now);
  const moving = judgeMigration(facts);
  const isOrphan = facts.isReplica && facts.orphan !== null;
  return [
    ...(health.state === 'fail' ? [`Not serving: ${describeNotServing(health)}.`] : []),
    ...(state.doubt ? [`Holding commands: ${describeDoubt(state.doubt)}.`] : []),
    ...(state.rescue ? [`Rescue: ${describeRescue(state.rescue)}.`] : []),
    ...(judgement.next === 'wait' ? [`Not promoted: ${describeNotPromoted(judgement.because)}.`] : []),
    ...(isOrphan && !moving.go ? [`Not migrating: ${describeNotMigrating(moving.because)}.`] : []),
    ...votes,
  ];
}
