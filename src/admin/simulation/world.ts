/**
 * The cluster, writers and tool of one simulated run, and the checks of the promise in docs/cluster/CHANGING.md.
 */
import type { ProfileName } from '../../base/profiles.js';
import { field, parseInfo } from '../../parsers/info.js';
import type { Node } from '../../node/node.js';
import { AofReader } from '../../persistence/aof/aof-reader.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { stateOf } from '../../sim/durable/observer.js';
import { readDirectly } from '../../sim/invariants/read-directly.js';
import { Random } from '../../sim/random.js';
import { ServerMachine } from '../../sim/sentinel/machines.js';
import { Disk } from '../../sim/simulation/disk.js';
import { addMachines, agree, formCluster } from '../../sim/simulation/formation.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import type { KeySaver } from '../../copy/saved-keys.js';
import { addressOf, ask } from '../../copy/simulation/side.js';
import { Driver, ToolProcess } from '../../copy/simulation/tool-process.js';
import type { Endpoint } from '../../client/access.js';
import { formatRanges, rangesOf } from '../../slots/role-plan.js';
import { UserError } from '../../system/user-error.js';
import type { Operator } from '../changes.js';
import { withSurvey } from '../survey.js';
import { type Key, Writers } from './writers.js';

export const PROMISES = {
  checked: 'C1: an operation names the node that it needs, changes nothing then, and never hangs',
  verified: 'C2: success is verified',
  repaired: 'C3: running it again is the whole repair',
  kept: 'C4: the only copy of a key is never deleted',
  served: 'C5: clients get only redirections, and no node stays paused',
  alone: 'C6: a second command waits for the first',
  refused: 'C7: a refusal changes nothing, and names its cause',
} as const;

export interface Setting {
  readonly profile: ProfileName;
  readonly replicasEach: number;
  readonly databases: number;
  readonly isDurable: boolean;
  /** The ACL rules of the tool's user. */
  readonly rules: string;
}

type Work = (operator: Operator, endpointOf: (machine: Machine) => Endpoint, run: ToolRun) => Promise<unknown>;

export interface Operation {
  readonly name: string;
  /** The primaries on its two sides, which faults prefer. */
  readonly sides: readonly Machine[];
  /** The primaries between which it moves slots. */
  readonly move?: () => { readonly sources: readonly Machine[]; readonly targets: readonly Machine[] };
  readonly work: Work;
  /** True once the cluster shows the result. */
  isDone(): boolean;
  cleanUp?(): void;
  /** Draws what a second operator does meanwhile, which must not undo the result. Null means the same operation. */
  rival(random: Random): Operation | null;
}

/** One run of the tool. `end` is null while it runs, and stays so if it is killed. */
export interface ToolRun {
  readonly process: ToolProcess;
  /** Its requests so far, each as the name of its first command. */
  readonly steps: string[];
  hasChanged: boolean;
  /** The role, slots and peers of each member before the run. */
  before: ReadonlyMap<Machine, string>;
  isKilled: boolean;
  end: { readonly error: UserError | null } | null;
}

