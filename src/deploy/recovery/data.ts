/**
 * Puts the right data where each stopped node will load it.
 *
 *    pending-start.ts ─▶ facts.ts ─▶ decide.ts ─▶ applyRecovery() ─▶ describe.ts
 */
import { commonSlots } from '../../gossip/durable/record.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { syncTree } from '../../system/durable-files.js';
import type { Connection } from '../../client/connection.js';
import type { SlotRange } from '../../slots/role-plan.js';
import { openRunning } from '../running/discovery.js';
import { monitoredPrimaryOf, serversOf } from '../up/sentinels.js';
import { withFile } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { StartupError } from '../up/launch.js';
import type { ManagedNode, Progress } from '../up/manager.js';
import { valueIn } from '../redis-conf.js';
import { followedBy } from '../up/standalone.js';
import { type Copy, decideRecovery, type Facts, type NodeFacts, type Plan } from './decide.js';
import { describeRecovery, howToLoad, type Outcome } from './describe.js';
import { readFacts } from './facts.js';
import { NodeFiles } from './node-files.js';
import { type SavedView, clusterViews } from './nodes-conf.js';
import { recordPendingStart, undoPendingStart } from './pending-start.js';

interface Role {
  readonly kind: Facts['role'];
  readonly replicas: readonly Member[];
  readonly slots?: readonly SlotRange[];
}

/** Returns the nodes whose data is in an AOF although their redis.conf turns it off. See `finishAofSwitch`. */
export async function recoverData(
  dir: ClusterDirectory,
  description: ClusterDescription,
  stopped: readonly Member[],
  isNew: boolean,
  progress: Progress,
): Promise<Member[]> {
  const views = clusterViews(dir, description.members);
  const nodes = serversOf({ members: stopped }).map((member) => ({
    files: new NodeFiles(dir, member),
    role: description.standalone ? standaloneRole(member, dir, description, isNew) : clusterRole(member, views),
  }));
  const filesOf = (name: string) => new NodeFiles(dir, description.members.find((one) => one.name === name)!);
  const ask = async <T>(member: Member, use: (connection: Connection) => Promise<T>): Promise<T> => {
    const connection = await openRunning(dir, member, dir.loginOf(description));
    return use(connection).finally(() => connection.close());
  };
  for (const { files } of nodes) undoPendingStart(files);
  const known = new Map<string, NodeFacts>();
  for (const { files, role } of nodes) known.set(files.member.name, await readFacts(files, role.slots));
  const factsOf = async (member: Member) =>
    known.get(member.name) ?? runningFacts(member, await ask(member, (one) => one.text('INFO', 'replication')));
  const crashed = [...known.values()].filter(({ hasCrashed }) => hasCrashed).map(({ name }) => name);
  if (crashed.length > 0) progress.note(`${crashed.join(', ')} did not stop cleanly.`);
  for (const text of describeUnloaded(dir, stopped)) progress.note(text);

  const fromAof: Member[] = [];
  // Primaries come first, because they may take or rename the files of their replicas.
  for (const { files, role } of nodes.sort((a, b) => b.role.replicas.length - a.role.replicas.length)) {
    if (files.hasBrokenInclude || loadsLegacyAof(files, progress)) continue;
    const replicas = await Promise.all(role.replicas.map(factsOf));
    const facts: Facts = { ...(await factsOf(files.member)), role: role.kind, isDurable: dir.isDurable, replicas };
    const plan = decideRecovery(facts);
    for (const copy of [plan.load, ...plan.keep.map((one) => one.copy)])
      if (copy?.kind === 'memory') await ask(filesOf(copy.node).member, save);
    const outcome = applyRecovery(facts, plan, filesOf);
    for (const text of describeRecovery(facts, plan, files, outcome)) progress.note(text);
    for (const name of [...(plan.empty ?? []), ...plan.keep.map(({ copy }) => copy.node)])
      if (name !== facts.name && known.has(name)) known.set(name, await readFacts(filesOf(name)));
    if (plan.load?.kind === 'aof' && !files.wantsAof) fromAof.push(files.member);
  }
  return fromAof;
}

function runningFacts({ name }: Member, info: string): NodeFacts {
  const id = /^master_replid:(\w+)/m.exec(info)?.[1] ?? '';
  const offset = Number(/^master_repl_offset:(\d+)/m.exec(info)?.[1] ?? -1);
  const dump: Copy = {
    node: name,
    kind: 'memory',
    id,
    offset,
    savedAt: Date.now(),
    isComplete: true,
    isChanged: false,
  };
  return { name, wantsAof: false, hasCrashed: false, ids: [], aof: null, dump };
}

