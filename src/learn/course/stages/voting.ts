/** The stage in which the node is a voter. A refusal is silence, so each one is checked after a barrier. */
import type { Sender } from '../../../gossip/bus/packet-codec.js';
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { setSlot } from '../../../slots/slot-set.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer, restart, startAmong } from '../peer.js';
import type { Finding, Session } from '../session.js';

const NODE_TIMEOUT_MS = 1000;

export function votingStage(session: Session): Promise<void> {
  return session.runClusters(checkRequests, checkSecondVote, checkWithoutSlots);
}

async function checkRequests(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, A1, A2, B1, C1, X } = createPeers(session, node, 'A', 'B', 'C', 'A1', 'A2', 'B1', 'C1', 'X');
  const peers = [A, B, C, A1, A2, B1, C1];
  shareSlots(node, A, B, C);
  A.isSilent = B.isSilent = true;
  await startAmong(session, node, peers);

  session.expect(
    'A1 gets no vote while its primary A is not marked FAIL.',
    'A replica with a broken link could otherwise replace a working primary and lose its latest writes.',
  );
  await mustRefuse(session, A1, { currentEpoch: 11 });

  session.expect(
    'C sends FAIL packets about A and B. Your node believes them, and votes for A1 in epoch 12.',
    "A's slots are unavailable until a majority of the primaries has voted for one of its replicas.",
  );
  await C.announceFailure(A, B);
  await mustGrant(session, A1, 12);

  session.expect(
    'Your node has voted in epoch 12, so no other replica gets a vote in that epoch.',
    'With two votes in an epoch, two replicas can win it. Their config epochs are equal, so neither claim prevails.',
  );
  for (const rival of [A2, B1]) await mustRefuse(session, rival, { currentEpoch: 12 });

  await restart(node, peers);
  await awaitLinks(session, peers);
  session.expect(
    'Your node voted for A1 in epoch 12 before it was killed. After the restart, A2 gets no vote in that epoch.',
    'A forgotten vote lets two replicas win one election. Save lastVoteEpoch before you send the vote, and load it.',
  );
  await C.announceFailure(A, B);
  await mustRefuse(session, A2, { currentEpoch: 12 });

  session.expect(
    'C announces the current epoch 15, so B1 gets no vote in epoch 14.',
    'A candidate in an old epoch has missed later decisions, and its claim could lose against them.',
  );
  C.currentEpoch = 15;
  await C.settle();
  await mustRefuse(session, B1, { currentEpoch: 14 });

  session.expect(
    "B1 gets no vote while it asks for B's slots with a config epoch below B's.",
    'Its slot map is out of date. As the winner it could take back slots that have moved to another node.',
  );
  await mustRefuse(session, B1, { currentEpoch: 16, configEpoch: B.configEpoch - 1 });

  session.expect("B1 gets no vote while it also asks for one of C's slots.", 'C has a higher config epoch than B.');
  const slots = B.slots.slice();
  setSlot(slots, C.pickKey().slot);
  await mustRefuse(session, B1, { currentEpoch: 17, slots });

  session.expect("The stranger X calls itself B's replica, and gets no vote.", 'X may belong to another cluster.');
  X.primary = B;
  await mustRefuse(session, X, { currentEpoch: 17 });

  session.expect('B1 sends a valid request in epoch 17, and gets the vote.', 'Each new epoch brings a new vote.');
  await mustGrant(session, B1, 17);

  session.expect('C1 gets no vote, because its primary C has not failed.', "Only the sender's own primary matters.");
  await mustRefuse(session, C1, { currentEpoch: 18 });

  session.expect('C fails too, and C1 gets a vote in epoch 18.', 'The pause between votes applies to each primary.');
  await B1.announceFailure(C);
  await mustGrant(session, C1, 18);
}

async function checkSecondVote(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, A1, A2 } = createPeers(session, node, 'A', 'B', 'A1', 'A2');
  shareSlots(node, A, B);
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  await startAmong(session, node, [A, B, A1, A2]);
  await node.awaitServing();
  A.isSilent = true;

  session.expect('A is silent and gets PFAIL. That earns A1 no vote.', 'A majority may still reach A.');
  await session.eventually(() => node.lists(A, ({ flags }) => flags.includes('fail?')), NODE_TIMEOUT_MS);
  await mustRefuse(session, A1, { currentEpoch: 11 });

  session.expect(
    'After a FAIL about A, A1 gets a vote. A2 asks in ever higher epochs, and gets one two node timeouts later.',
    'A1 may have won, and needs time to say so. If it has not, the shard needs another election.',
  );
  await B.announceFailure(A);
  const askedAt = performance.now();
  let epoch = 11;
  for (const candidate of [A1, A2])
    await session.eventually(() => requestVote(candidate, ++epoch), 2 * NODE_TIMEOUT_MS);
  // Only Valkey sets this flag, and it has no such pause.
  if ((await B.ping()).sender.flags & FLAG.supportsExtensions) return;
  session.checkDelay('Your node voted for A2', askedAt, 2 * NODE_TIMEOUT_MS);
}

async function checkWithoutSlots(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, A1 } = createPeers(session, node, 'A', 'B', 'A1');
  shareSlots(A, B);
  await startAmong(session, node, [A, B, A1]);
  session.expect(
    'Your node has no slots, so A1 gets no vote.',
    'Majorities overlap only if all count the same voters.',
  );
  await B.announceFailure(A);
  await mustRefuse(session, A1, { currentEpoch: 11 });
}

async function requestVote(candidate: Peer, currentEpoch: number): Promise<Finding> {
  candidate.send('FAILOVER_AUTH_REQUEST', { kind: 'empty' }, { currentEpoch });
  await candidate.settle();
  return candidate.last('FAILOVER_AUTH_ACK') !== undefined || `${candidate.name} received no FAILOVER_AUTH_ACK.`;
}

async function mustRefuse(session: Session, candidate: Peer, header: Partial<Sender>): Promise<void> {
  candidate.send('FAILOVER_AUTH_REQUEST', { kind: 'empty' }, header);
  await candidate.settle();
  session.check(!candidate.last('FAILOVER_AUTH_ACK') || `Your node voted for ${candidate.name}.`);
}

async function mustGrant(session: Session, candidate: Peer, currentEpoch: number): Promise<void> {
  // The request is repeated, because Valkey does not vote in its first two seconds.
  await session.eventually(() => requestVote(candidate, currentEpoch));
  const found = candidate.last('FAILOVER_AUTH_ACK')!.sender.currentEpoch;
  session.expect('A vote has the epoch of the election.', 'Raise your current epoch before you apply any other rule.');
  session.check(found === currentEpoch || `The vote has currentEpoch ${found} instead of ${currentEpoch}.`);
}
