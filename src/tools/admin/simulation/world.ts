/** The cluster, the writers and the tool of one simulated run, and the checks of the promise in docs/CLI.md. */
import type { ProfileName } from '../../../base/profiles.js';
import type { Node } from '../../../node/node.js';
import { AofReader } from '../../../persistence/aof/aof-reader.js';
import { stateOf } from '../../../sim/durable/observer.js';
import { readDirectly } from '../../../sim/invariants/read-directly.js';
import { Random } from '../../../sim/random.js';
import { Disk } from '../../../sim/simulation/disk.js';
import { addMachines, agree, formCluster } from '../../../sim/simulation/formation.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import { addressOf, ask } from '../../copy/simulation/side.js';
import { Driver, ToolProcess } from '../../copy/simulation/tool-process.js';
import type { Endpoint } from '../../net/access.js';
import { UserError } from '../../user-error.js';
import type { Operator } from '../changes.js';
import { withSurvey } from '../survey.js';
import { type Key, Writers } from './writers.js';

export const PROMISES = {
  checked: 'C1: an operation names the node that it needs, changes nothing then, and never hangs',
  verified: 'C2: success is verified',
  repaired: 'C3: running it again is the whole repair',
  kept: 'C4: the only copy of a key is never deleted',
  served: 'C5: clients get only redirections, and no node stays paused',
} as const;

export interface Setting {
  readonly profile: ProfileName;
  readonly replicasEach: number;
  readonly databases: number;
  readonly isDurable: boolean;
  /** The ACL rules of the tool's user. */
  readonly rules: string;
}

/** One run of the tool. `end` is null while it runs, and stays so if it is killed. */
export interface ToolRun {
  readonly process: ToolProcess;
  /** Its requests so far, each as the name of its first command. */
  readonly steps: string[];
  hasChanged: boolean;
  isKilled: boolean;
  end: { readonly error: UserError | null } | null;
}

export const NODE_TIMEOUT_MS = 2000;
const FIRST_PORT = 7000;
const SETTLE_MS = 60_000;
const LIBRARY = "#!lua name=app\nredis.register_function('one', function() return 1 end)";
const CHANGES =
  /^(MIGRATE|the claim|FUNCTION|CLUSTER (SETSLOT|MEET|FORGET|RESET|REPLICATE|FAILOVER|MIGRATESLOTS|MIGRATION I))/;

export class World {
  readonly driver: Driver;
  readonly random: Random;
  readonly writers: Writers;
  /** The machines that belong to the cluster, or are about to. */
  readonly members: Machine[];
  /** The tokens that an automatic failover may have lost. */
  private readonly unreplicated = new Set<string>();
  private readonly conf: readonly string[];
  /** Called for each request of the tool, with the node that gets it. */
  onStep: (run: ToolRun, to: Machine) => void = () => {};

  constructor(
    readonly sim: Simulation,
    readonly setting: Setting,
  ) {
    sim.trace.note(JSON.stringify(setting));
    sim.runsScripts = false;
    this.driver = new Driver(sim);
    this.random = new Random(sim.seed, 31);
    this.conf = [
      ...[`compat ${setting.profile}`, `cluster-node-timeout ${NODE_TIMEOUT_MS}`, 'repl-diskless-sync-delay 0'],
      ...['appendonly yes', 'appendfsync always', 'repl-ping-replica-period 1', 'repl-timeout 10'],
      // A replica that moves by itself would make the roles of the script unpredictable.
      'cluster-migration-barrier 9',
      `user tool on >secret ~* &* +@all ${setting.rules}`,
      ...(setting.databases > 1 ? [`cluster-databases ${setting.databases}`] : []),
      ...(setting.isDurable ? ['durability quorum'] : []),
    ];
    const shape = { primaries: 3, replicasEach: setting.replicasEach, firstPort: FIRST_PORT, conf: this.conf };
    this.members = addMachines(sim, shape);
    if (!formCluster(sim, this.members, shape)) throw new Error('the simulated cluster does not form');
    sim.passUntil(() => this.isStable, SETTLE_MS);
    for (const primary of this.primaries) primary.submit(['FUNCTION', 'LOAD', LIBRARY]);
    this.writers = new Writers(sim, new Random(sim.seed, 32), setting.databases);
  }

