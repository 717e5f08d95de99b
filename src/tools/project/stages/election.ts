/** The stage in which the node is a candidate. Its primary A is scripted on the bus, and sextet-server has A's data. */
import type { Sender } from '../../../gossip/bus/packet-codec.js';
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { sameBitmap } from '../../../slots/slot-set.js';
import { FIRST_EPOCH, type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer } from '../peer.js';
import type { Session } from '../session.js';

type Peers = Record<'A' | 'B' | 'C' | 'D' | 'A1', Peer>;

export async function electionStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const peers = createPeers(session, node, 'A', 'B', 'C', 'D', 'A1');
  const { A, B, C, D, A1 } = peers;
  shareSlots(A, B, C, D);
  const store = await startStore(session, A);
  await node.start(Object.values(peers));
  await awaitLinks(session, Object.values(peers));
  const { key, slot } = A.pickKey();

  session.expect(
    "After CLUSTER REPLICATE, your header has the flag replica instead of primary, and A's ID as primaryId.",
    'Voters must know whose replica a candidate is.',
  );
  await node.mustReply(`CLUSTER REPLICATE ${A.id}`, 'OK');
  await B.awaitHeader((header) => hasPrimary(header, A));

  session.expect(
    'Your node replicates A, puts its offset in replOffset, and redirects clients to A.',
    'A replica needs the data before its primary fails. The offsets show which replica has the most.',
  );
  await store.awaitReplicas(1);
  for (const value of ['one', 'two']) await store.mustReply(`SET ${key} ${value}`, 'OK');
  await store.awaitReplicas(1);
  await session.eventually(async () => (await A1.ping()).sender.replOffset > 0 || 'Your replOffset is 0.');
  await node.mustReply(`SET ${key} three`, `-MOVED ${slot} ${A.address}`);

  A.isSilent = true;
  await store.kill();
  const epoch = await elect(session, peers);

  session.expect("Your node serves A's keys with their last values.", 'A failover must keep the replicated writes.');
  await node.mustReply(`GET ${key}`, 'two');
  await node.mustReply(`SET ${key} three`, 'OK');

  session.expect(
    'A1 claims all of your slots with a higher config epoch. Your node becomes its replica.',
    'This is how a primary learns that it has been replaced. As a replica, it can protect the shard again.',
  );
  Object.assign(A1, { primary: null, slots: A.slots, currentEpoch: epoch + 1, configEpoch: epoch + 1 });
  await A1.awaitHeader((header) => hasPrimary(header, A1));
  await node.mustReply(`SET ${key} four`, `-MOVED ${slot} ${A1.address}`);
}

/** A one-node cluster on the peer's client port. It has the peer's ID, which a replica may verify, but not its bus. */
async function startStore(session: Session, { id, name, port }: Peer): Promise<NodeProcess> {
  const store = new NodeProcess(session, name, 'sextet', port);
  store.id = id;
  store.busPort = session.freePorts.shift()!;
  shareSlots(store);
  await store.start([]);
  return store;
}

/** Hands out the votes one by one, and returns the epoch of the election. */
async function elect(session: Session, { A, B, C, D, A1 }: Peers): Promise<number> {
  session.expect(
    "After a FAIL about A, your node asks every primary for a vote in a new epoch, with A's slots and config epoch.",
    'Voters refuse an epoch in which they have voted, and a claim that is older than the one that they know.',
  );
  await B.settle();
  session.check(!B.last('FAILOVER_AUTH_REQUEST') || 'Your node asked for votes before A was marked FAIL.');
  B.send('FAIL', { kind: 'fail', nodeId: A.id });
  for (const voter of [C, D]) await voter.awaitPacket('FAILOVER_AUTH_REQUEST');
  const request = await B.awaitPacket('FAILOVER_AUTH_REQUEST');
  const { currentEpoch: epoch, configEpoch, slots } = request.sender;
  const isValid = epoch > FIRST_EPOCH && configEpoch === A.configEpoch && sameBitmap(slots, A.slots);
  session.check(isValid || `The request says: ${session.trace.describeHeader(request)}.`);
  const vote = (voter: Peer, currentEpoch: number) =>
    voter.send('FAILOVER_AUTH_ACK', { kind: 'empty' }, { currentEpoch });
  const mustNotWin = async (voter: Peer, currentEpoch: number) => {
    vote(voter, currentEpoch);
    session.check(hasPrimary((await voter.settle()).sender, A) || 'Your node promoted itself.');
  };

  session.expect(
    'B and C vote. That is 2 of 4 primaries, so your node stays a replica.',
    'Half is not a majority: a rival could get the other half. The failed primary counts in the total.',
  );
  for (const voter of [B, C]) await mustNotWin(voter, epoch);
  session.expect('A vote from the replica A1 does not count.', 'Majorities overlap only if all count the same voters.');
  await mustNotWin(A1, epoch);
  session.expect("D's vote from an earlier epoch does not count.", 'D may have voted for a rival in this epoch.');
  await mustNotWin(D, epoch - 1);

  session.expect(
    `D votes too. Your node becomes a primary, and claims A's slots with config epoch ${epoch}.`,
    "Only the winner may use the election's epoch, and that epoch makes every node prefer its claim to A's.",
  );
  C.currentEpoch = epoch + 1; // Another election has begun, so the current epoch differs from the one that is won.
  await C.ping();
  vote(D, epoch);
  await D.awaitHeader((own) => hasPrimary(own, null) && own.configEpoch === epoch && sameBitmap(own.slots, A.slots));
  return epoch;
}

function hasPrimary({ flags, primaryId }: Sender, primary: Member | null): boolean {
  const role = flags & (FLAG.primary | FLAG.replica);
  return primaryId === (primary?.id ?? '') && role === (primary ? FLAG.replica : FLAG.primary);
}
