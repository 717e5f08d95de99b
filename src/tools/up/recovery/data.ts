/**
 * Puts the right data where a stopped node will load it, and tells the user what may be lost. Replicas copy whatever
 * their primary starts with, so a primary gets the first of these:
 *
 *    1. an RDB file that the user has put into its directory
 *    2. its AOF, if it was writing one, or the RDB file of its shutdown
 *    3. a replica's data, if that is newer than its own RDB file
 *    4. its own RDB file
 *
 * Under `durability quorum` the nodes elect a complete copy themselves, so 1 and 3 do not apply.
 */
import { existsSync } from 'node:fs';
import { commonSlots } from '../../../gossip/durable/record.js';
import { ReplyError } from '../../../resp/reply-parser.js';
import type { Connection } from '../../net/connection.js';
import type { SlotRange } from '../../plan.js';
import { RdbFile } from '../../rdb/rdb-file.js';
import { openRunning } from '../../running/discovery.js';
import { monitoredPrimaryOf, serversOf } from '../../sentinel/local.js';
import { counted } from '../../user-error.js';
import { until } from '../../wait.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../cluster-directory.js';
import { StartupError } from '../launch.js';
import type { ManagedNode, Progress } from '../manager.js';
import { valueIn } from '../redis-conf.js';
import { followedBy } from '../standalone.js';
import { type DumpPosition, NodeFiles } from './node-files.js';
import { type SavedView, savedViews } from './nodes-conf.js';

interface Role {
  /** A primary is `replaced` if a failover has happened without it. A node is `new` until it has joined. */
  readonly kind: 'primary' | 'replica' | 'replaced' | 'new';
  readonly replicas: readonly Member[];
  readonly slots?: readonly SlotRange[];
}

export interface DataCopy {
  readonly files: NodeFiles;
  readonly kind: 'dumpPath' | 'aofPath';
  readonly position: DumpPosition;
}

/** Returns the nodes whose data is in an AOF although their redis.conf turns it off. See `finishAofSwitch`. */
export async function recoverData(
  dir: ClusterDirectory,
  description: ClusterDescription,
  stopped: readonly Member[],
  isNew: boolean,
  progress: Progress,
): Promise<Member[]> {
  const views = savedViews(dir, description.members);
  const nodes = serversOf({ members: stopped }).map((member) => ({
    files: new NodeFiles(dir, member),
    role: description.standalone ? standaloneRole(member, dir, description, isNew) : clusterRole(member, views),
  }));
  const crashed = nodes.filter(({ files }) => files.hasCrashed).map(({ files }) => files.member.name);
  if (crashed.length > 0) progress.note(`${crashed.join(', ')} did not stop cleanly.`);
  for (const text of describeUnloaded(dir, stopped)) progress.note(text);
  const recovery = new DataRecovery(dir, description, stopped, progress);
  const fromAof: Member[] = [];
  // Primaries come first, because they judge the files of their replicas as those were left.
  for (const { files, role } of nodes.sort((a, b) => b.role.replicas.length - a.role.replicas.length)) {
    if (files.hasBrokenInclude || loadsLegacyAof(files, progress)) continue;
    if ((await recovery.choose(files, role)) === 'aofPath') {
      if (!files.wantsAof) fromAof.push(files.member);
    } else if (files.wantsAof) {
      const replaced = files.hasDump ? files.convertDumpToAof() : files.setAside(files.aofPath);
      const start = files.hasDump ? `from ${files.shown(files.dumpPath)}` : 'without keys';
      if (files.hasDump || replaced) progress.note(`${files.member.name} starts a new AOF ${start}.${replaced}`);
    }
  }
  return fromAof;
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
    return files.unloadedPaths.map((path) => `${files.shown(path)} ${why}. Load it with "sextet copy", or remove it.`);
  });
}

/** Turns off the AOF of a node that has loaded it for the last time. */
export async function finishAofSwitch(dir: ClusterDirectory, node: ManagedNode): Promise<void> {
  await save(node.connection);
  await node.connection.call('CONFIG', 'SET', 'appendonly', 'no');
  new NodeFiles(dir, node).recordStart(false);
}

