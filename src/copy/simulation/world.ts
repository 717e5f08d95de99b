/** The deployments, applications and tool of one simulated copy, and the checks that hold at all times. */
import { MODULE_NAMES, moduleFile } from '../../base/modules.js';
import type { Address } from '../../parsers/address.js';
import { count, parseInfo, parsePairs } from '../../parsers/info.js';
import { SOURCE_COMMANDS, TARGET_COMMANDS, UNPROBED_COMMANDS } from '../core/commands.js';
import type { Outcome, Status } from '../core/protocol.js';
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import { AofReader } from '../../persistence/aof/aof-reader.js';
import { compileLua } from '../../server/lua-module.js';
import { Random } from '../../sim/random.js';
import type { Allowance } from '../../sim/simulation/allowances.js';
import { Disk } from '../../sim/simulation/disk.js';
import { Simulation } from '../../sim/simulation/simulation.js';
import { type Location, withDeployment } from '../../client/deployment.js';
import { slotOf } from '../key-reader.js';
import { Interrupted } from '../../client/errors.js';
import { UserError } from '../../system/user-error.js';
import { REPLAYABLE } from '../changes.js';
import { Comparer, type Comparison } from '../compare.js';
import { copyOnce } from '../copy.js';
import { FollowRunner } from '../follow.js';
import { type Job, Report, selectionOf } from '../job.js';
import { addressOf, ask, GROUP, type Shape, Side } from './side.js';
import { Driver, ToolProcess } from './tool-process.js';
import { type Features, IDLE_MS, LARGE_HASH, THEIRS, Workload } from './workload.js';

export const GUARANTEES = {
  checked: 'G1: nothing changes before everything has been checked',
  owned: 'G2: a follower deletes only what it wrote',
  there: 'G3: exit code 0 means that the data is there',
  fenced: 'G4: after a verified cutover, the source accepts no write',
  arrives: 'G5: following means that changes arrive',
  unharmed: 'G6: the source is not harmed',
  survives: 'G0: the copy fails only for a reason that it names',
} as const;

export const HOLD_MS = 20_000;
export const USER = 'copier';
/** The largest difference between the clocks of two machines, plus the latency of a few migrations. */
const MAX_SHIFT_MS = 250;
const WRITE_EVERY_MS = 25;

