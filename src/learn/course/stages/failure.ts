/** The stage about failure detection. It has four voters, so that half of them differs from a majority. */
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { createPeers, type Peer, startAmong } from '../peer.js';
import type { Finding, Session } from '../session.js';

const NODE_TIMEOUT_MS = 1500;
const REPORT_VALIDITY_MS = 2 * NODE_TIMEOUT_MS;
/** Valkey rounds the time of a report up to a second. */
const EXPIRY_MARGIN_MS = 1200;
const FAILING = FLAG.suspected | FLAG.failed;

export function failureStage(session: Session): Promise<void> {
  return session.runClusters(checkReports, checkFailPackets, checkAsReplica);
}

async function checkReports(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, A1, E } = createPeers(session, node, 'A', 'B', 'C', 'A1', 'E');
  const peers = [A, B, C, A1, E];
  shareSlots(node, A, B, C);
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  await startAmong(session, node, peers);
  await node.awaitServing();
  const report = [C.entry(FLAG.suspected)];
  const mustNotFail = async () => {
    await A.settle();
    session.check(!peers.some((peer) => hasFailAbout(peer, C)) || 'Your node sent FAIL about C.');
    session.check(await listsFlag(node, C, 'fail?'));
  };

  session.expect(
    'C stops answering. After the node timeout, your gossip flags C as PFAIL, but not as FAIL.',
    'One node cannot tell a dead peer from a broken link. It shares its suspicion and waits for the others. The ' +
      '--cluster-node-timeout runs from the oldest unanswered PING.',
  );
  const answeringAt = performance.now();
  await C.settle();
  C.isSilent = true;
  await awaitSuspicion(session, A, C, true);
  session.checkDelay('Your node flagged C', answeringAt, NODE_TIMEOUT_MS);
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

  if (!(await node.isRealServer())) {
    session.expect('E, a primary without slots, reports C too. C stays PFAIL.', 'Only voters count.');
    for (const peer of [A, E]) await peer.ping(report);
    await mustNotFail();
  }

  session.expect(
    'A gossips that C is healthy, and then B reports C. C stays PFAIL.',
    'A has withdrawn its report. Suspicions at different times must not add up to a failover.',
  );
  await A.ping([C.entry()]);
  await A.settle();
  await B.ping(report);
  await mustNotFail();

  session.expect(
    "A reports C when B's report is more than two node timeouts old. C stays PFAIL.",
    "B's report has expired. Suspicions at different times must not add up to a failover.",
  );
  await session.pause(REPORT_VALIDITY_MS + EXPIRY_MARGIN_MS);
  const reportedAt = performance.now();
  await A.ping(report);
  await mustNotFail();
  await checkAgreement(session, node, { A, B, C, A1 }, reportedAt);
  await checkMinority(session, node, [B, C], A);
}

async function checkAgreement(
  session: Session,
  node: NodeProcess,
  { A, B, C, A1 }: Record<'A' | 'B' | 'C' | 'A1', Peer>,
  reportedAt: number,
): Promise<void> {
  session.expect(
    "A's report is still valid, and B has already flagged C as FAIL. That is 3 of 4, so your node broadcasts FAIL.",
    'No replica can replace C until the voters know that it has failed. Your own suspicion counts, and so does an ' +
      'entry with either flag, for two node timeouts since it was last repeated. Every member gets the FAIL.',
  );
  await session.pause(NODE_TIMEOUT_MS);
  const agreedAt = performance.now();
  await B.ping([C.entry(FLAG.failed)]);
  await B.settle();
  const mayHaveExpired = performance.now() - reportedAt > REPORT_VALIDITY_MS - NODE_TIMEOUT_MS / 2;
  await session.eventually(async () => {
    if (mayHaveExpired) for (const peer of [A, B]) await peer.ping([C.entry(FLAG.failed)]);
    // Redis replaces a slow link, and a packet can be lost with it.
    const missed = [A, B, A1].find((peer) => !hasFailAbout(peer, C) && peer.accepted === 1);
    return missed
      ? `${missed.name} received no FAIL packet about C.`
      : node.lists(C, ({ flags }) => flags.includes('fail'));
  });
  session.expect('C has the flag fail instead of pfail.', 'With pfail, your node would broadcast FAIL again.');
  await A.settle();
  session.check(await listsFlag(node, C, 'fail'));
  session.expect('Your gossip still flags C.', 'An entry with neither flag would withdraw your report.');
  await awaitSuspicion(session, A, C, true);

  session.expect(
    'C closes its old links and answers again. Your node reconnects, and clears FAIL once it is two node timeouts old.',
    'An election needs time to finish. If nobody has replaced C by then, the cluster needs it back.',
  );
  C.isSilent = false;
  C.reset();
  for (const peer of [A, B, A1]) await peer.ping([C.entry()]);
  await awaitSuspicion(session, A, C, false);
  session.checkDelay('Your node cleared FAIL', agreedAt, 2 * NODE_TIMEOUT_MS);
}

