/** The stages about which node serves a key: MOVED and ASK. */
import { slotOfText } from '../../../slots/key-slot.js';
import { clearSlot, formatRanges, hasSlot, rangesIn, setSlot } from '../../../slots/slot-set.js';
import { FIRST_EPOCH, type Member, shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import { createPeers, type Peer, restart } from '../peer.js';
import type { Session } from '../session.js';
import { setBytes } from './discovery.js';

export function slotsStage(session: Session): Promise<void> {
  return session.runClusters(checkRedirects, checkUnownedSlot);
}

async function checkRedirects(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B } = createPeers(session, node, 'A', 'B');
  shareSlots(A, node, B);
  await node.start([A, B]);
  const checkSlots = async (...keys: string[]) => {
    for (const key of keys)
      await node.mustReply(`CLUSTER KEYSLOT ${key}`, String(slotOfText(Buffer.from(key).toString('latin1'))));
  };

  session.expect(
    "CLUSTER KEYSLOT returns the CRC16 of the key's bytes, modulo 16384.",
    'Clients and nodes compute the slot independently. If they disagree, a key is stored where nobody looks for it.',
  );
  await checkSlots('123456789', 'foo', 'caf\xe9');
  session.expect('CLUSTER KEYSLOT returns an integer.', 'Clients read a reply by its type.');
  session.check(typeof (await node.call('CLUSTER KEYSLOT foo')) === 'number' || 'The reply is not an integer.');
  session.expect(
    'If there is text between the first { and the next }, only that text is hashed.',
    'Applications use these hash tags to keep related keys on one node.',
  );
  await checkSlots('{user1}.name', 'a{b}{c}', 'a{}{b}', 'a{{b}}', 'a}b{c}', 'a{b');

  session.expect(
    'Your node serves GET and SET in the slots that nodes.conf gives it. A missing key is null.',
    'Load the slots at the start, because no other node serves them. Null differs from an empty value.',
  );
  const mine = node.pickKey().key;
  await node.mustReply(`GET ${mine}`, '(nil)');
  await node.mustReply(`SET ${mine} one`, 'OK');
  session.expect('A second client reads that value.', 'A node serves several connections at once, with the same keys.');
  await node.mustReply(`GET ${mine}`, 'one', 'client 2');
  await setBytes(session, node, `${mine}bytes`);
  session.expect('Command names ignore case.', 'Many clients send them in lowercase.');
  await node.mustReply(`get ${mine}`, 'one');
  await node.mustReply(`Set ${mine} one`, 'OK');
  await node.mustReply('cluster keyslot Foo', String(slotOfText('Foo')));

  session.expect(
    "A key in another node's slot gets the error MOVED, with the slot and the owner's client address.",
    'Clients learn the slot map from MOVED. A write on the wrong node is invisible to everyone who asks the owner.',
  );
  for (const owner of [A, B]) {
    const { key, slot } = owner.pickKey();
    for (const command of [`GET ${key}`, `SET ${key} one`])
      await node.mustReply(command, `-MOVED ${slot} ${owner.address}`);
  }

  session.expect('CLUSTER NODES lists every member with its slots.', "Tools read a node's view of the cluster there.");
  const view = await node.view();
  for (const { id, slots } of [node, A, B]) {
    const ranges = formatRanges(rangesIn(slots));
    const isListed = view.some((line) => line.id === id && formatRanges(line.slots) === ranges);
    session.check(isListed || `The reply has no valid line for ${id} with the slots ${ranges}.`);
  }
}

async function checkUnownedSlot(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  shareSlots(node);
  const { key, slot } = node.pickKey();
  clearSlot(node.slots, slot);
  await node.start([]);
  session.expect(`Slot ${slot} has no owner, so its keys get CLUSTERDOWN.`, 'Its next owner would not have the write.');
  for (const command of [`GET ${key}`, `SET ${key} one`])
    session.check((await node.ask(command)).startsWith('-CLUSTERDOWN') || `${command} did not get CLUSTERDOWN.`);
}