const SAVE_POLLING = { everyMs: 50, atMostMs: 60_000 };

/** A node refuses SAVE while it loads or writes a snapshot, as in a full sync. */
async function save(connection: Connection): Promise<void> {
  const attempt = async () => {
    const reply = await connection.ask('SAVE');
    return reply instanceof ReplyError && /^LOADING|in progress/.test(reply.text) ? null : reply;
  };
  if (!Buffer.isBuffer(await until(attempt, SAVE_POLLING))) await connection.call('SAVE'); // throws the reason
}

class DataRecovery {
  private readonly isDurable: boolean;

  constructor(
    private readonly dir: ClusterDirectory,
    private readonly description: ClusterDescription,
    private readonly stopped: readonly Member[],
    private readonly progress: Progress,
  ) {
    this.isDurable = dir.isDurable;
  }

  /** Returns which of its files the node must load. */
  async choose(files: NodeFiles, role: Role): Promise<DataCopy['kind']> {
    const { progress } = this;
    const { name } = files.member;
    const author = await files.dumpAuthor();
    if (author === 'user' && (await this.acceptUserDump(files, role))) return 'dumpPath';
    if (role.kind === 'replaced' && !this.isDurable)
      progress.note(`A replica has taken over from ${name}. Writes that had not reached that replica are lost.`);

    const isResponsible = role.kind === 'primary' && !this.isDurable;
    const own = await storedCopyOf(files);
    if (own?.kind === 'aofPath') {
      if (author === 'unknown' && role.kind !== 'replica')
        progress.note(
          `${name} loads its AOF and not ${files.shown(files.dumpPath)}. If you put that file there, load it with "sextet copy".`,
        );
      if (isResponsible && files.hasCrashed && valueIn(files.config, 'appendfsync') !== 'always')
        progress.note(`${name} recovers from its AOF. After a power failure, the last writes may be missing.`);
      return 'aofPath';
    }
    return isResponsible && !files.hasFinalDump ? this.takeNewest(files, own, role) : 'dumpPath';
  }

  private async takeNewest(files: NodeFiles, own: DataCopy | null, role: Role): Promise<DataCopy['kind']> {
    const { name } = files.member;
    const best = newestOf([own, ...(await Promise.all(role.replicas.map((member) => this.copyOf(member))))]);
    if (best !== null && best !== own) {
      const source = best.files.member;
      const isSnapshot = this.stopped.includes(source) && best.kind === 'dumpPath' && !best.files.hasFinalDump;
      const lost = isSnapshot ? lostSince(best) : 'Writes that had not reached that replica are lost.';
      this.progress.note(
        `${name} takes the newer data of its replica ${source.name}. ${lost}${files.copyFrom(best.files, best.kind)}`,
      );
      return best.kind;
    }
    const advice = files.wantsAof ? '' : ' Use --config appendonly=yes to keep every write.';
    const state = `${name} has ${files.wantsAof && existsSync(files.aofPath) && !files.hasAof ? 'an incomplete' : 'no current'} AOF`;
    if (own === null) this.progress.note(`${state} and no snapshot. Any keys that it had are lost.${advice}`);
    else this.progress.note(`${state}, so it loads its last snapshot. ${lostSince(own)}${advice}`);
    return 'dumpPath';
  }

  /** A running replica has its newest data only in memory. */
  private async copyOf(member: Member): Promise<DataCopy | null> {
    const files = new NodeFiles(this.dir, member);
    if (this.stopped.includes(member)) return (await files.dumpAuthor()) === 'user' ? null : rankedCopyOf(files);
    const connection = await openRunning(this.dir, member, this.dir.loginOf(this.description));
    await save(connection).finally(() => connection.close());
    return { files, kind: 'dumpPath', position: await files.dumpPosition() };
  }

