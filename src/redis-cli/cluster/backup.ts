/**
 * `--cluster backup`: an RDB file for each primary, and nodes.json. Unlike `sextet backup`, it also saves a cluster
 * that fails the check, because people take a backup before a repair, and it writes into a directory that is in use.
 */
import { rmSync } from 'node:fs';
import { primariesOf, viewOf } from '../../admin/operations.js';
import type { ReachableNode } from '../../admin/survey.js';
import { releaseEntries } from '../../copy/key-reader.js';
import { Progress } from '../../copy/progress.js';
import { RdbScanner, UnknownEncoding } from '../../copy/rdb-scanner.js';
import { PsyncRefused, ReplicaLink } from '../../copy/replica-link.js';
import { isDirectory, renameDurably, writeChunks, writeFiles } from '../../system/durable-files.js';
import { Connection } from '../../client/connection.js';
import type { Deployment } from '../../client/deployment.js';
import { countSlots } from '../../slots/role-plan.js';
import { UserError, withFile } from '../../system/user-error.js';
import { countProblems } from './check.js';
import { type Cluster, type Context, Refusal } from './context.js';

/** The default of repl-timeout. A primary sends empty lines while it prepares a snapshot. */
const SILENCE_MS = 60_000;

export async function backup(context: Context, cluster: Cluster, [arg]: readonly Buffer[]): Promise<boolean> {
  const directory = String(arg);
  if (!withFile(directory, () => isDirectory(directory)))
    throw new Refusal(`[ERR] ${directory} is not a directory. Create it first.`, 'stderr');
  const pathOf = (name: string): string => `${directory.replace(/\/$/, '')}/${name}`;
  let problems = await countProblems(context, cluster);
  const files = primariesOf(cluster).map((node) => {
    const path = pathOf(`${context.program.profile.server}-node-${hostOf(node)}-${node.member.port}-${node.id}.rdb`);
    return { node, path, temporary: `${path}.${process.pid}.tmp` };
  });
  if (files.length === 0) throw new Refusal('[ERR] Nothing was saved, because no primary is reachable.');
  try {
    for (const { node } of files) context.print(`>>> Saving a snapshot of ${node.member.name}`);
    const results = await Promise.allSettled(files.map(({ node, temporary }) => save(context, node, temporary)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    if ((await Promise.all(files.map(({ node }) => hasChanged(node)))).includes(true)) {
      context.print('[WARNING] Slots have moved during the backup, so it may lack some of their keys.');
      problems++;
    }
    // An earlier backup in this directory is replaced only once every snapshot is complete.
    for (const { path, temporary } of files) withFile(path, () => renameDurably(temporary, path));
  } finally {
    for (const { temporary } of files) rmSync(temporary, { force: true });
  }
  const content = `[\n${cluster.reachable.map((node) => describe(node, problems)).join(',\n')}\n]`;
  await writeFiles([{ path: pathOf('nodes.json'), content, isShared: true }]);
  if (problems > 0) context.print('*** The backup may be incomplete, because the cluster has the problems above.');
  context.print(`[OK] Backup created into: ${directory}`);
  return true;
}

function hostOf({ member: { name } }: ReachableNode): string {
  return name.slice(0, name.lastIndexOf(':'));
}

/** The snapshot is parsed on the way, which verifies its structure and checksum. */
async function save({ credentials, terminal }: Context, node: ReachableNode, path: string): Promise<void> {
  // A real Deployment cannot be opened while a slot has no owner, and the link needs only this method.
  const source: Pick<Deployment, 'connect'> = {
    connect: (address) => Connection.open(address, credentials, { silenceMs: SILENCE_MS }),
  };
  const scanner = new RdbScanner();
  let link: ReplicaLink | null = null;
  async function* chunksOf(from: ReplicaLink): AsyncGenerator<Buffer> {
    for await (const { entries, bytes } of from.snapshot(scanner)) {
      releaseEntries(entries);
      yield bytes;
    }
  }
  try {
    const { address } = node.connection;
    link = await ReplicaLink.open(source, address, 'snapshot only', new Progress().shard(0));
    await writeChunks(path, chunksOf(link));
  } catch (error) {
    if (error instanceof PsyncRefused)
      throw new UserError(`${error.message}. "${terminal.program} backup" can read the keys with SCAN instead.`);
    if (!(error instanceof UnknownEncoding)) throw error;
    throw new UserError(`Cannot verify the snapshot of ${node.member.name}: ${error.message}.`);
  } finally {
    link?.close();
    scanner.close();
  }
}

/** The epoch reveals a slot that has moved away and back. */
async function hasChanged(node: ReachableNode): Promise<boolean> {
  const lines = [node.line, (await viewOf(node)).lines.get(node.id)];
  const [before, after] = lines.map((line) => JSON.stringify([line?.slots, line?.moves, line?.configEpoch]));
  return before !== after;
}

/** One entry of nodes.json. It has one field per line as in redis-cli, because scripts also read it with grep. */
function describe(node: ReachableNode, problems: number): string {
  const { id, line, member } = node;
  const movesOf = (way: 'to' | 'from'): string | null => {
    const pairs = line.moves.filter((move) => move.way === way).map(({ slot, peerId }) => `"${slot}": "${peerId}"`);
    return pairs.length > 0 ? `{${pairs.join()}}` : null;
  };
  const fields = {
    name: JSON.stringify(id),
    host: JSON.stringify(hostOf(node)),
    port: member.port,
    replicate: JSON.stringify(line.primaryId),
    slots: JSON.stringify(line.slots.map(({ from, to }) => [from, to])),
    slots_count: countSlots(line.slots),
    flags: JSON.stringify(line.flags.filter((flag) => flag !== 'myself').join()),
    current_epoch: line.configEpoch,
    cluster_errors: problems || null,
    migrating: movesOf('to'),
    importing: movesOf('from'),
  };
  const lines = Object.entries(fields).flatMap(([name, json]) => (json === null ? [] : `    "${name}": ${json}`));
  return `  {\n${lines.join(',\n')}\n  }`;
}
