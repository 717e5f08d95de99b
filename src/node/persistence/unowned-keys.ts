/**
 * Valkey and Redis 8 delete the keys of other nodes' slots at startup. Such keys are usually outdated, but after an
 * interrupted MIGRATE they can be the only copies. So sextet first writes them to an RDB file of their own.
 */
import { messageOf, writeDurably } from '../../base/host.js';
import type { Node } from '../node.js';
import { BUFFER_BYTES, discard, replacedBySave, tempName, writerFor } from './rdb-file.js';

/** Returns true if the keys are on disk, and may be deleted. */
export function saveUnownedKeys(node: Node, slots: readonly number[]): boolean {
  const { host } = node;
  const temp = tempName(host.process.pid);
  const path = `unowned-keys-${node.config.port}-${Math.floor(host.wallMs())}.rdb`;
  try {
    writeDurably(host.files, temp, (put) => writeSlots(node, slots, put), replacedBySave(node));
    host.files.rename(temp, path);
    host.files.syncDirectory('.');
  } catch (error) {
    discard(node, temp);
    node.log('warning', `Keeping these keys, because they cannot be saved in ${path}: ${messageOf(error)}`);
    return false;
  }
  node.log('warning', `Saved these keys in ${path}. Remove the file unless the slots' owners lack them.`);
  return true;
}

function writeSlots(node: Node, slots: readonly number[], put: (bytes: Uint8Array) => void): void {
  const { engine } = node;
  const writer = writerFor(node);
  engine.withExpiredKeys(() => {
    writer.begin([]);
    for (let i = 0; i < engine.databaseCount; i++) {
      const db = engine.database(i);
      const populated = slots.filter((slot) => db.keysInSlot(slot) > 0);
      if (populated.length > 0) writer.selectDatabase(i, 0, 0);
      for (const slot of populated)
        engine.tables.each(db.slotTable(slot), (e) => {
          writer.entry(db, e);
          if (writer.pendingBytes >= BUFFER_BYTES) put(writer.lend());
        });
    }
    writer.end();
  });
  put(writer.lend());
}
