/** The stage about conflicting claims to a slot. */
import { clearSlot, hasSlot, sameBitmap, setSlot } from '../../../slots/slot-set.js';
import { FIRST_EPOCH, type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { awaitLinks, createPeers, type Peer } from '../peer.js';
import type { Session } from '../session.js';

export async function claimsStage(session: Session): Promise<void> {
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
    'If two primaries with equal epochs claim one slot, neither claim wins. D waits for the smaller ID to move.',
  );
  await D.awaitHeader(({ configEpoch }) => configEpoch > A.currentEpoch);
}

async function checkRestart(
  session: Session,
  node: NodeProcess,
  peers: Record<'A' | 'B' | 'C' | 'D', Peer>,
  lost: { key: string; slot: number },
): Promise<void> {
  const { A, C } = peers;
  await A.settle();
  await node.kill();
  for (const peer of Object.values(peers)) peer.reset();
  await node.start();
  session.expect(
    `After a restart, your node still redirects slot ${lost.slot} to C.`,
    'A node that forgets a claim sends clients to a former owner, or serves a slot that it has lost. Save each change.',
  );
  await node.mustReply(`GET ${lost.key}`, `-MOVED ${lost.slot} ${C.address}`);
  await A.settle();
}