  private async acceptUserDump(files: NodeFiles, { kind, slots, replicas }: Role): Promise<boolean> {
    const [{ name }, path] = [files.member, files.shown(files.dumpPath)];
    if (this.isDurable || kind === 'replica' || kind === 'replaced') {
      const why = this.isDurable ? 'the cluster has quorum durability' : `${name} is a replica`;
      this.progress.note(
        `${path} is not loaded, because ${why}. It is now ${files.rename(files.dumpPath)}. ${HOW_TO_LOAD}`,
      );
      return false;
    }
    let [keys, foreign] = [0, 0];
    const isOwned = (slot: number) => slots?.some(({ from, to }) => from <= slot && slot <= to) ?? true;
    const count = ({ slot }: { slot: number }): void => {
      keys++;
      if (!isOwned(slot)) foreign++;
    };
    const file = new RdbFile(files.dumpPath, { key: count, note: () => {} });
    while (await file.step());
    const damage = file.damage?.reason ?? (file.isCompressed ? 'it is compressed' : null);
    if (damage !== null) throw new StartupError(`Cannot load ${path}: ${damage}. Replace or remove the file`);
    const outside = `${path} has ${counted(foreign, 'key', 'keys')} outside the slots of ${name}`;
    if (foreign > 0 && files.isAofCurrent) {
      this.progress.note(`${outside}, so it is not loaded. It is now ${files.rename(files.dumpPath)}. ${HOW_TO_LOAD}`);
      return false;
    }
    this.progress.note(`${path} has changed, so ${name} loads it in place of its earlier data.`);
    if (foreign > 0) this.progress.note(`${outside}, which clients cannot read. ${HOW_TO_LOAD}`);
    if (keys === 0) this.emptyReplicas(replicas);
    return true;
  }

  /** A replica with keys refuses to copy a primary that has restarted without any. */
  private emptyReplicas(replicas: readonly Member[]): void {
    for (const member of replicas.filter((one) => this.stopped.includes(one))) {
      const files = new NodeFiles(this.dir, member);
      const replaced = files.setAside(files.dumpPath, files.aofPath);
      if (replaced) this.progress.note(`${member.name} starts without keys, like its primary.${replaced}`);
    }
  }
}

const HOW_TO_LOAD = '"sextet copy <file>" loads an RDB file into running nodes.';

function lostSince({ position }: DataCopy): string {
  return `Writes after ${new Date(position.savedAt).toISOString().replace('.000', '')} are lost.`;
}

/** Returns the more current of a stopped node's AOF and RDB file, or null if it has neither. */
async function storedCopyOf(files: NodeFiles): Promise<DataCopy | null> {
  const dump = async (): Promise<DataCopy> => ({ files, kind: 'dumpPath', position: await files.dumpPosition() });
  if (!files.isAofCurrent) return files.hasDump ? dump() : null;
  const savedAt = files.aofWrittenAt;
  if (!files.wantsAof && (files.hasFinalDump || (await files.dumpPosition()).savedAt > savedAt)) return dump();
  return { files, kind: 'aofPath', position: { id: '', offset: -1, savedAt } };
}

/** Prefers the RDB file of a shutdown, which has an offset. The latest AOF may be a lagging replica's. */
export async function rankedCopyOf(files: NodeFiles): Promise<DataCopy | null> {
  return files.hasFinalDump ? { files, kind: 'dumpPath', position: await files.dumpPosition() } : storedCopyOf(files);
}

/** Of equal copies, the first is returned. */
export function newestOf(copies: readonly (DataCopy | null)[]): DataCopy | null {
  return copies.reduce((best, copy) => (copy !== null && (best === null || isNewer(copy, best)) ? copy : best), null);
}

/**
 * An AOF has no offset, so its time decides. Offsets continue across failovers and most restarts, but they can begin
 * again under a new replication ID, so there the time must agree.
 */
function isNewer({ kind, position }: DataCopy, other: DataCopy): boolean {
  const isLater = position.savedAt >= other.position.savedAt;
  if (kind === 'aofPath' || other.kind === 'aofPath') return position.savedAt > other.position.savedAt;
  return position.offset > other.position.offset && (position.id === other.position.id || isLater);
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
