/** Clients that leave before their replies. `b`, `c` and `a` are keys of the first, second and third primary. */
import { describe, expect, test } from 'vitest';
import { bulks } from '../../src/proxy/frames.js';
import { ProxyStage } from './simulated-proxy.js';

const times = (count: number, command: string): string[] => Array(count).fill(command);

function stageWithReplicas(): ProxyStage {
  const conf = ['cluster-require-full-coverage no'];
  const stage = new ProxyStage({ replicasEach: 1, conf, settings: { 'enable-cross-slot': true } });
  stage.untilStable();
  return stage;
}

describe.each(['hangUp', 'reset'] as const)('after %s', (leave) => {
  test('writes that wait for a failover are dropped, and their clients are released', () => {
    const stage = stageWithReplicas();
    stage.ownerOf('a').kill('test');
    for (const commands of [times(40, 'SET a old'), ['MSET a old b old'], ['MULTI', 'SET a old', 'EXEC']]) {
      const client = stage.connect();
      client.send(...commands);
      stage.sim.pass(200);
      client[leave]();
    }
    stage.sim.pass(50);
    expect(stage.proxy.clients.size).toBe(0);
    const client = stage.connect();
    expect(client.call('GET a')).toBe(null);
    stage.sim.pass(1000);
    expect(client.call('GET a')).toBe(null);
  });

  test('all requests that arrived in full run once, also across a redirect', () => {
    const stage = new ProxyStage();
    const client = stage.connect();
    stage.beginMove('a', stage.ownerOf('b'));
    client.send(...times(600, 'INCR c'), 'INCR a', 'RPUSH l 1', 'BLPOP l 0', 'MULTI', 'INCR c', 'EXEC');
    client.sendBytes(bulks(['INCR', 'c']).slice(0, -1));
    client[leave]();
    stage.until(() => stage.proxy.clients.size === 0);
    expect(stage.connect().pipeline('GET c', 'GET a', 'LLEN l')).toEqual(['601', '1', 0]);
  });
});

test('the requests of a client that has left run on the shards that are up', () => {
  const stage = new ProxyStage({ conf: ['cluster-require-full-coverage no'] });
  stage.ownerOf('a').kill('test');
  const client = stage.connect();
  client.send('SET a 1', ...times(100, 'INCR b'));
  client.hangUp();
  expect(client.take(101).at(-1)).toBe(100);
});

test('the AUTH of a client that has left moves on to a primary that is up', () => {
  const stage = new ProxyStage({ conf: ['cluster-require-full-coverage no'] });
  stage.ownerOf('b').kill('test');
  const client = stage.connect();
  client.send('AUTH default any', 'INCR a');
  client.hangUp();
  stage.until(() => client.isClosed);
  expect(client.frames.map(String)).toEqual(['+OK\r\n', ':1\r\n']);
});

test('a read of a client that has left moves on from a replica that is down to its primary', () => {
  const stage = new ProxyStage({ replicasEach: 1 });
  stage.untilStable();
  const proxy = stage.startProxy({ 'read-from-replicas': true });
  stage.replicaOf(stage.ownerOf('a')).kill('test');
  const client = stage.connect(proxy);
  client.send('GET a');
  client.hangUp();
  expect(client.take()).toEqual([null]);
});

test('requests that have waited behind a silent node are dropped with the one that it swallowed', () => {
  const stage = stageWithReplicas();
  const client = stage.connect();
  client.call('GET a');
  stage.ownerOf('a').losePower();
  client.send(...times(40, 'SET a old'), 'SET b old');
  client.hangUp();
  stage.until(() => client.isClosed);
  expect(stage.connect().call('MGET a b')).toEqual([null, null]);
});

test('the writes of a client that has left during a slow password check do not overwrite later ones', () => {
  const stage = new ProxyStage();
  const other = stage.connect();
  other.call('GET a');
  for (const machine of stage.machines) machine.pause(800);
  const client = stage.connect();
  client.send('PING', 'SET a old');
  client.hangUp();
  expect(other.call('SET a new')).toBe('OK');
  stage.until(() => client.isClosed);
  expect(other.call('GET a')).toBe('new');
  expect(client.frames.join('')).toMatch(/^\+PONG\r\n-CLUSTERDOWN The command was not executed/);
});

