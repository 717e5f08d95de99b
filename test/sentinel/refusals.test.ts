/** Every wait of a sentinel ends, and a refusal is reported as one. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../src/sim/random.js';
import { handOverUnderWrites } from '../../src/sim/sentinel/run.js';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { run, Scene } from './support.js';

const FAILOVER = 'SENTINEL FAILOVER mymaster';
const ABORTED = '-failover-abort-slave-timeout';

const replicationOf = (server: Machine): string => run(server, 'INFO replication');
const isSwitching = (server: Machine): boolean => replicationOf(server).includes('failover-in-progress');
const takesWrites = (server: Machine): boolean => /role:master.*no-failover/s.test(replicationOf(server));

/** The primary cannot log in to its replicas, as after a change of the password that missed its `masterauth`. */
function withOutdatedLogin(options: { replicas?: number; sentinels?: number } = {}) {
  const scene = Scene.started(options);
  run(scene.servers[0]!, 'CONFIG SET masteruser nobody masterauth outdated');
  return { scene, primary: scene.servers[0]!, replica: scene.servers[1]!, sentinel: scene.sentinels[0]! };
}

describe('a primary that cannot log in to the replica', () => {
  test.each([FAILOVER, `${FAILOVER} COORDINATED`])('is replaced by %s', (command) => {
    const { scene, primary, replica, sentinel } = withOutdatedLogin({ replicas: 1 });
    run(primary, 'SET k v');
    run(sentinel, command);
    scene.until(() => scene.primaryOf(sentinel) === replica, 2500);
    expect(run(replica, 'APPEND k w')).toBe(':2\r\n');
    expect(replicationOf(primary)).toMatch(/role:slave.*no-failover/s);
    expect(scene.logOf(sentinel).join()).toContain('check its masterauth');
  });

  test('loses no write', () => {
    const { scene, primary } = withOutdatedLogin();
    scene.sim.watchers.push({
      logged: (_machine, _level, text) => {
        if (text.startsWith('+switch-master'))
          primary.node?.config.change(['masteruser', '', 'masterauth', ''], RIGHTS);
      },
    });
    expect(handOverUnderWrites(scene, new Random(1))).toBeGreaterThan(30);
  });

  test.each([
    ['the replica dies', (scene: Scene) => scene.servers[1]!.losePower(), 'answered neither the primary nor'],
    [
      'the replica refuses SLAVEOF',
      (scene: Scene) => deny(scene.servers[1]!, 'slaveof'),
      '6380 refused SLAVEOF (NOPERM',
    ],
    ['it refuses CONFIG itself', (scene: Scene) => deny(scene.servers[0]!, 'config'), 'primary refused CONFIG (NOPERM'],
    ['it stops answering INFO', (scene: Scene) => refuseInfo(scene), 'refused INFO (NOPERM'],
  ])('takes writes again if %s', (_, fault, reason) => {
    const { scene, primary, sentinel } = withOutdatedLogin({ replicas: 1, sentinels: 1 });
    run(sentinel, FAILOVER);
    scene.until(() => isSwitching(primary));
    fault(scene);
    scene.until(() => scene.events().includes(ABORTED), 4000);
    expect(/last attempt: .*/.exec(scene.explain())?.[0]).toContain(reason);
    scene.sim.pass(100);
    expect(run(primary, 'SET k v')).toBe('+OK\r\n');
  });

  test('takes writes again at once if its FAILOVER fails just before the sentinel ends it', () => {
    const { scene, primary, sentinel } = withOutdatedLogin({ replicas: 1, sentinels: 1 });
    const { clock, watchers } = scene.sim;
    const replies: string[] = [];
    const giveUp = () =>
      replies.push(...['FAILOVER ABORT', 'CLIENT UNPAUSE', 'SET k v'].map((line) => run(primary, line)));
    watchers.push({
      logged: (_machine, _level, text) => text.includes('Promoting the replica') && clock.at(clock.now, giveUp),
    });
    run(sentinel, FAILOVER);
    scene.until(() => replies.length > 0);
    expect(replies[0]).toBe('+OK\r\n');
    scene.until(() => scene.events().includes(ABORTED) && takesWrites(primary), 500);
    expect(scene.explain()).toContain('FAILOVER ABORT');
    expect(run(primary, 'APPEND k w')).toBe(':2\r\n');
  });

  test.each(['RESET', 'REMOVE'])('takes writes again after SENTINEL %s', (subcommand) => {
    const { scene, primary, sentinel } = withOutdatedLogin({ sentinels: 1 });
    run(sentinel, FAILOVER);
    scene.until(() => isSwitching(primary));
    run(sentinel, `SENTINEL ${subcommand} mymaster`);
    scene.until(() => takesWrites(primary) && primary.node.checks.pause === null, 500);
  });

  test('is taken out of its FAILOVER by another sentinel if the leader dies', () => {
    const { scene, primary, sentinel } = withOutdatedLogin();
    run(sentinel, FAILOVER);
    scene.until(() => isSwitching(primary));
    sentinel.losePower();
    scene.untilEvent('+switch-master');
    scene.until(() => /role:slave.*no-failover/s.test(replicationOf(primary)), 30_000);
  });

  test('is replaced by SENTINEL FAILOVER if an operator has sent it FAILOVER', () => {
    const { scene, primary, sentinel } = withOutdatedLogin({ sentinels: 1 });
    run(sentinel, 'SENTINEL SET mymaster failover-timeout 180000');
    run(primary, 'FAILOVER');
    scene.until(() => isSwitching(primary));
    run(sentinel, FAILOVER);
    scene.until(() => scene.events().includes('+promoted-slave'), 7000);
  });
});

