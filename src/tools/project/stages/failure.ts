/** The stage about failure detection. It has four primaries, so that half of them differs from a majority. */
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer } from '../peer.js';
import type { Session } from '../session.js';

const NODE_TIMEOUT_MS = 1500;
const FAILING = FLAG.suspected | FLAG.failed;

export async function failureStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, A1 } = createPeers(session, node, 'A', 'B', 'C', 'A1');
  const peers = [A, B, C, A1];
  shareSlots(node, A, B, C);
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  await node.start(peers);
  await awaitLinks(session, peers);
  const report = [C.entry(FLAG.suspected)];
  const hasSentFail = () => peers.some((peer) => peer.last('FAIL')?.body.nodeId === C.id);
  const mustNotFail = async () => {
    const entry = (await A.settle()).body.entries.find(({ nodeId }) => nodeId === C.id);
    session.check(!(hasSentFail() || (entry?.flags ?? 0) & FLAG.failed) || 'Your node marked C as FAIL.');
  };

  session.expect(
    'C stops answering. After the node timeout, your gossip flags C as PFAIL, but not as FAIL.',
    'One node cannot tell a dead peer from a broken link. It shares its suspicion and waits for the others.',
  );
  C.isSilent = true;
  await awaitSuspicion(session, A, C, true);
  await mustNotFail();

  session.expect(
    'Your node and A suspect C. That is 2 of 4 primaries, so C stays PFAIL.',
    'Half is not a majority: both halves of a split cluster could declare each other failed. C counts in the total.',
  );
  await A.ping(report);
  await mustNotFail();

  session.expect(
    'A repeats its report, and the replica A1 reports C too. C stays PFAIL.',
    'Only primaries count, and each counts once. Otherwise one side of a partition could make up a majority.',
  );
  for (const peer of [A, A1]) await peer.ping(report);
  await mustNotFail();

  session.expect(
    'A gossips that C is healthy, and then B reports C. C stays PFAIL.',
    'A has withdrawn its report. Suspicions at different times must not add up to a failover.',
  );
  await A.ping([C.entry()]);
  await A.settle();
  await B.ping(report);
  await mustNotFail();

  session.expect(
    'Your node and A suspect C, and B has already flagged it FAIL. That is 3 of 4, so your node broadcasts FAIL.',
    'No replica can replace C until the voters know that it has failed.',
  );
  await session.eventually(async () => {
    await B.ping([C.entry(FLAG.failed)]);
    await A.ping(report);
    return hasSentFail() || 'No member received a FAIL packet about C.';
  });

  session.expect(
    'C closes its old links and answers again. Your node reconnects, clears FAIL and serves its keys.',
    'Nobody has replaced C, so the cluster needs it back.',
  );
  C.isSilent = false;
  C.reset();
  for (const peer of [A, B, A1]) await peer.ping([C.entry()]);
  await awaitSuspicion(session, A, C, false);
  await checkMinority(session, node, [B, C]);
}

function awaitSuspicion(session: Session, observer: Peer, subject: Peer, isSuspected: boolean): Promise<void> {
  const found = `No PONG had an entry about ${subject.name} ${isSuspected ? 'with PFAIL' : 'without PFAIL and FAIL'}.`;
  return session.eventually(async () => {
    const entry = await observer.gossipAbout(subject);
    return (entry !== undefined && ((entry.flags & FAILING) !== 0) === isSuspected) || found;
  }, 3 * NODE_TIMEOUT_MS);
}

async function checkMinority(session: Session, node: NodeProcess, unreachable: readonly Peer[]): Promise<void> {
  const write = `SET ${node.pickKey().key} one`;
  await node.mustReply(write, 'OK');
  session.expect(
    'B and C stop answering. Your node and A are only 2 of 4 primaries, so SET gets the error CLUSTERDOWN.',
    'A node without a majority cannot know whether it has been replaced. The writes that it accepts may be lost.',
  );
  for (const peer of unreachable) peer.isSilent = true;
  await session.eventually(
    async () => (await node.ask(write)).startsWith('-CLUSTERDOWN') || 'SET did not get CLUSTERDOWN.',
    2 * NODE_TIMEOUT_MS,
  );
}
