/** Scenarios of whole deployments in the simulator. Every test also checks the invariants. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../src/sim/random.js';
import { DOWN_AFTER_MS } from '../../src/sim/sentinel/deployment.js';
import { CONFIG_FILE } from '../../src/sim/sentinel/machines.js';
import { runSimulation } from '../../src/cli/sim/simulations.js';
import { handOverUnderWrites } from '../../src/sim/sentinel/run.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { seeds } from '../support/tries.js';
import { fileOf, run, Scene } from './support.js';

const A = 'a'.repeat(40);
const VOTE = 'SENTINEL IS-MASTER-DOWN-BY-ADDR 10.0.0.1 6379';

describe('automatic failover', () => {
  test('emits the events of Redis in their order, and the former primary returns as a replica', () => {
    const scene = Scene.started({ sentinels: 1 });
    scene.servers[0]!.kill('killed');
    scene.untilEvent('+switch-master');
    expect(
      scene
        .events()
        .filter((name) => !/reconnection|role-change/.test(name))
        .join(' '),
    ).toBe(
      '+sdown +odown +new-epoch +try-failover +vote-for-leader +elected-leader +failover-state-select-slave ' +
        '+selected-slave +failover-state-send-slaveof-noone +failover-state-wait-promotion +promoted-slave ' +
        '+failover-state-reconf-slaves +slave-reconf-sent +slave-reconf-inprog +slave-reconf-done +failover-end ' +
        '+switch-master +slave +slave',
    );
    scene.servers[0]!.boot();
    scene.settle();
    expect(scene.events()).toContain('+convert-to-slave');
    expect(fileOf(scene.servers[0]!).join()).toContain('replicaof');
  });

  test('promotes the replica with the most data, judged by INFO from after the failure', () => {
    for (const behind of [1, 2]) {
      const scene = Scene.started();
      scene.sim.network.cut('6379', scene.servers[behind]!.name);
      run(scene.servers[0]!, 'SET k v');
      scene.sim.pass(10);
      scene.servers[0]!.losePower();
      scene.untilEvent('+switch-master');
      expect(scene.primaryOf(scene.sentinels[0]!)).toBe(scene.servers[3 - behind]);
    }
  });

  test('a minority does not fail over, even with a quorum of 1, and EXPLAIN says why', () => {
    const scene = Scene.started({ quorum: 1 });
    scene.isolate(scene.sentinels[0]!, scene.servers[1]!);
    scene.sim.pass(60_000);
    expect(scene.events()).toContain('-failover-abort-not-elected');
    expect(scene.events()).not.toContain('+elected-leader');
    expect(scene.explain()).toMatch(/obstacle: a leader needs 2 votes of the 3 known sentinels/);
    expect(scene.explain()).toMatch(/last attempt: aborted \d+ ms ago: 1 of 2 votes in epoch/);
  });

  test('a split vote is repeated without the delay of two failover timeouts', () => {
    const scene = Scene.started({ quorum: 1 });
    for (const a of scene.sentinels) for (const b of scene.sentinels) scene.sim.network.cut(a.name, b.name);
    scene.servers[0]!.kill('killed');
    scene.until(() => scene.events().filter((name) => name === '+try-failover').length === 3);
    for (const a of scene.sentinels) for (const b of scene.sentinels) scene.sim.network.heal(a.name, b.name);
    scene.until(() => scene.events().includes('+switch-master'), 5000);
  });

  test('two primaries that fail together are both replaced', () => {
    const scene = Scene.started({ replicas: 3 });
    const [first, , second, replica] = scene.servers;
    run(second!, 'REPLICAOF NO ONE');
    run(replica!, 'REPLICAOF 10.0.0.3 6381');
    scene.sim.pass(1000);
    for (const sentinel of scene.sentinels) {
      run(sentinel, 'SENTINEL RESET mymaster');
      run(sentinel, 'SENTINEL MONITOR other 10.0.0.3 6381 2');
      run(sentinel, `SENTINEL SET other down-after-milliseconds ${DOWN_AFTER_MS}`);
    }
    scene.sim.pass(10_000);
    expect(run(scene.sentinels[0]!, 'SENTINEL SENTINELS other')).toContain('link-refcount\r\n$1\r\n2');
    for (const server of [first!, second!]) server.kill('killed');
    scene.until(() => /:6380,.*:6382,/s.test(run(scene.sentinels[0]!, 'INFO sentinel')), 10_000);
  });

  test.each(['crash-after-election', 'crash-after-promotion'])('another sentinel finishes after a %s', (point) => {
    const scene = Scene.started();
    for (const sentinel of scene.sentinels) run(sentinel, `SENTINEL SIMULATE-FAILURE ${point}`);
    scene.servers[0]!.kill('killed');
    scene.until(() => scene.sentinels.some(({ isRunning }) => !isRunning));
    for (const sentinel of scene.sentinels) run(sentinel, 'SENTINEL SIMULATE-FAILURE help');
    scene.untilEvent('+switch-master');
    for (const machine of scene.sim.machines) if (!machine.isRunning) machine.boot();
    scene.settle();
  });

  test.each([0, 60_000])('replaces a primary that returns after %i ms as a replica of its own replica', (downMs) => {
    const scene = Scene.started({ sentinels: 1, replicas: 1 });
    const [primary, replica] = [scene.servers[0]!, scene.servers[1]!];
    run(scene.sentinels[0]!, 'SENTINEL SET mymaster down-after-milliseconds 1500');
    run(primary, 'SET k v');
    scene.sim.pass(100);
    const heal = scene.isolate(replica);
    primary.kill('killed');
    run(replica, 'CLIENT KILL TYPE master');
    primary.disk.replace(CONFIG_FILE, Buffer.from([...fileOf(primary), 'replicaof 10.0.0.2 6380'].join('\n')));
    scene.sim.pass(downMs);
    primary.boot();
    scene.untilEvent('-role-change');
    scene.sim.pass(2000);
    heal();
    scene.untilEvent('+switch-master');
    scene.settle();
    expect(run(replica, 'APPEND k w')).toBe(':2\r\n');
  });

  test('EXPLAIN gives the verdict on each replica', () => {
    const scene = Scene.started({ replicas: 3 });
    run(scene.servers[1]!, 'CONFIG SET replica-priority 0');
    scene.servers[2]!.kill('killed');
    scene.sim.pass(11_000);
    const text = scene.explain();
    expect(text).toContain('primary mymaster 10.0.0.1:6379: up\nfailover: none, because the primary is not down\n');
    expect(text).toContain('replica 10.0.0.2:6380: not eligible: its replica-priority is 0\n');
    expect(text).toMatch(/replica 10.0.0.3:6381: not eligible: down for \d+ ms \(Connection refused\)/);
    expect(text).toMatch(/replica 10.0.0.4:6382: eligible with priority 100 and offset \d+; first choice/);
    for (const i of [0, 3]) scene.servers[i]!.kill('killed');
    scene.untilEvent('-failover-abort-no-good-slave');
    scene.sim.pass(2000);
    expect(scene.explain()).toMatch(/failover: this sentinel waits \d+ ms more.*obstacle: no replica is eligible/s);
  });
});

describe('SENTINEL FAILOVER', () => {
  test.each([[[]], [['COORDINATED']]])('%j loses no write of a client that stays on the old primary', (option) => {
    const scene = Scene.started();
    expect(handOverUnderWrites(scene, new Random(1), ...option)).toBeGreaterThan(30);
    expect(scene.events()).not.toContain('+sdown');
  });

  test.each(['', ' COORDINATED'])('%j disconnects a paused writer instead of answering READONLY', (option) => {
    const scene = Scene.started();
    const primary = scene.servers[0]!;
    const writer = primary.openConsole();
    const client = [...primary.node!.clients.all.values()].at(-1);
    run(scene.sentinels[0]!, `SENTINEL FAILOVER mymaster${option}`);
    for (let ms = 0; ms < 5000 && !client.postponed; ms++) {
      primary.deliver(primary.instance, () => writer.send(['INCR', 'n']));
      scene.sim.pass(1);
    }
    scene.untilEvent('+switch-master');
    expect(String(writer.takeReplies())).not.toContain('READONLY');
    expect([...primary.node!.clients.all.values()].includes(client)).toBe(false);
    expect(run(primary, 'INCR n')).toMatch(/^-READONLY/);
  });

  test('FORCE does lose writes in the same scenario', () => {
    const scene = Scene.started();
    handOverUnderWrites(scene, new Random(1), 'FORCE');
    expect(scene.sim.violation?.message).toMatch(/^\d+ of \d+ were kept/);
    scene.sim.violation = null;
  });

  test('is cancelled if the replica does not catch up, and the primary takes writes again', () => {
    const scene = Scene.started({ replicas: 1 });
    scene.sim.network.cut('6379', '6380');
    run(scene.servers[0]!, 'SET k v');
    expect(run(scene.sentinels[0]!, 'SENTINEL FAILOVER mymaster')).toBe('+OK\r\n');
    expect(run(scene.sentinels[0]!, 'SENTINEL FAILOVER mymaster')).toMatch(/^-INPROG/);
    scene.untilEvent('-failover-abort-slave-timeout');
    expect(scene.explain()).toContain('10.0.0.2:6380 did not catch up within 2500 ms');
    expect(run(scene.servers[0]!, 'SET k w')).toBe('+OK\r\n');
    expect(run(scene.servers[1]!, 'ROLE')).toContain('slave');
  });

  test.each([
    ['is dead', [], 'is not reachable'],
    ['has no FAILOVER command', ['rename-command FAILOVER ""'], 'refuses FAILOVER (ERR unknown command'],
    ['does not allow FAILOVER', ['user default on nopass ~* &* +@all -failover'], 'refuses FAILOVER (NOPERM'],
  ])('is forced with a warning if the primary %s, unless it is COORDINATED', (_, serverLines, reason) => {
    const scene = Scene.started({ serverLines });
    const sentinel = scene.sentinels[0]!;
    if (serverLines.length === 0) scene.servers[0]!.kill('killed');
    run(sentinel, 'SENTINEL FAILOVER mymaster COORDINATED');
    scene.untilEvent('-failover-abort-slave-timeout');
    expect(scene.explain()).toContain(reason);
    run(sentinel, 'SENTINEL FAILOVER mymaster');
    scene.until(() => scene.events().includes('+switch-master'), 2500);
    expect(scene.logOf(sentinel).find((line) => line.includes('may lose writes'))).toContain(reason);
  });

  test('is forced if the primary has become a replica, but not if the sentinel only thinks so', () => {
    for (const isStillReplica of [true, false]) {
      const scene = Scene.started({ sentinels: 1 });
      run(scene.servers[0]!, 'REPLICAOF 10.0.9.9 1');
      scene.untilEvent('-role-change');
      if (!isStillReplica) run(scene.servers[0]!, 'REPLICAOF NO ONE');
      scene.sim.pass(1000);
      run(scene.sentinels[0]!, 'SENTINEL FAILOVER mymaster');
      scene.untilEvent('+switch-master');
      expect(scene.logOf(scene.sentinels[0]!).join().includes('is already a replica')).toBe(isStillReplica);
    }
  });

  test('announces the replica only after it has saved its role, also if the connection to it breaks', () => {
    const scene = Scene.started({ sentinels: 1, replicas: 1 });
    const [sentinel, replica] = [scene.sentinels[0]!, scene.servers[1]!];
    const { clock, watchers } = scene.sim;
    let file = '';
    const { runner } = sentinel.server!;
    const { onStep } = runner;
    runner.onStep = (event, effects) => {
      onStep?.(event, effects);
      if (!effects.some((effect) => effect.kind === 'Send' && effect.args[0] === 'MULTI')) return;
      runner.onStep = onStep;
      clock.at(clock.now, () => run(replica, 'CLIENT KILL TYPE normal'));
    };
    watchers.push({
      logged: (_machine, _level, text) => {
        if (text.startsWith('+promoted-slave')) file = fileOf(replica).join();
      },
    });
    run(sentinel, 'SENTINEL FAILOVER mymaster');
    scene.untilEvent('+switch-master');
    expect(file).toContain('port 6380');
    expect(file).not.toContain('replicaof');
  });

  test('does not take the role that the replica had before the handover for its promotion', () => {
    const scene = Scene.started({ sentinels: 1, replicas: 1 });
    const [sentinel, primary, replica] = [scene.sentinels[0]!, scene.servers[0]!, scene.servers[1]!];
    run(replica, 'REPLICAOF NO ONE');
    run(sentinel, 'SENTINEL FAILOVER mymaster');
    scene.untilEvent('+failover-state-wait-promotion');
    scene.sim.pass(200);
    scene.sim.network.cut(sentinel.name, replica.name);
    scene.sim.pass(100);
    run(replica, 'REPLICAOF 10.0.0.1 6379');
    scene.until(() => scene.events().some((name) => /promoted-slave|failover-abort/.test(name)));
    expect(scene.events()).not.toContain('+promoted-slave');
    scene.sim.pass(100);
    expect(run(primary, 'SET k v')).toBe('+OK\r\n');
  });

  test.each(['refuses', 'does not answer'])('succeeds if the new primary %s the request to save its role', (how) => {
    const scene = Scene.started({ sentinels: 1, replicas: 1 });
    const [sentinel, replica] = [scene.sentinels[0]!, scene.servers[1]!];
    if (how === 'refuses') run(replica, 'ACL SETUSER default -config');
    else
      scene.sim.watchers.push({
        logged: (machine, _level, text) => {
          if (machine === replica && text.startsWith('CONFIG REWRITE')) scene.sim.network.cut('6380', sentinel.name);
        },
      });
    run(sentinel, 'SENTINEL FAILOVER mymaster');
    scene.until(() => scene.primaryOf(sentinel) === replica, 4000);
  });

  test('sentinels agree again after two failovers with the same epoch', () => {
    const scene = Scene.started();
    const heal = scene.isolate(scene.sentinels[0]!, scene.servers[1]!);
    scene.sim.pass(DOWN_AFTER_MS + 2000);
    for (const i of [0, 1]) run(scene.sentinels[i]!, 'SENTINEL FAILOVER mymaster');
    scene.sim.pass(5000);
    expect(scene.sentinels.map((each) => [scene.viewOf(each)?.configEpoch, scene.primaryOf(each)?.port])).toEqual([
      [1n, 6380],
      [1n, 6381],
      [1n, 6381],
    ]);
    heal();
    scene.settle();
  });

  test('the majority in such a tie replaces its dead primary with a replica that has its writes', () => {
    const scene = Scene.started({ replicas: 3 });
    const { sim, sentinels, servers } = scene;
    servers[0].kill('a fault');
    const heal = scene.isolate(sentinels[0], servers[1]);
    sim.pass(5000);
    run(sentinels[0], 'SENTINEL FAILOVER mymaster');
    sim.pass(20_000);
    expect(sentinels.map((each) => scene.viewOf(each)?.configEpoch)).toEqual([1n, 1n, 1n]);
    const elected = scene.primaryOf(sentinels[1]);
    expect(elected).not.toBe(scene.primaryOf(sentinels[0]));
    run(elected, 'SET key value');
    sim.pass(1000);
    elected.kill('a fault');
    heal();
    sim.pass(70_000);
    expect(sentinels.map((each) => run(scene.primaryOf(each), 'EXISTS key'))).toEqual(Array(3).fill(':1\r\n'));
  });

  describe('two of four sentinels on each side of such a tie, too few for an election, agree again', () => {
    function tie() {
      const scene = Scene.started({ sentinels: 4, replicas: 3 });
      const { sentinels, servers } = scene;
      const heal = scene.isolate(sentinels[0]!, sentinels[1]!, servers[1]!);
      scene.sim.pass(DOWN_AFTER_MS + 2000);
      for (const i of [0, 2]) run(sentinels[i]!, 'SENTINEL FAILOVER mymaster');
      scene.sim.pass(5000);
      const [low, , high] = sentinels.map((each) => scene.primaryOf(each)!);
      expect(sentinels.map((each) => [scene.viewOf(each)?.configEpoch, scene.primaryOf(each)])).toEqual(
        [low, low, high, high].map((primary) => [1n, primary]),
      );
      expect(low!.port).toBeLessThan(high!.port);
      return { scene, heal, low: low!, high: high! };
    }
    const follow = (replica: Machine, primary: Machine) => run(replica, `REPLICAOF ${primary.address} ${primary.port}`);

    test('if each side has demoted the primary of the other', () => {
      const { scene, heal, low, high } = tie();
      follow(low, high);
      follow(high, low);
      heal();
      scene.settle();
    });

    test.each(['low', 'high', 'low high'])('if the primary with the %s address is gone', (names) => {
      const { scene, heal, ...primaries } = tie();
      for (const name of names.split(' ')) primaries[name].kill('a fault');
      heal();
      scene.until(() => {
        const [first, ...others] = scene.sentinels.map((each) => scene.primaryOf(each));
        return first?.node?.isReplica === false && others.every((other) => other === first);
      });
    });
  });
});

test('a sentinel that loses the primary does not join one that monitors a replica by mistake', () => {
  const scene = Scene.started();
  scene.services.onStep = () => {}; // S4 forbids two addresses in one epoch
  const { sim, sentinels, servers } = scene;
  const [replica, other, primary] = servers;
  for (const sentinel of sentinels) run(sentinel, 'SENTINEL REMOVE mymaster');
  run(primary, 'REPLICAOF NO ONE');
  for (const each of [replica, other]) run(each, `REPLICAOF ${primary.address} ${primary.port}`);
  sim.pass(2000);
  for (const [i, { address, port }] of [replica, primary, primary].entries()) {
    run(sentinels[i], `SENTINEL MONITOR mymaster ${address} ${port} 2`);
    run(sentinels[i], `SENTINEL SET mymaster down-after-milliseconds ${DOWN_AFTER_MS} failover-timeout 10000`);
  }
  sim.pass(40_000);
  sim.network.cut(sentinels[1].name, primary.name);
  sim.pass(60_000);
  expect(sentinels.slice(1).map((each) => scene.primaryOf(each)?.port)).toEqual([primary.port, primary.port]);
  expect(primary.node.isReplica).toBe(false);
});

test('a sentinel that loses the primary does not join one that monitors a replica promoted by hand', () => {
  const scene = Scene.started();
  scene.services.onStep = () => {}; // S4 forbids two addresses in one epoch
  const { sim, sentinels, servers } = scene;
  const [primary, replica] = servers;
  sim.network.cut(sentinels[1].name, primary.name);
  scene.untilEvent('+sdown', sentinels[1]);
  run(replica, 'REPLICAOF NO ONE');
  run(sentinels[0], 'SENTINEL REMOVE mymaster');
  run(sentinels[0], `SENTINEL MONITOR mymaster ${replica.address} ${replica.port} 2`);
  run(sentinels[0], `SENTINEL SET mymaster down-after-milliseconds ${DOWN_AFTER_MS} failover-timeout 10000`);
  sim.pass(90_000);
  expect(sentinels.slice(1).map((each) => scene.primaryOf(each)?.port)).toEqual([primary.port, primary.port]);
  expect(servers.map((each) => each.node.isReplica)).toEqual([false, true, true]);
});

describe('votes', () => {
  test('survive a power failure', () => {
    const scene = Scene.started();
    const sentinel = scene.sentinels[0]!;
    expect(run(sentinel, `${VOTE} 5 ${A}`)).toContain(A);
    sentinel.losePower();
    sentinel.boot();
    expect(run(sentinel, `${VOTE} 5 ${'b'.repeat(40)}`)).toBe('*3\r\n:0\r\n$1\r\n*\r\n:5\r\n');
  });

  test('are not given while the file cannot be saved', () => {
    const scene = Scene.started();
    const sentinel = scene.sentinels[0]!;
    sentinel.disk.isFull = true;
    expect(run(sentinel, `${VOTE} 5 ${A}`)).toBe('*3\r\n:0\r\n$1\r\n*\r\n:0\r\n');
    expect(scene.logOf(sentinel)).toContain(
      'The state is only in memory, because writing the config file failed: No space left on device',
    );
    expect(scene.explain()).toContain('obstacle: this sentinel cannot vote');
    expect(run(sentinel, 'SENTINEL FAILOVER mymaster')).toMatch(/^-ERR Failed to save config file/);
    sentinel.disk.isFull = false;
    expect(run(sentinel, `${VOTE} 7 ${A}`)).toContain(A);
  });
});

describe('time and names', () => {
  test('a stall causes TILT mode, in which a dead primary is not failed over', () => {
    const scene = Scene.started({ sentinels: 1 });
    scene.sentinels[0]!.pause(5000);
    scene.servers[0]!.kill('killed');
    scene.sim.pass(34_000);
    expect(scene.events().filter((name) => name.startsWith('+'))).toEqual(['+tilt']);
    expect(scene.explain()).toMatch(/TILT mode lasts \d+ ms more, because the process did not run for 5\d\d\d ms/);
    scene.untilEvent('+switch-master');
  });

  test('a jump of the wall clock has no effect', () => {
    const scene = Scene.started();
    for (const jumpMs of [3_600_000, -7_200_000]) {
      scene.sentinels[0]!.wallErrorMs += jumpMs;
      scene.sim.pass(5000);
    }
    expect(scene.events()).toEqual([]);
  });

  test('slow DNS causes neither TILT mode nor a false failure after a reconnect', () => {
    const scene = Scene.started({ usesNames: true });
    scene.services.lookupMs = 20_000;
    run(scene.servers[0]!, 'CLIENT KILL TYPE normal');
    scene.sim.pass(30_000);
    expect(scene.events()).toEqual([]);
  });

  test('a primary that returns under its name at another address is found', () => {
    const scene = Scene.started({ usesNames: true, replicas: 0, sentinelLines: ['sentinel announce-hostnames yes'] });
    const primary = scene.servers[0]!;
    primary.losePower();
    scene.untilEvent('+sdown');
    primary.moveTo({ address: '10.0.9.9', port: 6379 });
    scene.services.names.set('host-6379', ['10.0.9.9']);
    primary.boot();
    scene.settle();
    expect(scene.logOf(scene.sentinels[0]!)).toContain("Hostname 'host-6379' moved from 10.0.0.1 to 10.0.9.9");
    expect(run(scene.sentinels[0]!, 'SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).toContain('host-6379');
  });

  test('a replica that is known by name is not listed again under its IP address', () => {
    const scene = new Scene({
      sentinels: 1,
      replicas: 1,
      sentinelLines: ['sentinel resolve-hostnames yes', 'sentinel known-replica mymaster host-6380 6380'],
    });
    scene.services.lookupMs = 2000;
    expect(scene.start()).toBe(true);
    scene.sim.pass(15_000);
    expect(scene.viewOf(scene.sentinels[0]!)?.replicas.map(({ address }) => address.host)).toEqual(['host-6380']);
  });

  test('a hello that calls the primary by a new name causes no switch', () => {
    const scene = Scene.started({ sentinelLines: ['sentinel resolve-hostnames yes'] });
    run(scene.sentinels[0]!, `PUBLISH __sentinel__:hello 10.0.9.9,1,${A},1,mymaster,host-6379,6379,1`);
    scene.until(() => scene.viewOf(scene.sentinels[0]!)?.configEpoch === 1n);
    expect(scene.events()).not.toContain('+switch-master');
  });

  test('a sentinel starts before the name of its primary exists', () => {
    const scene = new Scene({ usesNames: true });
    scene.services.names.clear();
    expect(scene.start()).toBe(false);
    expect(scene.explain()).toContain('(cannot resolve host-6379)');
    scene.services.names.set('host-6379', ['10.0.0.1']);
    scene.settle();
  });
});

describe('scripts', () => {
  function withScript(option: string, result: { code: number; ms: number }) {
    const scene = new Scene({ sentinels: 1, sentinelLines: [`sentinel ${option} mymaster /script`] });
    const calls: { args: string; at: number }[] = [];
    scene.services.scripts.set('/script', (args) => {
      calls.push({ args: args.join('|'), at: scene.sim.clock.now });
      return result;
    });
    scene.start();
    return { scene, calls };
  }

  test('the reconfiguration script gets both addresses', () => {
    const { scene, calls } = withScript('client-reconfig-script', { code: 0, ms: 1 });
    run(scene.servers[2]!, 'CONFIG SET replica-priority 1');
    scene.servers[0]!.kill('killed');
    scene.until(() => calls.length > 0);
    expect(calls[0]!.args).toBe('mymaster|leader|start|10.0.0.1|6379|10.0.0.3|6381');
  });

  test('exit code 1 is retried ten times with a doubling delay', () => {
    const { scene, calls } = withScript('notification-script', { code: 1, ms: 1000 });
    run(scene.sentinels[0]!, 'SENTINEL DEBUG script-retry-delay 100');
    scene.until(() => scene.events().includes('-script-error'), 200_000);
    expect(calls.map(({ args }) => args)).toEqual(Array(10).fill('+monitor|master mymaster 10.0.0.1 6379 quorum 1'));
    expect(Math.round((calls[9]!.at - calls[8]!.at - 1000) / 1000)).toBe(26);
  });

  test('at most 16 run and 256 are queued, and a script that hangs is killed', () => {
    const { scene } = withScript('notification-script', { code: 0, ms: 1e9 });
    const sentinel = scene.sentinels[0]!;
    run(sentinel, `SENTINEL SET mymaster${' quorum 1'.repeat(300)}`);
    scene.sim.pass(200);
    expect(run(sentinel, 'INFO sentinel')).toContain('running_scripts:16\r\nsentinel_scripts_queue_length:256');
    expect(run(sentinel, 'SENTINEL PENDING-SCRIPTS')).toMatch(/^\*256\r\n.*running.*run-time.*scheduled.*run-delay/s);
    scene.untilEvent('-script-timeout');
  });
});

describe('the invariants report', () => {
  function violationOf(scene: Scene): string | undefined {
    const { violation } = scene.sim;
    scene.sim.violation = null;
    return violation?.invariant.slice(0, 2);
  }

  test('S1 if a sentinel loses its file and votes again', () => {
    const scene = Scene.started();
    const sentinel = scene.sentinels[0]!;
    const before = Buffer.from(fileOf(sentinel).join('\n'));
    run(sentinel, `${VOTE} 5 ${A}`);
    sentinel.kill('killed');
    sentinel.disk.replace(CONFIG_FILE, before);
    sentinel.boot();
    run(sentinel, `${VOTE} 5 ${'b'.repeat(40)}`);
    expect(violationOf(scene)).toBe('S1');
  });

  test('S2 if the rename of the file is not synced', () => {
    const scene = Scene.started();
    scene.sentinels[0]!.disk.syncNames = () => {};
    run(scene.sentinels[0]!, `${VOTE} 5 ${A}`);
    expect(violationOf(scene)).toBe('S2');
  });

  test('S3 if an isolated sentinel forgets the others', () => {
    const scene = Scene.started({ quorum: 1 });
    scene.isolate(scene.sentinels[0]!);
    run(scene.sentinels[0]!, 'SENTINEL RESET mymaster');
    scene.sim.pass(10_000);
    expect(violationOf(scene)).toBe('S3');
  });

  test('S4 if two sentinels are told different primaries for one epoch', () => {
    const scene = Scene.started();
    for (const i of [1, 2])
      run(scene.sentinels[i]!, `PUBLISH __sentinel__:hello 10.0.9.9,1,${A},1,mymaster,10.0.0.${i + 1},${6379 + i},1`);
    expect(violationOf(scene)).toBe('S4');
  });
});

test.each(seeds(40, 1))('seed %i with random faults violates no invariant', async (seed) => {
  expect((await runSimulation('sentinel', { seed })).violation).toBeNull();
});
