/** The stages about who is a member: MEET and gossip. */
import { isNodeId } from '../../../gossip/bus/packet-codec.js';
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { LOCALHOST } from '../../../deploy/ports.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer, restart } from '../peer.js';
import type { Session } from '../session.js';

export function meetStage(session: Session): Promise<void> {
  const usedIds = new Set<string>();
  return session.runClusters(
    () => checkIdentity(session, usedIds),
    () => checkMeeting(session, usedIds),
  );
}

async function ownId(node: NodeProcess): Promise<string> {
  return (await node.view()).find(({ flags }) => flags.includes('myself'))?.id ?? '';
}

async function startEmpty(session: Session, node: NodeProcess, usedIds: Set<string>): Promise<void> {
  await node.start();
  session.expect(
    'Without a nodes.conf, your node picks a random ID of 40 lowercase hex digits.',
    'Members know each other by ID, because addresses can be reused.',
  );
  node.id = await ownId(node);
  session.check(isNodeId(node.id) || 'CLUSTER NODES has no line with such an ID and the flag myself.');
  session.check(!usedIds.has(node.id) || `Two new nodes have picked the same ID, ${node.id}.`);
  usedIds.add(node.id);
  session.trace.names.set(node.id, node.name);
}

async function checkSavedId(session: Session, node: NodeProcess, peers: readonly Peer[]): Promise<void> {
  await restart(node, peers);
  session.expect('Your node keeps its ID after a restart.', 'With a new ID it is a stranger to its own cluster.');
  session.check((await ownId(node)) === node.id || 'The ID has changed. Save it in nodes.conf.');
}

async function checkIdentity(session: Session, usedIds: Set<string>): Promise<void> {
  const node = new NodeProcess(session);
  const { X } = createPeers(session, node, 'X');
  await startEmpty(session, node, usedIds);
  session.expect(
    'A PING gets a PONG on the same link. The header of a new node has no slots, and 0 for both epochs.',
    'A new node must not win a slot from the cluster that it joins.',
  );
  X.currentEpoch = X.configEpoch = 0;
  await X.awaitHeader((own) => own.currentEpoch === 0 && own.configEpoch === 0 && !own.slots.some(Boolean));
  await checkSavedId(session, node, [X]);
}

async function checkMeeting(session: Session, usedIds: Set<string>): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B } = createPeers(session, node, 'A', 'B');
  node.nodeTimeoutMs = 4000;
  await startEmpty(session, node, usedIds);

  session.expect(
    'MEET and PING get a PONG on the same link. Its header describes your node as a primary.',
    'The sender knows only an address, and learns the ID and the role from the PONG.',
  );
  await A.ping([], 'MEET');
  await A.awaitHeader(({ flags, primaryId }) => (flags & FLAG.primary) !== 0 && primaryId === '');

  session.expect(
    "After A's MEET, your node opens its own link to A's bus port and sends a PING.",
    'A MEET makes its sender a member, and each node watches every other member over a link of its own.',
  );
  await A.awaitHeartbeats();
  session.expect('A PING from A still gets its PONG on the same link.', 'The sender waits for it there.');
  await A.ping();
  session.expect(
    `CLUSTER NODES lists A at ${A.address}.`,
    'The header has no IP address, so take that of the link. Redirects and gossip pass it on.',
  );
  await session.eventually(async () => {
    const isListed = (await node.ask('CLUSTER NODES')).includes(`${A.id} ${A.address}@${A.busPort}`);
    return isListed || 'No line has that address after the ID of A.';
  });

  session.expect(
    'B, which is not a member yet, sends a PING in two pieces and gets a PONG.',
    'TCP is a stream. One read can return part of a packet or several packets, so split it by totalLength.',
  );
  await B.pingInPieces();
  session.expect(
    'B sends a packet of another type, and two PINGs with an extension. Each PING gets a PONG.',
    'Real servers send both. Skip what you do not know, up to totalLength.',
  );
  B.send('PUBLISH', { kind: 'publish', channel: Buffer.from('news'), message: Buffer.from('hello') });
  for (let i = 0; i < 2; i++) await B.ping([], 'PING', [{ kind: 'hostname', hostname: 'b' }]);
  B.reset();

  session.expect(
    "CLUSTER MEET with B's client address replies OK, and sends a MEET to B's bus port.",
    'B would answer a PING too, but only a MEET makes it accept a new member.',
  );
  await node.mustReply(`CLUSTER MEET ${LOCALHOST} ${B.port}`, 'OK');
  await B.awaitPacket('MEET');

  session.expect(
    'Your node keeps sending PINGs to A and B.',
    'The PONG to your MEET has made B a member. Heartbeats spread every change and reveal failures.',
  );
  for (const peer of [A, B]) await peer.awaitHeartbeats(2);

  session.expect('A closes its links, and your node connects again.', 'Otherwise a restarted member looks dead.');
  A.reset();
  await A.awaitHeartbeats();

  await B.settle();
  await checkSavedId(session, node, [A, B]);
  await awaitLinks(session, [A, B]);
}

