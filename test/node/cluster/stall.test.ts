/** What clients see after a primary has stalled. The keys with the tag {b} are in the first shard. */
import { describe, expect, test } from 'vitest';
import { compileLua } from '../../../src/server/lua-module.js';
import { SimConnection } from '../../../src/sim/clients/connection.js';
import { Requester } from '../../../src/sim/clients/requester.js';
import { addMachines, formCluster } from '../../../src/sim/simulation/formation.js';
import { Simulation } from '../../../src/sim/simulation/simulation.js';

const NODE_TIMEOUT_MS = 2000;
const STALL_MS = 1200;

function sixNodes(...lines: string[]) {
  const sim = new Simulation(1);
  sim.lua = compileLua;
  const conf = [`cluster-node-timeout ${NODE_TIMEOUT_MS}`, 'repl-diskless-sync-delay 0', ...lines];
  const shape = { primaries: 3, replicasEach: 1, firstPort: 7000, conf };
  const machines = addMachines(sim, shape);
  expect(formCluster(sim, machines, shape)).toBe(true);
  sim.pass(3000);
  const [primary, ...others] = machines;
  /** Sends commands to the primary on a new connection. The result returns all that has arrived on it. */
  const send = (...commands: string[]) => {
    const connection = primary.openConsole();
    for (const command of commands) primary.deliver(primary.instance, () => connection.send(command.split(' ')));
    let received = '';
    return () => (received += String(connection.takeReplies()));
  };
  const call = (command: string) => send(command)();
  /** The others continue 500 ms later, so the primary remains in doubt for that time. */
  const stallAll = (ms: number, othersLaterMs = 500) => {
    for (const other of others) other.pause(ms + othersLaterMs);
    primary.pause(ms);
    sim.pass(ms + 1);
  };
  return { sim, machines, primary, send, call, stallAll };
}

const DOWN = '-CLUSTERDOWN The cluster is down\r\n';

describe.each([
  { mode: 'async', blockedInMinority: DOWN, refusals: ['-MOVED', '-READONLY', '-READONLY', '-MOVED', '-UNBLOCKED'] },
  // A leader withholds each reply to a blocked client until its replicas confirm it. When it hears of a newer term, it
  // steps down before it knows the winner, and closes such connections.
  { mode: 'quorum', blockedInMinority: '', refusals: [...Array(4).fill('-CLUSTERDOWN'), ''] },
])('with durability $mode', ({ mode, blockedInMinority, refusals }) => {
  const conf = mode === 'quorum' ? ['durability quorum'] : [];

  test('after all nodes were suspended, commands wait and then run in order, and a blocked client stays', () => {
    const { sim, send, call, stallAll } = sixNodes(...conf);
    const blocked = send('BLPOP {b}list 0');
    stallAll(60_000);
    const pipeline = send('PING', 'INCR {b}n', 'ECHO x', 'MULTI', 'INCR {b}n', 'EXEC', 'RPUSH {b}list a');
    sim.pass(300);
    expect([pipeline(), blocked()]).toEqual(['+PONG\r\n', '']);
    expect(call('CLUSTER INFO')).toContain('cluster_state:ok');
    expect(call('CLUSTER EXPLAIN')).toMatch(/stalled\r\n.*commands wait, because this primary stalled for 60/s);
    sim.pass(1000);
    expect(pipeline()).toBe('+PONG\r\n:1\r\n$1\r\nx\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n:1\r\n');
    expect(blocked()).toBe('*2\r\n$7\r\n{b}list\r\n$1\r\na\r\n');
  });

  test.each(['ended', 'disconnected'] as const)('held commands run although their client has %s', (event) => {
    const { sim, primary, call, stallAll } = sixNodes(...conf);
    stallAll(STALL_MS);
    const connection = primary.openConsole();
    primary.deliver(primary.instance, () => {
      for (const command of ['SET b v', 'INCR {b}n', 'BLPOP {b}list 0', 'SET b late'])
        connection.send(command.split(' '));
      primary.node[event](connection.client);
    });
    sim.pass(1000);
    if (event === 'ended') expect(String(connection.takeReplies())).toBe('+OK\r\n:1\r\n');
    expect(connection.client.gone).toBe(true);
    const mget = primary.openConsole();
    primary.deliver(primary.instance, () => mget.send(['MGET', 'b', '{b}n']));
    sim.pass(100);
    expect(String(mget.takeReplies())).toBe('*2\r\n$1\r\nv\r\n$1\r\n1\r\n');
    expect(call('INFO clients')).toContain('blocked_clients:0');
  });

  test('without a majority, held commands and blocked clients are refused after a node timeout', () => {
    const { sim, send, stallAll } = sixNodes(...conf);
    const blocked = send('BLPOP {b}list 0');
    stallAll(STALL_MS, 60_000);
    const write = send('SET {b}k v');
    sim.pass(NODE_TIMEOUT_MS - 100);
    expect([write(), blocked()]).toEqual(['', '']);
    sim.pass(400);
    expect([write(), blocked()]).toEqual([DOWN, blockedInMinority]);
  });

  test('a replaced primary runs no write, transaction or script, and lets no key expire', () => {
    const { sim, machines, primary, send } = sixNodes(...conf);
    send('SET {b}volatile v PX 5000');
    const blocked = send('BLPOP {b}list 0');
    const transaction = primary.openConsole();
    for (const args of [['MULTI'], ['SET', '{b}k', 'v']])
      primary.deliver(primary.instance, () => transaction.send(args));
    sim.pass(100);
    transaction.takeReplies();
    const { dirty } = primary.node.engine;
    primary.pause(10_000);
    const replies = ['RPUSH {b}list a', "EVAL return(redis.call('SET','{b}k','v')) 0", 'FLUSHALL'].map((one) =>
      send(one),
    );
    primary.deliver(primary.instance, () => transaction.send(['EXEC']));
    const changes = new Set<number>();
    sim.watchers.push({
      ran: ({ node }) =>
        node === primary.node && !node.isReplica && changes.add(node.engine.dirty - dirty + 1 - node.engine.size),
    });
    sim.pass(11_000);
    expect([machines[3].node.isReplica, primary.node.isReplica]).toEqual([false, true]);
    expect([...changes]).toEqual([0]);
    const errors = [...replies.map((reply) => reply()), String(transaction.takeReplies()), blocked()];
    expect(errors.map((error) => error.split(' ', 1)[0])).toEqual(refusals);
  });
});