test('a redirect that arrives long after the client has left is not followed', () => {
  const stage = new ProxyStage();
  const [client, source] = [stage.connect(), stage.ownerOf('a')];
  client.call('GET a');
  stage.beginMove('a', stage.ownerOf('b'));
  stage.on(source, 'CLIENT', 'PAUSE', '1000', 'ALL');
  client.send('GET d', 'SET a old'); // the node postpones GET, and with it the redirect
  client.hangUp();
  stage.until(() => client.isClosed);
  expect(stage.connect().call('GET a')).toBe(null);
});

test('a client whose large pipeline waits for the cluster is read, so that its end is seen', () => {
  const stage = new ProxyStage();
  const client = stage.connect();
  stage.ownerOf('a').kill('test');
  client.sendBytes(bulks(['SET', 'a', 'x'.repeat(1000)]).repeat(2000));
  expect(client.isReadByProxy).toBe(false);
  stage.sim.pass(1000);
  expect(client.isReadByProxy).toBe(true);
});

test('the requests behind a blocked command or a failed WATCH do not run after the client has left', () => {
  const stage = new ProxyStage({ conf: ['cluster-require-full-coverage no'] });
  stage.ownerOf('a').kill('test');
  for (const first of ['BLPOP b 0', 'WATCH a']) {
    const client = stage.connect();
    client.send(first, 'SET c 1');
    client.reset();
    stage.until(() => stage.proxy.clients.size === 0);
  }
  expect(stage.connect().call('GET c')).toBe(null);
});

test('a transaction fails as a whole if no node can confirm its MULTI', () => {
  const stage = new ProxyStage({ settings: { 'retry-timeout': 100 } });
  const client = stage.connect();
  for (const machine of stage.machines) machine.kill('test');
  const aborted = expect.stringMatching(/^-EXECABORT .* CLUSTERDOWN/);
  expect(client.pipeline('MULTI', 'SET a 1', 'EXEC')).toEqual(['OK', 'QUEUED', aborted]);
});

test('a blocked client that leaves unblocks nobody on a node that has restarted unnoticed', () => {
  const stage = new ProxyStage();
  const [client, owner] = [stage.connect(), stage.ownerOf('a')];
  client.send('BLPOP a 0');
  stage.sim.pass(50);
  owner.losePower();
  owner.boot();
  client.reset();
  stage.until(() => stage.proxy.clients.size === 0);
  const calls = String(owner.command('INFO', 'commandstats'));
  expect(calls).not.toContain('cmdstat_client|unblock');
  expect(calls).toContain('cmdstat_client|list');
});

describe("if the proxy's own user lacks a permission", () => {
  function leaveWithout(command: string) {
    const stage = new ProxyStage();
    const [client, owner] = [stage.connect(), stage.ownerOf('a')];
    client.send('BLPOP a 0');
    stage.sim.pass(50);
    stage.on(owner, 'ACL', 'SETUSER', 'default', `-${command}`);
    client.reset();
    stage.sim.pass(1000);
    const denials = stage.process.lines.filter((line) => line.includes('NOPERM'));
    expect(denials).toEqual([expect.stringMatching(/refused the proxy's own user: NOPERM /)]);
    expect(denials[0]).toContain(`'${command}'`);
    return { stage, owner };
  }

  test('for CLIENT LIST, that is logged, and a client that leaves is still unblocked', () => {
    const { stage, owner } = leaveWithout('client|list');
    expect(stage.on(owner, 'INFO', 'clients')).toContain('blocked_clients:0');
  });

  test('for CLIENT UNBLOCK, that is logged once, and the request succeeds when the permission is back', () => {
    const { stage, owner } = leaveWithout('client|unblock');
    expect(stage.on(owner, 'INFO', 'clients')).toContain('blocked_clients:1');
    stage.on(owner, 'ACL', 'SETUSER', 'default', '+client|unblock');
    stage.sim.pass(200);
    expect(stage.on(owner, 'INFO', 'clients')).toContain('blocked_clients:0');
  });
});
