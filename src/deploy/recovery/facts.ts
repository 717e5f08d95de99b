/** Reads what the files of a stopped node contain, and compares them with the node's own record. Changes nothing. */
import { existsSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { mayDropTail } from '../../persistence/aof/damage.js';
import { accessOf, fingerprintOf, type LastRun, readLastRun, stampOf, tailOf } from '../../server/start/last-run.js';
import { AofFile, kindOfFile, sizeOf } from '../../datafiles/aof-file.js';
import { isMissing } from '../../system/durable-files.js';
import type { SlotRange } from '../../slots/role-plan.js';
import { RdbFile } from '../../datafiles/rdb-file.js';
import { withFile } from '../../system/user-error.js';
import type { Copy, DumpContent, NodeFacts } from './decide.js';
import type { NodeFiles } from './node-files.js';
import { logEndOf } from './pending-start.js';

const SECOND_MS = 1000;
const ignore = (): void => {};
const fingerprint = (paths: readonly string[]) => withFile(paths[0] ?? '', () => fingerprintOf(paths));

export async function readFacts(files: NodeFiles, slots?: readonly SlotRange[]): Promise<NodeFacts> {
  const record = readLastRun(files.recordPath);
  const isEmptied = record === null && existsSync(files.recordPath) && isMissing(files.recordPath);
  const recorded = record?.ids || record?.event === 'stop' ? record : inferRun(files, record, isEmptied);
  // An AOF that lacks only some of its files is corrupt, and may still have the newest data.
  const parts = files.aofFiles.slice(1);
  const hasAof = files.hasAof || parts.some((path) => existsSync(path));
  const isAofEmptied = parts.some(isEmptiedBase) && parts.every((path) => isMissing(path));
  const scan = hasAof && !isAofEmptied ? await scanAof(files, recorded) : null;
  const run = corrected(recorded, files, scan);
  return {
    name: files.member.name,
    wantsAof: files.wantsAof,
    hasCrashed: run.event === 'start',
    hasLostRecord: isEmptied || run.event !== recorded.event,
    ids: run.ids ?? null,
    aof: scan && aofFacts(files, run, scan),
    dump: files.hasDump ? await readDump(files, run, slots) : null,
  };
}

/** Returns the record that the node would have written, if the files show that it got further than the record says. */
function corrected(run: LastRun, files: NodeFiles, scan: AofScan | null): LastRun {
  if (run.nextDump && run.nextDump === fingerprint([files.dumpPath]))
    return { ...run, dump: run.nextDump, dumpPosition: undefined, usesAof: run.isAppending === true };
  if (!scan) return run;
  const { dump, ids = [], checkpoint } = run;
  const killed: LastRun = { event: 'start', usesAof: true, dump, ids };
  if (run.aof && hasAdvanced(run, files.aofFiles, scan)) return { ...killed, checkpoint };
  return !run.usesAof && continuesDump(run, files.aofFiles) ? killed : run;
}

/** True for a new AOF whose base is the recorded RDB file. */
function continuesDump({ aof, dump }: LastRun, aofFiles: readonly string[]): boolean {
  return !!dump && aof !== undefined && aof !== fingerprint(aofFiles) && dump === fingerprint(aofFiles.slice(1, 2));
}

/** True if commands were appended to the AOF that the record describes, or if it was rewritten since. */
function hasAdvanced({ aof, checkpoint }: LastRun, aofFiles: readonly string[], { growth }: AofScan): boolean {
  if (!checkpoint) return false;
  const last = basename(aofFiles.at(-1) ?? '');
  if (last === checkpoint.file) return (growth ?? 0) > 0 && aof === fingerprintOf(aofFiles, checkpoint.bytes);
  const sequenceOf = (name: string) => Number(/\.(\d+)\.incr\.aof$/.exec(name)?.[1]);
  return sequenceOf(last) > sequenceOf(checkpoint.file) && aof !== fingerprint(aofFiles);
}

/**
 * The nodes of 0.3.0 and earlier recorded nothing themselves, so their log and the times of their files must do.
 * `isEmptied` means that a power failure has emptied the record. That run may have had another `appendonly`.
 */
function inferRun(files: NodeFiles, start: LastRun | null, isEmptied: boolean): LastRun {
  const { size, mtimeMs } = logEndOf(files);
  const logStart = start?.logStart ?? 0;
  const added = size < logStart ? size : size - logStart;
  const log = added === 0 ? '' : String(withFile(files.logPath, () => tailOf(files.logPath, size)).subarray(-added));
  const shutdown = /ready to exit.*\s*$/.test(log) ? log.slice(log.lastIndexOf('requested shutdown')) : '';
  const hasRun = start !== null || isEmptied || (log !== '' && !/FATAL CONFIG FILE ERROR(.*\n){1,5}$/.test(log));
  const hasSaved = files.hasDump && shutdown.includes('DB saved on disk');
  const hadAof =
    start === null
      ? files.wantsAof || (isEmptied && files.hasAof)
      : start.usesAof || start.aof !== fingerprint(files.aofFiles);
  const isOutdated = hasSaved
    ? !/Syncing the AOF|fsync\(\) on the AOF/.test(shutdown)
    : !files.wantsAof && modifiedAt([files.dumpPath]) > modifiedAt(files.aofFiles);
  const usesAof = hadAof && !isOutdated;
  // An RDB file from outside the run may be the user's, and the node would overwrite it without loading it.
  const dumpAt = modifiedAt([files.dumpPath]);
  const isOutside = dumpAt + SECOND_MS < (start?.at ?? 0) || dumpAt > (mtimeMs ?? dumpAt);
  const mayBeNewer = isEmptied && !hasSaved && dumpAt > modifiedAt(files.aofFiles);
  const isPlaced = usesAof && files.wantsAof && files.hasAof && (isOutside || mayBeNewer);
  const dump = isPlaced ? (start?.dump ?? null) : fingerprint([files.dumpPath]);
  return { event: hasRun && shutdown === '' ? 'start' : 'stop', usesAof, hasSaved, dump };
}

function modifiedAt(paths: readonly string[]): number {
  return Math.max(...paths.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0));
}

