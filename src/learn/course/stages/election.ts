/** The stage in which the node is a candidate. */
import type { Sender } from '../../../gossip/bus/packet-codec.js';
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { clearSlot, sameBitmap, setSlot } from '../../../slots/slot-set.js';
import { FIRST_EPOCH, type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer, restart, startAmong } from '../peer.js';
import { GETACK, ReplicationSource } from '../replication-source.js';
import type { Session } from '../session.js';

type Peers = Record<'A' | 'B' | 'C' | 'D' | 'E' | 'A1' | 'A2', Peer>;

export const NODE_TIMEOUT_MS = 1000;
const RETRY_MS = 4 * NODE_TIMEOUT_MS;
const WAIT_MS = { min: 500, max: 1000, perRank: 1000 };
const STALE_KEYS = 'A key that the new primary does not have would reappear after a failover.';

export function electionStage(session: Session): Promise<void> {
  return session.runClusters(checkFailover, checkRetry, checkReplacedPrimary);
}

async function checkFailover(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const peers = createPeers(session, node, 'A', 'B', 'C', 'D', 'E', 'A1', 'A2');
  const { A, B, C, D, A1, A2 } = peers;
  shareSlots(A, B, C, D);
  const source = new ReplicationSource(session, A, node);
  await startAmong(session, node, Object.values(peers));
  const { key, slot } = A.pickKey();
  await checkReplicate(session, node, peers, `${key}old`);

  session.expect(
    'Your node replicates A, puts its offset in replOffset, and redirects clients to A.',
    'A replica needs the data before its primary fails. The offsets show which replica has the most.',
  );
  await source.replicate('SELECT 0', `SET ${key} caf\xe9`, 'PING', GETACK);
  await session.eventually(async () => {
    const { replOffset } = (await A1.ping()).sender;
    return replOffset === source.offset || `Your replOffset is ${replOffset} instead of ${source.offset}.`;
  });
  for (const command of [`GET ${key}`, `SET ${key} one`]) await node.mustReply(command, `-MOVED ${slot} ${A.address}`);

  session.expect(
    'A closes the replication connection. Your node connects again and repeats the handshake.',
    'A replica that stays disconnected misses every later write, and a failover then loses them.',
  );
  source.disconnect();
  await source.replicate(`SET ${key} one`, `SET ${key} two`, `set ${key}Lower One`, `Set ${key}Mixed Two`);

  A1.replOffset = A2.replOffset = source.offset + 1;
  await countVotes(session, node, peers, await openElection(session, peers));

  session.expect('The winner closes its replication.', 'A may still be running, and its writes no longer count.');
  await source.awaitClose();
  session.expect("Your node serves A's keys with their last values.", 'A failover must keep the replicated writes.');
  await node.mustReply(`GET ${key}`, 'two');
  await node.mustReply(`SET ${key} three`, 'OK');
  session.expect(
    'Command names in the replication stream ignore case, but keys and values keep theirs.',
    'A primary forwards a command as its client has spelled it, and ioredis sends "set".',
  );
  await node.mustReply(`GET ${key}Lower`, 'One');
  await node.mustReply(`GET ${key}Mixed`, 'Two');
  session.expect('CLUSTER REPLICATE has dropped the key that came from E.', STALE_KEYS);
  await node.mustReply(`GET ${key}old`, '(nil)');
}

/** The node follows E, which has no slots, and then A. */
async function checkReplicate(session: Session, node: NodeProcess, peers: Peers, staleKey: string): Promise<void> {
  const { A, B, E } = peers;
  const source = new ReplicationSource(session, E, node);
  const follow = async (primary: Peer) => {
    session.expect(
      `After CLUSTER REPLICATE, your header has the flag replica, and ${primary.name}'s ID, slots and config epoch.`,
      'Voters must know whose replica a candidate is, and which claim it would inherit.',
    );
    await node.mustReply(`CLUSTER REPLICATE ${primary.id}`, 'OK');
    await B.awaitHeader((own) => hasPrimary(own, primary) && hasClaim(own, primary));
  };
  await follow(E);
  await B.settle();
  await restart(node, Object.values(peers));
  await awaitLinks(session, Object.values(peers));
  session.expect(
    'After a restart, your node replicates E again.',
    'Save the role, and connect when you start with it.',
  );
  await source.replicate(`SET ${staleKey} stale`);

  if (!(await node.isRealServer())) {
    session.expect('E fails, but has no slots. Your node starts no election.', 'There is nothing to take over.');
    E.isSilent = true;
    await B.announceFailure(E);
    await mustNotAsk(session, B, FIRST_EPOCH);
  }

  await follow(A);
  session.expect('Your node stops replicating E.', 'The writes of two primaries must not mix.');
  await source.awaitClose();
}

