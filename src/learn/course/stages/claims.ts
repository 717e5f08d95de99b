/** The stage about conflicting claims to a slot. */
import type { Sender } from '../../../gossip/bus/packet-codec.js';
import {
  clearSlot,
  emptyBitmap,
  formatRanges,
  hasSlot,
  rangesIn,
  sameBitmap,
  setSlot,
} from '../../../slots/slot-set.js';
import { FIRST_EPOCH, type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer, restart, startAmong } from '../peer.js';
import type { Finding, Session } from '../session.js';

type Peers = Record<'A' | 'B' | 'C' | 'C1' | 'X', Peer>;

export function claimsStage(session: Session): Promise<void> {
  return session.runClusters(checkConflicts, checkWeakClaims);
}

async function checkConflicts(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B, C, D } = createPeers(session, node, 'A', 'B', 'C', 'D');
  shareSlots(node, A, B, C);
  C.isSilent = D.isSilent = true;
  D.configEpoch = node.configEpoch;
  await node.start([A, B, C, D]);
  await awaitLinks(session, [A, B]);
  const [mine, disputed] = [node.pickKey(), A.pickKey()];
  const redirects = ({ key, slot }: typeof mine, to: Member) =>
    node.replies(`GET ${key}`, `-MOVED ${slot} ${to.address}`);

  session.expect('Your header has the slots and the config epoch from nodes.conf.', 'Others build their map from it.');
  await A.awaitHeader(({ slots, configEpoch }) => sameBitmap(slots, node.slots) && configEpoch === node.configEpoch);
  await node.mustReply(`GET ${mine.key}`, '(nil)');

  B.currentEpoch = B.configEpoch = FIRST_EPOCH + 1;
  session.expect(
    `Your node adopts B's higher current epoch, ${B.currentEpoch}.`,
    'A new epoch must be above all that are in use, so every node tracks the highest.',
  );
  await B.awaitHeader(({ currentEpoch }) => currentEpoch >= B.currentEpoch);

  session.expect(
    `B claims A's slot ${disputed.slot} and your slot ${mine.slot} with a higher config epoch, and gets both.`,
    'The higher epoch is the later decision. A node that ignores it sends writes to a former owner.',
  );
  for (const { slot } of [mine, disputed]) setSlot(B.slots, slot);
  await B.awaitHeader(({ slots }) => !hasSlot(slots, mine.slot));
  for (const key of [mine, disputed]) await session.eventually(() => B.ping().then(() => redirects(key, B)));

  session.expect(
    `A still claims slot ${disputed.slot} with its old config epoch ${A.configEpoch}. The slot stays with B.`,
    'A primary that was cut off repeats its old claim. Accepting it sends clients to stale data and loses writes.',
  );
  B.isSilent = true; // A PONG from B would repair the mistake.
  A.currentEpoch = B.currentEpoch + 1;
  await A.settle();
  session.check(await redirects(disputed, B));

  session.expect(
    "Your node answers A's old claim with an UPDATE that has B's ID, config epoch and slots.",
    'If A cannot reach B, it keeps accepting writes until another node corrects it.',
  );
  const { body } = await A.awaitPacket('UPDATE');
  const isRight = body.nodeId === B.id && body.configEpoch === B.configEpoch && sameBitmap(body.slots, B.slots);
  session.check(isRight || 'The UPDATE has another claim.');
  clearSlot(A.slots, disputed.slot);

  session.expect(`An UPDATE from A gives slot ${mine.slot} to C.`, 'C cannot reach your node to tell it directly.');
  setSlot(C.slots, mine.slot);
  A.send('UPDATE', { kind: 'update', nodeId: C.id, configEpoch: A.currentEpoch, slots: C.slots });
  await session.eventually(() => redirects(mine, C));
  await checkRestart(session, node, { A, B, C, D }, mine);

  session.expect(
    'The primary D has the same config epoch as your node. Your ID is smaller, so your node takes a new epoch.',
    'If two primaries with equal epochs claim one slot, neither claim wins. D waits for the smaller ID to move. The ' +
      "new epoch is above the highest current epoch that your node has seen, which D's lower one must not replace.",
  );
  await D.awaitHeader((own) => own.configEpoch > A.currentEpoch && own.currentEpoch === own.configEpoch);
  await D.settle();
  await restart(node, [A, B, C, D]);
  session.expect('The new config epoch survives a restart.', 'Other nodes have already seen it.');
  await A.awaitHeader(({ configEpoch }) => configEpoch > A.currentEpoch);
}

async function checkRestart(
  session: Session,
  node: NodeProcess,
  peers: Record<'A' | 'B' | 'C' | 'D', Peer>,
  lost: { key: string; slot: number },
): Promise<void> {
  const { A, C } = peers;
  await A.settle();
  await restart(node, Object.values(peers));
  session.expect(
    `After a restart, your node still redirects slot ${lost.slot} to C.`,
    'A node that forgets a claim sends clients to a former owner, or serves a slot that it has lost. Save each change.',
  );
  await node.mustReply(`GET ${lost.key}`, `-MOVED ${lost.slot} ${C.address}`);
  await A.settle();
}

