import { BlockList, isIP } from 'node:net';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { isInNetwork, parseIp, parseNetwork } from '../../src/base/ip-address.js';
import { applyAnnounceRules, parseAnnounceRules } from '../../src/slots/announce-rules.js';
import { exposureSettings, isUnprotected } from '../../src/deploy/exposure.js';
import { newConfig } from '../../src/deploy/redis-conf.js';

/** Returns the address that a client at `remote` is given for a node, after connecting to 172.28.0.2. */
function announced(text: string, remote: string, node = '127.0.0.1'): string {
  const rules = parseAnnounceRules(text);
  if (typeof rules === 'string') throw new Error(rules);
  const addresses = { ip: node, hostname: '', port: 7001, tcpPort: 7001, tlsPort: 0 };
  const { ip, port } = applyAnnounceRules(rules, { remote, local: '172.28.0.2:7000' }, addresses);
  return `${ip} ${port}`;
}

// biome-ignore format: a table
test.each([
  // rules                                   client            node         announced
  ['',                                       '10.1.2.3:5',     '127.0.0.1', '127.0.0.1 7001'],
  ['10.0.0.0/8=a.example',                   '10.1.2.3:5',     '127.0.0.1', 'a.example 7001'],
  ['10.0.0.0/8=a.example',                   '11.0.0.0:5',     '127.0.0.1', '127.0.0.1 7001'],
  ['10.1.2.3=first, any=second',             '10.1.2.3:5',     '127.0.0.1', 'first 7001'],
  ['10.0.0.0/8=default,any=other',           '10.1.2.3:5',     '10.0.0.9',  '10.0.0.9 7001'],
  ['any=:+100',                              '10.1.2.3:5',     '10.0.0.9',  '10.0.0.9 7101'],
  ['any=a:-7001,any=b:-1',                   '10.1.2.3:5',     '10.0.0.9',  'b 7000'],
  ['any@:7000=a:1,any@10.0.0.9:7001=b:2',    '10.1.2.3:5',     '10.0.0.9',  'b 2'],
  ['any@10.0.0.8=a',                         '10.1.2.3:5',     '10.0.0.9',  '10.0.0.9 7001'],
  ['any=auto',                               '10.1.2.3:5',     '127.0.0.1', '172.28.0.2 7001'],
  ['any=auto',                               '10.1.2.3:5',     '',          '172.28.0.2 7001'],
  ['any=auto',                               '10.1.2.3:5',     '10.0.0.9',  '10.0.0.9 7001'],
  ['0.0.0.0/0=a,fd00::/8=[fd00::2]:+1',      '[fd00::9]:5',    '127.0.0.1', 'fd00::2 7002'],
  ['10.0.0.0/8=fd00::2',                     '[::ffff:10.0.0.1]:5', '::1',  'fd00::2 7001'],
  ['any=a',                                  '/run/redis.sock:0', '::1',    '::1 7001'],
])('the rules "%s" give the client %s the node %s as %s', (rules, remote, node, expected) => {
  expect(announced(rules, remote, node)).toBe(expected);
});

test.each([
  ['any=a:80', { hostname: 'inner', tlsPort: 8001 }, { hostname: 'a', tcpPort: 80, tlsPort: 8001 }],
  ['any=a:+1', { hostname: '', tlsPort: 8001 }, { hostname: '', tcpPort: 7002, tlsPort: 8002 }],
  ['any=a:+1', { hostname: '', tlsPort: 0 }, { tlsPort: 0 }],
])('the rule "%s" announces a node with %j as %j', (text, fields, expected) => {
  const node = { ip: '10.0.0.9', port: 7001, tcpPort: 7001, ...fields };
  const client = { remote: '10.1.2.3:5', local: '172.28.0.2:7000' };
  expect(applyAnnounceRules(parseAnnounceRules(text), client, node)).toMatchObject(expected);
});

test.each([
  'any',
  'any=',
  'a=b',
  '10.0.0.0/33=a',
  'any=a b',
  'any=a:0',
  'any=a:65536',
  'any=a:+',
  'any=a,',
  'any=a\r\nb',
  'any=::1%\r\nb',
  'any=a=b',
  'any@a@b=c',
])('the rules %j are invalid', (text) => expect(parseAnnounceRules(text)).toMatch(/^rule \d is invalid/));

test('IP addresses and networks are parsed as node:net parses them', () => {
  const fragment = fc.constantFrom('0', '1', '255', '256', '01', 'ffff', '12345', 'g', ':', ':', '::', '.', '1.2.3.4');
  const text = fc.oneof(
    fc.ipV4(),
    fc.ipV6(),
    fc.array(fragment).map((parts) => parts.join('')),
  );
  fc.assert(
    fc.property(text, (ip) => (parseIp(ip) !== null) === (isIP(ip) !== 0)),
    { numRuns: 1000 },
  );
  for (const [family, address, bits] of [
    ['ipv4', fc.ipV4(), 32],
    ['ipv6', fc.ipV6(), 128],
  ] as const) {
    fc.assert(
      fc.property(address, address, fc.oneof(fc.nat(3), fc.nat(bits)), (ip, base, prefix) => {
        const list = new BlockList();
        list.addSubnet(base, prefix, family);
        return isInNetwork(parseIp(ip)!, parseNetwork(`${base}/${prefix}`)!) === list.check(ip, family);
      }),
    );
  }
});

test('--public-host is announced to the gateway and to distant clients, but not to the own subnets', () => {
  const networks = () => ({ gateways: ['172.28.0.1'], subnets: ['127.0.0.1/8', '172.28.0.2/24'] });
  const settings = exposureSettings({ bind: null, announce: ['0.0.0.0/1=low'], publicHost: 'nat:+100' }, networks);
  const clients = ['172.28.0.1', '172.28.0.3', '192.0.2.2', '10.0.0.1', '127.0.0.1'];
  const answers = clients.map((ip) => announced(settings[0]![1], `${ip}:5`));
  expect(answers).toEqual(['nat 7101', '172.28.0.2 7001', 'nat 7101', 'low 7001', '172.28.0.2 7001']);
});

test('a node is unprotected only if --bind exposes it and it has no password', () => {
  const configFor = (bind: string, ...more: [string, string][]) =>
    newConfig(7000, [...exposureSettings({ bind, announce: [], publicHost: null }), ...more]);
  const configs = [
    configFor('0.0.0.0'),
    configFor('::'),
    configFor('10.0.0.1'),
    configFor('127.0.0.1'),
    configFor('::', ['requirepass', 'x']),
  ];
  expect(configs.map(isUnprotected)).toEqual([true, true, true, false, false]);
});
