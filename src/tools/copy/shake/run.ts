/**
 * Runs a redis-shake configuration.
 *
 * If it filters only by key and database, it runs as an ordinary `sextet copy`, which is exact and can resume. If it
 * filters or rewrites commands, or writes a file, commands flow as in redis-shake:
 *
 *   reader ─▶ filters ─▶ Lua function ─▶ writer
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { UserError } from '../../user-error.js';
import { pause } from '../../wait.js';
import { copyOnce } from '../copy.js';
import { type Deployment, describeLocation, type Location, withDeployment } from '../../net/deployment.js';
import { Follower } from '../follow.js';
import type { Job, Report } from '../job.js';
import { withTemporaryServer } from '../temporary-server.js';
import { locationOf, psyncCommandsOf, type ShakeConfig } from './config.js';
import { CommandReader } from './readers.js';
import {
  CommandDescriber,
  needsCommands,
  passesFilters,
  type ShakeCommand,
  ShakeFunction,
  selectionOfShake,
} from './rules.js';
import { ShakeStatus, type Snapshot } from './status.js';
import { type CommandWriter, DeploymentWriter, type Described, FileWriter } from './writers.js';

const EXISTING = { panic: 'error', rewrite: 'replace', skip: 'skip' } as const;

export class Shake {
  readonly status: ShakeStatus;
  private readonly job: Job;
  private readonly source: Location | string;
  private snapshot: () => Snapshot = () => ({ isConsistent: false, counts: new Map() });

  /** `root` is the root directory of this package. `catchStop` is called if the run can end cleanly on a signal. */
  constructor(
    private readonly config: ShakeConfig,
    report: Report,
    private readonly root: string,
    private readonly catchStop: () => AbortSignal,
  ) {
    const { reader, advanced } = config;
    const table = config[reader];
    this.source = 'filepath' in table ? table.filepath : locationOf(table, reader);
    this.job = {
      selection: selectionOfShake(config),
      existing: EXISTING[advanced.rdb_restore_command_behavior as keyof typeof EXISTING],
      keysPerSecond: advanced.target_redis_max_qps || null,
      isDryRun: false,
      usesScan: reader === 'scan_reader',
      prefersReplica: 'prefer_replica' in table && table.prefer_replica,
      psyncCommands: psyncCommandsOf(config),
      ...('timestamp' in table ? { aofUntil: table.timestamp } : {}),
      report,
    };
    this.status = new ShakeStatus(config, report, () => this.snapshot());
  }

  async run(acceptsLoss: boolean): Promise<void> {
    const { config, job } = this;
    if (config.writer === 'file_writer') {
      const writer = new FileWriter(config.file_writer.filepath, config.file_writer.type);
      return this.pipe(writer).finally(() => writer.close());
    }
    const target = locationOf(config.redis_writer, 'redis_writer');
    const statePath = resolve(config.advanced.dir, 'sextet-copy.json');
    const follows =
      (config.reader === 'sync_reader' && config.sync_reader.sync_aof) || (job.usesScan && config.scan_reader.ksn);
    // A follower cannot leave existing keys alone, so `skip` needs the commands.
    const usesCommands = needsCommands(config) || (follows && job.existing === 'skip');
    if (config.advanced.empty_db_before_sync && (usesCommands || !follows || !existsSync(statePath)))
      await withDeployment(target, (deployment) => deployment.onPrimaries((link) => link.call('FLUSHALL')));
    if (usesCommands) return withDeployment(target, (deployment) => this.pipe(new DeploymentWriter(deployment, job)));
    return this.copy(target, follows ? statePath : null, acceptsLoss);
  }

  /** Follows if there is a `statePath`. */
  private async copy(target: Location, statePath: string | null, acceptsLoss: boolean): Promise<void> {
    const { config, job, source } = this;
    const { report } = job;
    let lagBytes: number | null | undefined;
    this.snapshot = () => ({
      isConsistent: lagBytes === 0 || lagBytes === null,
      counts: new Map([['RESTORE', { read: Math.max(report.read, report.copied), written: report.copied }]]),
    });
    if (statePath === null || typeof source === 'string') return copyOnce(source, target, job, this.root);
    await new Follower(source, target, job, {
      statePath,
      description: `${describeLocation(source)} to ${describeLocation(target)} ${JSON.stringify([config.filter, config.scan_reader.dbs])}`,
      cutoverHoldMs: null,
      acceptsLoss,
      signal: this.catchStop(),
      onPhase: (phase, lag) => (lagBytes = phase === 'following' ? lag : undefined),
    }).run();
  }

  private pipe(writer: CommandWriter): Promise<void> {
    const code = this.config.filter.function;
    if (code.trim() === '') return this.pipeThrough(null, writer);
    return withTemporaryServer(this.root, null, (location) =>
      withDeployment(location, async (server) => this.pipeThrough(await ShakeFunction.load(server, code), writer)),
    );
  }

  private async pipeThrough(rewrite: ShakeFunction | null, writer: CommandWriter): Promise<void> {
    const { config, job, source } = this;
    const describer = new CommandDescriber();
    const counts = new Map<string, { read: number; written: number }>();
    const counted = (commands: readonly Described[], field: 'read' | 'written'): void => {
      for (const [, { name }] of commands) {
        const count = counts.get(name) ?? { read: 0, written: 0 };
        count[field]++;
        counts.set(name, count);
      }
    };
    const describe = (commands: readonly ShakeCommand[]): Described[] =>
      commands.map((one) => [one, describer.describe(one)]);
    const pass = async (commands: readonly ShakeCommand[]): Promise<void> => {
      const read = describe(commands);
      counted(read, 'read');
      const allowed = read.filter(([command, info]) => passesFilters(command, info, config, job.selection, job.report));
      const written = rewrite === null ? allowed : describe(await rewrite.apply(allowed, job.report));
      await Promise.all([
        writer.write(written),
        job.keysPerSecond && pause((1000 * written.length) / job.keysPerSecond),
      ]);
      counted(written, 'written');
    };
    let queue = Promise.resolve();
    let waiting = 0;
    const emit = (commands: readonly ShakeCommand[]): Promise<void> => {
      waiting++;
      return (queue = queue.then(() => pass(commands)).finally(() => waiting--));
    };
    const signal = this.catchStop();
    const reader = new CommandReader(config, job, emit, signal);
    this.snapshot = () => ({
      isConsistent: waiting === 0 && reader.isFollowing,
      counts,
    });
    const readServer = (deployment: Deployment): Promise<void> =>
      job.usesScan ? reader.scan(deployment) : reader.sync(deployment);
    if (typeof source !== 'string') await withDeployment(source, readServer);
    else await (config.reader === 'aof_reader' ? reader.readAof(source) : reader.readRdb(source));
    await queue;
    if (signal.aborted && !reader.isFollowing) throw new UserError('Stopped before all data was copied.');
  }
}
