/**
 * The safety properties of Sentinel, checked at every step of every sentinel and across restarts.
 *
 * - S1: A sentinel votes once per epoch, also across restarts, and an epoch has at most one leader.
 * - S2: A vote is on disk before it leaves the sentinel.
 * - S3: An elected leader has the votes of a majority, so a minority never fails over.
 * - S4: A config epoch never decreases, and names one primary unless a manual failover used it.
 * - S5: After the faults, all sentinels name one primary and all other servers replicate from it.
 * - S6: A manual failover then loses no write of a client that stays on the old primary.
 *
 * run.ts checks S5 and S6.
 */
import { needsElection } from '../../sentinel/failover/failover.js';
import { currentAddress, type Failover, type Primary } from '../../sentinel/model.js';
import type { State } from '../../sentinel/state.js';
import type { Effect, Event } from '../../sentinel/step.js';
import type { Simulation } from '../simulation/simulation.js';
import { CONFIG_FILE, type SentinelMachine } from './machines.js';

export class SentinelInvariants {
  elections = 0;
  promotions = 0;
  /** For each primary and epoch, the candidate for which each machine has voted. */
  private readonly votes = new Map<string, Map<SentinelMachine, string>>();
  private readonly leaders = new Map<string, SentinelMachine>();
  /** The port of the primary in each config epoch. */
  private readonly configs = new Map<string, number>();
  /** The epochs of manual failovers. These need no election, so another failover may use the same epoch. */
  private readonly manualEpochs = new Set<string>();
  private readonly lastConfigs = new WeakMap<Primary, { configEpoch: bigint; port: number }>();
  /** The failovers that were waiting for their election after the previous step. */
  private readonly candidacies = new WeakMap<Primary, Failover>();

  constructor(
    private readonly sim: Simulation,
    private readonly sentinelCount: number,
  ) {}

  check(machine: SentinelMachine, _event: Event, effects: readonly Effect[]): void {
    const state = machine.server?.core.state;
    if (state === undefined) return;
    for (const primary of state.primaries.values()) {
      const { failover } = primary;
      if (failover !== null && !needsElection(failover)) this.manualEpochs.add(`${primary.name} ${failover.epoch}`);
      this.checkConfig(machine, primary);
    }
    for (const effect of effects) this.checkEffect(machine, state, effect);
    for (const primary of state.primaries.values())
      if (primary.failover?.state === 'wait_start') this.candidacies.set(primary, primary.failover);
      else this.candidacies.delete(primary);
  }

  private checkEffect(machine: SentinelMachine, state: State, effect: Effect): void {
    if (effect.kind === 'Publish' && effect.channel === '+promoted-slave') this.promotions++;
    if (effect.kind === 'Publish' && effect.channel === '+elected-leader') {
      const primary = state.primaries.get(effect.message.split(' ')[1] ?? '');
      if (primary !== undefined) this.checkLeader(machine, state, primary);
    }
    // A vote leaves a sentinel in its reply to a candidate. A candidate's request implies its vote for itself.
    let ballot: readonly unknown[] = [];
    if (effect.kind === 'Reply' && Array.isArray(effect.value)) ballot = effect.value.slice(1);
    if (effect.kind === 'Send' && effect.args[1] === 'is-master-down-by-addr')
      ballot = [effect.args[5], BigInt(effect.args[4] ?? 0)];
    const [candidate, epoch] = ballot;
    if (typeof candidate !== 'string' || typeof epoch !== 'bigint' || candidate === '*') return;
    const voted = [...state.primaries.values()].filter(({ vote }) => vote.epoch === epoch && vote.leader === candidate);
    // The vote may have been replaced later in the same step, which only leaves its primary known if there is just one.
    if (voted.length === 0 && state.primaries.size === 1) voted.push(...state.primaries.values());
    for (const primary of voted)
      if (primary.vote.isSaved || voted.length === 1) this.checkVote(machine, primary, candidate, epoch);
  }

  private checkVote(machine: SentinelMachine, { name }: Primary, candidate: string, epoch: bigint): void {
    const lines = Buffer.from(machine.disk.durable(CONFIG_FILE) ?? [])
      .toString('latin1')
      .split('\n');
    const saved = lines.find((line) => line.startsWith(`sentinel leader-epoch ${name} `))?.split(' ')[3] ?? '0';
    if (BigInt(saved) < epoch)
      this.sim.violate('S2: a vote is on disk', `${machine.name} voted in epoch ${epoch}, but its disk has ${saved}`);
    const votes = this.votes.get(`${name} ${epoch}`) ?? new Map<SentinelMachine, string>();
    if ((votes.get(machine) ?? candidate) !== candidate)
      this.sim.violate('S1: one leader per epoch', `${machine.name} voted twice in epoch ${epoch}`);
    this.votes.set(`${name} ${epoch}`, votes.set(machine, candidate));
  }

  private checkLeader(machine: SentinelMachine, { myId }: State, primary: Primary): void {
    // The failover may have been aborted in the same step. Only if it also began there, its epoch is that of the last
    // vote: in TILT mode, a sentinel votes for others while its own failover waits.
    const failover = primary.failover ?? this.candidacies.get(primary);
    const key = `${primary.name} ${failover?.epoch ?? primary.vote.epoch}`;
    if (failover === undefined ? this.manualEpochs.has(key) : !needsElection(failover)) return;
    this.elections++;
    const other = this.leaders.get(key);
    if (other !== undefined)
      this.sim.violate('S1: one leader per epoch', `${other.name} and ${machine.name} won ${key}`);
    this.leaders.set(key, machine);
    const voters = [...(this.votes.get(key) ?? [])].filter(([voter, id]) => id === myId && voter !== machine);
    if ((voters.length + 1) * 2 <= this.sentinelCount)
      this.sim.violate('S3: a minority never fails over', `${machine.name} won ${key} with ${voters.length + 1} votes`);
  }

  private checkConfig(machine: SentinelMachine, primary: Primary): void {
    const { configEpoch, name } = primary;
    const { port } = currentAddress(primary);
    const before = this.lastConfigs.get(primary);
    if (before?.configEpoch === configEpoch && before.port === port) return;
    if (configEpoch < (before?.configEpoch ?? 0n))
      this.sim.violate('S4: one primary per config epoch', `${machine.name} went back to epoch ${configEpoch}`);
    this.lastConfigs.set(primary, { configEpoch, port });
    const key = `${name} ${configEpoch}`;
    const known = this.configs.get(key) ?? port;
    if (known !== port && !(this.manualEpochs.has(key) && this.sim.allowances.use('manual-epoch', key)))
      this.sim.violate('S4: one primary per config epoch', `${key} means both ${known} and ${port}`);
    this.configs.set(key, known);
  }
}
