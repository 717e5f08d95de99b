/** The rules of the managed services: a truth table over the rows, against a node. */
import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { moduleFile } from '../../../src/base/modules.js';
import { isServiceHint, SERVICE_VALUES } from '../../../src/base/services/names.js';
import { OWN_CONNECTION_MARK } from '../../../src/base/services/own-connection.js';
import { isEnforced } from '../../../src/base/services/rule.js';
import { allRules, findService, serviceOf } from '../../../src/base/services/table.js';
import { type TestConnection, TestNode } from '../../support/test-node.js';

const NODES = 'elasticache:9.1';
const SERVERLESS = 'elasticache-serverless:9.1';
const OK = '+OK\r\n';
const CROSS_SLOT = "-CROSSSLOT Keys in request don't hash to the same slot\r\n";

function confOf(directive: string): string[] {
  const { compat, modules } = serviceOf(directive);
  return [
    `compat ${compat}`,
    `managed-service ${directive}`,
    ...modules.map((name) => `loadmodule ${moduleFile(name)}`),
  ];
}

function start(directive: string, ...conf: string[]) {
  const server = new TestNode(...confOf(directive), ...conf);
  const own = server.connect();
  own.send(Buffer.from(OWN_CONNECTION_MARK));
  return { server, own, client: server.connect(), hints: () => hintsIn(server.log) };
}

/** The names of the rules whose hints have been logged. */
function hintsIn(log: readonly string[]): string[] {
  return log.filter(isServiceHint).map((line) => /^warning: .* ([a-z-]+)\]$/.exec(line)![1]!);
}

type Request = string | string[];

/** Returns the last reply. */
function play(client: TestConnection, requests: readonly Request[]): string {
  return requests.map((each) => (typeof each === 'string' ? client.cmd(each) : client.run(...each))).at(-1)!;
}

const script = (code: string, ...keys: string[]): string[] => ['EVAL', code, String(keys.length), ...keys];
const many = (count: number): string[] => Array.from({ length: count }, (_, i) => `{a}${i}`);
const unknown = (name: string, args: string) => `-ERR unknown command '${name}', with args beginning with: ${args}\r\n`;
const noSubcommand = (name: string, of: string) => `-ERR unknown subcommand '${name}'. Try ${of} HELP.\r\n`;
const sized = (bytes: number): string => 'return 1'.padEnd(bytes);
const sha1 = (text: string): string => createHash('sha1').update(text).digest('hex');
const SET_B = "return redis.call('SET', 'b', 1)";
const OTHER_SLOT = '-ERR Script attempted to access keys that do not hash to the same slot';
const NOT_IN_MULTI = '-ERR command not supported inside transaction\r\n';
const SAME = null;