/** `databases` leaves the heading of the keyspace section. */
const INFO_PARTS = {
  keyspace: /^(# Keyspace|db\d+:keys=).*/gm,
  databases: /^db\d+:keys=.*/gm,
  modules: /^(# Modules|module:name=).*/gm,
  cluster: /^cluster_enabled:.*/gm,
};
export type HiddenPart = keyof typeof INFO_PARTS;

const namesOf = (table: object, unprobed: string): Set<string> =>
  new Set([...Object.keys(table), ...`${UNPROBED_COMMANDS.both} ${unprobed}`.split(' ')]);
const LISTED = {
  source: namesOf(SOURCE_COMMANDS, UNPROBED_COMMANDS.source),
  target: namesOf(TARGET_COMMANDS, UNPROBED_COMMANDS.target),
};

export interface Setting extends Features {
  readonly source: Shape;
  readonly target: Shape;
  readonly sourceLines: readonly string[];
  readonly targetLines: readonly string[];
  /** The ACL rules of the tool's user on each side. */
  readonly sourceRules: string;
  readonly targetRules: string;
  /** What the tool does not see in the INFO of each side. */
  readonly sourceHides?: readonly HiddenPart[];
  readonly targetHides?: readonly HiddenPart[];
}

export interface Command {
  readonly mode: 'once' | 'follow' | 'cutover' | 'compare';
  readonly job?: Partial<Job>;
  readonly acceptsLoss?: boolean;
  /** Replace the usual addresses and the source's password. */
  readonly from?: Address;
  readonly to?: Address;
  readonly password?: string;
}

/** One run of the tool. `end` is null while it runs. */
export interface Run {
  readonly process: ToolProcess;
  readonly messages: string[];
  readonly report: Report;
  readonly stop: AbortController;
  status: Status['phase'] | null;
  end: { readonly outcome: Outcome | 'copied'; readonly isSuccess: boolean; readonly error?: UserError } | null;
}

export class World {
  readonly sim: Simulation;
  readonly driver: Driver;
  readonly random: Random;
  readonly source: Side;
  readonly target: Side;
  readonly workload: Workload;
  readonly disk: Disk;
  run!: Run;
  isWriting = false;
  /** What the faults have done so far. */
  faults = 0;
  isResharding = false;
  /** The slots that have migrated within the target. */
  readonly migratedSlots = new Set<number>();
  failingOverUntil = 0;
  isToolDown = false;
  /** True if the tool has been given an address of the source as its target. */
  private isMisdirected = false;
  hasLostPower = false;
  /** The time of the target's latest eviction. */
  evictedAt = Number.NEGATIVE_INFINITY;
  /** True if the last kill came after the tool had recorded a verified cutover, and before it could report that. */
  wasKilledWhenVerified = false;
  hasReportedKeptKeys = false;
  /** What the comparison of the latest cutover has found. */
  differences: Comparison['differences'] = [];
  /** The number of times that the tool has dumped the large hash at the source. */
  dumps = 0;
  /** Called when the tool reports a new phase, and at the instant at which it exits. */
  onStatus: (status: Status) => void = () => {};
  onExit: (run: Run) => void = () => {};

  constructor(
    seed: number,
    readonly setting: Setting,
    isTraced: boolean,
    sim = new Simulation(seed),
  ) {
    sim.modules = BUILTIN_MODULES;
    sim.lua = () => (sim.lua = compileLua());
    sim.trace.isEnabled = isTraced;
    sim.trace.note(JSON.stringify(setting));
    this.sim = sim;
    this.driver = new Driver(sim);
    this.random = new Random(seed, 21);
    this.disk = new Disk(new Random(seed, 22));
    const hasModules = setting.hasBloom || setting.hasModuleData;
    const modules = hasModules ? MODULE_NAMES.map((name) => `loadmodule ${moduleFile(name)}`) : [];
    const linesOf = (lines: readonly string[], rules: string): string[] => [
      ...[...modules, ...lines],
      `user ${USER} on >secret ~* &* +@all ${rules}`,
    ];
    this.source = new Side(sim, setting.source, 7000, linesOf(setting.sourceLines, setting.sourceRules));
    this.target = new Side(sim, setting.target, 8000, linesOf(setting.targetLines, setting.targetRules));
    sim.passUntil(() => this.isStable, 30_000);
    this.workload = new Workload(this.source, new Random(seed, 23), setting);
    this.workload.seed();
    this.tick();
    if (setting.hasModuleData) this.useIndex();
  }

  get isStable(): boolean {
    return this.source.isStable && this.target.isStable;
  }

  private tick(): void {
    if (this.isWriting) this.workload.write();
    if (this.random.chance(0.1)) this.checkAcknowledgements();
    this.sim.clock.after(WRITE_EVERY_MS, () => this.tick());
  }

  private useIndex(): void {
    this.workload.query();
    this.sim.clock.after(IDLE_MS / 4, () => this.useIndex());
  }

  /** A real server's FAILOVER would hand over to a follower that has acknowledged everything. */
  private checkAcknowledgements(): void {
    for (const machine of this.source.primaries) {
      const info = parseInfo(String(ask(machine, ['INFO', 'replication'])));
      const offset = count(info, 'master_repl_offset');
      const replicas = [...info].filter(([name]) => /^slave\d/.test(name)).map(([, value]) => parsePairs(value));
      if (offset > 0 && replicas.some((one) => count(one, 'port') === 0 && count(one, 'offset') === offset))
        this.sim.violate(GUARANTEES.unharmed, `FAILOVER on ${machine.name} could pick the follower`);
    }
  }

  private checkRequests(to: Address, bytes: Uint8Array): void {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    const isSource = this.source.servers.some(({ port }) => port === to.port);
    if (isSource || this.target.servers.some(({ port }) => port === to.port)) this.checkCommands(isSource, bytes);
    if (isSource) {
      if (text.includes(`DUMP\r\n$${LARGE_HASH.length}\r\n${LARGE_HASH}`)) this.dumps++;
    } else if (/(UNLINK|DEL|DELETE)\r\n\$\d+\r\ntheirs/.test(text))
      this.sim.violate(GUARANTEES.owned, `it deletes ${/\r\n(theirs[^\r]*)/.exec(text)?.[1]} in the target`);
  }

  /** A follower also replays the source's commands on indexes and large keys, and handles each refusal itself. */
  private checkCommands(isSource: boolean, bytes: Uint8Array): void {
    const side = isSource ? 'source' : 'target';
    const reader = new AofReader(0);
    reader.feed(bytes);
    for (let request = reader.next(); request !== null; request = reader.next()) {
      const name = request.text(0).toUpperCase();
      const names = [name, ...(request.argc > 1 ? [`${name} ${request.text(1).slice(0, 16).toUpperCase()}`] : [])];
      const isReplayed = (one: string): boolean =>
        /^(PERSIST$|FT\.)/.test(one) || REPLAYABLE.has(one.toLowerCase().replace(' ', '|'));
      const isListed = names.some((one) => LISTED[side].has(one) || (this.run.status !== null && isReplayed(one)));
      if (!isListed && !this.isMisdirected) this.sim.violate(GUARANTEES.checked, `${name} has no row for the ${side}`);
    }
  }

  /** Lines are overwritten, so that the length of the reply stays right. */
  private hideInfo(from: Address, bytes: Buffer): void {
    const isSource = this.source.servers.some(({ port }) => port === from.port);
    for (const part of (isSource ? this.setting.sourceHides : this.setting.targetHides) ?? [])
      for (const { index, 0: line } of bytes.toString('latin1').matchAll(INFO_PARTS[part]))
        bytes.fill(' ', index, index + line.length);
  }

  start(command: Command): Run {
    const { sim } = this;
    const process = new ToolProcess(this.driver, this.disk, this.random);
    process.onWrite = (to, bytes) => this.checkRequests(to, bytes);
    const { sourceHides = [], targetHides = [] } = this.setting;
    if (sourceHides.length + targetHides.length > 0) process.onLines = (from, lines) => this.hideInfo(from, lines);
    this.isMisdirected = command.to !== undefined;
    const messages: string[] = [];
    const say = (text: string): void => {
      messages.push(text);
      this.hasReportedKeptKeys ||= text.includes('They are kept');
      sim.trace.note(`copy: ${text}`);
    };
    const report = new Report({ note: say, problem: ({ key, reason }) => say(`not copied: ${key ?? ''} ${reason}`) });
    const run: Run = { process, messages, report, stop: new AbortController(), status: null, end: null };
    const exit = (end: NonNullable<Run['end']>): void => {
      run.end = end;
      say(`exits: ${end.outcome} ${end.error?.message ?? ''}`);
      if (process.ends.size > 0 && end.error === undefined)
        sim.violate(GUARANTEES.survives, 'it has left connections open');
      process.kill();
      this.onExit(run);
    };
    say(`starts: ${JSON.stringify(command)}`);
    this.execute(command, run).then(exit, (error) => {
      if (error instanceof UserError) exit({ outcome: 'failed', isSuccess: false, error });
      else sim.violate(GUARANTEES.survives, error instanceof Error ? String(error.stack) : String(error));
    });
    return (this.run = run);
  }

  private async execute(command: Command, run: Run): Promise<NonNullable<Run['end']>> {
    const { mode, acceptsLoss = false } = command;
    const { process, report } = run;
    const source = locationOf(this.source, process, command.from, command.password);
    const target = locationOf(this.target, process, command.to);
    const selection = selectionOf({ match: [], exclude: [], types: [], databases: new Map() });
    const defaults = { selection, existing: 'error', keysPerSecond: null, isDryRun: false, usesScan: false } as const;
    const job = { ...defaults, ...command.job, report };
    if (mode === 'once') {
      await copyOnce(source, target, job, '');
      return { outcome: 'copied', isSuccess: report.problems === 0 };
    }
    if (mode === 'compare') {
      const options = { selection: job.selection, ttlToleranceMs: MAX_SHIFT_MS };
      const { differences } = await withDeployment(source, (a) =>
        withDeployment(target, (b) => new Comparer(a, b, options).compare()),
      );
      return { outcome: differences.length > 0 ? 'different' : 'verified', isSuccess: differences.length === 0 };
    }
    const onStatus = (status: Status): void => {
      if (status.phase === run.status) return;
      run.status = status.phase;
      this.sim.trace.note(`copy: ${status.phase}`);
      this.onStatus(status);
    };
    const options = { store: process, description: 'simulation', signal: run.stop.signal, acceptsLoss, onStatus };
    const runner = new FollowRunner(source, target, job, { ...options, holdMs: mode === 'cutover' ? HOLD_MS : null });
    if (job.isDryRun) return runner.plan().then(() => ({ outcome: 'copied', isSuccess: true }));
    const { outcome, problems, comparison } = await runner.run();
    this.differences = comparison?.differences ?? [];
    for (const { key, kind } of this.differences) this.sim.trace.note(`copy: ${key} differs: ${kind}`);
    return {
      outcome,
      isSuccess: outcome === 'verified' || (mode === 'follow' && outcome === 'stopped' && problems === 0),
    };
  }

  /** Names a key in which the target differs from the source, or returns null. Other writers' keys do not count. */
  describeDifference(allowsExtraKeys = false): string | null {
    const [source, target] = [this.source.contents(), this.target.contents()];
    const allowed: [Allowance, key: string][] = [];
    for (const key of new Set([...source.keys(), ...target.keys()])) {
      const [expected, found] = [source.get(key), target.get(key)];
      const isTheirs = expected === undefined && (key.startsWith(THEIRS) || key === 'library theirs');
      // The clocks of the machines differ, so a key with a short TTL may be gone on one side only.
      const isExpiring = key.endsWith('brief') && (expected === undefined || found === undefined);
      if (expected === found || isTheirs || isExpiring) continue;
      if (expected === undefined && allowsExtraKeys) allowed.push(['kept-keys', key]);
      else if (this.isOnlyShifted(key, expected, found)) allowed.push(['shifted-expiry', key]);
      else return `${key} is "${expected?.slice(-200)}" at the source and "${found?.slice(-200)}" in the target`;
    }
    for (const [allowance, key] of allowed) this.sim.allowances.use(allowance, key);
    return null;
  }

  /** MIGRATE sends a relative TTL, so it shifts the expiry time of a key that the copy has written correctly. */
  private isOnlyShifted(key: string, expected = '', found = ''): boolean {
    const [a, b] = [expected, found].map((text) => /^(.*) until (\d+)$/s.exec(text));
    if (!a || !b || !this.migratedSlots.has(slotOf(Buffer.from(key)))) return false;
    return a[1] === b[1] && Math.abs(Number(a[2]) - Number(b[2])) <= MAX_SHIFT_MS;
  }

  /** True if the run has ended with a failure that a new attempt may not meet. */
  get wasInterrupted(): boolean {
    return this.run.end?.error instanceof Interrupted;
  }
}

function locationOf(side: Side, host: ToolProcess, address?: Address, password = 'secret'): Location {
  const credentials = { user: USER, password, tls: null };
  const [sentinel] = address === undefined ? side.sentinels : [];
  const group = { group: GROUP, credentials: { user: null, password: null, tls: null } };
  const first = address ?? addressOf(sentinel ?? (side.servers[0] as Side['servers'][number]));
  return { addresses: [first], credentials, sentinel: sentinel === undefined ? null : group, host };
}
