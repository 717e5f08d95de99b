/**
 * Atomic slot migration in the simulator, with one fault injected at each step of both protocols.
 *
 * Clients that reach every node increment shared counters in the migrating slots. If a slot ever had two owners, or if
 * a write were lost, two clients would be told the same value, or a read would return less than an earlier reply.
 */
import { describe, expect, test } from 'vitest';
import { ReplyError } from '../../src/resp/reply-reader.js';
import { SimConnection } from '../../src/sim/clients/connection.js';
import { LostSlotsWatcher } from '../../src/sim/invariants/slots.js';
import { CONF } from '../../src/sim/setting.js';
import { addMachines, agree, formCluster } from '../../src/sim/simulation/formation.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import type { Party } from '../../src/sim/simulation/network.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { LONG, some } from '../support/tries.js';

/** Slots 3168 and 3300, which the first of three primaries owns. */
const TAGS = ['f', 'b'];
const RANGE = ['3000', '3400'];
const FIXED_KEYS = 600;
const FAULT_MS = 9000;
const GRANTED = /^(failover-granted|stream-eof) /;

class Run {
  readonly sim: Simulation;
  readonly machines: Machine[];
  readonly source: Machine;
  readonly target: Machine;
  readonly problems: string[] = [];
  /** The states of both sides, at each moment when one of them changed. */
  readonly steps: string[] = [];
  /** The highest acknowledged value of each counter. */
  readonly highest = new Map<string, number>();
  private readonly seen = new Set<string>();
  hasInjected = false;
  range = RANGE;
  private isLoaded = true;
  /** Clients send requests back to back until this time, which covers an undisturbed migration. */
  private busyUntil = 0;

  constructor(
    readonly profile: string,
    seed: number,
    replicasEach: number,
    primaries = 3,
  ) {
    const sim = (this.sim = new Simulation(seed));
    const files = replicasEach === 0 ? ['appendonly yes', 'appendfsync always'] : [];
    const conf = [...CONF, `compat ${profile}`, 'cluster-require-full-coverage no', 'rdb-key-save-delay 20', ...files];
    const shape = { primaries, replicasEach, firstPort: 7001, conf };
    this.machines = addMachines(sim, shape);
    if (!formCluster(sim, this.machines, shape)) throw new Error('the cluster failed to form');
    sim.pass(1500);
    [this.source, this.target] = this.machines as [Machine, Machine];
    this.source.commands(...Array.from({ length: FIXED_KEYS }, (_, i) => ['RPUSH', `{${TAGS[i % 2]}}${i}`, String(i)]));
    sim.pass(50);
    for (const machine of [this.source, this.target])
      for (const tag of TAGS) this.startClient(machine, `{${tag}}counter`);
  }