export const NODE_TIMEOUT_MS = 2000;
const FIRST_PORT = 7000;
const HOT_SLOTS = 30;
const SETTLE_MS = 60_000;
export const LIBRARY = {
  name: 'billing',
  code: "#!lua name=billing\nredis.register_function('one', function() return 1 end)",
};
export const APP_USER = { name: 'shop', rules: ['on', '>current', '~*', '+@all'] };
/** A machine that changes its address moves to this subnet. The address keeps its length. */
const NEW_SUBNET = '10.7.';
const OLD_SUBNET = '10.0.';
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
  /** The tokens that a primary and all its replicas had before an operation. No single fault excuses their loss. */
  private readonly replicated = new Set<string>();
  /** The servers that have taken over the former addresses of members. */
  private readonly strangers: Machine[] = [];
  /** Each machine reads this array when it boots. */
  private readonly conf: string[];
  readonly toolRules: readonly string[];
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
    this.toolRules = ['+@all', ...setting.rules.split(' ').filter((rule) => rule !== '')];
    this.conf = [
      ...[`compat ${setting.profile}`, `cluster-node-timeout ${NODE_TIMEOUT_MS}`, 'repl-diskless-sync-delay 0'],
      ...['appendonly yes', 'appendfsync always', 'repl-ping-replica-period 1', 'repl-timeout 10'],
      // A replica that moves by itself would make the roles of the script unpredictable.
      'cluster-migration-barrier 9',
      `user tool on >secret ~* &* ${this.toolRules.join(' ')}`,
      `user ${APP_USER.name} ${APP_USER.rules.join(' ')}`,
      ...(setting.databases > 1 ? [`cluster-databases ${setting.databases}`] : []),
      ...(setting.isDurable ? ['durability quorum'] : []),
    ];
    const shape = { primaries: 3, replicasEach: setting.replicasEach, firstPort: FIRST_PORT, conf: this.conf };
    this.members = addMachines(sim, shape);
    if (!formCluster(sim, this.members, shape)) throw new Error('the simulated cluster does not form');
    sim.passUntil(() => this.isStable, SETTLE_MS);
    this.loadLibrary();
    this.writers = new Writers(sim, new Random(sim.seed, 32), setting.databases);
  }

  startMachine(): Machine {
    const machine = this.sim.addMachine(FIRST_PORT + this.sim.machineCount, this.conf);
    machine.boot();
    return machine;
  }

  note(kind: string, text: string): string {
    this.sim.trace.note(`${kind}: ${text}`);
    return text;
  }

  loadLibrary(): void {
    for (const primary of this.primaries) primary.submit(['FUNCTION', 'LOAD', LIBRARY.code]);
  }

  /** Restarts a node with further directives, which last until its next restart, and waits until it is back. */
  async restart(machine: Machine, directives: readonly string[] = [], whileDown = (): void => {}): Promise<void> {
    machine.kill('restarted');
    whileDown();
    this.conf.push(...directives);
    machine.boot();
    this.conf.length -= directives.length;
    await this.driver.pass(3 * NODE_TIMEOUT_MS);
  }

  /** The members that have joined, and still have their first address. */
  get movable(): Machine[] {
    return this.members.filter((one) => one.address.startsWith(OLD_SUBNET) && this.peersOf(one) > 1);
  }

  /** Restarts a node on another IP address. An unrelated server that accepts the tool's login gets the old one. */
  async changeAddress(machine: Machine): Promise<void> {
    const { address, port } = machine;
    await this.restart(machine, [], () => machine.moveTo({ address: address.replace(OLD_SUBNET, NEW_SUBNET), port }));
    const conf = ['protected-mode no', 'save ""', `compat ${this.setting.profile}`, 'user tool on >secret ~* &* +@all'];
    const stranger = new ServerMachine(this.sim, port, conf);
    stranger.moveTo({ address, port });
    this.sim.setAside(stranger);
    this.strangers.push(stranger);
    stranger.boot();
  }

  infoOf(machine: Machine, name: string): number {
    return Number(field(parseInfo(String(ask(machine, ['INFO']))), name));
  }

  private peersOf(machine: Machine): number {
    return this.clusterOf(machine)?.view.table.size ?? 0;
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
  async run(work: Work): Promise<ToolRun> {
    const run = this.start(work);
    await this.awaitExit(run);
    return run;
  }

  async awaitExit(run: ToolRun): Promise<void> {
    if (!(await this.driver.passUntil(() => run.end !== null || run.isKilled, 5 * SETTLE_MS, 20)))
      this.sim.violate(PROMISES.checked, `the tool does not exit after ${run.steps.at(-1)}`);
  }

  /** Starts the tool. With `random`, it is a second command, which is given any of the first three nodes. */
  start(work: Work, random?: Random): ToolRun {
    const { sim, writers } = this;
    const name = random ? 'second tool' : 'tool';
    const process = new ToolProcess(this.driver, new Disk(this.random), this.random);
    const run: ToolRun = { process, steps: [], hasChanged: false, before: new Map(), isKilled: false, end: null };
    this.beginOperation(run);
    let file = '';
    // The user has these keys as they were before their move.
    const saveKeys: KeySaver['saveKeys'] = async (entries) => {
      const names = new Set(entries.map(({ key }) => String(key)));
      for (const key of writers.keys)
        if (names.has(key.name)) for (const one of key.acknowledged) this.unreplicated.add(one);
      return (file = 'saved-keys');
    };
    Object.assign(process, { saveKeys });
    if (this.strangers.length > 0) process.onLines = (_, lines) => showFormerAddress(lines);
    process.onWrite = ({ port }, bytes) => {
      const step = nameOf(bytes);
      run.steps.push(step);
      if (CHANGES.test(step)) [run.hasChanged, writers.busyUntil] = [true, sim.clock.now + 100];
      if (!/^(INFO|AUTH|CLUSTER (NODES|INFO|MYID))/.test(step)) sim.trace.note(`${name} → ${port}: ${step}`);
      this.onStep(run, sim.machine(String(port)));
    };
    const key = { user: 'tool', password: 'secret', tls: null };
    const endpointOf = (machine: Machine): Endpoint => ({ address: addressOf(machine), key, host: process });
    const candidates = [...(random?.shuffle(this.members.slice(0, 3)) ?? []), ...this.members];
    const entry = endpointOf(candidates.find(({ isRunning, isPaused }) => isRunning && !isPaused) as Machine);
    const say = (text: string): void => sim.trace.note(`${name}: ${text}`);
    const operator = { progress: { step: say, note: say }, advice: 'Run it again' };
    const exit = (error: UserError | null): void => {
      say(error?.message ?? 'done');
      if (!(error?.message ?? '').includes(file)) sim.violate(PROMISES.kept, 'no error names the file with saved keys');
      run.end = { error };
      process.kill();
    };
    work({ ...operator, withSurvey: (use) => withSurvey(entry, use) }, endpointOf, run).then(
      () => exit(null),
      (error) => (error instanceof UserError ? exit(error) : sim.violate(PROMISES.checked, String(error.stack))),
    );
    return run;
  }

  beginOperation(run: ToolRun): void {
    run.hasChanged = false;
    run.before = new Map(this.members.map((one) => [one, this.describe(one)]));
  }

  /** Describes the first member that differs from its state before the run, or returns null. */
  changesSince({ before }: ToolRun): string | null {
    const [machine, was] = [...before].find(([one, state]) => state !== this.describe(one)) ?? [];
    return machine ? `${machine.name} was ${was} and is ${this.describe(machine)}` : null;
  }

  private describe(machine: Machine): string {
    const cluster = this.clusterOf(machine);
    if (cluster === undefined) return 'down';
    const slots = `${formatRanges(rangesOf(this.slotsOf(machine)))}${cluster.moves.isEmpty ? '' : ', some open'}`;
    const place = cluster.role === 'primary' ? `a primary of [${slots}]` : `a replica of ${cluster.shardPrimaryId}`;
    return `${place} among ${this.peersOf(machine)} nodes`;
  }

  // ── the keys ──────────────────────────────────────────────────────────────

  /** Puts keys into the last slots of the primaries, which move first, and directs the writers there. */
  heat(primaries: readonly Machine[]): void {
    const { writers, random } = this;
    const lastOf = (one: Machine): number[] => this.slotsOf(one).slice(-4 * HOT_SLOTS);
    const owners = new Map(primaries.flatMap((one) => lastOf(one).map((slot) => [slot, one] as const)));
    if (owners.size === 0) return;
    const slots = (writers.hotSlots = random.shuffle([...owners.keys()]).slice(0, HOT_SLOTS));
    for (let i = 0; i < 60; i++) {
      const slot = random.pick(slots);
      this.addKey(owners.get(slot) as Machine, slot);
    }
    // One slot needs more than one MIGRATE. A durable primary would not reply at once.
    for (let i = 0; i < 160 && !this.setting.isDurable; i++) {
      const key = writers.newModelKey(i < 120 ? slots.at(-1) : undefined);
      const owner = owners.get(key.slot) as Machine;
      const [args, judge] = writers.model.begin(key, key.commands[0] ?? 'INCR', writers.nextToken());
      judge(ask(owner, ['SELECT', String(key.database)], args), owner);
    }
  }

  /** Writes a new key directly on the owner of its slot. */
  addKey(owner: Machine, slot: number, bytes = 0): void {
    const [key, token] = [this.writers.newKey(slot), this.writers.nextToken()];
    const reply = ask(owner, ['SELECT', String(key.database)], ['APPEND', key.name, token.padEnd(bytes, 'x')]);
    if (typeof reply === 'number') key.acknowledged.push(token);
  }

  valueOn({ node }: Machine, key: Key): string | null {
    return node && key.database < node.engine.databaseCount ? readDirectly(node, key.name, key.database) : null;
  }

  tokensOn(machine: Machine): Set<string> {
    return new Set(this.writers.keys.flatMap((key) => this.valueOn(machine, key)?.match(/\d+,/g) ?? []));
  }

  recordReplicated(): void {
    for (const primary of this.primaries) {
      const [first, ...others] = this.replicasOf(primary).map((replica) => this.tokensOn(replica));
      for (const token of first ?? []) if (others.every((tokens) => tokens.has(token))) this.replicated.add(token);
    }
  }

  /**
   * Call when a primary stops. If a replica replaces it, the writes that this replica lacks by then may be lost, unless
   * they were replicated before the operation.
   */
  excuseUnreplicated(primary: Machine): void {
    if (this.setting.isDurable) return;
    const [tokens, replicas] = [this.tokensOn(primary), this.replicasOf(primary)];
    for (const replica of replicas) this.writers.model.excuseUnreplicated(primary, replica);
    const isPromoted = (one: Machine): boolean => one.node?.isReplica === false;
    const watch = (): void => {
      const promoted = replicas.find(isPromoted);
      if (promoted === undefined) return void (this.isStable || this.sim.clock.after(50, watch));
      const kept = this.tokensOn(promoted);
      for (const token of tokens) if (!kept.has(token) && !this.replicated.has(token)) this.unreplicated.add(token);
    };
    this.sim.clock.after(50, watch);
  }

  check(): void {
    this.checkOutside();
    this.checkKeys();
    this.checkDefinitions();
    for (const member of this.members)
      if (this.clusterOf(member)?.moves.isEmpty === false)
        this.sim.violate(PROMISES.verified, `a slot is open on ${member.name}`);
  }

  /** Checks that no key has left the cluster, by eviction or to an unrelated server. */
  checkOutside(): void {
    for (const stranger of this.strangers) {
      const count = this.writers.keys.filter((key) => this.valueOn(stranger, key) !== null).length;
      if (count > 0) this.sim.violate(PROMISES.kept, `the unrelated server at ${stranger.address} has ${count} keys`);
    }
    for (const member of this.members) {
      const count = this.infoOf(member, 'evicted_keys');
      if (count > 0) this.sim.violate(PROMISES.kept, `${member.name} has evicted ${count} keys`);
    }
  }

  /** Checks that the application can log in to each member, and finds its functions on each primary. */
  checkDefinitions(): void {
    for (const member of this.members) {
      if (ask(member, ['AUTH', APP_USER.name, 'current']) instanceof ReplyError)
        this.sim.violate(PROMISES.verified, `${member.name} refuses the application's login`);
      if (member.node?.isReplica || this.setting.isDurable) continue;
      if (!String(ask(member, ['FUNCTION', 'LIST', 'WITHCODE'])).includes(LIBRARY.code))
        this.sim.violate(PROMISES.verified, `${member.name} lacks the current function library`);
    }
  }

  /** Checks that each acknowledged write is on some primary. Unlike `checkKeys`, it also holds while slots are open. */
  checkSurvival(): void {
    const kept = new Set(this.primaries.flatMap((one) => [...this.tokensOn(one)]));
    const isLost = (token: string): boolean => !kept.has(token) && !this.unreplicated.has(token);
    const lost = this.writers.keys.filter(({ acknowledged }) => acknowledged.some(isLost));
    if (lost.length > 0)
      this.sim.violate(PROMISES.kept, `no primary has all writes of ${lost.length} keys, such as ${lost[0]?.name}`);
  }

  /** Checks that each acknowledged write is on the owner of its slot. */
  checkKeys(): void {
    const { sim, primaries } = this;
    const owners = new Map(primaries.flatMap((one) => this.slotsOf(one).map((slot) => [slot, one] as const)));
    this.writers.model.audit(owners);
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
    // The model has given up its keys that have two copies.
    const others = message.match(/(?<=")\{\S+\}m\d+(?=")/g) ?? [];
    for (let database = 0; database < this.setting.databases; database++)
      for (const name of others)
        for (const one of this.primaries) one.submit(['SELECT', String(database)], ['ASKING'], ['DEL', name]);
    return named.length + others.length > 0;
  }
}

/** sextet learns its new address from its peers. Redis and Valkey keep the former one in their own line. */
function showFormerAddress(lines: Buffer): void {
  for (const { 1: address = '', index } of lines.toString('latin1').matchAll(/(?<= )(\S+) myself,/g))
    if (address.startsWith(NEW_SUBNET)) lines.write(OLD_SUBNET, index, 'latin1');
}

function nameOf(bytes: Uint8Array): string {
  if (Buffer.from(bytes).includes('sextet-probe')) return 'a probe';
  const reader = new AofReader(0);
  reader.feed(bytes);
  const request = reader.next();
  const words = Array.from({ length: Math.min(request?.argc ?? 0, 4) }, (_, i) => request?.text(i).slice(0, 20));
  const [command, subcommand, action, state] = words;
  if (subcommand === 'MIGRATION') return `CLUSTER MIGRATION ${action}`;
  if (command === 'MULTI' && reader.next()?.text(0) !== 'EXEC') return 'the claim';
  if (subcommand === 'SETSLOT') return `CLUSTER SETSLOT ${state}`;
  return ['CLUSTER', 'CLIENT', 'FUNCTION', 'ACL'].includes(command ?? '')
    ? `${command} ${subcommand}`
    : String(command);
}