/** The reply is SAME if it is that of a server without the service. The last column is allowed, and gets no hint. */
// biome-ignore format: a table
const CASES: [rule: string, service: string, breaking: Request[], reply: string | null, allowed: Request[]][] = [
  ['config', NODES, ['CONFIG GET notify-keyspace-events'],
    unknown('CONFIG', "'GET' 'notify-keyspace-events' "), ['KEYS *']],
  ['config', NODES, ['CONFIG NONSENSE'], unknown('CONFIG', "'NONSENSE' "), ['CLIENT LIST']],
  ['config', SERVERLESS, ['CONFIG GET port'], unknown('config', 'GET port'), ['PING']],
  ['acl', NODES, ['ACL SETUSER u'], noSubcommand('SETUSER', 'ACL'), ['ACL WHOAMI']],
  ['persistence', NODES, ['save'], unknown('save', ''), ['LASTSAVE']],
  ['replication', NODES, ['REPLICAOF NO ONE'], unknown('REPLICAOF', "'NO' 'ONE' "), ['ROLE']],
  ['administration', NODES, ['DEBUG JMAP'], unknown('DEBUG', "'JMAP' "), ['TIME']],
  ['keys', SERVERLESS, ['KEYS {model-match}:default:*'], unknown('keys', '{model-match}:default:*'), ['SCAN 0']],
  ['keys', SERVERLESS, [['KEYS', 'a\r\nb']], unknown('keys', 'a  b'), ['DBSIZE']],
  ['patterns', SERVERLESS, ['PSUBSCRIBE a*'], unknown('psubscribe', 'a*'), ['SUBSCRIBE a b']],
  ['wait', SERVERLESS, ['WAIT 0 0'], unknown('wait', '0 0'), ['PING']],
  ['functions', SERVERLESS, ['FUNCTION LIST'], unknown('function', 'LIST'), ['SCRIPT EXISTS a']],
  ['tracking', SERVERLESS, ['CLIENT TRACKING ON'], noSubcommand('tracking', 'CLIENT'), ['CLIENT SETNAME a']],
  ['clients', SERVERLESS, ['CLIENT ID'], noSubcommand('id', 'CLIENT'), ['CLIENT SETINFO LIB-NAME a']],
  ['move', SERVERLESS, ['MOVE a 1'], unknown('move', 'a 1'), ['SELECT 1023']],
  ['diagnosis', SERVERLESS, ['OBJECT ENCODING a'], unknown('object', 'ENCODING a'), ['COMMAND COUNT']],
  ['commandlog', SERVERLESS, ['COMMANDLOG LEN slow'], SAME, ['PING']],
  ['keyless-script', SERVERLESS, [script('return 1')],
    '-ERR Lua scripts without any input keys are not supported.\r\n', [script('return 1', 'a')]],
  ['script-slot', 'elasticache-serverless:7.1', [script(SET_B, 'a')],
    `${OTHER_SLOT} script: ${sha1(SET_B)}, on @user_script:1.\r\n`, [script(SET_B, '{b}1')]],
  ['script-channel', SERVERLESS, [script("return redis.pcall('PUBLISH', 'b', 1)", 'a')],
    `${OTHER_SLOT}\r\n`, [script("return redis.call('PUBLISH', '{a}b', 1)", 'a'), 'PUBLISH b 1']],
  ['script-time', SERVERLESS, [script("return #redis.call('TIME')", 'a')], SAME, ['TIME']],
  ['script-flush', SERVERLESS, [script('return 1', 'a'), 'SCRIPT FLUSH', `EVALSHA ${sha1('return 1')} 1 a`],
    ':1\r\n', ['SCRIPT LOAD return']],
  ['cross-slot', SERVERLESS, ['MGET a b'], CROSS_SLOT, ['MGET a {a}b']],
  ['cross-slot', SERVERLESS, ['MULTI', 'SET a 1', 'SET b 1', 'EXEC'], CROSS_SLOT, ['MULTI', 'GET a', 'PING', 'EXEC']],
  ['transaction-flush', SERVERLESS, ['MULTI', 'FLUSHALL'], NOT_IN_MULTI, ['FLUSHALL']],
  ['transaction-script', SERVERLESS, ['MULTI', script('return 1', 'a'), 'EXEC'], SAME, [script('return 1', 'a')]],
  ['watch-slot', SERVERLESS, ['WATCH a', 'WATCH b'], CROSS_SLOT, ['WATCH a', 'WATCH {a}b', 'UNWATCH', 'WATCH b']],
  ['watch-slot', SERVERLESS, ['WATCH a', 'MULTI', 'GET b', 'EXEC'], CROSS_SLOT,
    ['WATCH a', 'GET b', 'MULTI', 'GET a', 'EXEC']],
  ['watch-count', SERVERLESS, [['WATCH', ...many(1001)]], '-ERR WATCH takes at most 1000 keys\r\n',
    [['WATCH', ...many(1000)]]],
  ['watch-scan', SERVERLESS, ['WATCH a', 'SCAN 0'],
    '-ERR command not supported during watch state\r\n', ['WATCH a', 'UNWATCH', 'SCAN 0']],
  ['arguments', SERVERLESS, [['SADD', ...many(40_000)]],
    '-ERR a command takes at most 39999 arguments\r\n', [['SADD', ...many(39_999)]]],
  ['key-size', SERVERLESS, [['GET', sized(4097)]],
    '-ERR the name of a key or channel exceeds 4096 bytes\r\n', [['SET', sized(4096), sized(9000)]]],
  ['key-size', SERVERLESS, [['SUBSCRIBE', 'a', sized(4097)]],
    '-ERR the name of a key or channel exceeds 4096 bytes\r\n', [['PUBLISH', sized(4096), sized(9000)]]],
  ['script-size', SERVERLESS, [['SCRIPT', 'LOAD', sized(2 ** 22 + 1)]],
    '-ERR the script exceeds 4194304 bytes\r\n', [script('return 1', 'a').concat(sized(2 ** 22 + 1))]],
  ['notifications', SERVERLESS, ['SUBSCRIBE __keyevent@0__:expired'], SAME, ['SUBSCRIBE __keys']],
  ['scan-cursor', SERVERLESS, ['SCAN 9283289373254615040'], '*2\r\n$1\r\n0\r\n*0\r\n', ['SCAN 0']],
  ['info', SERVERLESS, ['INFO MEMORY', 'PING'], SAME, ['INFO', 'INFO server']],
  ['one-database', 'elasticache-serverless:7.1', ['SELECT 1'],
    '-ERR SELECT is not allowed in cluster mode\r\n', ['SELECT 0']],
];

