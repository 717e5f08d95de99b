/** `--cluster reshard` and `rebalance`. */
import { replicasOf, spreadChanges } from '../../admin/operations.js';
import type { Transfer } from '../../admin/rebalance-plan.js';
import { balancesOf, planBalances, planReshard } from '../../admin/redis-cli-plans.js';
import { ownersOf, type Primary, type ReshardControl, runTransfers } from '../../admin/reshard.js';
import type { ReachableNode } from '../../admin/survey.js';
import { SLOT_COUNT } from '../../slots/role-plan.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import { describeNode, printCheck } from './check.js';
import { type Cluster, type Context, Refusal } from './context.js';
import { migrateOptionsOf } from './options.js';

export async function reshard(context: Context, cluster: Cluster): Promise<boolean> {
  const { options } = context;
  if (!(await printCheck(context, cluster)))
    throw new Refusal('*** Please fix your cluster problems with --cluster fix. No slot was moved.', 'stderr');
  const owners = ownersOf(cluster);
  const count = options.clusterSlots || (await askForCount(context));
  let targetId = options.clusterTo;
  while (targetId === null) targetId = (await context.ask('What is the receiving node ID?')) || null;
  const target = primaryWithId(context, owners, targetId);
  const sources = await sourcesOf(context, owners, target);
  if (sources.length === 0) throw new Refusal('*** No slot was moved, because the list of sources is empty.', 'stderr');
  const transfers = planReshard(sources, target, count);
  const describe = (node: Primary): string => describeNode(node, replicasOf(cluster, node).length, '    ');
  context.print(`\nReady to move ${count} slots.\n  Source nodes:\n${sources.map(describe).join('\n')}`);
  context.print(`  Destination node:\n${describe(target)}\n  Resharding plan:`);
  for (const { from, slots } of transfers)
    context.print(slots.map((slot) => `    Moving slot ${slot} from ${from.id}`).join('\n'));
  const question = 'Do you want to proceed with the proposed reshard plan';
  if (!context.assumesYes && !(await context.confirm(question, ' (yes/no)?'))) return false;
  await move(context, cluster, transfers, {
    advice: 'No slot is open. To continue, reshard the remaining number',
    onMoved({ from, to, slots }, keys) {
      for (const slot of slots)
        context.print(
          `Moving slot ${slot} from ${from.member.name} to ${to.member.name}: ${'.'.repeat(keys.get(slot) ?? 0)}`,
        );
    },
  });
  return true;
}

async function askForCount(context: Context): Promise<number> {
  for (;;) {
    const count = Number.parseInt(
      await context.ask(`How many slots do you want to move (from 1 to ${SLOT_COUNT})?`),
      10,
    );
    if (count >= 1 && count <= SLOT_COUNT) return count;
  }
}

function primaryWithId({ program }: Context, owners: readonly Primary[], wanted: string): Primary {
  const found = owners.find(({ id }) => id === wanted.toLowerCase());
  if (found) return found;
  throw new Refusal(`*** ${wanted} is not the ID of a ${program.words.primary} in this cluster.`);
}

async function sourcesOf(context: Context, owners: readonly Primary[], target: Primary): Promise<Primary[]> {
  const given = context.options.clusterFrom?.split(',').filter(Boolean);
  if (!given)
    context.print(
      "Please enter all the source node IDs.\n  End the list with 'done', or answer 'all' for every other primary.",
    );
  const sources = new Set<Primary>();
  for (;;) {
    const answer = given ? (given.shift() ?? 'done') : await context.ask(`Source node #${sources.size + 1}:`);
    if (answer === 'done') return [...sources];
    if (answer === 'all') return owners.filter((node) => node !== target);
    const source = primaryWithId(context, owners, answer);
    if (source === target) context.print('*** The receiving node is left out of the sources.');
    else sources.add(source);
  }
}

export async function rebalance(context: Context, cluster: Cluster): Promise<boolean> {
  const { options, terminal } = context;
  const threshold = numberOf('--cluster-threshold', options.clusterThreshold.replace(/%$/, ''));
  const given = new Map(options.clusterWeights.map((text) => parseWeight(context, cluster, text)));
  if (!(await printCheck(context, cluster, { listsNodes: false })))
    throw new Refusal('*** Please fix your cluster problems with --cluster fix. No slot was moved.');
  const owners = ownersOf(cluster).filter(({ slots }) => options.clusterUsesEmpty || slots.length > 0);
  const weights = new Map(owners.map((owner) => [owner, given.get(owner.id) ?? 1]));
  const total = [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  if (total === 0) throw new Refusal('*** At least one primary needs a weight above 0.');
  const balances = balancesOf(weights, threshold);
  if (balances === null) {
    context.print(`*** No rebalancing needed: no node is more than ${threshold.toFixed(2)}% from its share.`);
    return true;
  }
  context.print(`>>> Sharing the slots among ${owners.length} nodes, whose weights add up to ${total.toFixed(2)}`);
  if (options.verbose)
    for (const { owner, surplus } of balances) context.print(`${owner.member.name} balance is ${surplus} slots`);
  const transfers = planBalances(balances);
  let shown = 0;
  const onMoved = ({ from, to, slots }: Transfer<ReachableNode>): void => {
    const all = transfers.find((one) => one.from === from && one.to === to)?.slots ?? [];
    if (shown === 0) context.print(`Moving ${all.length} slots from ${from.member.name} to ${to.member.name}`);
    terminal.writeBytes(Buffer.alloc(slots.length, '#'));
    shown = (shown + slots.length) % all.length;
    if (shown === 0) context.print();
  };
  if (options.clusterSimulates) transfers.forEach(onMoved);
  else await move(context, cluster, transfers, { onMoved });
  return true;
}

function parseWeight({ program }: Context, { reachable }: Cluster, text: string): [id: string, weight: number] {
  const [prefix = '', weight = ''] = text.split('=');
  const [node, other] = reachable.filter(({ id }) => id.startsWith(prefix.toLowerCase()));
  if (node === undefined) throw new Refusal(`*** No such ${program.words.primary} node ${prefix}`);
  if (other) throw new Refusal(`*** More than one node ID starts with "${prefix}".`);
  return [node.id, numberOf('A weight', weight)];
}

function numberOf(name: string, text: string): number {
  if (/^(\d{1,15}\.?|\d{0,15}\.\d{1,20})$/.test(text)) return Number(text);
  throw new Refusal(`*** ${name} must be a number of 0 or more, got "${text}".`);
}

async function move(
  context: Context,
  cluster: Cluster,
  transfers: readonly Transfer<Primary>[],
  control: Pick<ReshardControl, 'advice' | 'onMoved'>,
): Promise<void> {
  const { options, program, terminal } = context;
  await context.takeLease(cluster, 'reshard');
  // A node that has just joined refuses keys until its state is ok.
  await spreadChanges(cluster.reachable, { mustBeUp: true });
  const client = program.isShim ? `${program.isValkey ? 'valkey' : 'redis'}-cli` : `${terminal.program} cli`;
  await runTransfers(cluster, transfers, {
    ...control,
    fixCommand: `"${client} --cluster fix ${cluster.entry.member.name}" with the same connection options`,
    migrate: migrateOptionsOf(options),
    signal: catchStopSignals().signal,
  });
}
