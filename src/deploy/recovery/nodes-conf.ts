/** Reads the nodes.conf files of a data directory, and repairs those of stopped nodes. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isBlank, removeDurably, writeFilesSync } from '../../system/durable-files.js';
import { isPortFree } from '../../server/net/port-probe.js';
import { type NodeLine, parseClusterNodes } from '../../parsers/cluster-nodes.js';
import { LOG_SUFFIXES, statesInLogs } from '../../node/cluster/state-record.js';
import { UserError, withFile } from '../../system/user-error.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import type { Progress } from '../up/manager.js';
import { membershipOf } from '../up/membership.js';
import { BUS_OFFSET, busPortOf, LOCALHOST, takenOf } from '../ports.js';
import { describeReplaced } from './describe.js';
import { NodeFiles } from './node-files.js';
import { beforeMove } from '../directory/moved-nodes.js';

export interface SavedView {
  readonly member: Member;
  readonly text: string;
  readonly lines: readonly NodeLine[];
  readonly self: NodeLine;
  readonly epoch: number;
}

function pathsOf(dir: ClusterDirectory, member: Member): [conf: string, ...logs: string[]] {
  const path = join(dir.dataDirOf(member), 'nodes.conf');
  return [path, ...LOG_SUFFIXES.map((suffix) => path + suffix)];
}

/** Returns the state that the node would load, or '' if it has none. After a crash, the newest one is in the log. */
export function readNodesConf(dir: ClusterDirectory, member: Member): string {
  const [conf, ...logs] = pathsOf(dir, member).map((path) =>
    existsSync(path) ? withFile(path, () => readFileSync(path)) : null,
  );
  const state = conf && (statesInLogs(conf, logs)?.at(-1)?.text ?? conf);
  return state && !isBlank(state) ? Buffer.from(state).toString() : '';
}

export function writeNodesConf(dir: ClusterDirectory, member: Member, text: string): void {
  const [conf, ...logs] = pathsOf(dir, member);
  writeFilesSync([{ path: conf, content: text }]);
  for (const log of logs) withFile(log, () => removeDurably(log));
}

/** Returns the views of the members that have one, with the latest epoch first. */
export function savedViews(dir: ClusterDirectory, members: readonly Member[]): SavedView[] {
  const views = members.flatMap((member) => {
    const text = readNodesConf(dir, member);
    const lines = parseClusterNodes(text.replace(/^(vars|quorum) .*/gm, ''));
    const self = lines.find(({ flags }) => flags.includes('myself'));
    return self ? [{ member, text, lines, self, epoch: Number(/ currentEpoch (\d+)/.exec(text)?.[1] ?? 0) }] : [];
  });
  return views.sort((a, b) => b.epoch - a.epoch);
}

/** Like `savedViews`, without the nodes that have left the cluster. */
export function clusterViews(dir: ClusterDirectory, members: readonly Member[]): SavedView[] {
  return inCluster(savedViews(dir, members));
}

function inCluster(views: readonly SavedView[]): SavedView[] {
  const isMember = membershipOf(
    views.map(({ self, lines }) => ({ viewer: self.id, lines: new Map(lines.map((line) => [line.id, line])) })),
  );
  return views.filter((_, i) => isMember[i]);
}

/** Returns the nodes, running or not, that the user has taken out of the cluster. */
export function membersThatLeft(dir: ClusterDirectory, { members, joining }: ClusterDescription): Member[] {
  const views = savedViews(
    dir,
    members.filter(({ name }) => !joining?.includes(name)),
  );
  const kept = inCluster(views);
  return views.filter((view) => !kept.includes(view)).map(({ member }) => member);
}

/** Marks the `stopped` nodes without a nodes.conf as joining. The mark outlasts a start that is interrupted. */
export function withJoining(
  dir: ClusterDirectory,
  description: ClusterDescription,
  stopped: readonly Member[],
): ClusterDescription {
  const { members, joining, standalone } = description;
  if (standalone) return description;
  // An earlier release left no marks. Its first start was interrupted if no slot has an owner.
  const isUnformed =
    !joining && savedViews(dir, members).every(({ lines }) => lines.every(({ slots }) => slots.length === 0));
  const isJoining = (member: Member) =>
    joining?.includes(member.name) || (stopped.includes(member) && (isUnformed || readNodesConf(dir, member) === ''));
  return { ...description, joining: members.filter(isJoining).map(({ name }) => name) };
}

/** A primary that a replica has replaced is listed without slots, and in no shard, until it returns. */
function hasKeysElsewhere({ id, primaryId }: NodeLine, views: readonly SavedView[]): boolean {
  if (views.some(({ self }) => (self.primaryId ?? self.id) === (primaryId ?? id))) return true;
  return views.every(({ lines }) => !lines.some((line) => line.id === (primaryId ?? id) && line.slots.length > 0));
}

/**
 * Rebuilds a missing nodes.conf from another node's. Without it, a node would claim the slots of its keys as a new
 * primary. A node without data needs no repair: it joins as a new node.
 */