describe.each(CASES)('%s on %s', (name, directive, breaking, reply, allowed) => {
  const plain = () => play(new TestNode(`compat ${serviceOf(directive).compat}`).connect(), breaking);

  test('a client gets the reply of the service, and the log gets one hint', () => {
    const { server, client, hints } = start(directive);
    expect([play(client, breaking), play(server.connect(), breaking)]).toEqual(Array(2).fill(reply ?? plain()));
    expect(hints()).toEqual([name]);
    if (!isEnforced(allRules().find((rule) => rule.name === name)!)) expect(reply).toBe(SAME);
  });

  test("similar requests and sextet's own connections pass without a hint", () => {
    const { client, own, hints } = start(directive);
    for (const request of allowed) expect(play(client, [request])).not.toMatch(/^-/);
    if (reply?.startsWith('-')) expect(play(own, breaking)).not.toBe(reply);
    expect(hints()).toEqual([]);
  });
});

test('every restriction has a case, and names only commands that exist', () => {
  const restrictions = allRules().filter((rule) => 'cure' in rule);
  const tested = new Set([...CASES.map(([name]) => name), 'replica-write']);
  expect(restrictions.map(({ name }) => name).sort()).toEqual([...tested].sort());
  const known = start(NODES).server.node.table.commands.map(({ name }) => name);
  expect(restrictions.flatMap(({ commands = [] }) => commands).filter((name) => !known.includes(name))).toEqual([]);
  expect(new Set(allRules().map(({ name }) => name)).size).toBe(allRules().length);
});

test.each([NODES, SERVERLESS])('%s refuses each listed command, also in a transaction and a script', (directive) => {
  const { client } = start(directive);
  for (const rule of serviceOf(directive).rules) {
    if (rule.kind !== 'unknown-command' || !isEnforced(rule)) continue;
    for (const words of rule.commands!.map((name) => name.split('|'))) {
      expect(client.run(...words)).toMatch(/^-ERR unknown (sub)?command/);
      expect(play(client, ['MULTI', words, 'EXEC'])).toMatch(/^-EXECABORT/);
      expect(play(client, [script('return redis.call(unpack(ARGV))', 'a').concat(words)])).toMatch(/^-ERR/);
    }
  }
  const keys = script("return redis.call('KEYS', '*')", 'a');
  expect(client.run(...keys)).toMatch(directive === NODES ? '*0' : /^-ERR Unknown .*command called from script/);
});