export async function askStage(session: Session): Promise<void> {
  const node = new NodeProcess(session);
  const { A, B } = createPeers(session, node, 'A', 'B');
  shareSlots(node, A, B);
  await node.start([A, B]);

  session.expect(
    'While a slot migrates to A, your node serves the keys that it still has, and answers ASK for all others.',
    'A missing key may already be on A. Serving it here would hide its value or create a second copy.',
  );
  const leaving = node.pickKey();
  await node.mustReply(`SET ${leaving.key}old one`, 'OK');
  await node.mustReply(`CLUSTER SETSLOT ${leaving.slot} MIGRATING ${A.id}`, 'OK');
  await node.mustReply(`GET ${leaving.key}old`, 'one');
  await node.mustReply(`SET ${leaving.key}old two`, 'OK');
  for (const command of [`GET ${leaving.key}new`, `SET ${leaving.key}new two`])
    await node.mustReply(command, `-ASK ${leaving.slot} ${A.address}`);
  session.expect('Your node serves its other slots as before.', 'A migration concerns one slot.');
  const staying = node.pickKey();
  if (staying.slot !== leaving.slot) await node.mustReply(`GET ${staying.key}`, '(nil)');

  session.expect(
    'While your node imports a slot from B, a command without ASKING gets MOVED to B.',
    'B may still have the key. Only ASKING shows that the client has tried B first, which prevents a second copy.',
  );
  const { key, slot } = B.pickKey();
  const moved = `-MOVED ${slot} ${B.address}`;
  await node.mustReply(`CLUSTER SETSLOT ${slot} IMPORTING ${B.id}`, 'OK');
  await node.mustReply(`SET ${key} one`, moved);

  session.expect(
    'ASKING admits one command, on the same connection, and only in a slot that is being imported.',
    'The source has sent one client here for one key. Any other key may still be on its owner.',
  );
  await node.mustReply('ASKING', 'OK');
  await node.mustReply(`GET ${key}`, moved, 'client 2');
  await node.mustReply(`SET ${key} two`, 'OK');
  await node.mustReply(`GET ${key}`, moved);
  await node.mustReply('ASKING', 'OK');
  await node.mustReply('PING', 'PONG');
  await node.mustReply(`GET ${key}`, moved);
  const other = A.pickKey();
  await node.mustReply('ASKING', 'OK');
  await node.mustReply(`GET ${other.key}`, `-MOVED ${other.slot} ${A.address}`);

  session.expect("SETSLOT's actions and ASKING ignore case.", 'redis-cli sends "importing", and ioredis "asking".');
  await node.mustReply(`cluster setslot ${slot} importing ${B.id}`, 'OK');
  await node.mustReply('asking', 'OK', 'client 3');
  await node.mustReply(`get ${key}`, 'two', 'client 3');

  session.expect(
    'After SETSLOT NODE, your node serves the imported slot, and takes a new current epoch as its config epoch.',
    "With a lower epoch, B's claim would win and the migrated keys would be lost.",
  );
  await node.mustReply(`CLUSTER SETSLOT ${slot} NODE ${node.id}`, 'OK');
  await A.awaitHeader(
    (own) => hasSlot(own.slots, slot) && own.configEpoch > FIRST_EPOCH && own.currentEpoch === own.configEpoch,
  );
  clearSlot(B.slots, slot);
  await node.mustReply(`GET ${key}`, 'two');

  session.expect('Once A claims the migrating slot, ASK becomes MOVED.', 'Clients update their map only after MOVED.');
  setSlot(A.slots, leaving.slot);
  A.currentEpoch = A.configEpoch = FIRST_EPOCH + 10;
  await A.ping();
  await session.eventually(() => node.replies(`GET ${leaving.key}new`, `-MOVED ${leaving.slot} ${A.address}`));
  clearSlot(node.slots, leaving.slot);
  await checkEndOfMigration(session, node, A, B);
}

async function checkEndOfMigration(session: Session, node: NodeProcess, A: Peer, B: Peer): Promise<void> {
  const { key, slot } = node.pickKey();
  const moved = `-MOVED ${slot} ${A.address}`;
  const setSlotTo = (action: string, { id }: Member) => node.mustReply(`CLUSTER SETSLOT ${slot} ${action} ${id}`, 'OK');
  const { configEpoch } = (await A.ping()).sender;

  session.expect('SETSLOT NODE with your own ID ends a migration.', 'This is how an operator cancels it.');
  await setSlotTo('MIGRATING', A);
  await setSlotTo('NODE', node);
  await node.mustReply(`GET ${key}`, '(nil)');

  session.expect('SETSLOT NODE gives one of your empty slots to A.', 'Otherwise two nodes would serve the slot.');
  await setSlotTo('MIGRATING', A);
  await setSlotTo('NODE', A);
  await node.mustReply(`GET ${key}`, moved);
  session.expect('Only an import raises your config epoch.', "The former owner's claim must not beat the new owner's.");
  await A.awaitHeader((own) => own.configEpoch === configEpoch);

  await A.settle();
  await restart(node, [A, B]);
  session.expect('The effect of SETSLOT NODE survives a restart.', 'Otherwise two nodes would serve the slot.');
  await node.mustReply(`GET ${key}`, moved);

  if (await node.isRealServer()) return;
  session.expect("SETSLOT NODE with A's ID ends an import.", 'A later write on your node would be lost.');
  await setSlotTo('IMPORTING', A);
  await setSlotTo('NODE', A);
  await node.mustReply('ASKING', 'OK');
  await node.mustReply(`GET ${key}`, moved);
}
