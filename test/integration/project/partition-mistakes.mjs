/** Faults that do harm under a partition, in the format of mistakes.mjs. */
const inFile = (file) => (from, to, explanation) => ({ stage: 11, file, from, to, explanation });
const [claims, cluster, commands, election, failure] = ['claims', 'cluster', 'commands', 'election', 'failure'].map(
  inFile,
);
const replicas = inFile('../starter/js/replicas');

export const PARTITION_TYPICAL = {
  'a minority that serves': commands(' || !isInMajority(cluster)', '', /only voter.*A still accepts writes/),
  'elected by one vote': election(
    '!cluster.hasMajority((each) => election.votes.has(each))',
    'false',
    /only one of three voters.*made itself a primary.*lesson=election/,
  ),
  'the last claim wins': claims(
    'owner.configEpoch < configEpoch',
    'true',
    /whichever arrives last.*lesson=split-brain/,
  ),
  'an old primary that keeps its writes': claims(
    'for (const key',
    'if (shardPrimary === cluster.myself) cluster.data.clear = () => {}; else for (const key',
    /must not return.*must drop its keys/,
  ),
};

export const PARTITION_OTHER = {
  'down only after FAIL': commands(
    '({ isReachable }) => isReachable',
    "({ flags }) => !flags.has('fail')",
    /pfail is not reachable/,
  ),
  'replicas counted for serving': commands(
    'cluster.hasMajority(({ isReachable }) => isReachable)',
    'cluster.members.filter((m) => m.isReachable).length >= 3',
    /A still accepts writes.*replicas do not count/,
  ),
  'half rounded down': cluster(
    '> voters.length / 2',
    '>= (Math.floor(voters.length / 2) || 1)',
    /more than half|no majority/,
  ),
  'a majority of the reachable voters': cluster(
    '({ isVoter }) => isVoter',
    '(each) => each.isVoter && each.isReachable',
    /more than half|no majority/,
  ),
  'FAIL without a majority': failure(
    '!cluster.hasMajority((voter) => voter === cluster.myself || hasReported(voter))',
    'false',
    /pfail, but not fail.*has flagged/,
  ),
  'elected without votes': election(
    "cluster.broadcast('FAILOVER_AUTH_REQUEST')",
    'for (const peer of cluster.peers) onVote(cluster, peer, election.epoch)',
    /made itself a primary/,
  ),
  'votes without FAIL': election("!primary?.flags.has('fail')", '!primary', /late FAIL.*itself a primary.*lesson=tie/),
  'a win without a new epoch': election(
    'myself.configEpoch = election.epoch',
    'myself.configEpoch = primary.configEpoch',
    /election's epoch/,
  ),
  'an old claim wins among bystanders': claims(
    'owner.configEpoch < configEpoch',
    'owner.configEpoch < configEpoch || owner !== cluster.myself',
    /late packets of .* change nothing/,
  ),
  'a primary that never yields': claims(
    'owner.configEpoch < configEpoch',
    '(owner !== cluster.myself && owner.configEpoch < configEpoch)',
    /A follows A1.*even against your own/,
  ),
  'an old primary that does not follow': claims(
    'shardPrimary.slots.size === 0',
    'shardPrimary.slots.size === 0 && cluster.primary',
    /does not list A as a replica of A1/,
  ),
  'an old primary that does not replicate': claims(
    'cluster.setPrimary(claimant)',
    'cluster.primary ? cluster.setPrimary(claimant) : cluster.myself.setPrimaryId(claimant.id)',
    /A copies the keys of A1/,
  ),
  'a winner that still replicates': cluster(
    'this.replication?.close()',
    'if (primary !== null) this.replication?.close()',
    /closes its replication/,
  ),
  'FAIL that is never cleared': failure("sender.flags.delete('fail')", ';', /clears its flags.*FAIL/),
  'a cluster that stays down': commands(
    'return cluster.hasMajority(({ isReachable }) => isReachable);',
    `const isUp = cluster.hasMajority(({ isReachable }) => isReachable);
     cluster.isDown ||= !isUp && cluster.members.some((each) => !each.isReachable);
     return isUp && !cluster.isDown;`,
    /every node serves again/,
  ),
  'only a closed link counts as silence': failure(
    'isOverdue && peer.isReachable',
    'isOverdue && peer.isReachable && !peer.link?.remoteIp',
    /flagged no node pfail.*oldest unanswered PING.*lesson=suspicion/,
  ),
  'WAIT that counts a silent replica': replicas('offset >= target', 'true', /WAIT 1 400 got "1"/),
};
