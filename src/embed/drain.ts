/**
 * Moves all slots away from a primary, for `removeNode`.
 *
 * Migrating a slot takes four SETSLOT commands, and each rewrites nodes.conf. That would take seconds for the thousands
 * of empty slots of a test cluster, so only the slots with keys are migrated:
 *
 *   migrate the slots with keys ▸ pause writes ▸ each target claims its empty slots with a new epoch ▸ gossip
 */
import { rangesOf, slotsIn } from '../tools/plan.js';
import type { TestClusterNode } from './cluster-node.js';
import { type CommandRunner, executeAll } from './connection.js';
import { SextetError } from './error.js';
import { moveKeyByKey } from './migrate.js';

/** Open slots make each rewrite of nodes.conf longer, so few are open at a time. */
const SLOTS_PER_BATCH = 32;
/** The pause ends when the slots have moved. The limit only has to outlast that. */
const PAUSE_MS = 86_400_000;

export function sharesOf(source: TestClusterNode, targets: readonly TestClusterNode[]) {
  const slots = slotsIn(source.slots);
  const size = Math.ceil(slots.length / targets.length);
  return targets.map((target, i) => ({ target, slots: slots.slice(i * size, (i + 1) * size) }));
}

export async function drain(
  source: TestClusterNode,
  targets: readonly TestClusterNode[],
  settle: () => Promise<void>,
): Promise<void> {
  const shares = sharesOf(source, targets);
  await source.withAdminConnection(async (runner) => {
    try {
      // A client may write to an empty slot in the meantime, so the slots are checked again after the pause has begun.
      for (;;) {
        await runner.execute(['CLIENT', 'PAUSE', PAUSE_MS, 'WRITE']);
        const used = await usedSlots(
          runner,
          shares.flatMap((share) => share.slots),
        );
        if (used.size === 0) break;
        await runner.execute(['CLIENT', 'UNPAUSE']);
        for (const share of shares) {
          const moving = share.slots.filter((slot) => used.has(slot));
          for (let i = 0; i < moving.length; i += SLOTS_PER_BATCH)
            await moveKeyByKey(moving.slice(i, i + SLOTS_PER_BATCH), source, share.target);
          share.slots = share.slots.filter((slot) => !used.has(slot));
        }
      }
      for (const share of shares.filter((each) => each.slots.length > 0)) {
        await settle(); // the target must know the highest epoch
        await claim(share.target, share.slots);
      }
      await settle();
      if (source.slots.length > 0)
        throw new SextetError('TIMEOUT', `Cannot remove ${source.address}: the other primaries did not take its slots`);
    } finally {
      await runner.execute(['CLIENT', 'UNPAUSE']);
    }
  });
}

async function usedSlots(runner: CommandRunner, slots: readonly number[]): Promise<Set<number>> {
  const commands = slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', slot]);
  const counts = await executeAll(runner, commands);
  return new Set(slots.filter((_, i) => counts[i] !== 0));
}

/** The transaction keeps gossip from giving the slots back to the source between the commands. */
async function claim(target: TestClusterNode, slots: readonly number[]): Promise<void> {
  const ranges = rangesOf(slots).flatMap(({ from, to }) => [from, to]);
  const commands = [
    ['CLUSTER', 'DELSLOTSRANGE', ...ranges],
    ['CLUSTER', 'ADDSLOTSRANGE', ...ranges],
    ['CLUSTER', 'BUMPEPOCH'],
  ];
  await target.withAdminConnection((runner) => executeAll(runner, [['MULTI'], ...commands, ['EXEC']]));
}