test('no key expires before a majority has replied, although a tick is the first event after the stall', () => {
  const { sim, primary, call, stallAll } = sixNodes();
  call('SET {b}volatile v PX 1000');
  stallAll(STALL_MS);
  sim.pass(300);
  expect(primary.node.engine.size).toBe(1);
  sim.pass(1000);
  expect(primary.node.engine.size).toBe(0);
});

test('a failover in another shard during a stall delays a write only until the other nodes have replied', () => {
  const { sim, machines, primary, send } = sixNodes();
  primary.pause(STALL_MS);
  machines[4].command('CLUSTER', 'FAILOVER');
  const write = send('SET {b}k v');
  sim.pass(STALL_MS + 100);
  expect(machines[4].node.isReplica).toBe(false);
  expect(write()).toBe('+OK\r\n');
});

test('after a new epoch, a primary whose replica is silent holds writes for the rejoin delay', () => {
  const { sim, machines, primary, send } = sixNodes();
  primary.pause(STALL_MS);
  machines[3].pause(60_000);
  machines[4].command('CLUSTER', 'FAILOVER');
  const write = send('SET {b}k v');
  sim.pass(STALL_MS + NODE_TIMEOUT_MS - 100);
  expect(write()).toBe('');
  sim.pass(300);
  expect(write()).toBe('+OK\r\n');
});

test.each([
  ['GET {b}k', 'no', ''],
  ['GET {b}k', 'yes', '$-1\r\n'],
  ['PUBLISH news x', 'no', ':0\r\n'],
  ['DBSIZE', 'no', ':0\r\n'],
])('during a doubt, %s with cluster-allow-reads-when-down %s gets %j', (command, allowsReads, reply) => {
  const { call, stallAll } = sixNodes(`cluster-allow-reads-when-down ${allowsReads}`);
  stallAll(STALL_MS);
  expect(call(command)).toBe(reply);
});

test('held input counts towards client-query-buffer-limit', () => {
  const { sim, primary, send, stallAll } = sixNodes('client-query-buffer-limit 1mb');
  stallAll(STALL_MS);
  const client = send(...Array(12).fill(`SET {b}k ${'v'.repeat(100_000)}`));
  sim.pass(1000);
  expect([client(), primary.node.engine.size]).toEqual(['', 0]);
});

test('stalls are logged as a notice at most once a minute, with the number of the others', () => {
  const { sim, primary, stallAll } = sixNodes();
  const notices: string[] = [];
  sim.watchers.push({
    logged: (machine, level, text) =>
      machine === primary && level === 'notice' && /stalled/.test(text) && notices.push(text),
  });
  for (const ms of [STALL_MS, STALL_MS, STALL_MS, 60_000]) {
    stallAll(ms, 0);
    sim.pass(300);
  }
  expect(notices).toEqual([
    expect.stringMatching(/^This node stalled for 1\d{3} ms\. Commands wait .* replaced\.$/),
    expect.stringMatching(/^This node stalled for 60\d{3} ms\..* since the last notice: 2\.$/),
  ]);
});

describe('a stall that interrupts a command', () => {
  /** Runs a transaction over the network. Its last command blocks the primary's process. */
  function interrupted(command: string, stallMs: number, before = (_cluster) => {}) {
    const cluster = sixNodes('enable-debug-command yes');
    const { sim, primary } = cluster;
    cluster.call('SET {b}k v'); // a former primary takes over again from an empty replica
    const party = new Requester(sim, 'client', '10.0.9.1');
    const connection = new SimConnection(sim.network, party, primary.address, primary.port, () => {});
    let reply = null;
    for (const text of ['MULTI', command, `DEBUG SLEEP ${stallMs / 1000}`])
      connection.send(text.split(' '), null, () => {});
    sim.pass(100);
    before(cluster);
    connection.send(['EXEC'], null, (results) => (reply = results[0]));
    sim.pass(stallMs + 2 * NODE_TIMEOUT_MS);
    return { reply, isClosed: connection.isClosed, isReplaced: primary.node.isReplica };
  }

  test('a primary that keeps its slots acknowledges the write', () => {
    expect(interrupted('INCR {b}n', STALL_MS)).toEqual({ reply: 1, isClosed: false, isReplaced: false });
  });

  test('a replaced primary closes the connection instead', () => {
    expect(interrupted('INCR {b}n', 10_000)).toEqual({ reply: null, isClosed: true, isReplaced: true });
  });

  test('so does a primary that finds no majority', () => {
    const pauseOthers = ({ machines }) => {
      for (const machine of machines.slice(1)) machine.pause(60_000);
    };
    expect(interrupted('INCR {b}n', STALL_MS, pauseOthers)).toEqual({ reply: null, isClosed: true, isReplaced: false });
  });

  test('a replaced primary answers a client that has written nothing', () => {
    expect(interrupted('EXISTS {b}n', 10_000)).toEqual({ reply: 0, isClosed: false, isReplaced: true });
  });
});