function applyRecovery(
  facts: Facts,
  { why, load, keep, empty = [] }: Plan,
  filesOf: (name: string) => NodeFiles,
): Outcome {
  const files = filesOf(facts.name);
  const dumpPath = files.shown(files.dumpPath);
  if (why === 'unreadable')
    throw new StartupError(`Cannot load ${dumpPath}: ${facts.dump?.content?.error}. Replace or remove the file`);
  const pathOf = ({ kind }: Copy) => (kind === 'aof' ? 'aofPath' : 'dumpPath');
  // The user's copy may still be in the page cache, and the other copies are about to make way for it.
  const loadedPath = load?.isChanged ? filesOf(load.node)[pathOf(load)] : null;
  if (loadedPath !== null) withFile(loadedPath, () => syncTree(loadedPath));
  const kept = keep.map(({ copy, why }) => ({ ...files.rename(filesOf(copy.node)[pathOf(copy)], '.kept-'), why }));
  const replaced = empty.map(filesOf).flatMap((replica) => replica.setAside(replica.dumpPath, replica.aofPath));
  const isFromReplica = load !== null && load.node !== facts.name;
  if (isFromReplica) replaced.push(...files.copyFrom(filesOf(load.node), pathOf(load)));
  const needsAof = files.wantsAof && load?.kind !== 'aof';
  const formerAof = !needsAof ? [] : load ? files.convertDumpToAof() : files.setAside(files.aofPath);
  // What involves a replica is final, because the replica may run even if this node fails to start.
  const ownKept = isFromReplica ? [] : kept.filter((_, i) => keep[i]?.copy.node === facts.name);
  recordPendingStart(files, [...ownKept, ...formerAof], needsAof && load !== null);
  return { kept, replaced: [...replaced, ...formerAof] };
}

/** The server converts a single-file AOF itself, unless it has another AOF. */
function loadsLegacyAof(files: NodeFiles, progress: Progress): boolean {
  const { legacyAofPath, member } = files;
  if (legacyAofPath === null) return false;
  const isLoaded = files.wantsAof && !files.hasAof;
  const path = files.shown(legacyAofPath);
  const how = `To load it, set appendonly yes and remove ${files.shown(files.aofPath)}.`;
  progress.note(isLoaded ? `${member.name} loads ${path}.` : `${path} is not loaded. ${how}`);
  return isLoaded;
}

/** Returns a message for each RDB file that was put into the directory of a running node. */
export function describeUnloaded(dir: ClusterDirectory, members: readonly Member[]): string[] {
  return serversOf({ members }).flatMap((member) => {
    const files = new NodeFiles(dir, member);
    const why = `is not loaded, because it arrived while ${member.name} was running`;
    return files.unloadedPaths.map(
      (path) =>
        `${files.shown(path)} ${why}. ${howToLoad(dir.path, files.shown(path))} Remove the file to end this message.`,
    );
  });
}

/** Turns off the AOF of a node that has loaded it for the last time. */
export async function finishAofSwitch(node: ManagedNode): Promise<void> {
  await node.connection.call('CONFIG', 'SET', 'appendonly', 'no');
  await save(node.connection);
}

const SAVE_POLLING = { everyMs: 50, atMostMs: 60_000 };

/** A node refuses SAVE while it loads or writes a snapshot, as in a full sync. */
export async function save(connection: Connection): Promise<void> {
  const attempt = async () => {
    const reply = await connection.ask('SAVE');
    return reply instanceof ReplyError && /^LOADING|in progress/.test(reply.text) ? null : reply;
  };
  if (!Buffer.isBuffer(await until(attempt, SAVE_POLLING))) await connection.call('SAVE'); // throws the reason
}

function clusterRole(member: Member, views: readonly SavedView[]): Role {
  const own = views.find((view) => view.member.name === member.name)?.self;
  if (own?.role === 'replica') return { kind: 'replica', replicas: [] };
  if (own === undefined || own.slots.length === 0) return { kind: 'new', replicas: [] };
  const isReplaced = views.some(
    ({ self }) => self.configEpoch > own.configEpoch && commonSlots(self.slots, own.slots).length > 0,
  );
  const replicas = views.filter(({ self }) => self.primaryId === own.id).map((view) => view.member);
  return { kind: isReplaced ? 'replaced' : 'primary', replicas, slots: own.slots };
}

function standaloneRole(member: Member, dir: ClusterDirectory, description: ClusterDescription, isNew: boolean): Role {
  const configOf = (one: Member) => dir.configOf(one) ?? '';
  if (valueIn(configOf(member), 'replicaof') !== null) return { kind: 'replica', replicas: [] };
  const isReplaced = (monitoredPrimaryOf(description, dir) ?? member) !== member;
  const replicas = serversOf(description).filter((one) => followedBy(configOf(one), description) === member);
  return { kind: isNew ? 'new' : isReplaced ? 'replaced' : 'primary', replicas };
}
