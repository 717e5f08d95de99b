/**
 * Decides which nodes join or leave when the numbers in sextet.toml change. The function is pure.
 *
 * Only a number that has changed is applied, so a node that the user has removed does not return with another edit.
 * A node that the user has added counts towards a higher number, and never leaves.
 */
import { primaryCountOf, type Shape } from '../../deploy/spec.js';

export interface ShardNode {
  readonly name: string;
  readonly isUsers: boolean;
}

export interface Shard {
  readonly primary: ShardNode;
  /** Oldest first. */
  readonly replicas: readonly ShardNode[];
}

export interface ShapePlan {
  /** For each new primary, the number of its replicas. */
  readonly newShards: readonly number[];
  /** The name of the primary of each new replica. */
  readonly newReplicas: readonly string[];
  /** The primaries that give their slots away. */
  readonly drained: readonly string[];
  readonly leaving: readonly string[];
  /** The user's nodes that a higher number now stands for. */
  readonly adopted: readonly string[];
}

/** `shards` are oldest first. */
export function planShape(shards: readonly Shard[], from: Shape, to: Shape): ShapePlan {
  const [before, wanted] = [primaryCountOf(from), primaryCountOf(to)];
  const spareOf = (shape: Shape): number => shape.nodes - primaryCountOf(shape) * (shape.replicas + 1);
  const replicasAt = (i: number): number => to.replicas + Math.ceil((spareOf(to) - i) / wanted);
  const ownOf = (nodes: readonly ShardNode[]): string[] => nodes.flatMap(({ name, isUsers }) => (isUsers ? [] : name));
  const nodesOf = ({ primary, replicas }: Shard): ShardNode[] => [primary, ...replicas];
  const own = shards.filter((shard) => ownOf(nodesOf(shard)).length > 0);
  const surplus = wanted < before ? own.slice(wanted) : [];
  const adopted =
    wanted > before ? shards.filter((shard) => !own.includes(shard)).slice(0, Math.max(0, wanted - own.length)) : [];
  const staying = [...own.filter((shard) => !surplus.includes(shard)), ...adopted];
  const plan = {
    newShards: Array.from({ length: wanted > before ? wanted - staying.length : 0 }, (_, i) =>
      replicasAt(staying.length + i),
    ),
    newReplicas: [] as string[],
    drained: surplus.map(({ primary }) => primary.name),
    leaving: surplus.flatMap((shard) => ownOf(nodesOf(shard).toReversed())),
    adopted: adopted.map(({ primary }) => primary.name),
  };
  const hasNewReplicas = to.replicas !== from.replicas || spareOf(to) !== spareOf(from);
  for (const [i, shard] of staying.entries()) {
    const count = replicasAt(i);
    // An interrupted drain has left its nodes as replicas of the other primaries.
    const extra = hasNewReplicas || wanted < before ? ownOf(nodesOf(shard)).length - 1 - count : 0;
    if (extra > 0) plan.leaving.push(...ownOf(shard.replicas).slice(-extra));
    if (!hasNewReplicas && !adopted.includes(shard)) continue;
    const users = shard.replicas.filter(({ isUsers }) => isUsers).map(({ name }) => name);
    plan.adopted.push(...users.slice(0, Math.max(0, count - ownOf(shard.replicas).length)));
    for (let n = shard.replicas.length; n < count; n++) plan.newReplicas.push(shard.primary.name);
  }
  return plan;
}