function aofFacts(files: NodeFiles, run: LastRun, { growth, damage }: AofScan): NodeFacts['aof'] {
  const { aofFiles, member } = files;
  const { checkpoint } = run;
  const isChanged = run.aof === undefined ? (growth ?? 0) < 0 : run.aof !== fingerprint(aofFiles);
  // The checkpoint says nothing about another AOF whose files have the same names.
  const isOther = isChanged && run.aof !== undefined && ((growth ?? 0) > 0 || !run.usesAof);
  return {
    node: member.name,
    kind: 'aof',
    ...(checkpoint && growth !== null && !isOther
      ? { id: checkpoint.id, offset: checkpoint.offset + growth }
      : { id: '', offset: -1 }),
    savedAt: modifiedAt(aofFiles),
    isComplete: run.isAppending ?? run.usesAof,
    isChanged,
    damage,
    isStale: !run.usesAof,
    isUntouched: run.event === 'stop' && !!run.aof && !isChanged && !isAofPutBack(files, run),
  };
}

/** True if the AOF was written after the stop, even with the same bytes. In a copy of the directory, nothing tells. */
function isAofPutBack({ aofFiles, home, recordPath }: NodeFiles, { stamp, at = 0 }: LastRun): boolean {
  if (stamp) {
    const isTouched = stamp.home === statSync(home).ino && stamp.aof !== stampOf(aofFiles);
    return isTouched && !hasOnlyNewAttributes(aofFiles, recordPath, stamp.access);
  }
  // 0.3.0 left no stamp, but wrote its record last. A record that was written later than it says is a copy.
  const recordedAt = statSync(recordPath).ctimeMs;
  return recordedAt < at + SECOND_MS && aofFiles.some((path) => statSync(path).ctimeMs > recordedAt);
}

/**
 * chmod and chown change the stamp, and so does `cp -p` onto the same files, which also keeps their other times. But
 * only the former change the access, or with -R reach the record too.
 */
