/**
 * The rule behind each reason that a node can give: the function of ours that decides, and the passage of the Redis
 * Cluster specification that rules it, with a sentence on what is said there.
 *
 * The types of the core say which reasons there are: a row too few or too many does not compile. Where the
 * specification is silent, the row says so and names the passage that comes nearest.
 */
import type { Reasons } from '../../sim/playback/why.js';

/** Functions that decide, with the files that have them. */
export const DECIDERS = {
  completeHandshake: 'src/gossip/members/handshake.ts',
  decideRedirect: 'src/slots/redirect.ts',
  decideVote: 'src/gossip/failover/vote.ts',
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
  refusalWhenDown: 'src/slots/redirect.ts',
  updateHealth: 'src/gossip/members/health.ts',
  scheduleElection: 'src/gossip/failover/candidate.ts',
  silenceOf: 'src/gossip/members/failure.ts',
  ineligibility: 'src/gossip/failover/election.ts',
} as const;

export type Decider = keyof typeof DECIDERS;

export const SPECIFICATION = 'https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/';

/** A heading of the specification, as its address has it after the `#`. */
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

/** Subjects of reasons; each has its own table, since two may use one word for different things. */
export type Subject = keyof Reasons;

const HEARTBEATS = 'heartbeat-and-gossip-messages';
const FAILURE = 'failure-detection';
const ELECTION = 'replica-election-and-promotion';
const VOTING = 'masters-reply-to-replica-vote-request';
const SLOTS = 'hash-slots-configuration-propagation';
const MIGRATION = 'replica-migration-algorithm';

// biome-ignore format: a table
const CANDIDACY: Readonly<Record<Reasons['candidacy'], Rule>> = {
  'not-a-replica':         ['ineligibility',    ELECTION,       'Only replicas stand for election.'],
  'primary-unknown':       ['ineligibility',    ELECTION,       'A replica replaces its own primary, and nobody else.'],
  'primary-is-up':         ['ineligibility',    ELECTION,       'An election needs a primary that is marked FAIL.'],
  'failover-switched-off': ['ineligibility',    ELECTION,       'The specification says nothing of it: cluster-replica-no-failover keeps a replica out.'],
  'primary-has-no-slots':  ['ineligibility',    ELECTION,       'Only a primary with slots is replaced.'],
  'replication-halted':    ['ineligibility',    ELECTION,       'Not in the specification: a replica that could not apply a write stays out.'],
  'never-synced':          ['ineligibility',    ELECTION,       'The data of a candidate must be reasonably fresh.'],
  'data-too-old':          ['ineligibility',    ELECTION,       'The link to the primary may have been down for a limited time only.'],
  'fellow-has-data':       ['judgeCandidacy',   'replica-rank', 'Who has more data goes first; here a replica out of step waits longer.'],
  'schedule':              ['scheduleElection', 'replica-rank', 'A replica waits up to a second, and one more for each fellow with more data.'],
  'waiting-for-delay':     ['judgeStart',       'replica-rank', 'In the delay the news of the failure spreads, and the freshest replica begins.'],
  'yield':                 ['judgeStart',       'replica-rank', 'The rank follows the data: a fellow with more of it goes first.'],
  'others-go-first':       ['judgeStart',       VOTING,         'A voter has one vote an epoch. That replicas of several primaries take turns is ours.'],
  'ask':                   ['judgeStart',       ELECTION,       'The candidate raises the epoch by one, and asks all primaries for their votes.'],
  'ask-again':             ['judgeVotes',       VOTING,         'Votes are for up-to-date claims. That the same candidacy may ask again is ours.'],
  'waiting-for-votes':     ['judgeVotes',       ELECTION,       'Votes count for two node timeouts, and for two seconds at least.'],
  'election-overtaken':    ['judgeVotes',       VOTING,         'A request of an older epoch than the voter knows is ignored.'],
  'election-expired':      ['judgeVotes',       ELECTION,       'Without a majority in time, the next attempt comes after four node timeouts.'],
  'promote':               ['judgeVotes',       ELECTION,       'With the votes of a majority of primaries the replica has won.'],
};