  /**
   * Starts the migration, and calls `inject` at its `step`-th change of state, or once the states match.
   */
  migrate(step: number | RegExp, inject: () => void): void {
    const { sim, source, target, steps } = this;
    const stateOf = ({ node }: Machine) => node?.clusterApi?.migrations.records()[0]?.state ?? 'none';
    sim.watchers.push({
      ran: () => {
        const states = `${stateOf(source)} ${stateOf(target)}`;
        if (states === steps.at(-1)) return;
        const isDue = step instanceof RegExp ? step.test(states) : step === steps.length;
        steps.push(states);
        if (!isDue || this.hasInjected) return;
        this.hasInjected = true;
        sim.clock.at(sim.clock.now, inject);
      },
    });
    const targetId = target.node!.clusterApi!.myId;
    if (this.profile === 'redis-8') target.command('CLUSTER', 'MIGRATION', 'IMPORT', ...this.range);
    else source.command('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...this.range, 'NODE', targetId);
  }

  /** A client that follows MOVED, and tries a random node after any other failure. */
  private startClient(first: Machine, key: string): void {
    const { sim } = this;
    const party: Party = { name: 'client', address: '10.9.0.1', aheadMs: 0, ends: new Set(), deliver: (run) => run() };
    let connection: SimConnection | null = null;
    let turn = 0;
    const send = (machine: Machine): void => {
      if (!this.isLoaded) return;
      const mine = ++turn;
      const next = (to: Machine, afterMs: number) =>
        sim.clock.at(sim.clock.now + afterMs, () => turn === mine && send(to));
      const other = this.machines[(machine.index + 1) % this.machines.length]!;
      if (connection?.port !== machine.port || connection.isClosed) {
        connection?.close();
        connection = new SimConnection(sim.network, party, machine.address, machine.port, () => {});
      }
      const command = turn % 3 === 0 ? 'GET' : 'INCR';
      const floor = this.highest.get(key) ?? 0;
      connection.send([command, key], null, (reply) => {
        if (!(reply instanceof ReplyError)) this.check(command, key, Number(String(reply ?? 0)), floor);
        else if (/^(ASK|TRYAGAIN)/.test(reply.text)) this.problems.push(reply.text);
        const port = reply instanceof ReplyError ? /^MOVED .*:(\d+)$/.exec(reply.text)?.[1] : machine.name;
        next(port === undefined ? other : sim.machine(port), sim.clock.now < this.busyUntil ? 1 : 150);
      });
      next(other, 1000);
    };
    this.busyUntil = sim.clock.now + 150;
    send(first);
  }

  private check(command: string, key: string, value: number, floor: number): void {
    if (value < floor + (command === 'INCR' ? 1 : 0))
      this.problems.push(`${command} ${key} gave ${value} after ${floor}`);
    if (command !== 'INCR') return;
    if (this.seen.has(`${key} ${value}`)) this.problems.push(`${key} reached ${value} twice`);
    this.seen.add(`${key} ${value}`);
    this.highest.set(key, Math.max(value, this.highest.get(key) ?? 0));
  }

  /** Waits for the cluster to settle, and checks that exactly the owner's shard has the keys. Returns the owner. */
  finish(): Machine {
    const { sim, machines } = this;
    const isIdle = ({ node }: Machine) =>
      node?.clusterApi?.migrations.records().every(({ isActive }) => !isActive) &&
      node.engine.importing === null &&
      (!node.isReplica || node.replication.isConnected);
    const isSettled = sim.passUntil(() => agree(machines) && machines.every(isIdle), 40_000);
    this.isLoaded = false;
    sim.pass(500);
    expect(sim.violation).toBeNull();
    expect({ isSettled, problems: this.problems }).toEqual({ isSettled: true, problems: [] });
    const ownerId = machines[2]!.node!.clusterApi!.slots.ownerOf(keySlot(Buffer.from('b'), 0, 1))!;
    const owner = sim.machineOf(ownerId)!;
    const counters = TAGS.filter((tag) => String(owner.command('EXISTS', `{${tag}}counter`)) === ':1\r\n').length;
    for (const { node, name } of machines) {
      const expected = node!.clusterApi!.shardPrimaryId === ownerId ? FIXED_KEYS + counters : 0;
      expect({ name, keys: node!.engine.size }).toEqual({ name, keys: expected });
    }
    for (const [key, highest] of this.highest)
      expect(Number(String(owner.command('GET', key)).split('\r\n')[1])).toBeGreaterThanOrEqual(highest);
    expect(String(owner.command('LRANGE', '{b}1', '0', '-1'))).toBe('*1\r\n$1\r\n1\r\n');
    return owner;
  }

  later(ms: number, action: () => void): void {
    this.sim.clock.at(this.sim.clock.now + ms, action);
  }

  stop(machine: Machine, how: 'kill' | 'losePower', downMs: number): void {
    machine[how]('a fault');
    this.later(downMs, () => machine.boot());
  }

  cut(pairs: readonly (readonly [Machine, Machine])[]): void {
    const { network } = this.sim;
    for (const [from, to] of pairs) network.cut(from.name, to.name);
    this.later(FAULT_MS, () => {
      for (const [from, to] of pairs) network.heal(from.name, to.name);
    });
  }

  isolate(machine: Machine): void {
    this.cut(this.machines.filter((m) => m !== machine).flatMap((m) => [[machine, m] as const, [m, machine] as const]));
  }
}

/**
 * The faults, each with the number of replicas per primary. An isolated primary has none, because a failover would lose
 * its latest writes with or without a migration.
 */
// biome-ignore format: a table
const FAULTS: readonly (readonly [name: string, replicas: number, inject: (run: Run) => void])[] = [
  ['the source is killed and fails over',  1, (run) => run.stop(run.source, 'kill', FAULT_MS)],
  ['the target is killed and fails over',  1, (run) => run.stop(run.target, 'kill', FAULT_MS)],
  ['the source loses power and restarts',  0, (run) => run.stop(run.source, 'losePower', 200)],
  ['the target loses power and restarts',  0, (run) => run.stop(run.target, 'losePower', 200)],
  ['the target is down for a long time',   0, (run) => run.stop(run.target, 'kill', 16_000)],
  ['the source is isolated',               0, (run) => run.isolate(run.source)],
  ['the target is isolated',               0, (run) => run.isolate(run.target)],
  ['the source cannot reach the target',   0, (run) => run.cut([[run.source, run.target]])],
  ['the target cannot reach the source',   0, (run) => run.cut([[run.target, run.source]])],
  ['their connections are reset',          1, (run) => run.sim.network.reset(run.source.instance!, run.target.name)],
  ['the source stalls',                    0, (run) => run.source.pause(FAULT_MS)],
  ['the target stalls',                    0, (run) => run.target.pause(16_000)],
];

test('a target that is killed before its claim is announced takes nothing back after a restart', () => {
  // With this seed, the target's replica is elected in the epoch of the claim, and has the greater node ID.
  const run = new Run('redis-8', 1, 1);
  run.migrate(/^stream-eof takeover$/, () => run.stop(run.target, 'kill', FAULT_MS));
  run.sim.pass(3000);
  expect(run.hasInjected).toBe(true);
  expect(run.finish()).toBe(run.source);
  expect(run.target.node!.isReplica).toBe(true);
});

test('the target accepts the next import as soon as the source reports the previous one as completed', () => {
  const run = new Run('redis-8', 1, 1);
  const replies: string[] = [];
  const importSlot = () => replies.push(String(run.target.command('CLUSTER', 'MIGRATION', 'IMPORT', '0', '0')));
  run.migrate(/^completed takeover$/, importSlot);
  run.sim.pass(300);
  expect(replies).toEqual([expect.stringMatching(/^\$40\r\n/)]);
  expect(run.finish()).toBe(run.target);
  expect(run.source.node!.clusterApi!.slots.ownerOf(0)).toBe(run.target.node!.clusterApi!.myId);
});

describe.each(['valkey-9', 'redis-8'])('%s', (profile) => {
  test('a replica that has only the keys of an unfinished import follows a primary that restarts empty', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    const targetId = target.node!.clusterApi!.myId;
    const replica = run.machines.find(({ node }) => node!.isReplica && node!.clusterApi!.shardPrimaryId === targetId)!;
    source.command('CONFIG', 'SET', 'rdb-key-save-delay', '10000');
    run.migrate(-1, () => {});
    expect(sim.passUntil(() => replica.node!.engine.size > 0, 1000)).toBe(true);
    run.stop(target, 'kill', 100);
    sim.pass(4000);
    expect(run.finish()).toBe(source);
    expect(replica.node!.isReplica).toBe(true);
  });

  const replicaOf = ({ machines }: Run, primary: Machine) =>
    machines.find(
      ({ node }) => node!.isReplica && node!.clusterApi!.shardPrimaryId === primary.node!.clusterApi!.myId,
    )!;

  test.each([
    ['the snapshot', 0],
    ['the last writes', / (waiting-for-paused|wait-stream-eof)$/],
  ])('the target does not claim the slots if its replica lacks %s', (_, step) => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    const replica = replicaOf(run, target);
    run.migrate(step, () => {
      run.cut([[target, replica]]);
      source.command('LSET', '{b}1', '0', '1');
    });
    const record = target.node!.clusterApi!.migrations.records();
    expect(sim.passUntil(() => /failed|success|completed/.test(record[0]?.state ?? ''), 3000)).toBe(true);
    expect(record[0]!.message).toContain(
      'A replica of the target did not acknowledge the imported keys within 2000 ms',
    );
    run.stop(target, 'kill', FAULT_MS);
    sim.pass(3000);
    expect(run.finish()).toBe(source);
  });

