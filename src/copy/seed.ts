/**
 * Loads a project's test data: a backup, an RDB file, an AOF or a file of commands. The commands run on a temporary
 * server, whose keys are then copied. A mistake in the file therefore shows before the target changes, and a command
 * may use keys of several slots.
 */
import { readFileSync, statSync } from 'node:fs';
import { fileByteString } from '../base/file-text.js';
import { splitArguments, trim } from '../base/quoting.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { headOf, kindOfFile } from '../datafiles/aof-file.js';
import { encodeCommand } from '../client/batch.js';
import { Connection } from '../client/connection.js';
import { type Location, withDeployment } from '../client/deployment.js';
import { counted, UserError, withFile } from '../system/user-error.js';
import { copyOnce } from './copy.js';
import { type Job, Report, selectionOf } from './job.js';
import { withTemporaryServer } from './temporary-server.js';
import { flush } from './transfer.js';
import { linesOf, type Setting } from '../deploy/redis-conf.js';

const BATCH_COMMANDS = 5000;
/** Nothing but keys, indexes and functions reaches the target, so a command with another effect must fail. */
const RULES = '~* resetchannels +@all -@admin -@pubsub -@connection -script +select +ping +echo'.split(' ');

interface Line {
  readonly number: number;
  readonly args: readonly Buffer[];
}

export interface SeedTarget {
  readonly location: Location;
  /** The directives of its servers. The commands of a seed must be ones that these servers have. */
  readonly settings: readonly Setting[];
}

/** With `isReset`, the seed replaces all keys and functions. A null `path` stands for no data. */
export async function loadSeed(
  path: string | null,
  { location: target, settings }: SeedTarget,
  isReset: boolean,
  report: Report,
  root: string,
): Promise<void> {
  const job: Job = {
    selection: selectionOf({ match: [], exclude: [], types: [], databases: new Map() }),
    ...{ existing: 'replace', keysPerSecond: null, isDryRun: false, usesScan: false, report },
    ...{ flushesTarget: isReset, flushesFunctions: isReset },
  };
  if (path === null) return withDeployment(target, (to) => flush(to, true));
  if (isText(path)) {
    const lines = commandsIn(path);
    const profile = linesOf(settings.filter(([name]) => ['compat', 'loadmodule'].includes(name)));
    const fill = (source: Location) => run(lines, path, source).then(() => copyOnce(source, target, job, root));
    await withTemporaryServer(root, null, fill, profile);
  } else {
    // The file may come from a newer server, with values that the target cannot hold.
    const trial = new Report({ note: () => {}, problem: (problem) => report.problem(problem) });
    if (isReset) await copyOnce(path, target, { ...job, isDryRun: true, report: trial }, root);
    if (report.problems === 0) await copyOnce(path, target, job, root);
  }
  if (report.problems > 0)
    throw new UserError(`Cannot load ${counted(report.problems, 'item', 'items')} of the seed ${path}`);
}

/** Commands in RESP, as `redis-cli --pipe` takes them, are an AOF. */
function isText(path: string): boolean {
  if (withFile(path, () => statSync(path)).isDirectory() || /\.(aof|rdb|gz)$/.test(path)) return false;
  return kindOfFile(path) === 'commands' && !/^\*\d+\r\n/.test(headOf(path).toString('latin1'));
}

function commandsIn(path: string): Line[] {
  const lines = withFile(path, () => fileByteString(readFileSync(path))).split(/\r\n?|\n/);
  return lines.flatMap((text, i) => {
    if (/^(#|$)/.test(trim(text))) return [];
    const args = text.includes('\0') ? null : splitArguments(Buffer.from(text, 'latin1'));
    if (args === null) throw new UserError(`${path}:${i + 1}: the line has unbalanced quotes, or is not text`);
    return args.length === 0 ? [] : { number: i + 1, args };
  });
}

async function run(lines: readonly Line[], path: string, { addresses, credentials }: Location): Promise<void> {
  const connection = await Connection.open(addresses[0]!, credentials, { silenceMs: 60_000 });
  try {
    await connection.call('CONFIG', 'SET', 'appendonly', 'no');
    await connection.call('ACL', 'SETUSER', 'seed', 'on', `>${credentials.password}`, ...RULES);
    await connection.call('AUTH', 'seed', credentials.password ?? '');
    for (let from = 0; from < lines.length; from += BATCH_COMMANDS) {
      const batch = lines.slice(from, from + BATCH_COMMANDS);
      const replies = await connection.exchange(
        Buffer.concat(batch.map(({ args }) => encodeCommand(args))),
        batch.length,
      );
      for (const [i, reply] of (replies as Reply[]).entries()) {
        const error = [reply].flat().find((one) => one instanceof ReplyError);
        if (error === undefined) continue;
        const reason =
          error.code === 'NOPERM' ? 'a seed can only have commands for keys, indexes and functions' : error.text;
        throw new UserError(`${path}:${batch[i]!.number}: ${reason}`);
      }
    }
    if (!((await connection.ask('DISCARD')) instanceof ReplyError))
      throw new UserError(`${path} has MULTI without EXEC`);
  } finally {
    connection.close();
  }
}
