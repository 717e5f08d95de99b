/**
 * Migrates slots and their keys between live nodes, like `redis-cli --cluster reshard`. Slots stay available
 * throughout. A failed migration leaves its slot open, which `redis-cli --cluster fix` repairs.
 */
import type { Address } from '../../client/address.js';
import { parseClusterNodes } from '../../client/cluster-nodes.js';
import type { SlotRange } from '../../sim/playback/types.js';
import { type Migration, migrateSlots } from '../../slots/slot-migration.js';
import type { Connection, Credentials } from '../net/connection.js';
import type { Endpoint } from '../net/access.js';
import { UserError } from '../user-error.js';
import { withConnection, call } from './commands.js';

export interface MigrationNode {
  readonly id: string;
  readonly endpoint: Endpoint;
  /** The address that other nodes use for this node. */
  readonly announced: Address;
}

const KEYS_AT_ONCE = 100;
const MIGRATE_MS = 10_000;

export function moveSlots(from: MigrationNode, to: MigrationNode, [first, last]: SlotRange): Promise<void> {
  const plan = {
    sourceId: from.id,
    targetId: to.id,
    target: to.announced,
    batchSize: KEYS_AT_ONCE,
    timeoutMs: MIGRATE_MS,
    auth: loginOf(to.endpoint.key),
  };
  return withConnection(from.endpoint, (source) =>
    withConnection(to.endpoint, async (target) => {
      // The target of an open slot may have some of its keys. They would be lost if the slot went to any other node.
      const open = parseClusterNodes(String(await call(source, 'CLUSTER', 'NODES')))
        .flatMap((line) => line.moves)
        .find(({ slot, peerId }) => first <= slot && slot <= last && peerId !== to.id);
      if (open !== undefined)
        throw new UserError(
          `slot ${open.slot} is being migrated elsewhere; complete that with "sextet cli --cluster fix"`,
        );
      for (let slot = first; slot <= last; slot++)
        await runMigration(migrateSlots({ ...plan, slots: [slot] }), { source, target });
    }),
  );
}

async function runMigration(migration: Migration<Buffer>, nodes: Record<'source' | 'target', Connection>) {
  for (let next = migration.next(); !next.done; ) {
    const { kind, node, commands } = next.value;
    let keys: Buffer[] | undefined;
    for (const args of commands) {
      const reply = await call(nodes[node], ...args);
      if (kind === 'list-keys') keys = Array.isArray(reply) ? reply.filter((key) => Buffer.isBuffer(key)) : [];
    }
    next = migration.next(keys);
  }
}

function loginOf({ user, password }: Credentials): string[] {
  if (password === null) return [];
  return user === null ? ['AUTH', password] : ['AUTH2', user, password];
}