const RIGHTS = { isLocal: true, isLoading: false };

function deny(machine: Machine, command: string): void {
  expect(run(machine, `ACL SETUSER default -${command}`)).toBe('+OK\r\n');
}

function refuseInfo(scene: Scene): void {
  deny(scene.servers[0]!, 'info');
}

describe('a refusal is reported as one', () => {
  test('if the replica refuses the PSYNC of the primary', () => {
    const scene = Scene.started({ replicas: 1 });
    deny(scene.servers[1]!, 'psync');
    run(scene.sentinels[0]!, FAILOVER);
    scene.untilEvent(ABORTED);
    expect(scene.explain()).toMatch(/last attempt: .* 10.0.0.2:6380 refused the primary's PSYNC.*masterauth/);
    expect(takesWrites(scene.servers[0]!)).toBe(true);
  });

  test('if other sentinels refuse the question whether the primary is down', () => {
    const scene = Scene.started({ quorum: 1 });
    const [first, ...others] = scene.sentinels;
    for (const other of others) {
      run(other, 'SENTINEL SET mymaster down-after-milliseconds 100000');
      deny(other, 'sentinel');
    }
    scene.servers[0]!.kill('killed');
    scene.untilEvent('-failover-abort-not-elected', first!);
    const text = scene.explain();
    expect(text).not.toContain('does not see the primary down');
    expect(text).toMatch(/^sentinel \S+ \w+: up; refused SENTINEL \(NOPERM/m);
    expect(text).toMatch(/obstacle: \S+ refused the last SENTINEL IS-MASTER-DOWN-BY-ADDR/);
    expect(text).toMatch(/last attempt: .*1 of 2 votes in epoch 1; \S+ refused SENTINEL \(NOPERM/);
    expect(scene.logOf(first!).filter((line) => line.includes('refused SENTINEL: NOPERM'))).toHaveLength(2);
  });

  test('but silence is not taken for an answer', () => {
    const scene = Scene.started();
    scene.servers[0]!.kill('killed');
    scene.sim.pass(2000);
    for (const other of scene.sentinels.slice(1)) other.losePower();
    scene.untilEvent('+sdown');
    expect(scene.explain()).toContain('has not said whether the primary is down');
  });

  test.each([
    ['slaveof', 'SLAVEOF'],
    ['config', 'CONFIG'],
    ['exec', 'EXEC'],
  ])('if the replica to promote lacks the permission for %s', (command, name) => {
    const scene = Scene.started({ replicas: 1, sentinels: 1 });
    deny(scene.servers[1]!, command);
    scene.servers[0]!.kill('killed');
    scene.untilEvent('+selected-slave');
    scene.until(() => scene.events().includes(ABORTED), 1000);
    expect(scene.explain()).toMatch(new RegExp(`last attempt: .*6380 refused ${name} \\(.*NOPERM`));
  });

  test('if a server refuses INFO or PUBLISH, until it accepts them', () => {
    const scene = Scene.started({ replicas: 1 });
    run(scene.servers[1]!, 'ACL SETUSER default -info -publish');
    scene.sim.pass(11_000);
    expect(scene.explain()).toMatch(/^replica .*refused INFO \(NOPERM/m);
    expect(scene.explain()).toMatch(/^replica .*refused PUBLISH \(NOPERM/m);
    run(scene.servers[1]!, 'ACL SETUSER default +@all');
    scene.sim.pass(11_000);
    expect(scene.explain()).not.toContain('refused');
  });

  test('if a server refuses the password, which is not shown', () => {
    const scene = Scene.started({ serverLines: ['rename-command AUTH ""'], sentinels: 1 });
    run(scene.sentinels[0]!, 'SENTINEL SET mymaster auth-pass secret');
    scene.sim.pass(2000);
    expect(scene.explain()).toContain("refused AUTH (ERR unknown command 'AUTH')");
    expect(scene.logOf(scene.sentinels[0]!).join()).not.toContain('secret');
  });
});

test('a handover that TILT mode has interrupted is completed afterwards', () => {
  const scene = Scene.started({ sentinels: 1, replicas: 1 });
  const sentinel = scene.sentinels[0]!;
  run(sentinel, 'SENTINEL SET mymaster failover-timeout 180000 down-after-milliseconds 30000');
  run(scene.servers[0]!, 'SET k v');
  run(sentinel, FAILOVER);
  scene.until(() => scene.viewOf(sentinel)?.failover?.handover?.stage === 'requested');
  sentinel.pause(5000);
  scene.untilEvent('+switch-master');
  expect(scene.events()).toContain('+tilt');
  expect(scene.events()).not.toContain(ABORTED);
});

describe('a wait ends', () => {
  test('for an election, if a later vote cannot be saved', () => {
    const scene = Scene.started({ quorum: 1 });
    const sentinel = scene.sentinels[0]!;
    scene.isolate(sentinel);
    scene.untilEvent('+try-failover', sentinel);
    sentinel.disk.isFull = true;
    run(sentinel, `SENTINEL IS-MASTER-DOWN-BY-ADDR 10.0.0.1 6379 9 ${'a'.repeat(40)}`);
    scene.untilEvent('-failover-abort-not-elected', sentinel);
  });

  test('for a DNS lookup that never returns', () => {
    const scene = Scene.started({ sentinels: 1, sentinelLines: ['sentinel resolve-hostnames yes'] });
    scene.services.lookupMs = 1e9;
    run(scene.sentinels[0]!, 'SENTINEL MONITOR other host-6380 6380 1');
    scene.until(() => scene.logOf(scene.sentinels[0]!).includes("Failed to resolve hostname 'host-6380'"), 31_000);
  });
});