export async function gossipStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, D, E, F, X, Y } = createPeers(session, node, 'A', 'B', 'C', 'D', 'E', 'F', 'X', 'Y');
  shareSlots(node, A);
  await node.start([A]);
  await awaitLinks(session, [A]);

  session.expect('A PING from the stranger X gets a PONG.', 'A new member may hear of you before you hear of it.');
  await X.ping([Y.entry()]);

  session.expect(
    'When A gossips about B, and then B about C, your node connects to each and sends a PING.',
    'An operator introduces a new node to only one member. The others learn of it from gossip.',
  );
  C.gossip = [D.entry()];
  await A.ping([node.entry(), B.entry()]);
  await B.awaitHeartbeats();
  await session.eventually(async () => {
    await B.ping([A.entry(), C.entry()]);
    return C.heartbeats > 0 || 'C received no PING.';
  });
  session.expect("C's PONG gossips about D, and your node connects to D.", 'Every heartbeat carries gossip.');
  await D.awaitHeartbeats();

  session.expect(
    'The gossip in your PONGs tells A the address of C.',
    'If your node does not pass on what it knows, a node that has met only yours stays unknown to the rest.',
  );
  await session.eventually(async () => {
    const entry = await A.gossipAbout(C);
    if (entry === undefined) return 'No PONG had an entry about C.';
    if (!(entry.flags & FLAG.primary)) return 'The entry lacks the flag primary.';
    const [found, expected] = [`${entry.ip}:${entry.port}@${entry.busPort}`, `${C.address}@${C.busPort}`];
    return found === expected || `The entry has the address ${found} instead of ${expected}.`;
  });

  session.expect(
    'The stranger X, which sent only a PING, and Y, of which only X has spoken, do not become members.',
    'X may belong to another cluster that once used your address. Believing it would merge the two clusters.',
  );
  await X.settle();
  for (const { name, heartbeats } of [X, Y]) session.check(heartbeats === 0 || `Your node sent ${name} a heartbeat.`);
  await checkEntries(session, node, { A, B, C, D, E, F });
}

async function checkEntries(
  session: Session,
  node: NodeProcess,
  peers: Record<'A' | 'B' | 'C' | 'D' | 'E' | 'F', Peer>,
): Promise<void> {
  const { A, B, C, D, E, F } = peers;
  session.expect('A gossips about E with the flag noaddr. E does not become a member.', 'Its address is not valid.');
  await A.ping([E.entry(FLAG.noAddress)]);
  await A.settle();
  session.check((await node.view()).every(({ id }) => id !== E.id) || 'CLUSTER NODES lists E.');

  session.expect('Your PINGs carry gossip too.', 'News spreads in both directions of a link.');
  await session.eventually(
    () => [A, B, C, D].some((peer) => peer.last('PING')?.body.entries.length) || 'They have no entries.',
  );

  if (await node.isRealServer()) return;
  session.expect('Each heartbeat has an entry for every other member.', 'Failure reports travel in these entries.');
  for (const peer of [B, C, D])
    session.check((await A.gossipAbout(peer)) !== undefined || `A PONG had no entry about ${peer.name}.`);

  session.expect(
    'A gossips about E with pfail and about F with fail. Your node adds both without these flags.',
    "If your node repeats A's suspicion as its own, one opinion counts twice.",
  );
  E.isSilent = F.isSilent = true; // A PONG would clear a copied flag.
  await A.ping([E.entry(FLAG.suspected), F.entry(FLAG.failed)]);
  for (const peer of [E, F]) {
    await peer.awaitHeartbeats();
    session.check(await node.lists(peer, ({ flags }) => !flags.some((flag) => flag.startsWith('fail'))));
  }
  await restart(node, Object.values(peers));
  await awaitLinks(session, [E, F]);
}
