/** Adds and removes the nodes that an edit of sextet.toml asks for, as `add-node`, `rebalance` and `remove-node` do. */
import { primaryCountOf } from '../../deploy/spec.js';
import { rebalance } from '../../admin/changes.js';
import { primariesOf, replicasOf } from '../../admin/operations.js';
import { isReachable, type LocalTarget, type Survey, type SurveyedNode, withSurvey } from '../../admin/survey.js';
import { type Applied, type ClusterDirectory, isUsersNode } from '../../deploy/directory/cluster-directory.js';
import { counted, UserError } from '../../system/user-error.js';
import { addLocalNode } from '../admin/add-node.js';
import { withOperator } from '../admin/operator.js';
import { removeNamedNode } from '../admin/remove-node.js';
import { localTarget } from '../servers.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { Edits } from './edits.js';
import { SHAPE_KEYS } from './keys.js';
import { planShape, type Shard } from './shape-plan.js';

/** The new shape is recorded last, so the next `up` continues an interrupted change. */
export async function reshape(
  dir: ClusterDirectory,
  { before, spec: { shape, kind } }: Edits,
  label: string,
  terminal: Terminal,
  root: string,
): Promise<void> {
  const target = (): Promise<LocalTarget> => localTarget(dir, root);
  const record = (change: (applied: Applied) => Partial<Applied>): void => {
    const description = dir.describe()!;
    const applied = description.applied ?? before;
    dir.record({ ...description, applied: { ...applied, ...change(applied) } });
  };
  const adopt = (names: readonly string[]): void => record(({ nodes = [] }) => ({ nodes: [...nodes, ...names] }));
  const add = async (replicaOf: string | null): Promise<string> => {
    const { member, primary } = await addLocalNode(await target(), { replica: false, replicaOf }, terminal, root);
    adopt([member.name]);
    const role = primary ? `a replica of ${primary}` : 'a primary';
    terminal.print(`${label}Added ${member.name} on port ${member.port} as ${role}.`);
    return member.name;
  };
  const spread = async (drained: readonly string[]): Promise<void> => {
    const weights = drained.map((name) => [name, 0] as const);
    const count = await withOperator(await target(), terminal, (operator) => rebalance(operator, weights));
    terminal.print(`${label}Moved ${counted(count, 'slot', 'slots')}.`);
  };
  const first = await target();
  const plan = planShape(await withSurvey(first, (survey) => shardsOf(survey, first)), before.shape, shape);
  // This comes first, because it is refused if the keys do not fit into the other primaries.
  if (plan.drained.length > 0) await spread(plan.drained);
  for (const name of plan.leaving) {
    await removeNamedNode(await target(), name, terminal);
    record(({ nodes = [] }) => ({ nodes: nodes.filter((one) => one !== name) }));
    terminal.print(`${label}Removed ${name}.`);
  }
  adopt(plan.adopted);
  for (const primary of plan.newReplicas) await add(primary);
  for (const replicas of plan.newShards) {
    const primary = await add(null);
    for (let i = 0; i < replicas; i++) await add(primary);
  }
  if (primaryCountOf(shape) > primaryCountOf(before.shape)) await spread([]);
  record(({ flags }) => ({
    shape,
    flags: Object.fromEntries(Object.entries(flags).filter(([key]) => !SHAPE_KEYS.includes(key))),
  }));
  if (kind === 'cluster') dir.record({ ...dir.describe()!, replicas: shape.replicas });
}

function shardsOf(survey: Survey, { description }: LocalTarget): Shard[] {
  const down = survey.nodes.find((node) => !isReachable(node));
  if (down) throw new UserError(`${down.failure}. All nodes must be running before their number can change`);
  const indexOf = ({ member }: SurveyedNode): number =>
    description.members.findIndex(({ name }) => name === member.name);
  const nodeOf = (node: SurveyedNode) => {
    const member = description.members[indexOf(node)];
    return { name: node.member.name, isUsers: member === undefined || isUsersNode(description, member) };
  };
  const shards = primariesOf(survey).map((primary) => [primary, ...replicasOf(survey, primary)]);
  const ageOf = (nodes: readonly SurveyedNode[]): number => Math.min(...nodes.map(indexOf));
  return shards
    .sort((a, b) => ageOf(a) - ageOf(b))
    .map(([primary, ...replicas]) => ({ primary: nodeOf(primary!), replicas: replicas.map(nodeOf) }));
}
