/**
 * Invariant 47: when all migrations have ended, no node hides a slot, and no primary has keys of another node's slots.
 *
 * A promoted replica may keep such keys, if it has missed their deletion or its primary's claim. It cannot tell them
 * from the only copies that MIGRATE has brought, because it may not know that its primary was importing their slot.
 */
import type { Effect, Event } from '../../gossip/step.js';
import { keysOfSlot } from '../../keyspace/scan.js';
import type { Node } from '../../node/node.js';
import { slotOfText } from '../../slots/key-slot.js';
import { isIn, type Ledger, TAG_SLOTS } from '../clients/ledger.js';
import { storedValue } from '../clients/values.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { hasKey } from './read-directly.js';
import { keepsOldData } from './steady-state.js';

const INVARIANT = '47: a migration leaves nothing behind';
const SYNC_ENDED = /sync: Finished with success|^Successful partial resynchronization/;

export class LeftoverWatcher implements Watcher {
  /** By node ID: the foreign keys that a node had at its promotion, or got from such a node by syncs. */
  private readonly excused = new Map<string, string[]>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
  ) {}

  stepped({ name, node }: Machine, _event: Event, effects: readonly Effect[]): void {
    if (node?.clusterApi == null) return;
    const { myId, slots } = node.clusterApi;
    // Once the node owns a slot, it has to delete the keys when the slot moves on.
    const owned = this.excusedOn(myId).filter((key) => slots.isMine(slotOfText(key)));
    if (owned.length > 0) {
      const foreign = this.excusedOn(myId).filter((key) => !owned.includes(key));
      this.excused.set(myId, foreign);
      this.excuseRevived(name, node, owned);
    }
    const isPromoted = effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary');
    if (isPromoted) this.excuse(node, foreignKeys(node));
  }

  logged({ node }: Machine, _level: unknown, text: string): void {
    if (node !== null && text.startsWith('Keeping these keys')) this.excuse(node, foreignKeys(node)); // a full disk
    const primaryId = node?.membership?.cluster.view.following?.id;
    if (node === null || primaryId === undefined || !SYNC_ENDED.test(text)) return;
    const received = this.excusedOn(primaryId).filter((key) => hasKey(node, key));
    this.excuse(node, received);
  }

  checkAll(): void {
    const { sim } = this;
    for (const machine of sim.running) {
      const { name, node } = machine;
      if (node?.clusterApi == null) continue;
      // Its data may end in the middle of an import, whose keys must stay hidden until a full sync or a promotion.
      if (keepsOldData(sim, node) && sim.allowances.use('replica-keeps-data', machine)) continue;
      if (node.engine.importing !== null) sim.violate(INVARIANT, `${name} still hides the slots of an import`);
      if (node.isReplica) continue;
      for (const key of foreignKeys(node))
        if (this.excusedOn(node.clusterApi.myId).includes(key)) sim.allowances.use('promoted-leftovers', key);
        else sim.violate(INVARIANT, `${name} has ${key}, a key of another node's slot`);
    }
  }

  /** MIGRATE overwrites the leftover of a key that exists, but not that of a key which the owner has deleted. */
  private excuseRevived(name: string, node: Node, owned: readonly string[]): void {
    for (const key of this.ledger.keys.filter((each) => owned.includes(each.name)))
      for (const write of key.writes)
        if (write.token === null && write.served?.machine !== name && !isIn(storedValue(node, key), write))
          write.excuse ??= 'promoted-leftovers';
  }

  private excusedOn(id: string): readonly string[] {
    return this.excused.get(id) ?? [];
  }

  private excuse({ clusterApi }: Node, keys: readonly string[]): void {
    if (clusterApi !== null)
      this.excused.set(clusterApi.myId, [...new Set([...this.excusedOn(clusterApi.myId), ...keys])]);
  }
}

function foreignKeys({ engine, clusterApi }: Node): string[] {
  const db = engine.database(0);
  return TAG_SLOTS.filter((slot) => !clusterApi?.slots.isMine(slot))
    .flatMap((slot) => [...keysOfSlot(db, slot, Infinity)])
    .map((entry) => Buffer.from(db.keyBytes(entry)).toString());
}