/** Returns the epoch of the election. */
async function openElection(session: Session, { A, B, C, D, A1, A2 }: Peers): Promise<number> {
  session.expect(
    "After a FAIL about A, your node asks every primary for a vote in a new epoch, with A's slots and config epoch.",
    'Voters refuse an epoch in which they have voted, and a claim that is older than the one that they know.',
  );
  A.isSilent = true;
  for (const sibling of [A1, A2]) await sibling.settle();
  session.check(requestedEpoch(B) === 0 || 'Your node asked for votes before A was marked FAIL.');
  const failedAt = performance.now();
  B.send('FAIL', { kind: 'fail', nodeId: A.id });
  for (const voter of [B, C, D]) await awaitRequest(session, voter, 0);
  const request = B.last('FAILOVER_AUTH_REQUEST')!;
  const isValid = request.sender.currentEpoch > FIRST_EPOCH && hasClaim(request.sender, A);
  session.check(isValid || `The request says: ${session.trace.describeHeader(request)}.`);

  session.expect(
    'A1 and A2 have higher offsets, so your node waits for 500 to 1000 ms and two more seconds.',
    'The FAIL needs time to reach the voters, and the replica with the most writes should ask first.',
  );
  session.checkDelay('Your node asked for votes', failedAt, WAIT_MS.min + 2 * WAIT_MS.perRank);
  return request.sender.currentEpoch;
}

async function countVotes(
  session: Session,
  node: NodeProcess,
  { A, B, C, D, E, A1 }: Peers,
  epoch: number,
): Promise<void> {
  session.expect(
    'B and C vote. That is 2 of 4 primaries, so your node stays a replica.',
    'Half is not a majority: a rival could get the other half. The failed primary counts in the total.',
  );
  B.vote(epoch, 'link of the request');
  await mustNotWin(session, C, epoch);
  session.expect(
    'Votes from the replica A1 and from E, which has no slots, do not count.',
    'Majorities overlap only if all count the same voters.',
  );
  for (const peer of [A1, E]) await mustNotWin(session, peer, epoch);
  session.expect("D's vote from an earlier epoch does not count.", 'D may have voted for a rival in this epoch.');
  await mustNotWin(session, D, epoch - 1);
  if (!(await node.isRealServer())) {
    session.expect('A second vote from C does not count.', 'A majority consists of different voters.');
    await mustNotWin(session, C, epoch);
  }

  session.expect(
    `D votes too. Your node becomes a primary, and claims A's slots with config epoch ${epoch}.`,
    "Only the winner may use the election's epoch, and that epoch makes every node prefer its claim to A's. " +
      "B's vote came on your link, and the others on the voters' own.",
  );
  C.currentEpoch = epoch + 1; // Another election has begun, so the current epoch differs from the one that is won.
  await C.ping();
  D.vote(epoch);
  await D.awaitHeader((own) => hasPrimary(own, null) && own.configEpoch === epoch && sameBitmap(own.slots, A.slots));
  session.expect('The winner broadcasts a PONG.', 'Until the others know, they send clients to the failed primary.');
  for (const peer of [B, C, A1])
    await session.eventually(() => peer.last('PONG')?.sender.primaryId === '' || `${peer.name} received no such PONG.`);
}