// biome-ignore format: a table
export const RULES: { readonly [S in Subject]: Readonly<Record<Reasons[S], Rule>> } = {
  service: {
    'served':             ['judgeHealth',  'availability',      'The side that has a majority of primaries, and a replica for each lost one, serves.'],
    'not-judged-yet':     ['updateHealth', 'availability',      'The specification leaves the first moment open: here a node serves once it has looked around.'],
    'just-started':       ['judgeHealth',  'write-safety',      'A primary that comes back refuses writes for a moment, until it has heard the news.'],
    'no-voters':          ['judgeHealth',  SLOTS,               'In a new cluster nobody has a slot until an operator assigns them.'],
    'slots-unassigned':   ['judgeHealth',  SLOTS,               'A slot has no owner until a node claims it.'],
    'owner-no-address':   ['loseAddress',  FAILURE,             'A primary whose address another node took is marked FAIL after the node timeout. This rule is ours.'],
    'slot-owner-failed':  ['judgeHealth',  FAILURE,             'As long as no replica is promoted, the cluster takes no requests.'],
    'in-minority':        ['judgeHealth',  'availability',      'The side without a majority of primaries does not serve.'],
    'minority-just-left': ['judgeHealth',  'write-safety',      'When a partition has healed, writes are refused a little longer, for the news to arrive.'],
    'stalled':            ['judgeHealth',  'write-safety',      'The specification speaks of nodes that were cut off; here one that stood still is treated alike.'],
  },
  health: {
    'myself':          ['processFail',       FAILURE,                   'Each node judges the others, not itself.'],
    'handshake':       ['completeHandshake', 'node-handshake',          'A node belongs to the cluster if an operator or a member has introduced it.'],
    'no-address':      ['loseAddress',       'cluster-node-attributes', 'A node is known by its id; its address may change.'],
    'answers':         ['processPong',       HEARTBEATS,                'Each node is pinged once in half a node timeout, at least.'],
    'ping-unanswered': ['silenceOf',         FAILURE,                   'What counts is a ping without an answer.'],
    'silent':          ['clusterCron',       FAILURE,                   'After a node timeout without an answer: PFAIL, the opinion of one node.'],
    'quorum':          ['failIfQuorum',      FAILURE,                   'A majority of primaries with that opinion, within two node timeouts: FAIL.'],
    'told':            ['processFail',       FAILURE,                   'Whoever gets a FAIL message marks the node, whatever it thought before.'],
  },
  candidacy: CANDIDACY,
  replica: {
    ...CANDIDACY,
    'replica-unreachable': ['replicaReason', ELECTION, 'The replica itself has to start the election.'],
    'candidate':           ['replicaReason', ELECTION, 'Each replica of a failed primary may start an election; one of them wins.'],
  },
  silence: {
    'voter-failed':    ['missingVoteReason', ELECTION, 'It takes a majority of all primaries, and those that have failed are counted.'],
    'voter-suspected': ['missingVoteReason', ELECTION, 'It takes a majority of all primaries, and those that are silent are counted.'],
    'voter-moved-on':  ['missingVoteReason', VOTING,   'A request of an older epoch than the voter knows is ignored.'],
    'no-answer':       ['denyVote',        VOTING,   'Whoever refuses its vote says nothing.'],
  },
  vote: {
    'granted':              ['decideVote', VOTING,   'The first who asks gets the vote: a voter does not look for the best replica.'],
    'voter-has-no-vote':    ['decideVote', ELECTION, 'Primaries vote; those without slots have no say.'],
    'request-is-old':       ['decideVote', VOTING,   'A request of an older epoch than the voter knows is ignored.'],
    'already-voted':        ['decideVote', VOTING,   'One vote an epoch: that is why an epoch has one winner at most.'],
    'candidate-is-primary': ['decideVote', ELECTION, 'Only replicas stand for election.'],
    'primary-unknown':      ['decideVote', VOTING,   'The voter itself must hold the primary of the candidate for failed.'],
    'primary-is-up':        ['decideVote', VOTING,   'The voter itself must hold the primary of the candidate for failed.'],
    'voted-recently':       ['decideVote', VOTING,   'After a vote for a replica, its fellows get none for two node timeouts.'],
    'slot-claim-is-old':    ['decideVote', VOTING,   'A candidate must not know less than the voter of who owns its slots.'],
  },
  migration: {
    'go':                    ['judgeMigration', MIGRATION, 'A single replica moves to a primary that has none.'],
    'not-a-replica':         ['judgeMigration', MIGRATION, 'Only replicas move.'],
    'nobody-is-orphaned':    ['judgeMigration', MIGRATION, 'A replica moves only if there is a primary without one that works.'],
    'switched-off':          ['judgeMigration', MIGRATION, 'The specification says nothing of it: cluster-allow-replica-migration keeps replicas in place.'],
    'cluster-is-down':       ['judgeMigration', MIGRATION, 'The specification says nothing of it: while the cluster is down, replicas stay.'],
    'nobody-to-spare':       ['judgeMigration', MIGRATION, 'A replica comes from where there are several.'],
    'others-have-more':      ['judgeMigration', MIGRATION, 'A replica comes from the primary that has the most.'],
    'too-few-would-stay':    ['judgeMigration', MIGRATION, 'As many replicas as cluster-migration-barrier says have to stay.'],
    'another-goes':          ['judgeMigration', MIGRATION, 'Of all that could go, the one with the smallest id does.'],
    'not-orphaned-for-long': ['judgeMigration', MIGRATION, 'The specification says nothing of it: a replica may be on its way already, so others wait a little.'],
  },
  slot: {
    'served':         ['decideRedirect',  'moved-redirection', 'A node answers for the slots that it serves.'],
    'moved':          ['decideRedirect',  'moved-redirection', 'A client that asks for a slot of another node is sent there.'],
    'migrating':      ['decideOpenSlot',  'ask-redirection',   'While a slot moves, its owner serves the keys that it still has, and sends on for others.'],
    'slot-unbound':   ['decideRedirect',  SLOTS,               'A slot has no owner until a node claims it.'],
    'cluster-down':   ['refusalWhenDown', FAILURE,             'A cluster that is down takes no requests.'],
    'owner-no-address': ['loseAddress',   FAILURE,             'Clients cannot be redirected to a primary whose address another node took. This rule is ours.'],
    'owner-failed':   ['hasUncoveredSlots',        ELECTION,            'The slots of a failed primary wait for one of its replicas to win.'],
    'owner-replaced': ['judgeClaim',      SLOTS,               'The newest epoch gets a slot; here an import is left to the operator who began it.'],
    'owner-gave-up':  ['judgeClaim',      SLOTS,               'A slot changes hands by a claim. That its old owner keeps it until then is ours.'],
  },
};
