/** The stage in which the node is a voter. A refusal is silence, so each one is checked after a barrier. */
import type { Sender } from '../../../gossip/bus/packet-codec.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer } from '../peer.js';
import type { Session } from '../session.js';

export async function votingStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, A1, A2, B1 } = createPeers(session, node, 'A', 'B', 'C', 'A1', 'A2', 'B1');
  const peers = [A, B, C, A1, A2, B1];
  shareSlots(node, A, B, C);
  A.isSilent = B.isSilent = true;
  await node.start(peers);
  await awaitLinks(session, peers);
  const announceFailures = async () => {
    for (const { id } of [A, B]) C.send('FAIL', { kind: 'fail', nodeId: id });
    await C.settle();
  };

  session.expect(
    'A1 gets no vote while its primary A is not marked FAIL.',
    'A replica with a broken link could otherwise replace a working primary and lose its latest writes.',
  );
  await mustRefuse(session, A1, { currentEpoch: 11 });

  session.expect(
    'C sends FAIL packets about A and B. Your node believes them, and votes for A1 in epoch 12.',
    "A's slots are unavailable until a majority of the primaries has voted for one of its replicas.",
  );
  await announceFailures();
  await mustGrant(session, A1, 12);

  session.expect(
    'Your node has voted in epoch 12, so no other replica gets a vote in that epoch.',
    'With two votes in an epoch, two replicas can win it. Their config epochs are equal, so neither claim prevails.',
  );
  for (const rival of [A2, B1]) await mustRefuse(session, rival, { currentEpoch: 12 });

  await node.kill();
  for (const peer of peers) peer.reset();
  await node.start();
  await awaitLinks(session, peers);
  session.expect(
    'Your node voted for A1 in epoch 12 before it was killed. After the restart, A2 gets no vote in that epoch.',
    'A forgotten vote lets two replicas win one election. Save lastVoteEpoch before you send the vote.',
  );
  await announceFailures();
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

  session.expect('B1 sends a valid request in epoch 17, and gets the vote.', 'Each new epoch brings a new vote.');
  await mustGrant(session, B1, 17);
}

async function mustRefuse(session: Session, candidate: Peer, header: Partial<Sender>): Promise<void> {
  candidate.send('FAILOVER_AUTH_REQUEST', { kind: 'empty' }, header);
  await candidate.settle();
  session.check(!candidate.last('FAILOVER_AUTH_ACK') || `Your node voted for ${candidate.name}.`);
}

async function mustGrant(session: Session, candidate: Peer, currentEpoch: number): Promise<void> {
  // The request is repeated, because Valkey does not vote in its first two seconds.
  await session.eventually(async () => {
    candidate.send('FAILOVER_AUTH_REQUEST', { kind: 'empty' }, { currentEpoch });
    await candidate.settle();
    return candidate.last('FAILOVER_AUTH_ACK') !== undefined || `${candidate.name} received no FAILOVER_AUTH_ACK.`;
  });
  const found = candidate.last('FAILOVER_AUTH_ACK')!.sender.currentEpoch;
  session.check(found === currentEpoch || `The vote has currentEpoch ${found} instead of ${currentEpoch}.`);
}
