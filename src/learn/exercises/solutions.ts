/** What a student sees after a pass. A test checks that each source answers exactly as sextet's own rule does. */
import type { ExerciseName, Solution } from './types.js';

const SPECIFICATION = 'https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/';

function section(heading: string, summary: string): Solution['specification'] {
  return { heading, url: `${SPECIFICATION}#${heading.toLowerCase().replaceAll(' ', '-')}`, summary };
}

export const SOLUTIONS: Readonly<Record<ExerciseName, Solution>> = {
  slot: {
    source: `function keySlot({ key, crc16 }) {
  const open = key.indexOf('{');
  const close = key.indexOf('}', open + 1);
  const hasTag = open >= 0 && close > open + 1;
  return crc16(hasTag ? key.slice(open + 1, close) : key) % 16384;
}
`,
    specification: section(
      'Hash tags',
      'Keys with the same tag share a slot, so one command can use them together. Only the first opening brace ' +
        'can start a tag, and an empty tag does not count.',
    ),
  },
  failure: {
    source: `function hasFailed({ reports, primaries }) {
  return reports > primaries / 2;
}
`,
    specification: section(
      'Failure detection',
      'PFAIL is the opinion of one node. It becomes FAIL when a majority of the primaries has recently reported ' +
        'the same. FAIL only allows an election to start; the election makes the failover safe.',
    ),
  },
  vote: {
    source: `function grantVote({
  requestEpoch, currentEpoch, lastVoteEpoch,
  primaryHasFailed, isManual, claimEpoch, ownerEpoch,
}) {
  if (requestEpoch < currentEpoch) return false; // a late request
  if (lastVoteEpoch >= currentEpoch) return false; // already voted
  if (!primaryHasFailed && !isManual) return false;
  return claimEpoch >= ownerEpoch;
}
`,
    specification: section(
      'Masters reply to replica vote request',
      'A primary has one vote per epoch, and saves it to disk before replying. It ignores late requests, outdated' +
        ' claims and replicas of a healthy primary. Redis also waits two node timeouts between votes for one shard,' +
        ' which this exercise leaves out.',
    ),
  },
  rank: {
    source: `function replicaRank({ offset, otherOffsets }) {
  return otherOffsets.filter((other) => other > offset).length;
}
`,
    specification: section(
      'Replica rank',
      'Replicas exchange their offsets when their primary fails, and those with more data ask for votes earlier. ' +
        'Voters do not enforce this order, so the next replica can win if the best one does not run.',
    ),
  },
  collision: {
    source: `function mustBumpEpoch({ myId, otherId }) {
  return myId < otherId;
}
`,
    specification: section(
      'configEpoch conflicts resolution algorithm',
      'Takeovers and slot migrations create config epochs without a vote, so two can be equal. The primary with ' +
        'the smaller ID then takes a new epoch. This repeats until all primaries have different epochs.',
    ),
  },
  claim: {
    source: `function claimWins({ claimEpoch, ownerEpoch }) {
  return claimEpoch > ownerEpoch;
}
`,
    specification: section(
      'Hash slots configuration propagation',
      'A slot without an owner goes to the first claimant. After that, only a higher config epoch moves it. All ' +
        'nodes therefore end up with the winner of the last failover, in whatever order the claims arrive.',
    ),
  },
  redirect: {
    source: `function route({ isMine, isMigrating, isImporting, hasKey, asking }) {
  if (isMine) return isMigrating && !hasKey ? 'ASK' : 'serve';
  return isImporting && asking ? 'serve' : 'MOVED';
}
`,
    specification: section(
      'ASK redirection',
      'While a slot migrates, clients try the source first, and go to the target only for a key that the source ' +
        'lacks. The target insists on ASKING, so a client with a wrong map cannot create a second version of a key.',
    ),
  },
  client: {
    source: `function nextStep({ reply, isReadOnly, elapsedMs }) {
  if (reply === 'ERROR' || elapsedMs >= 15000) return { action: 'fail' };
  if (reply === 'MOVED') return { action: 'follow', remember: true };
  if (reply === 'ASK') return { action: 'follow', asking: true };
  // The write may have run, and only the application knows what to do.
  if (reply === 'NO_REPLY' && !isReadOnly) return { action: 'fail', refresh: true };
  return { action: 'retry', refresh: true, waitMs: 250 };
}
`,
    specification: section(
      'Client connections and redirection handling',
      'A client caches the slot map and corrects it after MOVED, often by reloading all of it. It must also ' +
        'follow ASK, which leaves the map unchanged. The specification leaves timeouts and retries to the client.',
    ),
  },
};
