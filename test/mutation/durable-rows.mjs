/** Each row removes one rule of `durability quorum`. Further edits remove the rules that would cover for it. */
const ELECTION = 'gossip/durable/election.ts';
const LEADER = 'gossip/durable/leader.ts';
const STATE = 'gossip/durable/state.ts';
const TRANSFERS = 'gossip/durable/transfers.ts';
const MODE = 'node/durable/durable-mode.ts';
const COPY_FILE = 'node/durable/copy-file.ts';

const HOLDS = 'hasRun && this.usesData[request.command] === 1';
const IS_WRITE = '(node.table.commands[request.command].flags & FLAG.READONLY) === 0';
const NEXT_ROUND = '(this.rounds?.started ?? 0) + 1';
const ROUND_OF_LAST_WRITE = `((this.rounds ?? {})[this.node.engine.dirty] ??= ${NEXT_ROUND})`;
const UNLISTED = '!lists(record, state.copy)';
/** In that scenario, the successor of a voter does not get the record that removes a replica. */
const IS_BYSTANDER = 'state.cluster.me.address.port === 7004 && record.version > 6 && record.inSync.length === 1';
const NEW_COPY = 'randomId(() => this.node.host.random())';

// biome-ignore format: a table
export const DURABLE_MUTATIONS = [
  // invariant and name, file, original, replacement, a scenario or the first seed to try, and further edits
  ['D2-only-writes-held', MODE, HOLDS, `${HOLDS} && ${IS_WRITE}`, 1],
  ['D2-lost-beside-takeover', MODE, HOLDS, `${HOLDS} && this.state.committedRecords.every(({ term }) => term < 100)`,
    'beside-takeover'],
  ['D1-committed-reads-pass', MODE, HOLDS, `${HOLDS} && (${IS_WRITE} || output.bytes + output.marked.length > 0)`,
    'deposed-reader'],
  ['D1-released-by-offset', 'node/durable/held-output.ts', NEXT_ROUND, ROUND_OF_LAST_WRITE, 'deposed-reader'],
  ['D2-dropped-after-timeout', LEADER, 'lists(shard.committed, follower.copy)', 'false', 1],
  // Two of the three primaries decide, once the six nodes have met.
  ['D3-only-primaries-vote', 'gossip/durable/record.ts', 'Math.floor(voters.length / 2) + 1',
    'voters.length === 6 ? 2 : 0', 'voter-replaced',
    [LEADER, 'record.voters.filter(', 'state.cluster.slots.holders.filter('],
    [ELECTION, 'candidacy.votes.add(sender.id)', "sender.role === 'primary' && candidacy.votes.add(sender.id)"],
    [ELECTION, 'new Set([cluster.me.id])', 'new Set()'],
    ['gossip/durable/protocol.ts', 'const winner =', `if (${IS_BYSTANDER}) return; const winner =`]],
  ['D2-highest-offset-wins', ELECTION, UNLISTED, 'state.copy === null', 6],
  ['D2-node-ids-listed', MODE, `this.savedCopy ?? ${NEW_COPY}`, 'this.savedCopy ?? this.state.cluster.me.id', 12],
  ['D2-primary-resumes', ELECTION, UNLISTED, `${UNLISTED} && !(state.copy && record.primary === me.id)`, 14],
  ['D2-listed-before-awaited', LEADER, 'rounds.isInSync(follower)', 'follower.awaitedAfter !== null', 205],
  ['D2-serves-before-commit', STATE, 'this.own?.committed?.term === this.leadership.rounds.term', 'true',
    'isolated-winner',
    ['gossip/durable/topology.ts', 'state.own?.committed?.primary',
      '(state.leadership ? me.id : state.own?.committed?.primary)'],
    ['gossip/durable/topology.ts', 'table.get(primary)',
      'state.leadership && shard === state.shardId ? me : table.get(primary)']],
  ['D3-steps-down-lazily', LEADER, 'term > rounds.term', 'false', 4],
  ['D1-config-epochs-trusted', 'gossip/process-heartbeat.ts', 'state.slotCount(sender) === 0',
    'processClaim(state, packet, sender, ctx)', 'deposed-claimant',
    ['node/cluster/effect-runner.ts', 'hooks.slotsLost(', 'hooks.clusterApi.trimmer.trim(']],

  // elections
  ['D3-outdated-record-wins', ELECTION, 'isNewer(shard.record, request.record)', 'false', 22],
  ['D3-half-is-a-majority', 'gossip/durable/record.ts', 'Math.floor(voters.length / 2) + 1',
    'Math.ceil(voters.length / 2)', 58],

  // handoffs
  ['D2-received-before-round', TRANSFERS, 'rounds.confirmed < request.round', 'false', 31,
    ['node/cluster/slot-migration/job-runner.ts', 'ids.length === 0', 'true']],
  ['D2-received-keys-trimmed', STATE, "state === 'received'", 'false', 218],
  ['D2-offer-inherited', LEADER, "transfer.state !== 'offered'", 'true', 'source-replaced', [TRANSFERS, '!isWanted',
    'false']],
  ['D3-taken-before-given', TRANSFERS, "peerState === 'given'", 'true', 4],
  ['D2-source-resumes-early', 'slots/atomic/job.ts', "handoff !== 'decided'",
    "handoff !== 'decided' && this.spec.side === 'target'", 4],
  ['D5-foreign-keys-stay', MODE, 'record !== null && mayHaveLost', 'false', 4],

  // copy IDs
  ['D4-listed-copy-resyncs', 'node/replication/primary-link.ts', 'this.node.durable?.acceptsFullSync() === false',
    'false', 'resync-while-listed'],
  ['D2-id-kept-under-everysec', COPY_FILE, "appendfsync === 'always'", 'true', 41],
  ['D2-id-outlives-data', COPY_FILE, 'storage.aof.directory.manifest.base !== null', 'true', 65],
  ['D2-id-kept-twice', COPY_FILE, "this.erase(this.rdbPath, '.')", 'null', 'crash-after-clean-restart'],
  ['D4-echo-before-rewrite', MODE, 'file.isWanted && !file.exists', 'false', 'crash-after-resync'],
  ['D4-id-lost-at-shutdown', MODE, 'this.file.onShutdown(this.state.copy, hasSavedRdb)', 'null', 77],

  // liveness
  ['D6-silent-replica-stays', 'gossip/durable/rounds.ts', '!this.lags(follower, this.patienceTicks)', 'true', 3],
];
