/**
 * Maps each CLUSTER EXPLAIN reason code to the function that produces it, a section of the Redis Cluster specification,
 * and a one-sentence summary of the rule.
 *
 * The tables are typed with the cluster core's reason codes, so a missing or extra row is a compile error. If a rule is
 * not in the specification, its summary says so and the link points to the closest section.
 */
import type { Reasons } from '../../playback/explain.js';

/** The functions that make the decisions, each with the source file that defines it. */
export const DECIDERS = {
  completeHandshake: 'src/gossip/members/handshake.ts',
  decideRedirect: 'src/slots/redirect.ts',
  decideVote: 'src/gossip/failover/vote.ts',
  describeRefusal: 'src/gossip/failover/vote.ts',
  denyVote: 'src/gossip/failover/voter.ts',
  failIfQuorum: 'src/gossip/members/failure.ts',
  processPong: 'src/gossip/members/failure.ts',
  processFail: 'src/gossip/members/failure.ts',
  replicaReason: 'src/gossip/operator/explain.ts',
  hasUncoveredSlots: 'src/gossip/members/health.ts',
  judgeCandidacy: 'src/gossip/failover/election.ts',
  judgeClaim: 'src/gossip/slot-claims.ts',
  judgeHealth: 'src/gossip/members/coverage.ts',
  judgeMigration: 'src/gossip/failover/replica-migration.ts',
  decideOpenSlot: 'src/slots/redirect.ts',
  judgeStart: 'src/gossip/failover/election.ts',
  judgeVotes: 'src/gossip/failover/election.ts',
  loseAddress: 'src/gossip/members/addresses.ts',
  clusterCron: 'src/gossip/members/cron.ts',
  missingVoteReason: 'src/gossip/operator/explain.ts',
  replacePrimary: 'src/gossip/failover/candidate.ts',
  refusalWhenDown: 'src/slots/redirect.ts',
  updateHealth: 'src/gossip/members/health.ts',
  reasonNotToServe: 'src/gossip/durable/report.ts',
  scheduleElection: 'src/gossip/failover/candidate.ts',
  silenceOf: 'src/gossip/members/failure.ts',
  ineligibility: 'src/gossip/failover/election.ts',
} as const;

export type Decider = keyof typeof DECIDERS;

export const SPECIFICATION = 'https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/';

/** The anchor of a section of the specification. */
export type Passage =
  | 'write-safety'
  | 'availability'
  | 'cluster-node-attributes'
  | 'node-handshake'
  | 'moved-redirection'
  | 'ask-redirection'
  | 'heartbeat-and-gossip-messages'
  | 'failure-detection'
  | 'replica-election-and-promotion'
  | 'replica-rank'
  | 'masters-reply-to-replica-vote-request'
  | 'hash-slots-configuration-propagation'
  | 'replica-migration-algorithm';

export type Rule = readonly [decider: Decider, passage: Passage, says: string];

/**
 * The subject of a reason code, such as a vote or a slot. Each subject has its own table, because the same code can
 * mean different things for different subjects.
 */
export type Subject = keyof Reasons;

const HEARTBEATS = 'heartbeat-and-gossip-messages';
const FAILURE = 'failure-detection';
const ELECTION = 'replica-election-and-promotion';
const VOTING = 'masters-reply-to-replica-vote-request';
const SLOTS = 'hash-slots-configuration-propagation';
const MIGRATION = 'replica-migration-algorithm';