  startMachine(): Machine {
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machineCount, this.conf);
    machine.boot();
    return machine;
  }

  get primaries(): Machine[] {
    return this.members.filter(({ node }) => node?.isReplica === false);
  }

  clusterOf({ node }: Machine): NonNullable<Node['membership']>['cluster'] | undefined {
    return node?.membership?.cluster;
  }

  slotsOf(machine: Machine): number[] {
    const cluster = this.clusterOf(machine);
    const ranges = cluster?.role === 'primary' ? cluster.slots.rangesOf(cluster.myId) : [];
    return ranges.flatMap(({ from, to }) => Array.from({ length: to - from + 1 }, (_, i) => from + i));
  }

  replicasOf(primary: Machine): Machine[] {
    const id = this.clusterOf(primary)?.myId;
    return this.members.filter((one) => one !== primary && this.clusterOf(one)?.shardPrimaryId === id);
  }

  primaryOf(machine: Machine): Machine {
    return this.sim.machineOf(this.clusterOf(machine)?.shardPrimaryId ?? '') ?? machine;
  }

  /** True if all members run, agree on their roles, and replicate. */
  get isStable(): boolean {
    const isReady = (one: Machine): boolean =>
      String(ask(one, ['PING'])) === 'PONG' && (!one.node?.isReplica || one.node.replication.isConnected);
    const isInSync = (one: Machine): boolean =>
      this.slotsOf(one).length === 0 ||
      (stateOf(one)?.isServing === true && stateOf(one)?.inSyncReplicas === this.replicasOf(one).length);
    return (
      this.members.every(isReady) && agree(this.members) && (!this.setting.isDurable || this.primaries.every(isInSync))
    );
  }

  async settle(): Promise<void> {
    if (!(await this.driver.passUntil(() => this.isStable, SETTLE_MS, 100)))
      this.sim.violate(PROMISES.verified, 'the nodes do not agree after the operation');
  }

  // ── the tool ──────────────────────────────────────────────────────────────

  /** Runs the tool until it exits or is killed. */
  async run(
    work: (operator: Operator, endpointOf: (machine: Machine) => Endpoint, run: ToolRun) => Promise<unknown>,
  ): Promise<ToolRun> {
    const { sim, writers } = this;
    const process = new ToolProcess(this.driver, new Disk(this.random), this.random);
    const run: ToolRun = { process, steps: [], hasChanged: false, isKilled: false, end: null };
    process.onWrite = ({ port }, bytes) => {
      const name = nameOf(bytes);
      run.steps.push(name);
      if (CHANGES.test(name)) [run.hasChanged, writers.busyUntil] = [true, sim.clock.now + 100];
      if (!/^(INFO|AUTH|CLUSTER (NODES|INFO|MYID))/.test(name)) sim.trace.note(`tool → ${port}: ${name}`);
      this.onStep(run, sim.machine(String(port)));
    };
    const key = { user: 'tool', password: 'secret', tls: null };
    const endpointOf = (machine: Machine): Endpoint => ({ address: addressOf(machine), key, host: process });
    const entry = endpointOf(this.members.find(({ isRunning, isPaused }) => isRunning && !isPaused) as Machine);
    const say = (text: string): void => sim.trace.note(`tool: ${text}`);
    const operator = { progress: { step: say, note: say }, advice: 'Run it again' };
    const exit = (error: UserError | null): void => {
      say(error?.message ?? 'done');
      run.end = { error };
      process.kill();
    };
    work({ ...operator, withSurvey: (use) => withSurvey(entry, use) }, endpointOf, run).then(
      () => exit(null),
      (error) => (error instanceof UserError ? exit(error) : sim.violate(PROMISES.checked, String(error.stack))),
    );
    if (!(await this.driver.passUntil(() => run.end !== null || run.isKilled, 5 * SETTLE_MS, 20)))
      sim.violate(PROMISES.checked, `the tool does not exit after ${run.steps.at(-1)}`);
    return run;
  }

  // ── the keys ──────────────────────────────────────────────────────────────

  valueOn({ node }: Machine, key: Key): string | null {
    return node && readDirectly(node, key.name, key.database);
  }

  tokensOn(machine: Machine): Set<string> {
    return new Set(this.writers.keys.flatMap((key) => this.valueOn(machine, key)?.match(/\d+,/g) ?? []));
  }

  /** Call when a primary stops. If a replica replaces it, the writes that this replica lacks by then may be lost. */
  excuseUnreplicated(primary: Machine): void {
    if (this.setting.isDurable) return;
    const [tokens, replicas] = [this.tokensOn(primary), this.replicasOf(primary)];
    const isPromoted = (one: Machine): boolean => one.node?.isReplica === false;
    const watch = (): void => {
      const promoted = replicas.find(isPromoted);
      if (promoted === undefined) return void (this.isStable || this.sim.clock.after(50, watch));
      const kept = this.tokensOn(promoted);
      for (const token of tokens) if (!kept.has(token)) this.unreplicated.add(token);
    };
    this.sim.clock.after(50, watch);
  }

  /** Checks that each acknowledged write is on the owner of its slot, that no slot is open, and that functions run. */
  check(): void {
    const { sim, primaries } = this;
    const owners = new Map(primaries.flatMap((one) => this.slotsOf(one).map((slot) => [slot, one] as const)));
    for (const key of this.writers.keys) {
      const owner = owners.get(key.slot);
      const stray = primaries.find((one) => one !== owner && this.valueOn(one, key) !== null);
      if (stray)
        return sim.violate(PROMISES.verified, `${key.name} is on ${stray.name}, but ${owner?.name} owns its slot`);
      const kept = new Set((owner && this.valueOn(owner, key))?.match(/\d+,/g));
      const isExcused = (token: string): boolean =>
        this.unreplicated.has(token) && sim.allowances.use('lost-in-failover', token);
      const lost = key.acknowledged.find((token) => !kept.has(token) && !isExcused(token));
      if (lost !== undefined)
        return sim.violate(PROMISES.kept, `${key.name} on ${owner?.name} lacks the write ${lost}`);
    }
    for (const primary of primaries) {
      if (this.clusterOf(primary)?.moves.isEmpty === false)
        sim.violate(PROMISES.verified, `a slot is open on ${primary.name}`);
      if (!String(ask(primary, ['FUNCTION', 'LIST'])).includes('app') && !this.setting.isDurable)
        sim.violate(PROMISES.verified, `${primary.name} lacks the function library`);
    }
  }

  /** Does what the user must do about keys that have two different copies: merges them. Returns false if none has. */
  mergeCopies(message: string): boolean {
    const named = this.writers.keys.filter(({ name }) => message.includes(`"${name}"`));
    for (const key of named) {
      const [first, ...others] = this.primaries.filter((one) => this.valueOn(one, key) !== null);
      const before = [['SELECT', String(key.database)], ['ASKING']];
      for (const other of others) {
        // After another failover, a node refuses this until the next run has opened the slot again.
        const reply = first?.submit(...before, ['APPEND', key.name, this.valueOn(other, key) ?? '']);
        if (!String(reply).startsWith('-')) other.submit(...before, ['DEL', key.name]);
      }
    }
    return named.length > 0;
  }
}

function nameOf(bytes: Uint8Array): string {
  const reader = new AofReader(0);
  reader.feed(bytes);
  const request = reader.next();
  const words = Array.from({ length: Math.min(request?.argc ?? 0, 4) }, (_, i) => request?.text(i).slice(0, 20));
  const [command, subcommand, action, state] = words;
  if (subcommand === 'MIGRATION') return `CLUSTER MIGRATION ${action}`;
  if (command === 'MULTI' && reader.next()?.text(0) !== 'EXEC') return 'the claim';
  if (subcommand === 'SETSLOT') return `CLUSTER SETSLOT ${state}`;
  return ['CLUSTER', 'CLIENT', 'FUNCTION'].includes(command ?? '') ? `${command} ${subcommand}` : String(command);
}