function awaitSuspicion(session: Session, observer: Peer, subject: Peer, isSuspected: boolean): Promise<void> {
  const found = `No PONG had an entry about ${subject.name} ${isSuspected ? 'with PFAIL or FAIL' : 'without PFAIL and FAIL'}.`;
  return session.eventually(async () => {
    const entry = await observer.gossipAbout(subject);
    return (entry !== undefined && ((entry.flags & FAILING) !== 0) === isSuspected) || found;
  }, 3 * NODE_TIMEOUT_MS);
}

async function checkMinority(
  session: Session,
  node: NodeProcess,
  unreachable: readonly Peer[],
  A: Peer,
): Promise<void> {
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
  session.expect("A key in A's slots gets CLUSTERDOWN too.", 'Without a majority, your slot map may be out of date.');
  const reply = await node.ask(`SET ${A.pickKey().key} one`);
  session.check(reply.startsWith('-CLUSTERDOWN') || 'SET did not get CLUSTERDOWN.');

  session.expect('B and C answer again, so SET works.', 'One PONG answers all earlier PINGs and clears PFAIL.');
  for (const peer of unreachable) peer.isSilent = false;
  await node.mustReply(write, 'OK');
}

/** The node timeout is long, so the node has no suspicion of its own. */
async function checkFailPackets(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, D, A1, E, X } = createPeers(session, node, 'A', 'B', 'C', 'D', 'A1', 'E', 'X');
  shareSlots(node, A, B, C, D);
  for (const peer of [C, A1, E]) peer.isSilent = true;
  await startAmong(session, node, [A, B, C, D, A1, E]);
  const read = `GET ${node.pickKey().key}`;

  session.expect(
    'A, B and D report C, but your node timeout has not passed. C gets no flag.',
    'Reports count only when your node suspects the member too.',
  );
  for (const peer of [A, B, D]) await peer.ping([C.entry(FLAG.suspected)]);
  await D.settle();
  session.check(await listsFlag(node, C, ''));

  session.expect('A FAIL from the stranger X has no effect.', 'X may belong to another cluster.');
  await X.announceFailure(C);
  session.check(await listsFlag(node, C, ''));
  session.expect('A FAIL about your own node has no effect.', 'No PONG would ever clear that flag.');
  await A.announceFailure(node);
  session.check(await listsFlag(node, node, ''));
  await node.mustReply(read, '(nil)');

  session.expect('A sends FAIL about C, A1 and E. Your node flags them at once.', 'A has counted the majority.');
  await A.announceFailure(C, A1, E);
  for (const peer of [C, A1, E]) session.check(await listsFlag(node, peer, 'fail'));
  session.expect('A PING from A1 does not clear its flag.', 'Only a PONG shows that your packets reach A1.');
  await A1.settle();
  session.check(await listsFlag(node, A1, 'fail'));

  session.expect('A1 and E have no slots, so a PONG clears their FAIL at once.', 'No election has to finish.');
  for (const peer of [A1, E]) {
    peer.isSilent = false;
    peer.reset();
    await session.eventually(() => listsFlag(node, peer, ''));
  }

  session.expect('With FAIL for B, C and D, GET gets CLUSTERDOWN.', 'Only 2 of 5 voters remain, so it may be stale.');
  await A.announceFailure(B, D);
  await session.eventually(
    async () => (await node.ask(read)).startsWith('-CLUSTERDOWN') || 'GET did not get CLUSTERDOWN.',
  );
}

async function checkAsReplica(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C } = createPeers(session, node, 'A', 'B', 'C');
  shareSlots(A, B, C);
  node.primary = A;
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  await startAmong(session, node, [A, B, C]);

  session.expect('C refuses connections, and gets PFAIL.', 'A failed attempt to connect counts as an unanswered PING.');
  C.refuseConnections();
  await awaitSuspicion(session, A, C, true);

  session.expect('Your node is a replica, and A reports C. C stays PFAIL.', 'Count yourself only if you are a voter.');
  await A.ping([C.entry(FLAG.suspected)]);
  await A.settle();
  session.check(await listsFlag(node, C, 'fail?'));

  session.expect('B reports C too. That is 2 of 3 voters, so C gets FAIL.', 'A replica counts the reports too.');
  await session.eventually(async () => {
    for (const peer of [A, B]) await peer.ping([C.entry(FLAG.suspected)]);
    return listsFlag(node, C, 'fail');
  });
}

function hasFailAbout(receiver: Peer, subject: Peer): boolean {
  return receiver.last('FAIL')?.body.nodeId === subject.id;
}

function listsFlag(node: NodeProcess, member: Member, expected: '' | 'fail?' | 'fail'): Promise<Finding> {
  return node.lists(member, ({ flags }) => flags.filter((flag) => flag.startsWith('fail')).join() === expected);
}
