/**
 * The cluster features of the valkey-9 and redis-8 profiles, on whole nodes. Replies and bytes are the real servers'.
 */
import { describe, expect, test, vi } from 'vitest';
import { decodeLightPacket } from '../../../src/gossip/bus/light-packet.js';
import { BatchBuilder } from '../../../src/gossip/bus/message-batch.js';
import { Request } from '../../../src/resp/request.js';
import { PacketSplitter } from '../../../src/gossip/bus/packet-splitter.js';
import { Cluster } from '../../../src/gossip/cluster.js';
import { formatNodesConf, parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import { PROFILES, type ProfileName } from '../../../src/base/profiles.js';
import { NodesFile } from '../../../src/node/cluster/nodes-file.js';
import type { PeerChannel } from '../../../src/node/cluster/slot-migration/peer-channel.js';
import { field } from '../../support/replication.js';
import { PeerNode, TestNetwork } from '../../support/test-network.js';

const OK = '+OK\r\n';
const idOf = (node: PeerNode) => node.text('CLUSTER', 'MYID');
const flat = (reply: string) =>
  reply
    .replace(/\$\d+\r\n/g, '')
    .replaceAll('\r\n', ' ')
    .trim();
const run = (node: PeerNode, line: string) => flat(node.run(...line.split(' ')));

/**
 * Two shards: node 0 owns the slots 0 to 8191, including 3300 (`b`), and node 1 the rest. Nodes 2 and 3 replicate them.
 */
function start(profile: string, count: 2 | 4, ...conf: string[]) {
  const network = new TestNetwork(
    count,
    1,
    `compat ${profile}`,
    'repl-diskless-sync-delay 0',
    'enable-debug-command yes',
    ...conf,
  );
  const [a, b, aReplica, bReplica] = network.nodes as [PeerNode, PeerNode, PeerNode, PeerNode];
  const until = (condition: () => boolean) => {
    for (let ms = 0; ms < 30_000 && !condition(); ms += 10) network.advance(10);
    expect(condition()).toBe(true);
  };
  a.run('CLUSTER', 'ADDSLOTSRANGE', '0', '8191');
  b.run('CLUSTER', 'ADDSLOTSRANGE', '8192', '16383');
  for (const [i, node] of network.nodes.entries()) {
    node.run('CLUSTER', 'SET-CONFIG-EPOCH', String(i + 1));
    for (const other of network.nodes.slice(0, i)) node.run('CLUSTER', 'MEET', '127.0.0.1', String(other.port));
  }
  network.advance(1500);
  for (const [i, replica] of network.nodes.slice(2).entries())
    expect(replica.run('CLUSTER', 'REPLICATE', idOf(network.node(i)))).toBe(OK);
  network.advance(count === 4 ? 2500 : 0);
  const migrate = (from = 3300, to = 3300) =>
    profile === 'valkey-9'
      ? run(a, `CLUSTER MIGRATESLOTS SLOTSRANGE ${from} ${to} NODE ${idOf(b)}`)
      : run(b, `CLUSTER MIGRATION IMPORT ${from} ${to}`);
  const stateOf = (node: PeerNode) => node.node.clusterApi?.migrations.records()[0];
  const untilMoved = () => until(() => [a, b].every((node) => /success|completed/.test(stateOf(node)?.state ?? '')));
  return { network, a, b, aReplica, bReplica, until, migrate, stateOf, untilMoved };
}

test.each([3037, 3407, 4221])('a handshake that timed out on one side ends with all links, after %i ms', (ms) => {
  const conf = ['compat valkey-9', 'enable-debug-command yes', 'cluster-node-timeout 4000'];
  const network = new TestNetwork(3, 11, ...conf);
  const [a, b, c] = network.nodes;
  for (const node of [b, c]) run(node, 'CONFIG SET cluster-ping-interval 100');
  run(b, `CLUSTER MEET 127.0.0.1 ${c.port}`);
  network.advance(ms);
  run(b, 'DEBUG DROP-CLUSTER-PACKET-FILTER 1');
  run(c, 'DEBUG DROP-CLUSTER-PACKET-FILTER 2');
  run(a, `CLUSTER MEET 127.0.0.1 ${b.port}`);
  network.advance(4400);
  for (const node of [b, c]) run(node, 'DEBUG DROP-CLUSTER-PACKET-FILTER -1');
  network.advance(5000);
  expect(network.nodes.map((node) => run(node, 'CLUSTER LINKS').slice(0, 2))).toEqual(['*4', '*4', '*4']);
});

test.each(Object.keys(PROFILES))('under %s, a forming cluster learns of a new replica at once', (profile) => {
  const network = new TestNetwork(4, 1, `compat ${profile}`);
  const [a, ...others] = network.nodes;
  for (const node of others) run(node, `CLUSTER MEET 127.0.0.1 ${a.port}`);
  network.advance(5200);
  run(a, 'CLUSTER ADDSLOTSRANGE 0 16383');
  run(others[0], `CLUSTER REPLICATE ${idOf(a)}`);
  network.advance(50);
  for (const node of network.nodes) expect(run(node, 'CLUSTER NODES')).toContain('slave');
});

describe('nodes.conf', () => {
  const [ME, OTHER, SHARD] = ['a', 'b', 'c'].map((c) => c.repeat(40));
  const fileOf = (aux: string) =>
    `${ME} 127.0.0.1:7000@17000,,tls-port=0,shard-id=${SHARD} myself,master - 0 0 1 connected 0-16383\n` +
    `${OTHER} 127.0.0.1:7001@17001,${aux},shard-id=${SHARD} slave ${ME} 0 0 1 disconnected\nvars currentEpoch 1 lastVoteEpoch 0\n`;
  const VALKEY =
    'h,availability-zone=az1,client-tls-port=2,client-tcp-port=1,client-ipv6=::1,client-ipv4=192.0.2.1,tls-port=7101,nodename=n';

  function saveAgain(text: string, profile: ProfileName): string {
    const read = parseNodesConf(Buffer.from(text));
    if (!read.ok) return read.fault.why;
    const clocks = { nowMs: 0, wallMs: 0 };
    const ports = { port: 7000, plainPort: 0, busPort: 17000, announceIp: '', hostname: '' };
    const limits = { nodeTimeoutMs: 1000, replicaValidityFactor: 10, replicaPingPeriodMs: 1000, migrationBarrier: 1 };
    const flags = { requireFullCoverage: true, allowReplicaMigration: true, noFailover: false };
    const cluster = new Cluster(
      { ...ports, ...limits, ...flags, profile: PROFILES[profile] },
      read.saved,
      () => 0.5,
      clocks,
    );
    const [save] = cluster.step({ kind: 'AdminCommand', command: { name: 'SAVECONFIG' } }, clocks);
    return save?.kind === 'Save' ? formatNodesConf(save.state) : '';
  }

  test.each([
    ['valkey-9', VALKEY],
    ['redis-8', ',tls-port=0,nodename=n2'],
  ] as const)('%s saves a file of its server unchanged', (profile, aux) => {
    expect(saveAgain(fileOf(aux), profile)).toBe(fileOf(aux));
  });

  test('a last line without a newline is accepted, and counts as a vote in the current epoch', () => {
    const text = Buffer.from(fileOf(VALKEY).trimEnd());
    expect(parseNodesConf(text)).toMatchObject({ saved: { currentEpoch: 1, lastVoteEpoch: 1 } });
    expect(parseNodesConf(text.subarray(0, -2))).toMatchObject({ fault: { why: 'cut-line' } });
  });

  test('redis-7.0 reads the aux fields and saves the file without them', () => {
    expect(saveAgain(fileOf(VALKEY), 'redis-7.0')).toContain(`${OTHER} 127.0.0.1:7001@17001,h slave`);
  });

  test.each([',tls-port=70000', ',shard-id=short', ',novalue'])('the aux field %s is refused', (aux) => {
    expect(saveAgain(fileOf(aux), 'valkey-9')).toBe('bad-field');
  });
});

describe('the bus', () => {
  test('the pong time in CLUSTER NODES does not depend on when within a millisecond it is read', () => {
    const { a } = start('valkey-9', 2);
    Object.assign(a.node.host, { clockReadMicros: 37, wallOffsetMs: 0.5 });
    expect(new Set(Array.from({ length: 20 }, () => a.text('CLUSTER', 'NODES'))).size).toBe(1);
  });

  test.each(['valkey-9', 'redis-8'])('%s sorts replicas by ID, so all nodes agree on CLUSTER SLOTS', (profile) => {
    const { network, a, aReplica, bReplica, until } = start(profile, 4, 'repl-ping-replica-period 1');
    run(bReplica, `CLUSTER REPLICATE ${idOf(a)}`);
    const sorted = [aReplica, bReplica].map(idOf).sort().join('.*');
    until(() => network.nodes.every((node) => run(node, 'CLUSTER SLOTS').match(`${sorted}.* :8192 `)));
    expect(run(a, `CLUSTER REPLICAS ${idOf(a)}`)).toMatch(new RegExp(sorted));
  });

  test('valkey-9 counts filtered packets, and CONFIG RESETSTAT resets the counters of CLUSTER INFO', () => {
    const { a, until } = start('valkey-9', 2);
    const received = () => Number(/cluster_stats_messages_received:(\d+)/.exec(a.text('CLUSTER', 'INFO'))?.[1]);
    run(a, 'DEBUG DROP-CLUSTER-PACKET-FILTER -2');
    run(a, 'CONFIG RESETSTAT');
    expect(received()).toBe(0);
    until(() => received() > 0);
  });

  test('valkey-9 shows a new replica as online before the first write or periodic ping', () => {
    const { a } = start('valkey-9', 4, 'repl-ping-replica-period 3600', 'cluster-ping-interval 100');
    expect(run(a, 'CLUSTER SHARDS').match(/health online/g)).toHaveLength(4);
  });

  test("a light PUBLISH has Valkey's bytes, and only a splitter that expects it accepts it", () => {
    const bytes = Buffer.from('52436d620000001c00010000800400000000000200000002' + '63686869', 'hex');
    const packet = { type: 'PUBLISH', channel: Uint8Array.of(99, 104), message: Uint8Array.of(104, 105) } as const;
    expect(BatchBuilder.single('PUBLISH', Request.of('PUBLISH', 'ch', 'hi')).packets).toEqual(bytes);
    const splitter = new PacketSplitter(true);
    expect([...bytes].flatMap((byte) => splitter.push(Uint8Array.of(byte))).map(decodeLightPacket)).toEqual([packet]);
    expect(new PacketSplitter().push(bytes)).toEqual([]);
    bytes[23] = 200;
    expect(decodeLightPacket(bytes)).toMatchObject({ why: 'wrong-length' });
  });

  test('valkey-9 spreads shard IDs, zones, addresses for clients, messages and FORGET', () => {
    const { network, a, b, aReplica, bReplica, until } = start('valkey-9', 4, 'cluster-node-timeout 2000');
    expect(run(aReplica, 'CLUSTER MYSHARDID')).toBe(run(a, 'CLUSTER MYSHARDID'));
    expect(run(b, 'CLUSTER MYSHARDID')).not.toBe(run(a, 'CLUSTER MYSHARDID'));
    run(a, 'CONFIG SET availability-zone az1 cluster-announce-client-ipv4 192.0.2.1 cluster-announce-client-port 80');
    until(() => run(b, 'GET b') === '-MOVED 3300 192.0.2.1:80');
    expect(run(b, 'CLUSTER SLOTS')).toContain(`192.0.2.1 :80 ${idOf(a)} *2 availability-zone az1`);
    expect(run(b, 'CLUSTER SHARDS')).toContain(`id ${run(a, 'CLUSTER MYSHARDID')}`);

    const subscriber = b.connect();
    subscriber.run('SUBSCRIBE', 'ch');
    a.run('PUBLISH', 'ch', 'hi');
    network.advance(5);
    expect(flat(subscriber.take())).toBe('*3 message ch hi');
    expect(a.text('CLUSTER', 'INFO')).toContain('cluster_stats_pubsub_bytes_sent:84\r\n');

    const shardId = run(a, 'CLUSTER MYSHARDID');
    run(aReplica, 'CLUSTER FAILOVER');
    until(() => a.node.isReplica);
    expect(run(aReplica, 'CLUSTER MYSHARDID')).toBe(shardId);
    expect([run(a, 'CLUSTER REPLICATE NO ONE'), a.node.isReplica]).toEqual(['+OK', false]);
    expect(run(a, 'CLUSTER MYSHARDID')).not.toBe(shardId);

    run(bReplica, 'CONFIG SET cluster-announce-human-nodename spare');
    until(() => b.log.some((line) => line.includes(`${idOf(bReplica)} (spare)`)));

    const gone = idOf(bReplica);
    bReplica.isUp = false;
    run(a, `CLUSTER FORGET ${gone}`);
    until(() => !b.text('CLUSTER', 'NODES').includes(gone));
    expect(run(b, `CLUSTER FORGET ${gone}`)).toBe('+OK');
  });

  test('the internal secret of redis-8 opens only the migration protocol', () => {
    const { network, a, b } = start('redis-8', 2, 'requirepass p');
    const secret = a.node.membership!.cluster.view.secret!;
    const client = a.connect();
    expect(client.run('AUTH', 'internal connection', 'x'.repeat(40))).toBe('-WRONGPASS invalid internal password\r\n');
    expect(client.run('AUTH', 'internal connection', secret)).toBe(OK);
    expect(client.run('GET', 'b')).toBe('-ERR An internal connection can only run CLUSTER SYNCSLOTS\r\n');
    network.advance(1);
    expect(b.node.membership!.cluster.view.secret).not.toBe(secret); // the password has kept the nodes from meeting
  });
});

describe('valkey-9', () => {
  test('SETSLOT waits for the replicas, so an open slot survives a failover on both sides', () => {
    const { network, a, b, aReplica, bReplica, until } = start('valkey-9', 4);
    for (const [node, command] of [
      [b, `IMPORTING ${idOf(a)}`],
      [a, `MIGRATING ${idOf(b)}`],
    ] as const) {
      expect(run(node, `CLUSTER SETSLOT 3300 ${command}`)).toBe('');
      network.advance(10);
      expect(node.take()).toBe(OK);
    }
    for (const [replica, primary] of [
      [aReplica, a],
      [bReplica, b],
    ] as const) {
      run(replica, 'CLUSTER FAILOVER');
      until(() => primary.node.isReplica);
      network.advance(1500);
    }
    expect(run(aReplica, 'GET b')).toBe(`-ASK 3300 127.0.0.1:${bReplica.port}`);
    expect(bReplica.text('CLUSTER', 'NODES')).toContain(`[3300-<-${idOf(aReplica)}]`);

    a.isUp = false;
    run(aReplica, 'CLUSTER SETSLOT 3300 STABLE TIMEOUT 50');
    network.advance(200);
    expect(aReplica.take()).toBe('-NOREPLICAS Not enough good replicas to write.\r\n');
    expect(run(aReplica, 'GET b')).toMatch(/^-ASK/);
  });

  test.each([
    ['valkey-9', /^-CROSSSLOT/],
    ['redis-8', /^-CROSSSLOT/],
    ['redis-7.0', /^-CLUSTERDOWN Hash slot not served/],
  ])('%s answers keys in two unassigned slots with %s', (profile, expected) => {
    expect(run(new TestNetwork(1, 1, `compat ${profile}`).node(0), 'MGET a b')).toMatch(expected);
  });

  /** Slot 3300 is open from `a` to `b`, and `{b}here` is still on `a`. */
  function startWithOpenSlot() {
    const cluster = start('valkey-9', 4, 'cluster-databases 4');
    const { network, a, b } = cluster;
    const setSlot = (node: PeerNode, action: string) => {
      run(node, `CLUSTER SETSLOT 3300 ${action}`);
      network.advance(10);
      expect(node.take()).toBe(OK);
    };
    run(a, 'SET {b}here 1');
    setSlot(b, `IMPORTING ${idOf(a)}`);
    setSlot(a, `MIGRATING ${idOf(b)}`);
    return { ...cluster, setSlot };
  }

  test('a replica treats an open slot like its primary, but only after READONLY', () => {
    const { a, b, aReplica, bReplica } = startWithOpenSlot();
    const moved = `-MOVED 3300 127.0.0.1:${a.port}`;
    expect(run(aReplica, 'GET b')).toBe(moved);
    expect(['ASKING', 'GET b'].map((line) => run(bReplica, line))).toEqual(['+OK', moved]);
    expect(['READONLY', 'GET {b}here', 'GET b', 'MGET b {b}here'].map((line) => run(aReplica, line))).toEqual([
      '+OK',
      '1',
      `-ASK 3300 127.0.0.1:${b.port}`,
      expect.stringMatching(/^-TRYAGAIN/),
    ]);
  });

  test.each([
    ['SELECT 1, SET {b}here 2', /^-ASK 3300/],
    ['SELECT 1, COPY {b}here {b}here DB 0', /^-TRYAGAIN/],
    ['MULTI, SELECT 1, SET b 1, EXEC', /^-ASK 3300/],
    ['MULTI, GET {b}here, SELECT 1, GET {b}here, EXEC', /^-TRYAGAIN/],
    ['MULTI, SELECT 100, GET {b}here, EXEC', /out of range 1$/],
    ['MOVE {b}here 1', /^-TRYAGAIN/],
    ['COPY {b}here {b}here DB 0 DB 1', /^-TRYAGAIN/],
    ['COPY {b}here {b}here DB 0', /^-ERR source and destination/],
    ['COPY {b}here {b}here DB', /^-ERR syntax error/],
    ['MULTI, SELECT 1, COPY {b}here {b}here DB 0, EXEC', /^-TRYAGAIN/],
  ])('on a migrating slot, %s ends with %s', (lines, expected) => {
    const { a } = startWithOpenSlot();
    const replies = lines.split(', ').map((line) => run(a, line));
    expect(replies.pop()).toMatch(expected);
    expect(replies.slice(1).filter((reply) => reply !== '+QUEUED')).toEqual([]);
  });

  test.each(['source', 'target'])('a migration ends on all nodes if only the %s gets SETSLOT NODE', (side) => {
    const { network, a, b, until, setSlot } = startWithOpenSlot();
    run(a, 'DEL {b}here');
    setSlot(side === 'source' ? a : b, `NODE ${idOf(b)}`);
    until(() => network.nodes.every((node) => !node.text('CLUSTER', 'NODES').includes('[3300')));
    expect([run(a, 'SET b 1'), run(b, 'SET b 1')]).toEqual([`-MOVED 3300 127.0.0.1:${b.port}`, '+OK']);
  });

  test('a slot is not taken back on a heartbeat that its new owner sent before the migration', () => {
    const { network, a, b } = start('valkey-9', 2);
    // The first import makes `b` broadcast a heartbeat that does not have slot 3300 yet.
    run(b, `CLUSTER SETSLOT 0 IMPORTING ${idOf(a)}`);
    network.advance(10);
    expect(b.take()).toBe(OK);
    const id = idOf(b);
    for (const slot of [0, 3300]) {
      run(b, 'MULTI'); // EXEC syncs at once, so no packet is delivered meanwhile
      run(b, `CLUSTER SETSLOT ${slot} NODE ${id}`);
      expect(b.run('EXEC')).toBe(`*1\r\n${OK}`);
    }
    expect(run(a, `CLUSTER SETSLOT 3300 NODE ${id}`)).toBe('+OK');
    run(a, `CLUSTER SETSLOT 3300 IMPORTING ${idOf(b)}`);
    network.advance(20_000);
    expect(a.take()).toBe(OK);
    expect([run(a, 'SET b 1'), run(b, 'SET b 1')]).toEqual([`-MOVED 3300 127.0.0.1:${b.port}`, '+OK']);
  });

  test('MIGRATESLOTS accepts the arguments of valkey-cli, whose SLOTSRANGE ends in a NUL byte', () => {
    const { a, b, untilMoved } = start('valkey-9', 2);
    expect(run(a, `CLUSTER MIGRATESLOTS SLOTSRANGE\0 3300 3300 NODE ${idOf(b)}`)).toBe('+OK');
    untilMoved();
  });

  test('CLUSTERSCAN follows redirects and returns every key once', () => {
    const { network, a, b } = start('valkey-9', 2);
    const keys = Array.from({ length: 200 }, (_, i) => `key:${i}`);
    for (const key of keys) for (const node of [a, b]) node.run('SET', key, '1');
    expect(run(b, 'CLUSTERSCAN 0')).toBe('*2 0-{06S}-0 *0');
    const scan = (options: string) => {
      const found: string[] = [];
      for (let node = a, cursor = '0'; ; ) {
        const [first, next = '', address = '', ...page] = run(node, `CLUSTERSCAN ${cursor} ${options}`).split(' ');
        if (first === '-MOVED') node = network.node(Number(address.at(-1)));
        else if (found.push(...page) >= 0 && (cursor = next) === '0') return found.sort();
      }
    };
    expect(scan('COUNT 7')).toEqual(keys.toSorted());
    expect(scan('MATCH key:19?')).toEqual(keys.slice(190));
    expect(scan(`SLOT ${run(a, 'CLUSTER KEYSLOT key:5').slice(1)}`)).toEqual(['key:5']);
    expect(scan('TYPE list')).toEqual([]);
    expect(run(a, 'CLUSTERSCAN x-{b}-y')).toBe('-ERR Invalid cursor');
  });

  test('CLUSTER SLOT-STATS counts keys and bytes, and FLUSHSLOT empties a slot in all databases', () => {
    const { a } = start('valkey-9', 2, 'cluster-slot-stats-enabled yes', 'cluster-databases 2');
    for (const line of ['SET b 1', 'SELECT 1', 'SET b 1', 'SET f 1']) expect(run(a, line)).toBe('+OK');
    expect(run(a, 'SELECT 2')).toBe('-ERR DB index is out of range');
    expect(run(a, 'CLUSTER SLOT-STATS ORDERBY key-count LIMIT 1')).toMatch(
      /^\*1 \*2 :3300 \*8 key-count :2 cpu-usec :\d+ network-bytes-in :54 network-bytes-out :10$/,
    );
    expect(run(a, 'CLUSTER SLOT-STATS SLOTSRANGE 8191 9000')).toMatch(/^\*1 \*2 :8191 /);
    expect([run(a, 'CLUSTER FLUSHSLOT 3300'), a.node.engine.size]).toEqual(['+OK', 1]);
  });

  test('a replica serves SPUBLISH in a transaction, and a demoted primary redirects its blocked clients', () => {
    const { a, aReplica, until } = start('valkey-9', 4);
    expect(['MULTI', 'SPUBLISH b hi', 'EXEC'].map((line) => run(aReplica, line)).at(-1)).toBe('*1 :0');
    const blocked = a.connect();
    blocked.run('BLPOP', 'b', '0');
    run(aReplica, 'CLUSTER FAILOVER');
    until(() => a.node.blocking.count === 0);
    expect(blocked.take()).toBe(`-MOVED 3300 127.0.0.1:${aReplica.port}\r\n`);
  });

  test('a source without the password of its target fails before it sends keys', () => {
    const { a, b, migrate, stateOf, until, untilMoved } = start('valkey-9', 2);
    run(b, 'CONFIG SET requirepass p');
    migrate();
    until(() => stateOf(a)?.state === 'failed');
    expect(stateOf(a)?.message).toMatch(/^Received error during handshake to target: -(NOAUTH|ERR Protocol)/);
    run(a, 'CONFIG SET masterauth p');
    migrate();
    untilMoved();
  });
});

describe.each(['valkey-9', 'redis-8'])('atomic slot migration under %s', (profile) => {
  test('the output for a target that does not read counts as memory, but not towards maxmemory', () => {
    const { network, a, migrate } = start(profile, 2, 'rdb-key-save-delay 10000');
    for (let i = 0; i < 100; i++) run(a, `SET {b}${i} 0`);
    migrate();
    network.advance(500);
    const client = [...a.node.clients.all.values()].find(({ migration }) => migration !== null)!;
    Object.assign((client.peerChannel as PeerChannel).outbound ?? client.link, { queuedBytes: () => 5_000_000 });
    for (const name of ['used_memory', 'used_memory_overhead', 'mem_not_counted_for_evict'])
      expect(Number(field(a, name)), name).toBeGreaterThan(5_000_000);
    expect(a.text('CLIENT', 'LIST')).toMatch(/ tot-mem=5\d{6} /);
  });

  test('a large slot arrives intact although its keys are written, renamed and deleted during the scan', () => {
    const { network, a, b, aReplica, bReplica, migrate, stateOf, untilMoved } = start(
      profile,
      4,
      'rdb-key-save-delay 1000',
    );
    for (let i = 0; i < 300; i++) run(a, `RPUSH {b}${i} ${i}`);
    run(a, 'SET {f}early 0 PX 100000');
    migrate(3000, 3400);
    let digest = '';
    for (let i = 0; stateOf(a)?.state !== stateOf(b)?.state || stateOf(a)?.isActive; i++) {
      if (i < 250) {
        const write = [
          `RPUSH {b}${(i * 7) % 300} x`,
          `RENAME {b}${i} {b}new${i}`,
          `DEL {b}${299 - i}`,
          'INCR {f}early',
        ][i % 4]!;
        run(a, write);
        digest = run(a, 'DEBUG DIGEST');
      }
      if (i === 200) {
        expect([b, bReplica].map((node) => node.node.engine.size > 50)).toEqual([true, true]);
        for (const node of [b, bReplica])
          expect(['DBSIZE', 'KEYS *', 'SCAN 0', 'RANDOMKEY'].map((line) => run(node, line))).toEqual([
            ':0',
            '*0',
            '*2 0 *0',
            '$-1',
          ]);
      }
      network.advance(1);
    }
    untilMoved();
    network.advance(50);
    expect([b, bReplica].map((node) => run(node, 'DEBUG DIGEST'))).toEqual([digest, digest]);
    expect([a, aReplica].map((node) => node.node.engine.size)).toEqual([0, 0]);
    expect(run(bReplica, 'DBSIZE')).toBe(`:${b.node.engine.size}`);
  });

  test('a replica that syncs during an import hides its keys, and deletes them when it is promoted', () => {
    const { a, b, bReplica, migrate, until } = start(profile, 4);
    run(a, 'DEBUG SLOTMIGRATION PREVENT-PAUSE 1');
    run(a, 'SET b v');
    run(bReplica, 'CLUSTER RESET SOFT');
    migrate();
    until(() => b.node.engine.size === 1);
    run(bReplica, `CLUSTER MEET 127.0.0.1 ${b.port}`);
    until(() => run(bReplica, `CLUSTER REPLICATE ${idOf(b)}`) === '+OK');
    until(() => bReplica.node.replication.isConnected);
    expect([bReplica.node.engine.size, run(bReplica, 'DBSIZE')]).toEqual([1, ':0']);
    run(bReplica, 'CLUSTER FAILOVER TAKEOVER');
    expect(bReplica.node.engine.size).toBe(0);
  });

  test('SAVE on the target and its replica writes the hidden keys of a running import', () => {
    const { a, b, bReplica, migrate, until, untilMoved } = start(profile, 4);
    run(a, 'DEBUG SLOTMIGRATION PREVENT-PAUSE 1');
    run(a, 'SET b v');
    migrate();
    until(() => bReplica.node.engine.size === 1);
    for (const node of [b, bReplica]) expect(run(node, 'SAVE')).toBe('+OK');
    for (const node of [b, bReplica])
      expect(Buffer.from(node.node.host.files.read('dump.rdb')!).includes('\0\x01b\x01v')).toBe(true);
    run(a, 'DEBUG SLOTMIGRATION PREVENT-PAUSE 0');
    untilMoved();
  });

  test('the target does not expire a key whose TTL the source removes later', () => {
    const { network, a, b, migrate, untilMoved } = start(profile, 2);
    run(a, 'DEBUG SLOTMIGRATION PREVENT-PAUSE 1');
    run(a, 'SET b v PX 300');
    b.host.advance(1000); // the target's clock runs ahead
    migrate();
    network.advance(100);
    run(a, 'PERSIST b');
    run(a, 'DEBUG SLOTMIGRATION PREVENT-PAUSE 0');
    untilMoved();
    expect(run(b, 'GET b')).toBe('v');
  });

  test('only the commands for the migrating slots wait during the handoff, and they are then redirected', () => {
    const { network, a, b, migrate, stateOf, until, untilMoved } = start(profile, 2);
    migrate();
    for (let ms = 0; ms < 100 && !/granted|stream-eof/.test(stateOf(a)?.state ?? ''); ms++) network.advance(1);
    const [writer, reader] = [a.connect(), a.connect()];
    expect([writer.run('SET', 'b', '1'), reader.run('GET', 'b'), run(a, 'SET f 1')]).toEqual(['', '', '+OK']);
    untilMoved();
    until(() => a.node.checks.waitingCount === 0);
    expect([writer.take(), reader.take()]).toEqual(Array(2).fill(`-MOVED 3300 127.0.0.1:${b.port}\r\n`));
  });

  test.each([
    ['FLUSHALL on the target', 'b', 'FLUSHALL', /^(Data was flushed|Cancelled due to flushall)/],
    profile === 'valkey-9'
      ? (['a lack of memory', 'b', 'CONFIG SET maxmemory 1', /^Ran out of memory \(OOM\)/] as const)
      : (['CLIENT PAUSE', 'b', 'CLIENT PAUSE 500 WRITE', /^Cancelled due to client pause requested/] as const),
    ['a failover of the target', 'bReplica', 'CLUSTER FAILOVER', /failover/],
  ] as const)('%s rolls the migration back', (_, where, command, message) => {
    const cluster = start(profile, where === 'b' ? 2 : 4, 'rdb-key-save-delay 20000');
    const { network, a, b, migrate, stateOf, until } = cluster;
    for (let i = 0; i < 100; i++) run(a, `SET {b}${i} ${i}`);
    migrate();
    until(() => b.node.engine.size > 0);
    run(cluster[where], command);
    until(() => stateOf(a)?.state === 'failed');
    until(() => b.node.clusterApi!.migrations.records().some((record) => message.test(record.message)));
    until(() =>
      network.nodes.every(({ node }) => node.clusterApi?.shardPrimaryId === idOf(a) || node.engine.size === 0),
    );
    expect([run(a, 'DBSIZE'), run(a, 'GET {b}7')]).toEqual([':100', '7']);
  });
});

describe.each(['valkey-9', 'redis-8'])('trimming the migrated slots under %s', (profile) => {
  test('the source and its replica drop the keys at once, with one command, and free them in the background', () => {
    const { network, a, aReplica, migrate, until, untilMoved } = start(profile, 4);
    for (let i = 0; i < 200; i++) run(a, `SET {b}${i} v EX 100`);
    for (const line of ['HSETEX {b}h EX 100 FIELDS 1 f v', 'SET f v EX 100']) run(a, line);
    const watcher = a.connect();
    watcher.run('WATCH', '{b}7');
    const { offset } = a.node.replication.history;
    migrate();
    untilMoved();
    until(() => [a, aReplica].every(({ node }) => node.engine.lazyFree.freed === 201));
    network.advance(10);
    expect(a.node.replication.history.offset - offset).toBeLessThan(600);
    for (const { node } of [a, aReplica])
      expect(node.engine.database(0)).toMatchObject({ size: 1, volatileCount: 1, volatileHashCount: 0 });
    watcher.run('MULTI');
    expect(watcher.run('EXEC')).toBe('*-1\r\n');
  });

  test('a tracking client is told about its keys', () => {
    const { a, migrate, until, untilMoved } = start(profile, 2);
    run(a, 'SET b v');
    const client = a.connect();
    for (const line of ['HELLO 3', 'CLIENT TRACKING ON', 'GET b']) client.run(...line.split(' '));
    migrate();
    untilMoved();
    until(() => a.node.engine.lazyFree.freed === 1);
    expect(flat(client.take())).toBe('>2 invalidate *1 b');
    expect(a.node.clusterApi!.trimmer.stats).toMatchObject({ completed: 1, jobTrimmed: 1 });
  });
});

describe('redis-8', () => {
  test.each([
    ['import-main-channel', 'handshake-reply', 'Main', 'handshake-reply, rdb_channel_state: none'],
    ['import-rdb-channel', 'auth-reply', 'RDB', 'init-rdbchannel, rdb_channel_state: auth-reply'],
    ['migrate-main-channel', 'handoff', 'Main', 'handoff, rdb_channel_state: completed'],
  ])('an import that fails on %s in %s reports both states, and is retried', (channel, state, name, states) => {
    const { a, b, migrate, stateOf, until, untilMoved } = start('redis-8', 2);
    const node = channel.startsWith('import') ? b : a;
    run(node, `DEBUG ASM-FAILPOINT ${channel} ${state}`);
    migrate();
    until(() => stateOf(node)?.state === 'failed');
    expect(stateOf(node)?.message).toBe(`${name} channel - Connection is closed (state: ${states})`);
    node.run('DEBUG', 'ASM-FAILPOINT', '', '');
    untilMoved();
  });

  test.each(['RESET', 'FORGET'])('CLUSTER %s cancels an import that waits for its retry', (command) => {
    const { network, a, b, migrate, stateOf, until } = start('redis-8', 2);
    run(b, 'DEBUG ASM-FAILPOINT import-main-channel handshake-reply');
    migrate();
    until(() => stateOf(b)?.state === 'failed');
    b.run('DEBUG', 'ASM-FAILPOINT', '', '');
    run(b, command === 'RESET' ? 'CLUSTER RESET' : `CLUSTER FORGET ${idOf(a)}`);
    network.advance(10);
    run(b, `CLUSTER MEET 127.0.0.1 ${a.port}`);
    network.advance(3000);
    expect([stateOf(b)?.state, run(a, 'GET b')]).toEqual(['canceled', '$-1']);
  });

  test("a replica counts its primary's keys in a slot that it assigns to another shard", () => {
    const { network, a, aReplica } = start('redis-8', 4);
    for (const line of ['CLUSTER RESET', 'CLUSTER ADDSLOTSRANGE 0 16383', 'SET a v']) {
      run(a, line);
      network.advance(3000);
    }
    expect(run(aReplica, 'GET a')).toBe('-MOVED 15495 127.0.0.1:7001');
    expect([run(aReplica, 'DBSIZE'), run(aReplica, 'KEYS *')]).toEqual([':1', '*1 a']);
  });

  test('a flush cancels an active trim', () => {
    const { a, until } = start('redis-8', 2);
    for (const line of ['DEBUG ASM-TRIM-METHOD active -1', 'DEBUG POPULATE 50 {a}', 'TRIMSLOTS RANGES 1 9000 16383'])
      expect(run(a, line)).toBe('+OK');
    expect([run(a, 'DBSIZE'), a.node.clusterApi!.trimmer.running]).toEqual([':0', 1]);
    run(a, 'FLUSHALL');
    run(a, 'DEBUG ASM-TRIM-METHOD default');
    until(() => a.node.clusterApi!.trimmer.stats.cancelled === 1);
  });

  test('cluster-slot-stats-enabled selects metrics, and memory only at startup', () => {
    const { a } = start('redis-8', 2);
    expect(run(a, 'CONFIG SET cluster-slot-stats-enabled yes')).toContain(
      'memory tracking cannot be enabled at runtime',
    );
    expect(run(a, 'CONFIG SET cluster-slot-stats-enabled net')).toBe('+OK');
    const blocked = a.connect();
    const stats = () => run(a, 'CLUSTER SLOT-STATS SLOTSRANGE 3300 3300');
    blocked.run('BLPOP', 'b', '0');
    expect(stats()).toBe('*1 *2 :3300 *6 key-count :0 network-bytes-in :0 network-bytes-out :0');
    run(a, 'LPUSH b v');
    expect(stats()).toBe('*1 *2 :3300 *6 key-count :0 network-bytes-in :58 network-bytes-out :22');
  });
});

describe('a redis-7.0 replica follows the import of a newer primary', () => {
  const [NAME, ID] = ['d'.repeat(40), 'e'.repeat(40)];
  const task = (state: string) => [
    'CLUSTER',
    'SYNCSLOTS',
    'CONF',
    'ASM-TASK',
    `${NAME}:${ID}:${ID}:import:${state}:10-12 3300-3301`,
  ];
  const words = (line: string) => line.split(' ');

  // biome-ignore format: a table
  test.each([
    ['Valkey', words(`CLUSTER SYNCSLOTS ESTABLISH SOURCE ${ID} NAME ${NAME} SLOTSRANGE 3300 3301`),
      [words('CLUSTER SYNCSLOTS ACK'), words(`CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME ${NAME}`)], words('CLUSTER FLUSHSLOT 3300')],
    ['Redis', task('connecting'),
      [words('CLUSTER SYNCSLOTS CONF SLOT-INFO 3300:1:0'), task('completed')], words('TRIMSLOTS RANGES 1 3300 3301')],
  ])('of %s', (_, begin, end, drop) => {
    const { network, b, bReplica } = start('redis-7.0', 4);
    const send = (...commands: string[][]) => {
      for (const command of commands) b.node.dispatcher.propagation.command(...command);
      b.host.finishIteration();
      network.advance(20);
      return [bReplica.node.engine.size, run(bReplica, 'DBSIZE'), bReplica.node.replication.unexpectedErrors];
    };
    expect(send(begin, words('SET b 1'))).toEqual([1, ':0', 0]);
    expect(send(...end)).toEqual([1, ':1', 0]);
    expect(send(drop)).toEqual([0, ':0', 0]);
    send(begin, words('SET b 1'));
    run(bReplica, 'CLUSTER FAILOVER TAKEOVER');
    expect(bReplica.node.engine.size).toBe(0);
  });
});

test('a redis-8 replica serves SPUBLISH in a transaction', () => {
  const { aReplica } = start('redis-8', 4);
  expect(['MULTI', 'SPUBLISH b hi', 'EXEC'].map((line) => run(aReplica, line)).at(-1)).toBe('*1 :0');
});

test.each(['redis-8', 'valkey-9'])('a %s replica of a Redis 7.0 primary is in its shard', (profile) => {
  const network = new TestNetwork(1, 1);
  for (const index of [1, 2]) network.nodes.push(new PeerNode(network, index, [`compat ${profile}`]));
  const [primary, replica, observer] = network.nodes as [PeerNode, PeerNode, PeerNode];
  run(primary, 'CLUSTER ADDSLOTSRANGE 0 16383');
  for (const { port } of [replica, observer]) run(primary, `CLUSTER MEET 127.0.0.1 ${port}`);
  network.advance(3000);
  expect(run(replica, `CLUSTER REPLICATE ${idOf(primary)}`)).toBe('+OK');
  network.advance(3000);
  for (const node of [replica, observer]) {
    const shard = run(node, 'CLUSTER SHARDS')
      .split(' slots ')
      .find((text) => text.includes(idOf(primary)));
    expect(shard).toContain(`id ${idOf(replica)}`);
  }
});

describe('the commands of a slot move', () => {
  test('a pipeline of SETSLOT is saved once, before its replies', () => {
    const { a, b } = start('redis-7.0', 2);
    const client = b.connect();
    const write = vi.spyOn(NodesFile.prototype, 'write');
    const marksAtReply: number[] = [];
    vi.spyOn(client, 'write').mockImplementation(() => {
      marksAtReply.push(...write.mock.calls.map(([state]) => state.importing.length));
    });
    client.send(Buffer.from([1, 2, 3].map((slot) => `CLUSTER SETSLOT ${slot} IMPORTING ${idOf(a)}\r\n`).join('')));
    write.mockRestore();
    expect(marksAtReply).toEqual([3]);
  });

  test('a transaction takes the cluster down only if it leaves a slot unassigned', () => {
    const { b } = start('redis-7.0', 2);
    const client = b.connect();
    const transact = (...lines: string[]) => ['MULTI', ...lines, 'EXEC'].map((line) => client.cmd(line)).at(-1);
    expect(transact('CLUSTER DELSLOTS 1', 'CLUSTER INFO', 'CLUSTER ADDSLOTS 1')).toContain('cluster_state:ok');
    transact('CLUSTER DELSLOTS 1');
    expect(client.cmd('CLUSTER INFO')).toContain('cluster_state:fail');
  });
});