  test('a tool that follows the target does not stand in for its replica', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    const party: Party = { name: 'tool', address: '10.9.0.2', aheadMs: 0, ends: new Set(), deliver: (act) => act() };
    const address = { host: target.address, port: target.port };
    const tool = sim.network.connect(party, address, { onUp() {}, onBytes() {}, onDown() {} });
    run.later(10, () => tool.write(Buffer.from('PSYNC ? -1\r\n')));
    const acknowledge = (): void => {
      tool.write(Buffer.from(`REPLCONF ACK ${target.node!.replication.history.offset}\r\n`));
      run.later(50, acknowledge);
    };
    run.later(50, acknowledge);
    expect(sim.passUntil(() => /port=0,state=online/.test(String(target.command('INFO'))), 8000)).toBe(true);
    run.cut([[target, replicaOf(run, target)]]);
    run.migrate(-1, () => {});
    const record = target.node!.clusterApi!.migrations.records();
    expect(sim.passUntil(() => /failed|success|completed/.test(record[0]?.state ?? ''), 3000)).toBe(true);
    expect(record[0]!.message).toContain('A replica of the target did not acknowledge');
    expect(source.node!.clusterApi!.slots.isMine(3300)).toBe(true);
  });

  test('the source serves the slots while the target waits for a slow replica', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    replicaOf(run, target).pause(1200);
    run.migrate(-1, () => {});
    sim.pass(1000);
    expect(String(source.command('LSET', '{b}1', '0', '1'))).toBe('+OK\r\n');
    expect(run.finish()).toBe(target);
  });

  test('a replica of the source that was loading during the migration drops the keys when it is promoted', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    const replica = replicaOf(run, source);
    replica.kill('a fault');
    for (const path of replica.disk.paths()) if (path.endsWith('.rdb')) replica.disk.remove(path);
    replica.boot();
    replica.command('CONFIG', 'SET', 'cluster-replica-validity-factor', '0');
    Object.assign(replica.node!.config, { keyLoadDelay: 5000, loadingProcessEventsIntervalBytes: 64 });
    expect(sim.passUntil(() => replica.node!.replication.loading !== null, 6000)).toBe(true);
    run.migrate(-1, () => {});
    expect(sim.passUntil(() => source.node!.engine.size === 0, 1000)).toBe(true);
    // The stream with the deletion would begin after the load.
    expect(sim.passUntil(() => replica.node!.engine.size > FIXED_KEYS - 30, 5000)).toBe(true);
    run.stop(source, 'losePower', FAULT_MS);
    expect(sim.passUntil(() => !replica.node!.isReplica, 8000)).toBe(true);
    expect(run.finish()).toBe(target);
  });

  test('a promoted replica drops the imported keys of slots that came and went while it was cut off', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    const replica = replicaOf(run, target);
    const owns = ({ node }: Machine) => node!.clusterApi!.slots.isMine(3300);
    replica.command('CONFIG', 'SET', 'cluster-replica-validity-factor', '0');
    run.migrate(-1, () => {});
    while (replica.node!.engine.size === 0) sim.pass(1);
    run.isolate(replica);
    expect(sim.passUntil(() => owns(target), 4000)).toBe(true);
    sim.pass(500);
    // The target keeps the first slots of the import, so its replica will count the import as completed.
    const back = ['3100', '3400'];
    if (profile === 'redis-8') source.command('CLUSTER', 'MIGRATION', 'IMPORT', ...back);
    else target.command('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...back, 'NODE', source.node!.clusterApi!.myId);
    expect(sim.passUntil(() => owns(source), 2000)).toBe(true);
    sim.pass(500);
    run.stop(target, 'losePower', 2 * FAULT_MS);
    expect(sim.passUntil(() => !replica.node!.isReplica, 15_000)).toBe(true);
    expect(replica.node!.engine.size).toBe(0);
    expect(run.finish()).toBe(source);
  });

  describe('a promoted replica with keys of another shard', () => {
    const takeOver = (replica: Machine): number => {
      replica.command('CLUSTER', 'FAILOVER', 'TAKEOVER');
      expect(replica.node!.isReplica).toBe(false);
      return replica.node!.engine.size;
    };
    const restartAlone = (run: Run, replica: Machine): void => {
      replica.kill('a fault');
      run.isolate(replica);
      replica.boot();
      run.sim.pass(200);
      expect(replica.node!.engine.size).toBeGreaterThan(0);
    };
    const openSlot = ({ sim, source, target }: Run): void => {
      // In a transaction, Valkey's SETSLOT does not wait for the replicas.
      target.commands(['MULTI'], ['CLUSTER', 'SETSLOT', '3300', 'IMPORTING', source.node!.clusterApi!.myId], ['EXEC']);
      sim.pass(50);
      target.commands(['ASKING'], ['SET', '{b}moved', 'the only copy']);
      sim.pass(200);
    };

    test('keeps migrated keys although its primary does not replicate SETSLOT', () => {
      const run = new Run('redis-7.0', 1, 1);
      const { sim } = run;
      const replica = replicaOf(run, run.target);
      openSlot(run);
      replica.kill('an upgrade');
      replica.conf = [...replica.conf, `compat ${profile}`];
      replica.boot();
      expect(sim.passUntil(() => replica.node!.replication.primaryLink.isSynced, 4000)).toBe(true);
      expect(replica.node!.profile.name).toBe(profile);
      expect(takeOver(replica)).toBe(1);
    });

    test('saves them to a file before a restart deletes them, and keeps them if the disk is full', () => {
      const run = new Run(profile, 1, 0);
      const { sim, target } = run;
      const restart = (): number => {
        target.command('SHUTDOWN');
        target.boot();
        sim.pass(200);
        return target.node!.engine.size;
      };
      openSlot(run);
      target.command('CLUSTER', 'SETSLOT', '3300', 'STABLE');
      sim.pass(200);
      sim.watchers.push(new LostSlotsWatcher(sim));
      target.disk.freeBytes = 0;
      expect(restart()).toBe(1);
      target.disk.freeBytes = 1_000_000;
      expect([restart(), sim.violation]).toEqual([0, null]);
      const [file] = [...target.disk.paths()].join(' ').match(/unowned-keys-\S+/);
      target.conf = [...target.conf, 'appendonly no', 'compat redis-7.0', `dbfilename ${file}`];
      expect(restart()).toBe(1);
      sim.pass(3000);
      expect(String(target.commands(['ASKING'], ['GET', '{b}moved']))).toContain('the only copy');
    });

    test.each([0, 300])('keeps a key that comes back %i ms after its slot has left', (afterMs) => {
      const run = new Run(profile, 1, 1);
      const { sim, source, target } = run;
      run.migrate(-1, () => {});
      while (source.node!.engine.size > 0) sim.pass(1);
      sim.pass(afterMs);
      const open = ['CLUSTER', 'SETSLOT', '3300', 'IMPORTING', target.node!.clusterApi!.myId];
      source.commands(['MULTI'], open, ['EXEC'], ['ASKING'], ['SET', '{b}moved', 'the only copy']);
      sim.pass(3000);
      expect(takeOver(replicaOf(run, source))).toBe(1);
    });

    test('keeps the keys of an import key by key across a restart', () => {
      const run = new Run(profile, 1, 1);
      const replica = replicaOf(run, run.target);
      openSlot(run);
      replica.command('SAVE');
      restartAlone(run, replica);
      expect(takeOver(replica)).toBe(1);
    });

    test('keeps the keys that it has imported key by key as a primary', () => {
      const run = new Run(profile, 1, 1);
      const { sim, target } = run;
      openSlot(run);
      takeOver(replicaOf(run, target));
      while (!target.node!.isReplica) sim.pass(1);
      expect(takeOver(target)).toBe(1);
    });
  });

  test('the target serves the slots if the source takes a higher epoch before it has answered the claim', () => {
    const run = new Run(profile, 1, 1);
    const { sim, source, target } = run;
    run.migrate(GRANTED, () => run.cut([[target, source]]));
    expect(sim.passUntil(() => !source.node!.clusterApi!.slots.isMine(3300), 900)).toBe(true);
    source.command('CLUSTER', 'BUMPEPOCH');
    expect(run.finish()).toBe(target);
  });

  test('the target does not wait for a replica that is marked FAIL', () => {
    const run = new Run(profile, 1, 1);
    const { sim, target } = run;
    const replica = replicaOf(run, target);
    const { myId } = replica.node!.clusterApi!;
    run.stop(replica, 'kill', FAULT_MS);
    expect(sim.passUntil(() => target.node!.membership!.cluster.node(myId)!.health === 'failed', 6000)).toBe(true);
    run.migrate(-1, () => {});
    expect(sim.passUntil(() => target.node!.clusterApi!.slots.isMine(3300), 1000)).toBe(true);
    expect(run.finish()).toBe(target);
  });

  test.each([
    ['a lower', 'source'],
    ['the highest', 'target'],
  ] as const)(
    'the keys survive a failover of the source while only it reaches a target with %s epoch',
    (_, highest) => {
      const run = new Run(profile, 1, 1, 5);
      const { sim, source, target, machines } = run;
      run[highest].command('CLUSTER', 'BUMPEPOCH');
      sim.pass(1500);
      const [successor, follower] = [replicaOf(run, source), replicaOf(run, target)];
      follower.command('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes'); // its election would spread the claim
      const others = machines.filter((each) => ![source, target, follower].includes(each));
      // The first of five primaries owns slot 3168, but not 3300.
      run.range = ['3000', '3200'];
      run.migrate(GRANTED, () =>
        run.cut(others.flatMap((other) => [[target, other] as const, [other, target] as const])),
      );
      expect(sim.passUntil(() => target.node!.clusterApi!.slots.isMine(3168), 1000)).toBe(true);
      expect(sim.passUntil(() => !successor.node!.hasKeysIn(3168), 1000)).toBe(true);
      run.stop(source, 'kill', FAULT_MS);
      expect(sim.passUntil(() => !successor.node!.isReplica, 6000)).toBe(true);
      sim.pass(FAULT_MS);
      expect(sim.passUntil(() => agree(machines), 20_000)).toBe(true);
      const owner = sim.machineOf(successor.node!.clusterApi!.slots.ownerOf(3168)!)!;
      expect(String(owner.command('LRANGE', '{f}0', '0', '-1'))).toBe('*1\r\n$1\r\n0\r\n');
    },
  );

  test('a target that is cut off from a majority takes only one new epoch, which a fence can outrank', () => {
    const run = new Run(profile, 1, 0, 5);
    const { sim, source, target, machines } = run;
    const { me } = target.node!.membership!.cluster.view;
    target.command('CLUSTER', 'BUMPEPOCH');
    sim.pass(1500);
    const before = me.configEpoch;
    run.cut(machines.slice(2).flatMap((other) => [[target, other] as const, [other, target] as const]));
    for (const slot of [0, 1, 2, 3]) {
      run.range = [String(slot), String(slot)];
      run.migrate(-1, () => {});
      sim.pass(200);
      expect(source.node!.clusterApi!.slots.ownerOf(slot)).toBe(me.id);
    }
    expect(me.configEpoch).toBe(before + 1);
  });

  test('the keys survive an empty restart of a target whose claim has reached all nodes but the source', () => {
    const run = new Run(profile, 1, 1, 5);
    const { sim, source, target, machines } = run;
    const follower = replicaOf(run, target);
    const { myId } = target.node!.clusterApi!;
    run.range = ['3000', '3200'];
    run.migrate(GRANTED, () => {
      run.cut([[target, source]]);
      run.later(1, () => source.pause(600));
    });
    expect(sim.passUntil(() => follower.node!.clusterApi!.slots.ownerOf(3168) === myId, 1000)).toBe(true);
    expect(source.node!.clusterApi!.slots.isMine(3168)).toBe(true);
    run.stop(target, 'kill', 100);
    sim.pass(FAULT_MS);
    expect(sim.passUntil(() => agree(machines), 20_000)).toBe(true);
    const owner = sim.machineOf(source.node!.clusterApi!.slots.ownerOf(3168)!)!;
    expect(String(owner.command('LRANGE', '{f}0', '0', '-1'))).toBe('*1\r\n$1\r\n0\r\n');
  });

  test('the keys survive a replaced target that returns empty, while the source is cut off from the successor', () => {
    const run = new Run(profile, 1, 1, 5);
    const { sim, source, target } = run;
    const follower = replicaOf(run, target);
    run.range = ['3000', '3200'];
    run.migrate(/^(failover-granted failover-granted|stream-eof takeover)$/, () => {
      run.stop(target, 'kill', 4000);
      run.cut([
        [source, follower],
        [follower, source],
      ]);
    });
    sim.pass(FAULT_MS + 3000);
    expect([run.hasInjected, follower.node!.isReplica]).toEqual([true, false]);
    expect(String(source.command('LRANGE', '{f}0', '0', '-1'))).toBe('*1\r\n$1\r\n0\r\n');
  });

  test('a target in a minority takes no new epoch, which could overrule the election of a replica', () => {
    const run = new Run(profile, 1, 0, 5);
    const { sim, source, target, machines } = run;
    const { me } = target.node!.membership!.cluster.view;
    const before = me.configEpoch;
    run.cut(machines.slice(2).flatMap((other) => [[target, other] as const, [other, target] as const]));
    sim.pass(2000);
    run.range = ['3000', '3200'];
    run.migrate(-1, () => {});
    const records = target.node!.clusterApi!.migrations.records();
    expect(sim.passUntil(() => /failed|success|completed/.test(records[0]?.state ?? ''), 3000)).toBe(true);
    expect(records[0]!.message).toContain('The target does not reach a majority of the primaries');
    expect(me.configEpoch).toBe(before);
    expect(String(source.command('LRANGE', '{f}0', '0', '-1'))).toBe('*1\r\n$1\r\n0\r\n');
  });

  /** Returns the steps of an undisturbed migration. */
  function undisturbed(seed: number, replicas: number): string[] {
    const run = new Run(profile, seed, replicas);
    run.migrate(-1, () => {});
    run.sim.pass(300);
    expect(run.finish()).toBe(run.target);
    return run.steps;
  }

  test('without faults, the target and its replica get the slots and all writes', () => {
    expect(undisturbed(1, 1).length).toBeGreaterThanOrEqual(7);
  });

  // `npm test` injects a third of the faults, at the step where the outcome is in doubt. The long run injects all of
  // them at every step.
  test.each(some(FAULTS, 3))(
    'no key is lost or served by two owners if %s',
    { timeout: 1_800_000 },
    (_, replicas, inject) => {
      for (let seed = 1; seed <= (LONG ? 2 : 1); seed++) {
        for (const step of LONG ? undisturbed(seed, replicas).keys() : [GRANTED]) {
          const run = new Run(profile, seed, replicas);
          run.migrate(step, () => inject(run));
          run.sim.pass(replicas === 0 ? FAULT_MS : 3000);
          expect(run.hasInjected).toBe(true);
          try {
            run.finish();
          } catch (error) {
            throw new Error(`seed ${seed}, step ${step}: ${run.steps.join(' → ')}\n${error}`, { cause: error });
          }
        }
      }
    },
  );
});

test("as in Redis 8.8, both sides cancel if a third node takes a slot and the task's target hears of it first", () => {
  const run = new Run('redis-8', 1, 0);
  const { sim, source, target } = run;
  const third = run.machines[2]!;
  const { myId } = third.node!.clusterApi!;
  const taskOf = ({ node }: Machine) => node!.clusterApi!.migrations.records()[0]!;
  source.command('CONFIG', 'SET', 'rdb-key-save-delay', '100000');
  run.migrate(-1, () => {});
  sim.pass(200);
  source.pause(1200);
  third.commands(['CLUSTER', 'BUMPEPOCH'], ['CLUSTER', 'SETSLOT', RANGE[0]!, 'NODE', myId]);
  expect(sim.passUntil(() => target.node!.clusterApi!.slots.ownerOf(Number(RANGE[0])) === myId, 1150)).toBe(true);
  expect(taskOf(target).state).toBe('accumulate-buffer');
  expect(run.finish()).toBe(source);
  expect(taskOf(source).message).toMatch(/^Cancelled due to slots configuration updated/);
  expect(taskOf(target).message).toMatch(/^Cancelled due to slots belong to different source nodes/);
});