test('a refused EXEC ends the transaction, and a wrong number of arguments keeps its own error', () => {
  const { client } = start(SERVERLESS);
  expect(play(client, ['WATCH a', 'MULTI', 'SET b 1', 'EXEC', 'GET b'])).toBe('$-1\r\n');
  for (const name of ['EVAL', 'WATCH', 'SELECT', 'PUBLISH', 'SCRIPT LOAD', 'SCAN', 'MGET'])
    expect(client.cmd(name)).toMatch(/^-ERR wrong number/);
  expect(client.cmd('EVAL x 9 a')).toMatch(/^-ERR Number of keys/);
  expect(client.cmd('SCAN x')).toBe('-ERR invalid cursor\r\n');
});

test('a write to a replica gets READONLY and a hint', () => {
  const { server, client, hints } = start(NODES);
  server.host.connect = () => new Proxy({} as never, { get: () => () => 0 }); // a link that never comes up
  const own = server.connect();
  own.send(Buffer.from(`${OWN_CONNECTION_MARK}REPLICAOF 127.0.0.1 1\r\n`));
  expect([client.cmd('SET a 1').split(' ')[0], client.open, hints()]).toEqual(['-READONLY', true, ['replica-write']]);
});

describe('the mark of an own connection', () => {
  test('may arrive in pieces, and outlasts RESET', () => {
    const client = start(NODES).server.connect();
    for (const byte of OWN_CONNECTION_MARK) client.send(Buffer.from(byte));
    expect(play(client, ['RESET', 'CONFIG SET timeout 0'])).toBe(OK);
  });

  test.each([
    '\r\n',
    '\n'.repeat(20),
    '\r\n'.repeat(20),
    OWN_CONNECTION_MARK.slice(0, -2),
    `PING${OWN_CONNECTION_MARK}`,
  ])('is not %j', (bytes) => {
    const { client } = start(NODES);
    client.send(Buffer.from(bytes));
    expect(client.cmd('CONFIG SET timeout 0')).toContain('-ERR unknown command');
  });

  test('grants no permission', () => {
    const { own, client, hints } = start(NODES, 'requirepass secret', 'user reader on >pw +get ~*');
    expect(own.cmd('CONFIG GET port')).toMatch(/^-NOAUTH/);
    expect(play(own, ['AUTH reader pw', 'CONFIG GET port'])).toMatch(/^-NOPERM/);
    expect(play(own, ['AUTH secret', 'DEBUG SLEEP 0'])).toMatch(/^-ERR DEBUG command not allowed/);
    expect([client.cmd('CONFIG GET port').split(' ')[0], hints()]).toEqual(['-NOAUTH', []]);
  });
});

describe('SCAN on Serverless', () => {
  function scan(keep: (cursor: string) => string) {
    const { client, hints } = start(SERVERLESS);
    for (let i = 0; i < 200; i++) client.cmd(`SET key:${i} v`);
    const [keys, cursors] = [new Set<string>(), ['0']];
    do {
      const lines = client.cmd(`SCAN ${keep(cursors.at(-1)!)}`).split('\r\n');
      cursors.push(lines[2]!);
      for (const line of lines) if (line.startsWith('key:')) keys.add(line);
    } while (cursors.at(-1) !== '0' && cursors.length < 100);
    return { size: keys.size, cursors: cursors.slice(1), hints: hints() };
  }

  test('returns every key, with cursors between 2^63 and 2^64', () => {
    const { size, cursors, hints } = scan(String);
    expect([size, cursors.pop(), hints]).toEqual([200, '0', []]);
    expect(new Set(cursors.map((cursor) => BigInt(cursor) >> 63n))).toEqual(new Set([1n]));
  });

  test('never ends if the client keeps the cursor in a double', () => {
    const { cursors, hints } = scan((cursor) => String(Number(cursor)));
    expect([cursors.length, new Set(cursors).size, hints]).toEqual([99, 1, ['scan-cursor']]);
  });
});

