/** The stages about who is a member: MEET and gossip. */
import { isNodeId } from '../../../gossip/bus/packet-codec.js';
import { FLAG } from '../../../gossip/bus/packet-layout.js';
import { LOCALHOST } from '../../up/ports.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers } from '../peer.js';
import type { Session } from '../session.js';

export async function meetStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B } = createPeers(session, node, 'A', 'B');
  const ownId = async () => (await node.view()).find(({ flags }) => flags.includes('myself'))?.id ?? '';
  node.nodeTimeoutMs = 4000;
  await node.start();

  session.expect(
    'Without a nodes.conf, your node picks an ID of 40 lowercase hex digits.',
    'Members know each other by ID, because addresses can be reused.',
  );
  node.id = await ownId();
  session.check(isNodeId(node.id) || 'CLUSTER NODES has no line with such an ID and the flag myself.');
  session.trace.names.set(node.id, node.name);

  session.expect(
    'MEET and PING get a PONG on the same link. Its header describes your node as a primary.',
    'The sender knows only an address, and learns the ID and the role from the PONG.',
  );
  await A.ping([], 'MEET');
  await A.awaitHeader(({ flags, primaryId }) => (flags & FLAG.primary) !== 0 && primaryId === '');

  session.expect(
    "After A's MEET, your node opens its own link to A's bus port and sends a PING.",
    'Each node watches every other member over a link of its own.',
  );
  await A.awaitHeartbeats();

  session.expect(
    'B, which is not a member yet, sends a PING in two pieces and gets a PONG.',
    'TCP is a stream. One read can return part of a packet or several packets, so split it by totalLength.',
  );
  await B.pingInPieces();
  B.reset();

  session.expect(
    "CLUSTER MEET with B's client address sends a MEET to B's bus port.",
    'B would answer a PING too, but only a MEET makes it accept a new member.',
  );
  await node.mustReply(`CLUSTER MEET ${LOCALHOST} ${B.port}`, 'OK');
  await B.awaitPacket('MEET');

  session.expect('Your node keeps sending PINGs to A and B.', 'Heartbeats spread every change and reveal failures.');
  for (const peer of [A, B]) await peer.awaitHeartbeats(2);

  await B.settle();
  await node.kill();
  for (const peer of [A, B]) peer.reset();
  await node.start();
  session.expect('Your node keeps its ID after a restart.', 'With a new ID it is a stranger to its own cluster.');
  session.check((await ownId()) === node.id || 'The ID has changed. Save it in nodes.conf.');
  await awaitLinks(session, [A, B]);
}

export async function gossipStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, X, Y } = createPeers(session, node, 'A', 'B', 'C', 'X', 'Y');
  shareSlots(node, A);
  await node.start([A]);
  await awaitLinks(session, [A]);

  session.expect('A PING from the stranger X gets a PONG.', 'A new member may hear of you before you hear of it.');
  await X.ping([Y.entry()]);

  session.expect(
    'When A gossips about B, and then B about C, your node connects to each and sends a PING.',
    'An operator introduces a new node to only one member. The others learn of it from gossip.',
  );
  await A.ping([node.entry(), B.entry()]);
  await B.awaitHeartbeats();
  await session.eventually(async () => {
    await B.ping([A.entry(), C.entry()]);
    return C.heartbeats > 0 || 'C received no PING.';
  });

  session.expect(
    'The gossip in your PONGs tells A the address of C.',
    'If your node does not pass on what it knows, a node that has met only yours stays unknown to the rest.',
  );
  await session.eventually(async () => {
    const entry = await A.gossipAbout(C);
    if (entry === undefined) return 'No PONG had an entry about C.';
    const [found, expected] = [`${entry.ip}:${entry.port}@${entry.busPort}`, `${C.address}@${C.busPort}`];
    return found === expected || `The entry has the address ${found} instead of ${expected}.`;
  });

  session.expect(
    'The stranger X, which sent only a PING, and Y, of which only X has spoken, do not become members.',
    'X may belong to another cluster that once used your address. Believing it would merge the two clusters.',
  );
  await X.settle();
  for (const { name, heartbeats } of [X, Y]) session.check(heartbeats === 0 || `Your node sent ${name} a heartbeat.`);
}