function hasOnlyNewAttributes(aofFiles: readonly string[], recordPath: string, access: string | undefined): boolean {
  const record = statSync(recordPath);
  const stats = aofFiles.map((path) => statSync(path));
  if (stats.some(({ mtimeMs, birthtimeMs }) => Math.max(mtimeMs, birthtimeMs) > record.mtimeMs)) return false;
  return record.ctimeMs > record.mtimeMs || (access !== undefined && access !== accessOf(aofFiles));
}

interface AofScan {
  /** The number of valid bytes after the checkpoint, or null if the AOF does not have the checkpoint's file. */
  readonly growth: number | null;
  readonly damage: Copy['damage'];
}

async function scanAof(files: NodeFiles, { checkpoint, stamp }: LastRun): Promise<AofScan> {
  const parts = files.aofFiles.slice(1);
  const hasStamp = stamp?.aof === stampOf(files.aofFiles);
  const { sizes, damage } = hasStamp ? { sizes: parts.map(sizeOf), damage: undefined } : await scanParts(parts, files);
  // The AOF and the replication stream carry the same commands, so bytes from the checkpoint count as offsets.
  const first = parts.slice(0, sizes.length).findIndex((path) => basename(path) === checkpoint?.file);
  const growth = checkpoint && first >= 0 ? sizes.slice(first).reduce((a, b) => a + b, -checkpoint.bytes) : null;
  return { growth, damage };
}

/** The server loads an empty RDB base as a file without commands, but only a power failure leaves one. */
function isEmptiedBase(path: string): boolean {
  return path.endsWith('.base.rdb') && statSync(path, { throwIfNoEntry: false })?.size === 0;
}

/** Returns the number of valid bytes in each file, up to the first damage. */
async function scanParts(
  parts: readonly string[],
  { damageLimits }: NodeFiles,
): Promise<{ sizes: number[]; damage?: Copy['damage'] }> {
  const sizes: number[] = [];
  for (const path of parts) {
    if (!existsSync(path) || isEmptiedBase(path)) return { sizes, damage: 'corrupt' };
    const isLast = path === parts.at(-1);
    const base = kindOfFile(path) === 'rdb' ? new RdbFile(path, { key: ignore, note: ignore }) : null;
    while (await base?.step());
    if (base?.damage) return base.damage.isForeign ? { sizes } : { sizes, damage: 'corrupt' };
    const skipsZeros = isLast && damageLimits.aofLoadTruncated;
    const file = new AofFile(path, base?.endsAt ?? 0, { command: ignore, annotation: ignore }, skipsZeros);
    while (file.step());
    sizes.push(file.validUpTo);
    const tailBytes = sizeOf(path) - file.validUpTo;
    if (tailBytes === 0 && !file.damage) continue;
    const isLoaded = isLast && mayDropTail(file.damage?.why ?? 'truncated', tailBytes, damageLimits);
    return { sizes, damage: isLoaded ? 'truncated' : 'corrupt' };
  }
  return parts.length > 0 ? { sizes } : { sizes, damage: 'corrupt' };
}

async function readDump(files: NodeFiles, run: LastRun, slots?: readonly SlotRange[]): Promise<NodeFacts['dump']> {
  const isChanged = run.dump !== fingerprint([files.dumpPath]);
  let [notes, keys, foreignKeys] = ['', 0, 0];
  const key = ({ slot }: { slot: number }): void => {
    keys++;
    if (slots?.every(({ from, to }) => slot < from || to < slot)) foreignKeys++;
  };
  const file = new RdbFile(files.dumpPath, { key, note: (_, text) => (notes += `${text}\n`) });
  while ((await file.step()) && isChanged); // the aux fields are in the first step
  file.close();
  const content: DumpContent = {
    keys,
    foreignKeys,
    error: file.damage?.reason ?? (file.isCompressed ? 'it is compressed' : null),
  };
  const aux = (name: string) => new RegExp(`^AUX FIELD ${name} = '(.*)'`, 'm').exec(notes)?.[1];
  return {
    node: files.member.name,
    kind: 'dump',
    id: aux('repl-id') ?? '',
    offset: Number(aux('repl-offset') ?? -1),
    savedAt: Number(aux('ctime') ?? 0) * SECOND_MS,
    isComplete: !isChanged && run.hasSaved === true,
    isChanged,
    ...(isChanged ? { content } : run.dumpPosition),
  };
}
