/** The reports of `--cluster info` and `check`. Most other commands print the check too. */
import { primariesOf, replicasOf, send, viewOf } from '../../admin/operations.js';
import { findBrokenSlots } from '../../admin/repair.js';
import { candidatesOf } from '../../admin/repair-plan.js';
import type { ReachableNode } from '../../admin/survey.js';
import { countSlots, formatRanges, SLOT_COUNT, type SlotRange, slotsIn } from '../../slots/role-plan.js';
import type { Cluster, Context } from './context.js';

export function bracketed(ranges: readonly SlotRange[]): string {
  return ranges.map((range) => `[${formatRanges([range])}]`).join(',');
}

export function describeNode({ id, member, line }: ReachableNode, replicas: number, indent = ''): string {
  const flags = line.flags.filter((flag) => flag !== 'myself').join(',');
  const lines = [
    `${line.role === 'primary' ? 'M' : 'S'}: ${id} ${member.name}`,
    `   slots:${bracketed(line.slots)} (${countSlots(line.slots)} slots) ${flags}`,
  ];
  if (line.primaryId !== null) lines.push(`   replicates ${line.primaryId}`);
  else if (replicas > 0) lines.push(`   ${replicas} additional replica(s)`);
  return lines.map((text) => indent + text).join('\n');
}

export async function printInfo(context: Context, cluster: Cluster): Promise<boolean> {
  const { words } = context.program;
  const primaries = primariesOf(cluster);
  let total = 0;
  for (const node of primaries) {
    const keys = node.usage?.keys ?? Number(await send(node, 'DBSIZE'));
    const counts = `${keys} keys | ${countSlots(node.line.slots)} slots | ${replicasOf(cluster, node).length} ${words.replicas}`;
    context.print(`${node.member.name} (${node.id.slice(0, 8)}...) -> ${counts}.`);
    total += keys;
  }
  context.print(`[OK] ${total} keys in ${primaries.length} ${words.primaries}.`);
  context.print(`${(total / SLOT_COUNT).toFixed(2)} keys per slot on average.`);
  return true;
}

/** Returns true if the cluster passes. */
export async function printCheck(context: Context, cluster: Cluster, options = { listsNodes: true }): Promise<boolean> {
  return (await countProblems(context, cluster, options)) === 0;
}

/** Prints the check, and counts its findings as redis-cli does for `cluster_errors` in a backup. */
export async function countProblems(context: Context, cluster: Cluster, { listsNodes = true } = {}): Promise<number> {
  context.print(`>>> Performing Cluster Check (using node ${cluster.entry.member.name})`);
  if (listsNodes)
    for (const node of cluster.reachable) context.print(describeNode(node, replicasOf(cluster, node).length));
  return (
    Number(!(await checkAgreement(context, cluster))) +
    countOpenStates(context, cluster) +
    Number(!checkCoverage(context, cluster)) +
    (context.options.clusterSearchesOwners ? await countSharedSlots(context, cluster) : 0)
  );
}

async function checkAgreement(context: Context, { reachable }: Cluster): Promise<boolean> {
  const slotMaps = (await Promise.all(reachable.map(viewOf))).map(({ lines }) =>
    [...lines.values()]
      .flatMap(({ id, slots }) => (slots.length > 0 ? id + bracketed(slots) : []))
      .sort()
      .join(),
  );
  const agree = new Set(slotMaps).size === 1;
  context.print(
    agree ? '[OK] All nodes agree about slots configuration.' : "[ERR] Nodes don't agree about configuration!",
  );
  return agree;
}

function countOpenStates(context: Context, { reachable }: Cluster): number {
  let count = 0;
  context.print('>>> Check for open slots...');
  for (const { member, line } of reachable) {
    for (const [way, state] of Object.entries({ to: 'migrating', from: 'importing' })) {
      const slots = line.moves.filter((move) => move.way === way).map(({ slot }) => slot);
      if (slots.length === 0) continue;
      context.print(`[WARNING] Node ${member.name} has slots in ${state} state ${slots.join()}.`);
      count++;
    }
  }
  const open = new Set(reachable.flatMap(({ line }) => line.moves.map(({ slot }) => slot)));
  if (open.size > 0) context.print(`[WARNING] The following slots are open: ${[...open].join()}.`);
  return count;
}

function checkCoverage(context: Context, { reachable }: Cluster): boolean {
  context.print('>>> Check slots coverage...');
  const isCovered = new Set(reachable.flatMap(({ line }) => slotsIn(line.slots))).size === SLOT_COUNT;
  context.print(
    isCovered ? `[OK] All ${SLOT_COUNT} slots covered.` : `[ERR] Not all ${SLOT_COUNT} slots are covered by nodes.\n`,
  );
  return isCovered;
}

async function countSharedSlots(context: Context, cluster: Cluster): Promise<number> {
  context.print(">>> Looking for keys outside their slot's owner");
  const shared = (await findBrokenSlots(cluster, true)).filter((state) => candidatesOf(state).length > 1);
  for (const state of shared) {
    const owners = cluster.reachable.filter((node) => candidatesOf(state).includes(node));
    context.print(`[WARNING] Slot ${state.slot} has ${owners.length} owners:`);
    for (const { member } of owners) context.print(`    ${member.name}`);
  }
  if (shared.length === 0) context.print('[OK] No multiple owners found.');
  return shared.length;
}
