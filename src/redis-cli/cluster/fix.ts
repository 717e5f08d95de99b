/** `--cluster fix`: checks the cluster, asks redis-cli's questions, repairs the slots and checks again. */
import { findBrokenSlots, planRepairs, runRepairs, type SlotRepair } from '../../admin/repair.js';
import { isOpen } from '../../admin/repair-plan.js';
import { DEFAULT_MIGRATE } from '../../admin/slot-keys.js';
import { type Survey, withSurvey } from '../../admin/survey.js';
import { rangesOf } from '../../slots/role-plan.js';
import { bracketed, printCheck, printInfo } from './check.js';
import { type Cluster, type Context, nameOf, Refusal } from './context.js';
import { migrateOptionsOf } from './options.js';

/** Indexed by the number of nodes that have keys in a slot without an owner. */
// biome-ignore format: a table
const QUESTIONS = [
  ['no keys across the cluster', 'Fix these slots by covering with a random node?'],
  ['keys in just one node',      'Fix these slots by covering with those nodes?'],
  ['keys in multiple nodes',     'Fix these slots by moving keys into a single node?'],
] as const;

export async function fix(context: Context, cluster: Cluster): Promise<boolean> {
  const { options } = context;
  await printInfo(context, cluster);
  if (await printCheck(context, cluster)) return true;
  const broken = await findBrokenSlots(cluster, options.clusterSearchesOwners);
  if (broken.length === 0) return false;
  requirePrimaries(context, cluster);
  const planned = await planRepairs(cluster, broken);
  const needsConsent = (repair: SlotRepair): boolean =>
    repair.claimants.length === 0 && (!isOpen(repair) || repair.holders.length === 1);
  const unasked = planned.filter((repair) => !needsConsent(repair));
  for (const repair of planned) {
    if (isOpen(repair)) context.print(`>>> Fixing open slot ${repair.slot}`);
    else if (repair.claimants.length > 0) context.print(`>>> Fixing slot ${repair.slot}, which is on several nodes`);
  }
  const repairs = [...unasked, ...(await askToCover(context, planned.filter(needsConsent)))];
  if (repairs.length === 0) return false;
  await context.takeLease(cluster, 'fix');
  await requireUnchanged(cluster);
  await runRepairs(cluster, repairs, migrateOptionsOf(options) ?? DEFAULT_MIGRATE, repairs.length === planned.length);
  return context.withCluster(cluster.entry.connection.address, (repaired) => printCheck(context, repaired));
}

function requirePrimaries({ options }: Context, { unreachable }: Cluster): void {
  const missing = unreachable.filter(({ role }) => role === 'primary');
  const running = missing.find(({ linked, flags }) => linked && !flags.some((flag) => flag.startsWith('fail')));
  if (running) {
    throw new Refusal(
      `*** The cluster still has a link to the primary ${nameOf(running)}, which would delete its keys if it lost its ` +
        'slots. Run this command with a login and from a host that can reach it.',
    );
  }
  if (missing.length === 0 || options.clusterIgnoresUnreachable) return;
  throw new Refusal(
    `*** Nothing was repaired, because these primaries are unreachable: ${missing.map(nameOf).join(', ')}. Start them ` +
      'or promote their replicas. To give up their keys, pass --cluster-fix-with-unreachable-masters.',
  );
}

/** A primary may return, or a replica take over, while a question waits for its answer. */
async function requireUnchanged(cluster: Cluster): Promise<void> {
  const stateOf = ({ nodes }: Survey): string =>
    nodes
      .map(({ id, line }) => JSON.stringify([id, line?.role, line?.slots, line?.moves]))
      .sort()
      .join();
  const now = await withSurvey({ address: cluster.entry.connection.address, key: cluster.credentials }, stateOf);
  if (now !== stateOf(cluster))
    throw new Refusal(
      '*** Nothing was repaired, because the cluster has changed since the check. Run the command again.',
    );
}

/** Returns the repairs that the user accepts. As in redis-cli, --cluster-yes does not answer these questions. */
async function askToCover(context: Context, repairs: readonly SlotRepair[]): Promise<SlotRepair[]> {
  const accepted: SlotRepair[] = [];
  if (repairs.length > 0) context.print('>>> Fixing slots coverage...');
  for (const [count, [what, question]] of QUESTIONS.entries()) {
    const group = repairs.filter(({ holders }) => Math.min(holders.length, 2) === count);
    if (group.length === 0) continue;
    context.print(`The following uncovered slots have ${what}:\n${bracketed(rangesOf(group.map(({ slot }) => slot)))}`);
    if (!(await context.confirm(question))) continue;
    for (const { slot, owner } of group)
      context.print(`>>> Covering slot ${slot} ${count < 2 ? 'with' : 'moving keys to'} ${owner.member.name}`);
    accepted.push(...group);
  }
  return accepted;
}