export function restoreNodesConfs(
  dir: ClusterDirectory,
  { members }: ClusterDescription,
  stopped: readonly Member[],
  progress: Progress,
): void {
  const views = clusterViews(dir, members);
  for (const member of stopped) {
    const files = new NodeFiles(dir, member);
    if (readNodesConf(dir, member) !== '') continue;
    if (existsSync(pathsOf(dir, member)[0])) writeNodesConf(dir, member, ''); // the server refuses zero bytes
    if (!(files.hasAof || files.hasDump)) continue;
    const isMember = ({ busPort }: NodeLine) => busPort === busPortOf(member);
    const view = views.find(({ lines }) => lines.some(isMember));
    const line = view?.lines.find(isMember);
    if (!view || !line) continue;
    const missing = `${member.name}/nodes.conf is missing`;
    if (!dir.isDurable) {
      writeNodesConf(dir, member, asSeenBy(line.id, view));
      progress.note(`${missing}. Rebuilt it from that of ${view.member.name}.`);
    } else if (hasKeysElsewhere(line, views)) {
      // The file held promises that no other node knows, so its ID must not vote again.
      const replaced = files.setAside(files.dumpPath, files.aofPath);
      progress.note(`${missing}, so it joins as a new node.${describeReplaced(replaced)}`);
    } else throw new UserError(`${missing}, and no other node has its keys. ${SALVAGE}`);
  }
}

export const SALVAGE =
  'Restore nodes.conf, or start a cluster in another --dir and load the appendonlydir or dump.rdb of each primary with "sextet copy"';

/** The node may have voted in the current epoch. Open slots and further variables belong to the view's own node. */
function asSeenBy(id: string, { text, epoch }: SavedView): string {
  return text
    .replace(' myself,', ' ')
    .replace(new RegExp(`^(${id} \\S+) (master|slave)\\S*`, 'm'), '$1 myself,$2')
    .replace(/ \[\d+-[<>]-\w+\]/g, '')
    .replace(/^vars .*/m, `vars currentEpoch ${epoch} lastVoteEpoch ${epoch}`);
}

/**
 * Writes the new addresses into each nodes.conf, and gives the nodes of a copied directory new IDs. Otherwise they
 * would contact the servers on their former ports, and the original would take them for its own nodes at a new address.
 */
export async function relocateNodes(
  dir: ClusterDirectory,
  previous: ClusterDescription,
  { members }: ClusterDescription,
  progress: Progress,
): Promise<void> {
  const views = savedViews(dir, members);
  const oldPorts = previous.members.map(({ port }) => port);
  const hasNewPorts = members.some(({ port }, i) => port !== oldPorts[i]);
  // The directory of an earlier release has no origin. Its original may be what occupies all its ports.
  const isCopy = previous.origin
    ? dir.isCopy
    : hasNewPorts && (await takenOf(oldPorts, isPortFree, false)).length === oldPorts.length;
  const ids = new Set(views.flatMap(({ lines }) => lines.map(({ id }) => id)));
  const salt = JSON.stringify(dir.identity);

  // A node that was stopped during a move has the address from before it.
  const former = [...previous.members, ...previous.members.map(beforeMove)];

  const relocate = (line: string, id: string, address: string, flags: string): string => {
    const oldBusPort = Number(/@(\d+)/.exec(address)?.[1]);
    const oldPort = former.find(({ busPort }) => busPort === oldBusPort)?.port ?? oldBusPort - BUS_OFFSET;
    const member = views.find(({ self }) => self.id === id)?.member;
    if (!member) return hasNewPorts && oldPorts.includes(oldPort) ? `${id} :0@0 ${flags},noaddr` : line;
    const isOurChoice = former.some(({ name, busPort }) => name === member.name && busPort);
    const hasUsersPort = !isOurChoice && /^\s*cluster-(announce-bus-)?port\s/im.test(dir.configOf(member) ?? '');
    if (hasUsersPort || !(oldPort > 0)) return line;
    const moved = address.replace(new RegExp(`(?<=:|-port=)${oldPort}(?=[@,]|$)`, 'g'), String(member.port));
    const hasMoved = former.some(({ name, movedFrom }) => name === member.name && movedFrom);
    const home = hasMoved ? moved.replace(/^127\.[\d.]+/, LOCALHOST) : moved;
    return `${id} ${home.replace(/@\d+/, `@${busPortOf(member)}`)} ${flags}`;
  };
  for (const { member, text } of views) {
    const changed = text
      .replace(/^([0-9a-f]{40}) (\S+) (\S+)/gm, relocate)
      .replace(/\b[0-9a-f]{40}\b/g, (id) => (isCopy && ids.has(id) ? renamed(id, salt) : id));
    if (changed !== text) writeNodesConf(dir, member, changed);
  }
  if (isCopy)
    progress.note(
      `${dir.displayPath} ${previous.origin ? 'is' : 'may be'} a copy. It starts as an independent cluster with new node IDs.`,
    );
}

/** The first half is derived from the second, so that a start after an interrupted one arrives at the same IDs. */
function renamed(id: string, salt: string): string {
  const kept = id.slice(id.length / 2);
  return (
    createHash('sha256')
      .update(salt + kept)
      .digest('hex')
      .slice(0, kept.length) + kept
  );
}
