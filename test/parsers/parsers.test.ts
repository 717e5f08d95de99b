/** The parsers that every client of a server shares. The replies have the forms of Redis 7.0 and Valkey 9.1. */
import { expect, test } from 'vitest';
import { formatAddress, parseAddress, resolveUnknownHost } from '../../src/parsers/address.js';
import { parseClusterNodes } from '../../src/parsers/cluster-nodes.js';
import { keyCountsOf, parseInfo, parseInfoSections, primaryAddressOf, replicasOf } from '../../src/parsers/info.js';
import { parseRedirect } from '../../src/parsers/redirect.js';

test.each([
  ['10.0.0.1:7000', { host: '10.0.0.1', port: 7000 }],
  ['[::1]:7000', { host: '::1', port: 7000 }],
  ['::1:7000', { host: '::1', port: 7000 }],
  [':0', { host: '', port: 0 }],
  ['host', null],
  ['host:65536', null],
  ['[::1:7000', null],
  ['user:secret@host:7000', null],
])('the address %s is %j', (text, address) => expect(parseAddress(text)).toEqual(address));

test('an IPv6 address is formatted with brackets', () => {
  expect(formatAddress({ host: '::1', port: 7000 })).toBe('[::1]:7000');
});

test.each([
  ['MOVED 3999 127.0.0.1:6381', { kind: 'MOVED', slot: 3999, to: { host: '127.0.0.1', port: 6381 } }],
  ['ASK 0 ::1:6381', { kind: 'ASK', slot: 0, to: { host: '::1', port: 6381 } }],
  ['MOVED 16384 host:6381', null],
  ['ERR MOVED 1 host:6381', null],
])('the error %s is the redirect %j', (text, redirect) => expect(parseRedirect(text)).toEqual(redirect));

test.each([':6381', '?:6381'])('a redirect to %s leads to the host that has replied', (endpoint) => {
  const { to } = parseRedirect(`MOVED 1 ${endpoint}`)!;
  expect(resolveUnknownHost(to, 'asked')).toEqual({ host: 'asked', port: 6381 });
});

const INFO = `# Server\r\nexecutable:C:\\redis\r\n\r\n# Replication\r
slave0:ip=::1,port=0,state=online,offset=9,lag=0\r\nslave1:ip=::1,port=7003,state=online,offset=14,lag=1\r
slave_read_only:1\r\n# Keyspace\r\ndb0:keys=0,expires=0\r\ndb12:keys=3,expires=1,avg_ttl=5\r\n`;

test('INFO has sections, fields with colons, replicas with a port, and key counts', () => {
  const info = parseInfo(INFO);
  expect(parseInfoSections(INFO).map(({ title }) => title)).toEqual(['Server', 'Replication', 'Keyspace']);
  expect(info.get('executable')).toBe('C:\\redis');
  expect(replicasOf(info)).toEqual([{ host: '::1', port: 7003, state: 'online', offset: 14, lag: 1 }]);
  expect([...keyCountsOf(info)]).toEqual([[12, 3]]);
});

test('CLUSTER NODES has host names, auxiliary fields, open slots and nodes without an address', () => {
  const lines = parseClusterNodes(
    'a ::1:7000@17000,one.example,shard-id=s myself,master - 0 0 3 connected 0-5 7 [7->-b] [9-<-b]\n' +
      'b :0@0 slave,fail,noaddr a 0 0 3 disconnected\nvars currentEpoch 3\n',
  );
  const moves = [
    { slot: 7, way: 'to', peerId: 'b' },
    { slot: 9, way: 'from', peerId: 'b' },
  ];
  const slots = [
    { from: 0, to: 5 },
    { from: 7, to: 7 },
  ];
  expect(lines).toMatchObject([
    { host: '::1', port: 7000, busPort: 17_000, hostname: 'one.example', configEpoch: 3, slots, moves },
    { host: '', port: 0, role: 'replica', primaryId: 'a', linked: false, slots: [] },
  ]);
});

test.each([
  ['a cluster node', '127.0.0.4', '127.0.0.2'],
  ['a cluster node on another machine', '10.0.0.4', '10.0.0.4'],
])('primaryAddressOf() resolves a loopback address for %s', (_, own, host) => {
  const info = parseInfo(`role:slave\r\nmaster_host:127.0.0.2\r\nmaster_port:6379\r\ncluster_enabled:1\r\n`);
  expect(primaryAddressOf({ info, address: { host: own, port: 6379 } })).toEqual({ host, port: 6379 });
});