/** The peers are silent, so that no PONG repairs a mistake. */
async function checkWeakClaims(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const peers = createPeers(session, node, 'A', 'B', 'C', 'C1', 'X');
  const { A, B, C, C1, X } = peers;
  for (const peer of Object.values(peers)) peer.isSilent = true;
  node.id = `f${node.id.slice(1)}`;
  node.configEpoch = A.configEpoch;
  session.trace.names.set(node.id, node.name);
  shareSlots(node, A, B, C);
  const { slot } = A.pickKey();
  clearSlot(A.slots, slot);
  await startAmong(session, node, [A, B, C, C1]);
  const mustChangeNoSlot = async (peer: Peer, header: Partial<Sender>) => {
    peer.send('PONG', { kind: 'gossip', entries: [], extensions: [] }, header);
    await peer.settle();
    for (const owner of [node, A, B, C]) session.check(await listsSlots(node, owner));
  };

  session.expect(`A claims slot ${slot} in a PONG. The slot has no owner, so A gets it.`, 'Any heartbeat is a claim.');
  setSlot(A.slots, slot);
  A.send('PONG', { kind: 'gossip', entries: [], extensions: [] });
  await session.eventually(() => listsSlots(node, A));

  session.expect('A has your config epoch and a smaller ID, so your epoch stays.', 'If both move, they collide again.');
  await A.settle();
  session.check(await node.lists(node, ({ configEpoch }) => configEpoch === node.configEpoch));

  session.expect('The claim, UPDATE and epochs of the stranger X have no effect.', 'X may belong to another cluster.');
  Object.assign(X, { slots: B.slots, currentEpoch: 99, configEpoch: 99 });
  X.send('UPDATE', { kind: 'update', nodeId: C.id, configEpoch: 99, slots: B.slots });
  await mustChangeNoSlot(X, {});
  await A.awaitHeader(({ currentEpoch }) => currentEpoch === FIRST_EPOCH);

  session.expect("B claims C's slots with C's config epoch. They stay with C.", 'Only a higher epoch wins a slot.');
  B.configEpoch = C.configEpoch;
  await mustChangeNoSlot(B, { slots: B.slots.map((byte, i) => byte | C.slots[i]!) });

  session.expect("B's config epoch rises with its header, and never falls.", 'An old packet can arrive late.');
  B.configEpoch--;
  await B.settle();
  B.configEpoch++;
  session.check(await node.lists(B, ({ configEpoch }) => configEpoch === B.configEpoch));

  session.expect("The replica C1 has A's slots in its header. They stay with A.", 'Only a primary makes a claim.');
  await mustChangeNoSlot(C1, { slots: A.slots });

  session.expect('An UPDATE with the config epoch that you know for C changes nothing.', 'It may be out of date.');
  B.send('UPDATE', { kind: 'update', nodeId: C.id, configEpoch: C.configEpoch, slots: A.slots }, { currentEpoch: 20 });
  await mustChangeNoSlot(B, {});

  session.expect("Your node keeps the current epoch 20 of B's UPDATE.", 'Any packet raises it, and none lowers it.');
  await B.awaitHeader(({ currentEpoch }) => currentEpoch === 20);
  if (!(await node.isRealServer())) {
    await restart(node, Object.values(peers));
    session.expect('The current epoch 20 survives a restart.', 'Save it and load it, or you could use an epoch twice.');
    await B.awaitHeader(({ currentEpoch }) => currentEpoch === 20);
  }

  session.expect(`A no longer claims slot ${slot}, but keeps it.`, "The new owner's claim may still be on its way.");
  clearSlot(A.slots, slot);
  await A.settle();
  setSlot(A.slots, slot);
  session.check(await listsSlots(node, A));
  await checkRoles(session, node, peers);
}

async function checkRoles(session: Session, node: NodeProcess, { A, B, C, C1, X }: Peers): Promise<void> {
  const awaitRole = async (peer: Peer) => {
    const role = peer.primary ? 'replica' : 'primary';
    await session.eventually(() =>
      node.lists(peer, (line) => line.role === role && line.primaryId === (peer.primary?.id ?? null)),
    );
    await session.eventually(() => listsSlots(node, peer));
  };

  session.expect(
    "An UPDATE raises A's config epoch to that of C, and names C's slots. They stay with C.",
    'An UPDATE is a claim like any other, and wins a slot only with a higher epoch than that of its owner.',
  );
  A.configEpoch = C.configEpoch;
  const slots = A.slots.map((byte, i) => byte | C.slots[i]!);
  B.send('UPDATE', { kind: 'update', nodeId: A.id, configEpoch: A.configEpoch, slots });
  await B.settle();
  session.check(await listsSlots(node, C));

  session.expect("An UPDATE gives C's slots to C1, which is therefore a primary.", 'Your node has missed a failover.');
  Object.assign(C1, { primary: null, slots: C.slots, configEpoch: FIRST_EPOCH });
  B.send('UPDATE', { kind: 'update', nodeId: C1.id, configEpoch: FIRST_EPOCH, slots: C1.slots });
  await awaitRole(C1);

  A.slots = emptyBitmap();
  for (const primary of [B, C1, null]) {
    const role = primary ? `a replica of ${primary.name}` : 'a primary again';
    session.expect(`A's heartbeat makes it ${role}, without slots.`, 'Roles decide who serves, votes and is elected.');
    A.primary = primary;
    await A.ping();
    await awaitRole(A);
  }
  await A.settle();
  await restart(node, [A, B, C, C1, X]);
  session.expect('After a restart, A is still a primary without slots.', "Save each change of a member's role.");
  await awaitRole(A);

  session.expect(
    "X joins with MEET and an old claim to B's slots. It gets none.",
    'A new member follows the same rules.',
  );
  Object.assign(X, { isSilent: false, currentEpoch: 1, configEpoch: 1 });
  await X.ping([], 'MEET');
  await session.eventually(() => node.lists(X, ({ slots }) => slots.length === 0));
}

function listsSlots(node: NodeProcess, owner: Member): Promise<Finding> {
  return node.lists(owner, ({ slots }) => formatRanges(slots) === formatRanges(rangesIn(owner.slots)));
}