test('channels and shard channels share their names on Serverless only', () => {
  for (const [directive, count] of [
    [SERVERLESS, 2],
    [NODES, 1],
  ] as const) {
    const { server, client } = start(directive);
    const [ordinary, sharded] = [server.connect(), server.connect()];
    ordinary.cmd('SUBSCRIBE c');
    sharded.cmd('SSUBSCRIBE c');
    expect([client.cmd('PUBLISH c 1'), client.cmd('SPUBLISH c 2')]).toEqual(Array(2).fill(`:${count}\r\n`));
    expect([ordinary.take().split('\nmessage').length, sharded.take().split('smessage').length]).toEqual([
      count + 1,
      count + 1,
    ]);
  }
});

// biome-ignore format: a table
test.each([
  ['elasticache:7.1',            'redis 7.1.0 standalone',  'redis_version:7.1.0 redis_mode:standalone'],
  ['elasticache:7.2',            'valkey 7.2.0 standalone', 'redis_version:7.2.4 valkey_version:7.2.0 server_mode:standalone'],
  ['elasticache:8.1',            'redis 7.2.4 standalone',  'redis_version:7.2.4 valkey_version:8.1.0 redis_mode:standalone'],
  ['elasticache-serverless:7.1', 'redis 7.1.0 cluster',     'redis_version:7.1 redis_mode:cluster'],
  ['elasticache-serverless:8.1', 'redis 7.2.4 cluster',     'redis_version:7.2 valkey_version:8.1 redis_mode:cluster'],
])('HELLO and INFO of %s', (directive, hello, info) => {
  const { client, own } = start(directive);
  const lines = client.cmd('HELLO 3').split('\r\n');
  expect(['server', 'version', 'mode'].map((name) => lines[lines.indexOf(name) + 2]).join(' ')).toBe(hello);
  const text = client.cmd('INFO');
  expect(text.match(/^(redis|valkey|server)_(version|mode):.*/gm)!.join(' ')).toBe(info);
  expect(text).toContain('\r\nos:Amazon ElastiCache\r\n');
  expect(own.cmd('INFO')).toMatch(/os:Linux.*cluster_enabled:0/s);
});

test("the service's settings are defaults, and the configuration wins", () => {
  const { config } = start(SERVERLESS).server.node;
  expect([config.maxmemoryPolicy, config.clusterRequireFullCoverage]).toEqual(['volatile-lru', false]);
  expect(config.clusterReplicaNoFailover).toBe(true);
  expect(start(NODES, 'maxmemory-policy noeviction').server.node.config.maxmemoryPolicy).toBe('noeviction');
  for (const directive of SERVICE_VALUES) {
    const { node } = new TestNode(`managed-service ${directive}`, `compat ${serviceOf(directive).compat}`);
    for (const rule of serviceOf(directive).rules)
      if (rule.kind === 'settings')
        expect(Object.fromEntries(node.config.show(Object.keys(rule.values)))).toEqual(rule.values);
  }
});

// biome-ignore format: a table
test.each([
  ['elasticache',            [],     '9.1 valkey-9 json,bloom,search'],
  ['elasticache',            [8],    '8.2 valkey-9 json,bloom,search'],
  ['elasticache',            [8, 1], '8.1 valkey-9 json,bloom'],
  ['elasticache',            [7, 1], '7.1 redis-7.0 json'],
  ['elasticache',            [7, 4], null],
  ['elasticache-serverless', [],     '9.1 valkey-9 json,bloom,search'],
  ['elasticache-serverless', [9, 0], '9.0 valkey-9 json,bloom,search'],
  ['elasticache-serverless', [8],    '8.2 valkey-9 json,bloom'],
  ['elasticache-serverless', [6],    null],
] as const)('%s with the version %j is %s', (name, version, expected) => {
  const found = findService(name, version);
  expect(found && `${found.version} ${found.compat} ${found.modules}`).toBe(expected);
});
