/**
 * `sextet copy --follow` as a workload of the cluster simulation, so that it meets all of that simulation's faults and
 * features. The target is one server without faults, which must end up with the data of the cluster.
 */
import { type Outcome, Requester } from '../../sim/clients/requester.js';
import type { ClusterUnderTest, Workload } from '../../sim/cluster/workload.js';
import { Random } from '../../sim/random.js';
import { ServerMachine } from '../../sim/sentinel/machines.js';
import { Disk } from '../../sim/simulation/disk.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import type { Location } from '../../client/deployment.js';
import { UserError } from '../../system/user-error.js';
import { FollowRunner } from '../follow.js';
import { Report, selectionOf } from '../job.js';
import { slotOf } from '../key-reader.js';
import { addressOf } from './side.js';
import { Driver, TOOL, ToolProcess } from './tool-process.js';
import { GUARANTEES } from './world.js';

const TARGET_PORT = 8000;
const RESTART_MS = 1000;
/** Long enough for a silent connection to time out and for the audits to run. */
const SETTLE_MS = 100_000;
const COMPARE_EVERY_MS = 1000;
/** The machines' clocks start within this distance of the simulation's. */
const CLOCK_ERROR_MS = 100;

export class ClusterFollower implements Workload {
  readonly conf = ['enable-debug-command yes'];
  readonly hosts = [TOOL];
  readonly counts = { followed: 0 };
  private readonly sim: Simulation;
  private readonly random: Random;
  private readonly driver: Driver;
  private readonly disk: Disk;
  private readonly inspector: Requester;
  private target: Machine | null = null;
  private process: ToolProcess | null = null;
  private status = 'starting';
  private hasKeptKeys = false;

  constructor(private readonly cluster: ClusterUnderTest) {
    const sim = (this.sim = cluster.run.sim);
    this.random = new Random(sim.seed, 24);
    this.driver = new Driver(sim);
    this.disk = new Disk(this.random.fork());
    this.inspector = new Requester(sim, 'inspector', '10.9.0.3');
    cluster.run.pass = (ms) => this.driver.pass(ms);
  }

  prepare(): void {
    const inherited = this.cluster.conf.filter((line) => /^(compat|loadmodule|enable-debug|hash-max)/.test(line));
    this.target = new ServerMachine(this.sim, TARGET_PORT, ['protected-mode no', 'save ""', ...inherited]);
    this.sim.setAside(this.target);
    this.target.boot();
  }

  start(acceptsLoss = false): void {
    const { sim } = this;
    const process = (this.process = new ToolProcess(this.driver, this.disk, this.random));
    const say = (text: string): void => {
      this.hasKeptKeys ||= text.includes('They are kept');
      sim.trace.note(`copy: ${text}`);
    };
    const locationOf = (machines: readonly Machine[]): Location => ({
      addresses: machines.map(addressOf),
      credentials: { user: null, password: null, tls: null },
      sentinel: null,
      host: process,
    });
    const job = {
      selection: selectionOf({ match: [], exclude: [], types: [], databases: new Map() }),
      report: new Report({ note: say, problem: ({ key, reason }) => say(`not copied: ${key ?? ''} ${reason}`) }),
      ...({ existing: 'replace', keysPerSecond: null, isDryRun: false, usesScan: false } as const),
    };
    const runner = new FollowRunner(locationOf(this.random.shuffle(sim.machines)), locationOf([this.target!]), job, {
      store: process,
      description: 'simulation',
      signal: new AbortController().signal,
      acceptsLoss,
      holdMs: null,
      onStatus: ({ phase }) => (this.status = phase),
    });
    // Its user starts the follower again whenever it has ended with a reason.
    const restart = (reason: string): void => {
      say((this.status = `exits: ${reason}`));
      process.kill();
      sim.clock.after(RESTART_MS, () => {
        if (this.process !== process) return;
        this.start(reason.includes('restarted without its data'));
        this.driver.hasToolRun = true;
      });
    };
    runner.run().then(
      ({ outcome }) => restart(outcome),
      (error) => (error instanceof UserError ? restart(error.message) : sim.violate(GUARANTEES.survives, error.stack)),
    );
  }

  async check(): Promise<void> {
    const { sim, driver } = this;
    let difference: string | null = 'nothing was compared';
    for (const endAt = sim.clock.now + SETTLE_MS; difference !== null && sim.clock.now < endAt; ) {
      await driver.pass(COMPARE_EVERY_MS);
      if (sim.violation !== null) return;
      difference = await this.describeDifference();
    }
    if (difference !== null) sim.violate(GUARANTEES.arrives, `the follower is ${this.status}, and ${difference}`);
    this.process?.kill();
    this.process = null;
  }

  private async describeDifference(): Promise<string | null> {
    const { sim } = this;
    const source = await this.digestsOn(sim.running.filter(({ node }) => !node?.isReplica));
    const target = await this.digestsOn([this.target!]);
    if (source === null || target === null) return 'a server does not answer';
    const hasWrongClock = sim.machines.some(({ wallErrorMs }) => Math.abs(wallErrorMs) > CLOCK_ERROR_MS);
    const allowed: [allowance: 'kept-keys' | 'wrong-clock', key: string][] = [];
    for (const key of new Set([...source.keys(), ...target.keys()])) {
      if (source.get(key) === target.get(key)) continue;
      if (this.hasKeptKeys && !source.has(key)) allowed.push(['kept-keys', key]);
      else if (hasWrongClock && (await this.mayExpire(key))) allowed.push(['wrong-clock', key]);
      else return `${key} ${source.has(key) ? (target.has(key) ? 'differs' : 'is missing') : 'remains'} in the target`;
    }
    for (const [allowance, key] of allowed) sim.allowances.use(allowance, key);
    this.counts.followed = source.size;
    return null;
  }

  /** The target applies the source's absolute expiry times by its own clock. Any hash may have fields with a TTL. */
  private async mayExpire(key: string): Promise<boolean> {
    for (const machine of this.sim.running.filter(({ node }) => !node?.isReplica)) {
      if (Number(await this.ask(machine, 'PTTL', key)) >= 0) return true;
      if (String(await this.ask(machine, 'TYPE', key)) === 'hash') return true;
    }
    return false;
  }

  private async digestsOn(machines: readonly Machine[]): Promise<Map<string, string> | null> {
    const digests = new Map<string, string>();
    for (const machine of machines) {
      const keys = await this.ask(machine, 'KEYS', '*');
      if (!Array.isArray(keys)) return null;
      const values = await this.ask(machine, 'DEBUG', 'DIGEST-VALUE', ...keys.map(String));
      if (!Array.isArray(values)) return null;
      // A promoted replica can keep keys of a slot that has migrated. No client can reach those.
      const slots = machine.node?.clusterApi?.slots;
      for (const [i, key] of keys.entries())
        if (slots?.isMine(slotOf(key as Buffer)) !== false) digests.set(String(key), String(values[i]));
    }
    return digests;
  }

  private async ask(machine: Machine, ...args: string[]): Promise<Outcome> {
    const outcomes: Outcome[] = [];
    this.inspector.send(machine, [args], (outcome) => outcomes.push(outcome));
    await this.driver.passUntil(() => outcomes.length > 0, SETTLE_MS, 5);
    return outcomes[0];
  }
}
