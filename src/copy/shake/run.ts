/**
 * Runs a redis-shake configuration.
 *
 * If it filters only by key and database, it runs as an ordinary `sextet copy`, which is exact and can resume. If it
 * filters or rewrites commands, or writes a file, commands flow as in redis-shake:
 *
 *   reader ─▶ filters ─▶ Lua function ─▶ writer
 */
import { resolve } from 'node:path';
import type { Plan } from '../core/plan.js';
import type { Status } from '../core/protocol.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { copyOnce } from '../copy.js';
import { type Deployment, describeLocation, type Location, withDeployment } from '../../client/deployment.js';
import { type Claim, exclusively, storeAt } from '../follow-store.js';
import { type FollowResult, FollowRunner } from '../follow.js';
import type { Job, Report } from '../job.js';
import { makePlan } from '../preflight.js';
import { withTemporaryServer } from '../temporary-server.js';
import { checkRdbFile } from '../transfer.js';
import { locationOf, psyncCommandsOf, type ShakeConfig } from './config.js';
import { CommandReader, NEEDS_PSYNC, openAof } from './readers.js';
import {
  CommandDescriber,
  needsCommands,
  passesFilters,
  selectionOfShake,
  type ShakeCommand,
  ShakeFunction,
} from './rules.js';
import { ShakeStatus, type Snapshot } from './status.js';
import { type CommandWriter, DeploymentWriter, type Described, FileWriter } from './writers.js';

const EXISTING = { panic: 'error', rewrite: 'replace', skip: 'skip' } as const;
const STOPPED_EARLY = 'Stopped before all data was copied.';

export class Shake {
  readonly status: ShakeStatus;
  private readonly job: Job;
  private readonly source: Location | string;
  private latest: Status | null = null;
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
      flushesTarget: advanced.empty_db_before_sync,
      maxPayloadBytes: advanced.target_redis_proto_max_bulk_len,
      usesScan: reader === 'scan_reader',
      prefersReplica: 'prefer_replica' in table && table.prefer_replica,
      psyncCommands: psyncCommandsOf(config),
      ...('timestamp' in table ? { aofUntil: table.timestamp } : {}),
      report,
    };
    this.status = new ShakeStatus(config, report, () => this.snapshot());
  }

  private get follows(): boolean {
    const { reader, sync_reader, scan_reader } = this.config;
    return (reader === 'sync_reader' && sync_reader.sync_aof) || (reader === 'scan_reader' && scan_reader.ksn);
  }

  /** A follower cannot leave existing keys alone, so `skip` needs the commands. */
  private get usesCommands(): boolean {
    return needsCommands(this.config) || (this.follows && this.job.existing === 'skip');
  }

  private get target(): Location {
    return locationOf(this.config.redis_writer, 'redis_writer');
  }

  /** Checks everything that a run checks before its first write. */
  async plan(): Promise<Pick<Plan, 'steps'>> {
    const { config, source, job } = this;
    if (!this.usesCommands && this.follows) return this.follower(false).plan();
    if (!this.usesCommands) return copyOnce(source, this.target, { ...job, isDryRun: true }, this.root);
    await this.withFunction(async () => {});
    if (config.reader === 'rdb_reader') await checkRdbFile(config.rdb_reader.filepath);
    if (config.reader === 'aof_reader') await openAof(config, job.report);
    return this.withSource(async (from) => {
      if (config.writer === 'redis_writer') return withDeployment(this.target, (to) => this.planCommands(from, to));
      const name = typeof from === 'string' ? from : describeLocation(from.location);
      return { steps: [`Read ${name}.`, `Write commands to ${config.file_writer.filepath}.`] };
    });
  }

  /** Returns the number of things that earlier runs of the same follower could not copy. */
  async run(acceptsLoss: boolean): Promise<number> {
    const { config, job } = this;
    if (!this.usesCommands) return this.copy(acceptsLoss);
    await this.withFunction((rewrite) =>
      this.withSource(async (from) => {
        if (config.writer === 'file_writer') {
          const writer = new FileWriter(config.file_writer.filepath, config.file_writer.type);
          return this.pipe(from, rewrite, writer, job).finally(() => writer.close());
        }
        return withDeployment(this.target, async (to) => {
          const { limits } = await this.planCommands(from, to);
          const writer = new DeploymentWriter(to, { ...job, limits });
          await this.pipe(from, rewrite, writer, { ...job, limits });
          await writer.finish();
        });
      }),
    );
    return 0;
  }

  private async planCommands(source: Deployment | string, target: Deployment): Promise<Plan> {
    const { config, job, follows } = this;
    // A function may give the keys other names. In a single pass, it then does not read what it writes.
    const selection = { ...job.selection, isDisjoint: config.filter.function.trim() !== '' && !follows };
    const plan = await makePlan(
      source,
      target,
      { ...job, selection, passesCommands: true },
      follows ? 'follow' : 'once',
    );
    if (plan.reads === 'scan' && !job.usesScan) throw new UserError(NEEDS_PSYNC);
    return plan;
  }

  private async copy(acceptsLoss: boolean): Promise<number> {
    const { job, source } = this;
    const { report } = job;
    this.snapshot = () => ({
      isConsistent: this.latest?.phase === 'following' && !this.latest.lagBytes,
      counts: new Map([['RESTORE', { read: Math.max(report.read, report.copied), written: report.copied }]]),
    });
    if (!this.follows) return copyOnce(source, this.target, job, this.root).then(() => 0);
    const follower = (claim: Claim): Promise<FollowResult> => this.follower(acceptsLoss).run(claim);
    const { outcome, problems } = await exclusively(this.description, this.filters, follower);
    if (outcome !== 'stopped') throw new UserError(STOPPED_EARLY);
    return problems - report.problems;
  }

  private get filters(): string {
    return JSON.stringify([this.config.filter, this.config.scan_reader.dbs]);
  }

  private get description(): string {
    return `${[this.source as Location, this.target].map(describeLocation).join(' to ')} ${this.filters}`;
  }

  private follower(acceptsLoss: boolean): FollowRunner {
    return new FollowRunner(this.source as Location, this.target, this.job, {
      store: storeAt(resolve(this.config.advanced.dir, 'sextet-copy.json')),
      description: this.description,
      holdMs: null,
      acceptsLoss,
      signal: this.catchStop(),
      onStatus: (status) => (this.latest = status),
    });
  }

  private withSource<T>(use: (source: Deployment | string) => Promise<T>): Promise<T> {
    return typeof this.source === 'string' ? use(this.source) : withDeployment(this.source, use);
  }

  private withFunction(use: (rewrite: ShakeFunction | null) => Promise<void>): Promise<void> {
    const code = this.config.filter.function;
    if (code.trim() === '') return use(null);
    return withTemporaryServer(this.root, null, (location) =>
      withDeployment(location, async (server) => use(await ShakeFunction.load(server, code))),
    );
  }

  /** A reader emits nothing before it has opened its source, and the writer changes nothing before its first call. */
  private async pipe(
    source: Deployment | string,
    rewrite: ShakeFunction | null,
    writer: CommandWriter,
    job: Job,
  ): Promise<void> {
    const { config } = this;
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
    if (typeof source !== 'string') await (job.usesScan ? reader.scan(source) : reader.sync(source));
    else await (config.reader === 'aof_reader' ? reader.readAof() : reader.readRdb(source));
    await emit([]);
    if (signal.aborted && !reader.isFollowing) throw new UserError(STOPPED_EARLY);
  }
}