// biome-ignore format: a table
const CANDIDACY: Readonly<Record<Reasons['candidacy'], Rule>> = {
  'not-a-replica':         ['ineligibility',    ELECTION,       'Only a replica can start an election.'],
  'primary-unknown':       ['ineligibility',    ELECTION,       'A replica can replace only its own primary.'],
  'primary-is-up':         ['ineligibility',    ELECTION,       'An election starts only when the primary is marked FAIL.'],
  'failover-switched-off': ['ineligibility',    ELECTION,       'Not in the specification: cluster-replica-no-failover disables automatic failover for a replica.'],
  'primary-has-no-slots':  ['ineligibility',    ELECTION,       'A replica replaces its primary only if the primary owns slots.'],
  'replication-halted':    ['ineligibility',    ELECTION,       'Not in the specification: a replica that failed to apply a write cannot start an election.'],
  'loading-snapshot':      ['ineligibility',    ELECTION,       'Not in the specification: a replica first loads the snapshot that it has received.'],
  'never-synced':          ['ineligibility',    ELECTION,       'A candidate must have reasonably fresh data.'],
  'data-too-old':          ['ineligibility',    ELECTION,       'The replication link must not have been down for too long.'],
  'fellow-has-data':       ['judgeCandidacy',   'replica-rank', 'The most up-to-date replica starts its election first. In sextet, a replica that is out of sync waits longer.'],
  'schedule':              ['scheduleElection', 'replica-rank', 'A replica waits up to one second, plus one second for each sibling replica with a higher offset.'],
  'waiting-for-delay':     ['judgeStart',       'replica-rank', 'The delay lets the FAIL state propagate and lets the most up-to-date replica start first.'],
  'yield':                 ['judgeStart',       'replica-rank', 'Replicas are ranked by replication offset, and a replica with a higher offset starts its election first.'],
  'sibling-goes-first':    ['judgeStart',       'replica-rank', 'The most up-to-date replica starts its election first. Under valkey-9, the others wait for its result.'],
  'others-go-first':       ['judgeStart',       VOTING,         'A primary votes once per epoch. In sextet, the replicas of different failed primaries therefore take turns.'],
  'ask':                   ['judgeStart',       ELECTION,       'The candidate increments its current epoch and requests a vote from every primary.'],
  'ask-again':             ['judgeVotes',       VOTING,         'Votes are granted only for up-to-date slot claims. In sextet, a candidate can repeat its request in the same attempt.'],
  'waiting-for-votes':     ['judgeVotes',       ELECTION,       'A candidate waits for votes for two node timeouts or two seconds, whichever is longer.'],
  'election-overtaken':    ['judgeVotes',       VOTING,         'A voter ignores a request whose epoch is lower than its own current epoch.'],
  'election-expired':      ['judgeVotes',       ELECTION,       'If no quorum is reached in time, the replica retries after four node timeouts.'],
  'promote':               ['judgeVotes',       ELECTION,       'A replica wins when a majority of the primaries have voted for it.'],
};