async function checkRetry(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const peers = createPeers(session, node, 'A', 'B', 'C', 'A1');
  const { A, B, C } = peers;
  shareSlots(A, B, C);
  node.primary = A;
  node.nodeTimeoutMs = NODE_TIMEOUT_MS;
  const source = new ReplicationSource(session, A, node);
  source.isLoading = true;
  await startAmong(session, node, Object.values(peers));

  session.expect("A replica with its primary's config epoch takes no new epoch.", 'Only primaries can collide.');
  await A.settle();
  await A.awaitHeader(({ currentEpoch }) => currentEpoch === FIRST_EPOCH);
  A.isSilent = true;

  session.expect("B wins one of A's slots. Your node stays a replica of A.", 'A still has other slots.');
  const { slot } = A.pickKey();
  clearSlot(A.slots, slot);
  setSlot(B.slots, slot);
  await B.awaitHeader((own) => hasPrimary(own, A) && hasClaim(own, A));

  session.expect('A has refused PSYNC, and accepts it now.', 'A replica retries after an error.');
  await source.awaitRefusal();
  Object.assign(source, { isLoading: false, snapshot: 'cut short' });
  await source.send();
  await B.settle();
  Object.assign(source, { isLoading: true, snapshot: 'whole' });
  source.disconnect();

  session.expect(
    'A fails before the end of its snapshot. Your node has never synchronized, so it starts no election.',
    "A replica without the whole copy would replace all of the shard's keys with a few, or with none.",
  );
  await B.announceFailure(A);
  await mustNotAsk(session, B, FIRST_EPOCH);

  session.expect(
    'A sends its whole snapshot now. Your node synchronizes and asks for votes.',
    'A replica retries after an error, also while its primary has the flag fail.',
  );
  const { key } = A.pickKey();
  const loadedAt = performance.now();
  source.isLoading = false;
  await source.replicate(`SET ${key} stale`);
  const first = await awaitRequest(session, B, FIRST_EPOCH);

  session.expect(
    'Only B votes. After four node timeouts, your node starts a second election in a new epoch.',
    'Votes can split or get lost, and the shard is down until a replica wins.',
  );
  await mustNotWin(session, B, first);
  const second = await awaitRequest(session, C, first);
  session.checkDelay('The second election began', loadedAt, RETRY_MS);
  session.expect("C votes. B's vote in the first election no longer counts.", 'B may have voted for a rival since.');
  await mustNotWin(session, C, second);
  await checkLostElection(session, node, peers, second);
  session.expect("Your node dropped A's keys when it followed A1.", STALE_KEYS);
  await node.mustReply(`GET ${key}`, '(nil)');
}

async function checkLostElection(
  session: Session,
  node: NodeProcess,
  { A, B, C, A1 }: Pick<Peers, 'A' | 'B' | 'C' | 'A1'>,
  epoch: number,
): Promise<void> {
  session.expect(
    "A1 claims A's slots. Your node abandons its election, ignores B's late vote, and replicates A1.",
    'A1 has won. A second winner would discard the writes that A1 has accepted.',
  );
  const source = new ReplicationSource(session, A1, node);
  await takeOver(A1, A);
  await mustNotWin(session, B, epoch);
  await source.replicate();

  session.expect('A1 stops answering and gets PFAIL. That starts no election.', 'A majority may still reach A1.');
  A1.isSilent = true;
  await session.eventually(() => node.lists(A1, ({ flags }) => flags.includes('fail?')), 2 * NODE_TIMEOUT_MS);
  await mustNotAsk(session, B, A1.currentEpoch);
  await failOver(session, A1, source, [B, C]);
}

async function checkReplacedPrimary(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C } = createPeers(session, node, 'A', 'B', 'C');
  shareSlots(node, B, C);
  A.primary = node;
  const source = new ReplicationSource(session, A, node);
  await startAmong(session, node, [A, B, C]);
  const { key, slot } = node.pickKey();

  session.expect(
    'Your replica A has your config epoch in its header. Your epoch stays.',
    'Only primaries can collide.',
  );
  await A.settle();
  await A.awaitHeader(({ configEpoch }) => configEpoch === node.configEpoch);

  session.expect(
    'Your node is a primary. A claims all of your slots with a higher config epoch, and your node becomes its replica.',
    'This is how a primary learns that it has been replaced. As a replica, it can protect the shard again.',
  );
  await node.mustReply(`SET ${key} stale`, 'OK');
  await takeOver(A, node);
  await node.mustReply(`SET ${key} one`, `-MOVED ${slot} ${A.address}`);
  await source.replicate(`SET ${key}new one`);
  // Without this wait, the election could end before the node reconnects and has a chance to drop its keys.
  session.expect('A closes the replication connection. Your node connects again.', 'A may only have restarted.');
  source.isLoading = true;
  source.disconnect();
  await source.awaitRefusal();
  await failOver(session, A, source, [B, C]);
  session.expect('Your node dropped its own keys when it was replaced.', STALE_KEYS);
  await node.mustReply(`GET ${key}`, '(nil)');
  session.expect(
    'Your node has the key that A sent before its replication connection closed.',
    'A replica keeps its keys while it reconnects, because its primary may never return.',
  );
  await node.mustReply(`GET ${key}new`, 'one');

  await restart(node, [A, B, C]);
  session.expect('The winner is still a primary after a restart.', 'Other nodes rely on its claim.');
  await B.awaitHeader(
    (own) => hasPrimary(own, null) && own.configEpoch > A.configEpoch && sameBitmap(own.slots, A.slots),
  );

  session.expect(
    'An UPDATE from B gives all of your slots to A, and your node becomes its replica.',
    'The claim in an UPDATE has the same effects as one in a heartbeat.',
  );
  B.send('UPDATE', { kind: 'update', nodeId: A.id, configEpoch: 200, slots: A.slots }, { currentEpoch: 200 });
  await B.awaitHeader((own) => hasPrimary(own, A));
  await B.settle();
  await restart(node, [A, B, C]);
  session.expect('Your node is still a replica of A after a restart.', 'Save the role, whatever has changed it.');
  await B.awaitHeader((own) => hasPrimary(own, A));
}

