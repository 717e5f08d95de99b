/** Tells the user what a recovery has done, and what may be lost. */
import { join } from 'node:path';
import { shellQuote } from '../../system/shell-quote.js';
import { counted } from '../../system/user-error.js';
import type { Copy, Facts, KeepReason, Plan } from './decide.js';
import type { NodeFiles, Rename } from './node-files.js';

/** The files that were renamed to apply a plan. */
export interface Outcome {
  /** The old and new path of each copy in `Plan.keep`. */
  readonly kept: readonly (Rename & { readonly why: KeepReason })[];
  readonly replaced: readonly Rename[];
}

const UNREPLICATED = 'Writes that had not reached that replica are lost.';

export function describeRecovery(facts: Facts, plan: Plan, files: NodeFiles, { kept, replaced }: Outcome): string[] {
  const { name, aof, dump } = facts;
  const [dir, dumpPath] = [files.dir.path, files.shown(files.dumpPath)];
  const wouldRedisLoad = !facts.wantsAof || (aof !== null && aof.damage !== 'corrupt');
  const foreignKeys = dump?.content?.foreignKeys ?? 0;
  const outside = `has ${counted(foreignKeys, 'key', 'keys')} outside the slots of ${name}`;
  const reasons: Record<KeepReason, string> = {
    quorum: 'because the cluster has quorum durability',
    replica: `because ${name} is a replica`,
    'foreign-keys': `because it ${outside}`,
    'has-aof': `because ${name} has an AOF, which takes precedence`,
    'older-than-aof': `because ${name} has newer data in its AOF`,
    'may-be-newer': 'but it may have newer data',
  };
  return [
    facts.role === 'replaced' && !facts.isDurable && `A replica has taken over from ${name}. ${UNREPLICATED}`,
    aof?.damage && `The AOF of ${name} is ${aof.damage}.`,
    describeLoad(facts, plan, dumpPath),
    plan.why === 'placed' &&
      foreignKeys > 0 &&
      `${dumpPath} ${outside}, which clients cannot read. ${howToLoad(dir, dumpPath)}`,
    ...(plan.empty ?? []).map((replica) => `${replica} starts without keys, like its primary.`),
    describeReplaced(replaced).trim(),
    wouldRedisLoad && describeRedisChoice(files, replaced).trim(),
    ...kept.map(({ from, to, why }) => {
      // The node's own snapshot would overwrite newer data.
      const mayBeOwn = facts.hasLostRecord && facts.wantsAof && from === dumpPath && why !== 'may-be-newer';
      const advice = mayBeOwn ? 'Its age is unknown.' : howToLoad(dir, to);
      return `${from} is not loaded, ${reasons[why]}. It is now ${to}. ${advice}`;
    }),
  ].flatMap((line) => line || []);
}

export function howToLoad(dir: string, file: string): string {
  return `"sextet copy ${shellQuote(join(dir, file))} --replace --dir ${shellQuote(dir)}" loads it into the running nodes.`;
}

/** Returns a sentence after a space, or ''. */
export function describeReplaced(replaced: readonly Rename[]): string {
  return replaced.length === 0 ? '' : ` The replaced data is in ${replaced.map(({ to }) => to).join(' and ')}.`;
}

/** Returns advice after a space if the file that Redis would load was replaced, or ''. */
export function describeRedisChoice(files: NodeFiles, replaced: readonly Rename[]): string {
  const path = replaced.find(({ from }) => from === files.shown(files.configuredPath))?.to;
  return path ? ` Redis would have loaded what is now ${path}. ${howToLoad(files.dir.path, path)}` : '';
}

function describeLoad(facts: Facts, { why, load }: Plan, dumpPath: string): string | false {
  const { name, wantsAof } = facts;
  if (why === 'placed') return `${dumpPath} has changed, so ${name} loads it in place of its earlier data.`;
  if (why === 'restored') {
    const cause = facts.hasCrashed ? ' A power failure drops the writes since the last fsync.' : '';
    return `The AOF of ${name} has changed since the node wrote it. ${name} loads it as it is.${cause}`;
  }
  if (why === 'resync') return `${name} copies the data of its shard again.`;
  if (why === 'newer-replica' && load)
    return `${name} takes the newer data of its replica ${load.node}. ${load.isComplete ? UNREPLICATED : lostSince(load)}`;
  if (why === 'incomplete') {
    const advice = wantsAof ? '' : ' Use --config appendonly=yes to keep every write.';
    if (load === null) return `${name} has no current AOF and no snapshot. Any keys that it had are lost.${advice}`;
    if (load.damage === 'corrupt')
      return facts.dump !== null && `If you cannot repair it, --config appendonly=no loads the older ${dumpPath}.`;
    if (load.kind === 'aof') return `${name} loads what its AOF has. Later writes are lost.`;
    return `${name} has no current AOF, so it loads its last snapshot. ${lostSince(load)}${advice}`;
  }
  if (load?.kind === 'dump') return wantsAof && `${name} starts a new AOF from ${dumpPath}.`;
  const mayLose = facts.hasCrashed && facts.role === 'primary' && !facts.isDurable;
  return mayLose && `${name} recovers from its AOF. After a power failure, writes since the last fsync may be missing.`;
}

function lostSince({ savedAt }: Copy): string {
  return `Writes after ${new Date(savedAt).toISOString().replace(/\.\d+/, '')} are lost.`;
}