// biome-ignore format: a table
export const RULES: { readonly [S in Subject]: Readonly<Record<Reasons[S], Rule>> } = {
  service: {
    'served':             ['judgeHealth',  'availability',      'The cluster is available in a partition that has a majority of the primaries and a replica of each unreachable primary.'],
    'not-judged-yet':     ['updateHealth', 'availability',      'Not in the specification: in sextet, a node serves requests only after it has evaluated the cluster state.'],
    'just-started':       ['judgeHealth',  'write-safety',      'A restarted primary briefly rejects writes, so that it can learn of configuration changes.'],
    'durability':         ['reasonNotToServe', 'write-safety',  'Not in the specification: under durability quorum, a primary serves only while it leads its shard.'],
    'no-voters':          ['judgeHealth',  SLOTS,               'In a new cluster, no node owns a slot until an operator assigns it.'],
    'slots-unassigned':   ['judgeHealth',  SLOTS,               'A slot has no owner until a node claims it.'],
    'owner-no-address':   ['loseAddress',  FAILURE,             'Not in the specification: if another node takes over a primary’s address, the primary is marked FAIL after the node timeout.'],
    'slot-owner-failed':  ['judgeHealth',  FAILURE,             'The cluster rejects requests until a replica of the failed primary is promoted.'],
    'in-minority':        ['judgeHealth',  'availability',      'The minority side of a partition is unavailable.'],
    'minority-just-left': ['judgeHealth',  'write-safety',      'After a partition heals, a node briefly keeps rejecting writes, so that it can learn of configuration changes.'],
    'stalled':            ['judgeHealth',  'write-safety',      'The specification covers partitioned nodes. sextet treats a node that was stalled in the same way.'],
  },
  health: {
    'myself':          ['processFail',       FAILURE,                   'A node never marks itself PFAIL or FAIL.'],
    'handshake':       ['completeHandshake', 'node-handshake',          'A node joins the cluster through CLUSTER MEET, or through gossip from a member.'],
    'no-address':      ['loseAddress',       'cluster-node-attributes', 'A node is identified by its ID. Its address can change.'],
    'answers':         ['processPong',       HEARTBEATS,                'Every node is pinged at least twice within the node timeout.'],
    'ping-unanswered': ['silenceOf',         FAILURE,                   'Failure detection measures how long a ping has gone unanswered.'],
    'silent':          ['clusterCron',       FAILURE,                   'A node that does not reply within the node timeout is marked PFAIL. PFAIL reflects the view of a single node.'],
    'quorum':          ['failIfQuorum',      FAILURE,                   'PFAIL becomes FAIL when a majority of the primaries report the failure within two node timeouts.'],
    'told':            ['processFail',       FAILURE,                   'A node that receives a FAIL message marks the reported node FAIL, regardless of its own view.'],
  },
  candidacy: CANDIDACY,
  replica: {
    ...CANDIDACY,
    'replica-unreachable': ['replicaReason', ELECTION, 'The replica must start the election itself.'],
    'candidate':           ['replicaReason', ELECTION, 'Any replica of a failed primary can start an election, but only one wins.'],
  },
  promotion: {
    'failure':  ['judgeVotes',     ELECTION, 'A replica of a failed primary wins when a majority of the primaries have voted for it.'],
    'manual':   ['judgeVotes',     VOTING,   'In a manual failover, the primaries vote although the candidate’s primary is not marked FAIL.'],
    'rescue':   ['judgeVotes',     ELECTION, 'Not in the specification: in sextet, a replica replaces a primary that has restarted without its data.'],
    'takeover': ['replacePrimary', SLOTS,    'Not in the specification: TAKEOVER claims the slots with a new config epoch, without asking for votes.'],
  },
  silence: {
    'voter-failed':    ['missingVoteReason', ELECTION, 'The quorum is a majority of all primaries, including those marked FAIL.'],
    'voter-suspected': ['missingVoteReason', ELECTION, 'The quorum is a majority of all primaries, including those marked PFAIL.'],
    'voter-moved-on':  ['missingVoteReason', VOTING,   'A voter ignores a request whose epoch is lower than its own current epoch.'],
    'no-answer':       ['denyVote',        VOTING,   'A primary that denies its vote sends no reply.'],
  },
  vote: {
    'granted':              ['decideVote', VOTING,   'The first valid request gets the vote. A voter does not try to select the best replica.'],
    'voter-has-no-vote':    ['decideVote', ELECTION, 'Only primaries that own slots can vote.'],
    'request-is-old':       ['decideVote', VOTING,   'A voter ignores a request whose epoch is lower than its own current epoch.'],
    'already-voted':        ['decideVote', VOTING,   'A primary votes once per epoch, so the same voters elect one winner.'],
    'candidate-is-primary': ['decideVote', ELECTION, 'Only a replica can start an election.'],
    'primary-unknown':      ['decideVote', VOTING,   'The voter must itself have marked the candidate’s primary FAIL.'],
    'primary-is-up':        ['decideVote', VOTING,   'The voter must itself have marked the candidate’s primary FAIL.'],
    'voted-recently':       ['decideVote', VOTING,   'After voting for a replica, a primary does not vote for a replica of the same primary for two node timeouts.'],
    'exercise-rule':        ['describeRefusal', VOTING, 'In this run, the function written for the exercise decides each vote.'],
    'slot-claim-is-old':    ['decideVote', VOTING,   'The candidate’s config epoch must be at least as high as the config epoch that the voter has recorded for each claimed slot.'],
  },
  migration: {
    'go':                    ['judgeMigration', MIGRATION, 'One replica migrates to an orphaned primary.'],
    'not-a-replica':         ['judgeMigration', MIGRATION, 'Only replicas migrate.'],
    'nobody-is-orphaned':    ['judgeMigration', MIGRATION, 'A replica migrates only if some primary has no working replica.'],
    'switched-off':          ['judgeMigration', MIGRATION, 'Not in the specification: setting cluster-allow-replica-migration to no disables replica migration.'],
    'cluster-is-down':       ['judgeMigration', MIGRATION, 'Not in the specification: replicas do not migrate while the cluster is down.'],
    'nobody-to-spare':       ['judgeMigration', MIGRATION, 'A replica migrates only from a primary that has more than one replica.'],
    'others-have-more':      ['judgeMigration', MIGRATION, 'The migrating replica comes from the primary with the most replicas.'],
    'too-few-would-stay':    ['judgeMigration', MIGRATION, 'At least cluster-migration-barrier replicas must remain with their primary.'],
    'another-goes':          ['judgeMigration', MIGRATION, 'Among the eligible replicas, the one with the smallest node ID migrates.'],
    'not-orphaned-for-long': ['judgeMigration', MIGRATION, 'Not in the specification: migration waits briefly, because another replica may be about to attach.'],
  },
  slot: {
    'served':         ['decideRedirect',  'moved-redirection', 'A node serves requests for the slots that it owns.'],
    'moved':          ['decideRedirect',  'moved-redirection', 'A request for another node’s slot is redirected with MOVED.'],
    'migrating':      ['decideOpenSlot',  'ask-redirection',   'During a migration, the owner serves the keys that it still has and replies with ASK for the others.'],
    'slot-unbound':   ['decideRedirect',  SLOTS,               'A slot has no owner until a node claims it.'],
    'cluster-down':   ['refusalWhenDown', FAILURE,             'A cluster that is down rejects requests.'],
    'owner-no-address': ['loseAddress',   FAILURE,             'Not in the specification: clients cannot be redirected to a primary whose address another node has taken over.'],
    'owner-failed':   ['hasUncoveredSlots',        ELECTION,            'The slots of a failed primary are not served until one of its replicas is promoted.'],
    'owner-replaced': ['judgeClaim',      SLOTS,               'The claim with the highest config epoch wins a slot. In sextet, a slot that is being imported is left to the operator.'],
    'owner-gave-up':  ['judgeClaim',      SLOTS,               'A slot changes owner when another node claims it. In sextet, the old owner keeps the slot until then.'],
  },
};
