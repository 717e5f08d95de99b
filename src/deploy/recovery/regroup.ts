/**
 * Finds the shards of a cluster that has data but has lost every nodes.conf.
 *
 * A node without that file claims the slots of its keys, so a primary and its replica would both become primaries. The
 * nodes are started once in isolation to read these claims. Nodes that share most of their slots were one shard. Its
 * first node gets the newest copy, and the others start empty, so that they become replicas.
 */
import type { ServerCommand } from '../spawn.js';
import { parseClusterNodes } from '../../parsers/cluster-nodes.js';
import { commonSlots } from '../../gossip/durable/record.js';
import { countSlots, type SlotRange } from '../../slots/role-plan.js';
import { ChildNodes } from '../running/child-nodes.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { StartupError, sendSignal, whenReady } from '../up/launch.js';
import type { Progress } from '../up/manager.js';
import { bestCopyOf, type Copy, newestOf } from './decide.js';
import { describeRedisChoice, describeReplaced } from './describe.js';
import { readFacts } from './facts.js';
import { NodeFiles } from './node-files.js';
import { SALVAGE, savedViews, writeNodesConf } from './nodes-conf.js';

type DataCopy = Copy & { readonly files: NodeFiles };

interface Claim extends DataCopy {
  readonly slots: readonly SlotRange[];
}

const PROBLEM = 'No nodes.conf describes the cluster';

export async function regroupNodes(
  dir: ClusterDirectory,
  description: ClusterDescription,
  server: ServerCommand,
  fromAof: readonly Member[],
  progress: Progress,
): Promise<void> {
  const { members, joining } = description;
  if (joining?.length !== members.length || savedViews(dir, members).some(({ lines }) => lines.length > 1)) return;
  const nodes = members.map((member) => new NodeFiles(dir, member));
  const facts = await Promise.all(nodes.map((files) => readFacts(files)));
  const copies = facts.flatMap((node, i) => {
    const copy = bestCopyOf(node) ?? node.dump;
    return copy ? [{ ...copy, files: nodes[i]! }] : [];
  });
  if (copies.length < 2) return;
  const unreadable = new StartupError(`${PROBLEM}, and its shards cannot be rebuilt from the keys. ${SALVAGE}`);
  const claims = await readClaims(dir, description, copies, server, fromAof);
  if (claims.length === 0) return;
  if (dir.isDurable) throw unreadable;

  const shards: [Claim, ...Claim[]][] = [];
  for (const claim of claims) {
    const common = ({ slots }: Claim) => countSlots(commonSlots(slots, claim.slots));
    const isSibling = (one: Claim) => 2 * common(one) > Math.min(countSlots(one.slots), countSlots(claim.slots));
    const [shard, second] = shards.filter((nodes) => nodes.some((one) => common(one) > 0));
    if (shard === undefined) shards.push([claim]);
    else if (second === undefined && shard.some(isSibling)) shard.push(claim);
    else throw unreadable; // slots were moving
  }
  progress.note(`${PROBLEM}. Rebuilding it from the keys of the nodes.`);
  for (const [first, ...others] of shards) {
    const { files } = newestOf([first, ...others], facts.slice(members.indexOf(first.files.member))) ?? first;
    const { name } = first.files.member;
    const kind = files.wantsAof || fromAof.includes(files.member) ? 'aofPath' : 'dumpPath';
    if (files !== first.files) {
      const replaced = first.files.copyFrom(files, kind);
      progress.note(
        `${name} takes the data of ${files.member.name}, which was written last. Writes that had not reached that node are lost.${describeReplaced(replaced)}${describeRedisChoice(first.files, replaced)}`,
      );
    }
    for (const { files: copy } of others)
      progress.note(
        `${copy.member.name} has the slots of ${name} and becomes a replica.${describeReplaced(copy.setAside(copy.dumpPath, copy.aofPath))}`,
      );
  }
}

/** Leaves out the nodes without keys. The nodes are killed afterwards, because a shutdown would rewrite their data. */
async function readClaims(
  dir: ClusterDirectory,
  description: ClusterDescription,
  copies: readonly DataCopy[],
  server: ServerCommand,
  fromAof: readonly Member[],
): Promise<Claim[]> {
  const children = new ChildNodes(dir, server);
  const login = dir.loginOf(description);
  const nodes = children.start(
    copies.map(({ files }) => files.member),
    fromAof,
  );
  const claims: Claim[] = [];
  const started: Member[] = [];
  try {
    for (const [i, node] of nodes.entries()) {
      const connection = await whenReady(node, login);
      started.push(node.member);
      const [keys, view] = await Promise.all([connection.call('DBSIZE'), connection.text('CLUSTER', 'NODES')]).finally(
        () => connection.close(),
      );
      if (Number(keys) > 0) claims.push({ ...copies[i]!, slots: parseClusterNodes(view)[0]?.slots ?? [] });
    }
    return claims;
  } finally {
    for (const { pid, exitStatus } of nodes) if (pid > 0 && exitStatus() === null) sendSignal(pid, 'SIGKILL');
    await Promise.allSettled(nodes.map(({ ended }) => ended));
    await children.stop(login);
    for (const member of started) writeNodesConf(dir, member, '');
  }
}