/** The epoch is far above those of the node's own elections, however many a slow run has allowed. */
export function takeOver(winner: Peer, { slots }: Member, epoch = 100): Promise<void> {
  Object.assign(winner, { primary: null, slots, currentEpoch: epoch, configEpoch: epoch });
  return winner.awaitHeader((own) => hasPrimary(own, winner));
}

export async function failOver(
  session: Session,
  primary: Peer,
  source: ReplicationSource,
  voters: [Peer, Peer],
): Promise<void> {
  session.expect(
    `${primary.name} closes the replication connection and fails. Your node asks for votes, and wins with 2 of 3.`,
    'A replica that has synchronized stays a candidate when its connection is lost. Two votes of three are a majority.',
  );
  primary.isSilent = source.isLoading = true;
  source.disconnect();
  await voters[0].announceFailure(primary);
  let votedEpoch = primary.currentEpoch;
  // On a slow machine, the votes may come too late for the first election.
  await session.eventually(async () => {
    if (requestedEpoch(voters[0]) > votedEpoch) {
      votedEpoch = requestedEpoch(voters[0]);
      for (const voter of voters) voter.vote(votedEpoch);
    }
    return hasPrimary((await voters[0].settle()).sender, null) || 'Your node is still a replica.';
  }, RETRY_MS);
}

function requestedEpoch(voter: Peer): number {
  return voter.last('FAILOVER_AUTH_REQUEST')?.sender.currentEpoch ?? 0;
}

export async function awaitRequest(session: Session, voter: Peer, aboveEpoch: number): Promise<number> {
  const found = `${voter.name} received no FAILOVER_AUTH_REQUEST in a new epoch.`;
  await session.eventually(() => requestedEpoch(voter) > aboveEpoch || found, RETRY_MS + WAIT_MS.max);
  return requestedEpoch(voter);
}

/** Waits for longer than a candidate would. */
export async function asksForVotes(session: Session, voter: Peer, aboveEpoch: number): Promise<boolean> {
  await session.pause(WAIT_MS.min + WAIT_MS.max);
  await voter.settle();
  return requestedEpoch(voter) > aboveEpoch;
}

export async function mustNotAsk(session: Session, voter: Peer, aboveEpoch: number): Promise<void> {
  session.check(!(await asksForVotes(session, voter, aboveEpoch)) || 'Your node asked for votes.');
}

async function mustNotWin(session: Session, voter: Peer, epoch: number): Promise<void> {
  voter.vote(epoch);
  session.check((await voter.settle()).sender.primaryId !== '' || 'Your node promoted itself.');
}

function hasClaim({ slots, configEpoch }: Sender, primary: Member): boolean {
  return configEpoch === primary.configEpoch && sameBitmap(slots, primary.slots);
}

function hasPrimary({ flags, primaryId }: Sender, primary: Member | null): boolean {
  const role = flags & (FLAG.primary | FLAG.replica);
  return primaryId === (primary?.id ?? '') && role === (primary ? FLAG.replica : FLAG.primary);
}
