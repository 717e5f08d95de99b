/** `sextet copy`: copies a deployment or a file to a deployment, once or continuously. */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Status } from '../../copy/core/protocol.js';
import { copyOnce } from '../../copy/copy.js';
import { exclusively, storeAt } from '../../copy/follow-store.js';
import { describeLocation, type Location } from '../../client/deployment.js';
import { FollowRunner } from '../../copy/follow.js';
import type { Job } from '../../copy/job.js';
import { formatBytes } from '../../terminal/byte-size.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { selecting } from '../deployment/selection.js';
import { isAddress, requirePath, CLIENT_OPTIONS } from '../../terminal/endpoints.js';
import {
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  stringOption,
  type Subcommand,
  UsageError,
  withDefault,
} from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { oneOrTwo, resolveFirstLocation, resolveLocation } from './locations.js';
import { FILTER_OPTIONS, jobFrom, SCAN_OPTION, WRITE_OPTIONS } from './options.js';
import { Meter, printComparison, printPlan, printSummary } from './output.js';
import { runShake } from './shake.js';

const OPTIONS = {
  ...FILTER_OPTIONS,
  ...WRITE_OPTIONS,
  scan: SCAN_OPTION,
  follow: flagOption('--follow', 'keep the target in step until Ctrl-C; the same command resumes'),
  cutover: flagOption('--cutover', 'follow, then pause writes at the source, wait for zero lag and verify'),
  hold: withDefault(
    integerOption('--hold <seconds>', 'keep the source paused for this long after a cutover', { min: 10, max: 86_400 }),
    300,
  ),
  state: stringOption('--state <file>', 'the file from which --follow resumes', { defaultText: 'sextet-copy-ID.json' }),
  acceptLoss: flagOption('--accept-loss', 'follow a source that has lost its data, or into a target after its cutover'),
  ...CLIENT_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

type CopyOptions = ParsedOptions<typeof OPTIONS>;

const SHOWN_DIFFERENCES = 50;

export const copyCommand: Subcommand<typeof OPTIONS> = {
  name: 'copy',
  args: '<source> [target] | <shake.toml>',
  checkArgs: oneOrTwo('the source and the target'),
  summary: 'copy keys between servers, clusters and files',
  description:
    'Copy keys and function libraries to a server, cluster or Sentinel group of Redis, Valkey or sextet. The source ' +
    'is another deployment, an RDB file, an AOF or a backup. The exit code is 1 if anything could not be copied.',
  options: OPTIONS,
  examples: [
    'copy redis://old.example.com:6379 7000',
    'copy dump.rdb 7000 --match "user:*" --db 3:0',
    'copy redis+sentinel://10.0.0.1:26379/main rediss://new.example.com --follow',
    'copy shake.toml',
  ],
  run: runCopy,
};

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;
}

function isShakeFile(args: readonly string[]): boolean {
  return args.length === 1 && /\.toml$/i.test(args[0] ?? '');
}

async function runCopy(options: CopyOptions, terminal: Terminal, root: string): Promise<number> {
  const [from = '', to = null] = options.args;
  if (isShakeFile(options.args)) {
    if ([...options[GIVEN]].some((name) => !['noColor', 'acceptLoss', 'dryRun'].includes(name)))
      throw new UsageError('a redis-shake file cannot be combined with options other than --dry-run and --accept-loss');
    return runShake(from, options, terminal, root);
  }
  const isName = selecting(from, options) !== null && !isFile(from);
  const source =
    isAddress(from) || isName ? await resolveFirstLocation(from, options, terminal, root) : requirePath(from);
  const follows = options.follow || options.cutover;
  if (follows && (typeof source === 'string' || options.skip))
    throw new UsageError('--follow and --cutover need a server as the source, and exclude --skip');
  // The addresses identify the state file, and those of a default target change with a failover.
  if (follows && (isName || selecting(to, options)))
    throw new UsageError('--follow and --cutover need addresses instead of the names of deployments');
  if (follows && (to ?? options.url ?? options.host ?? options.port) === null)
    throw new UsageError('--follow and --cutover need the address of the target');
  if (!follows && options.state !== null) throw new UsageError('--state needs --follow or --cutover');
  if (!follows && options.acceptLoss) throw new UsageError('--accept-loss needs --follow or --cutover');
  if (!options.cutover && options.hold !== OPTIONS.hold.parse([])) throw new UsageError('--hold needs --cutover');
  const target = await resolveLocation(to, 'target', options, terminal, root);
  const meter = new Meter(terminal, 'Copying');
  try {
    const job = jobFrom(options, meter.report);
    if (follows) return await follow(source as Location, target, job, options, meter, terminal);
    const plan = await copyOnce(source, target, job, root);
    meter.done();
    if (job.isDryRun) printPlan(terminal, plan);
    return printSummary(terminal, job, meter.seconds);
  } finally {
    meter.done();
  }
}

async function follow(
  source: Location,
  target: Location,
  job: Job,
  options: CopyOptions,
  meter: Meter,
  terminal: Terminal,
): Promise<number> {
  const { match, exclude, types, databases } = options;
  const filters = JSON.stringify({ match, exclude, types, databases });
  const description = `${describeLocation(source)} to ${describeLocation(target)} ${filters}`;
  const id = createHash('sha256').update(description).digest('hex').slice(0, 12);
  const statePath = resolve(options.state ?? `sextet-copy-${id}.json`);
  const runner = (): FollowRunner =>
    new FollowRunner(source, target, job, {
      store: storeAt(statePath),
      description,
      holdMs: options.cutover ? options.hold * 1000 : null,
      acceptsLoss: options.acceptLoss,
      signal: job.isDryRun ? new AbortController().signal : catchStopSignals().signal,
      onStatus: (status) => (meter.status = describeStatus(status, job.report.copied)),
    });
  if (job.isDryRun) {
    const plan = await runner().plan();
    meter.done();
    printPlan(terminal, plan);
    return 0;
  }
  const result = await exclusively(description, filters, (claim) => runner().run(claim));
  const { outcome, comparison, problems } = result;
  meter.done();
  const code = printSummary(terminal, job, meter.seconds, comparison === null ? problems : 0);
  if (comparison === null) {
    const when = outcome === 'stopped' ? '' : ' before the target had caught up';
    terminal.print(`Stopped${when}. The same command resumes from ${statePath}.`);
    return options.cutover || outcome !== 'stopped' ? 1 : code;
  }
  const secondsLeft = Math.round(result.holdLeftMs / 1000);
  const differs = printComparison(terminal, comparison, SHOWN_DIFFERENCES);
  terminal.print(
    differs
      ? 'The cutover failed (A is the source, B the target). The source accepts writes again.'
      : `The cutover is verified. Writes at the source stay paused for ${secondsLeft} s: switch the clients now.`,
  );
  return differs;
}

/** Returns null while the progress bar says more. */
function describeStatus(status: Status, copied: number): string | null {
  if (status.phase === 'unconfirmed') return `Waiting for a first keyspace event from ${status.nodes.join(', ')}`;
  if (status.phase !== 'following')
    return { connecting: 'Reconnecting', copying: null, cutover: 'Writes at the source are paused; verifying' }[
      status.phase
    ];
  return `Following: ${copied} keys written${status.lagBytes === null ? '' : `, lag ${formatBytes(status.lagBytes)}`}`;
}
