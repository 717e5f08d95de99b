/** Scripts and functions through the proxy. `b`, `c` and `a` are keys of the first, second and third primary. */
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { bytesOf, FrameScanner } from '../../src/proxy/frames.js';
import { ProxyStage, type StageClient } from './simulated-proxy.js';

let stage: ProxyStage;
let client: StageClient;
const containing = (text: string) => expect.stringContaining(text);

const LIBRARY = `#!lua name=lib
  local function count() return #redis.call('KEYS', '*') end
  local viaHelper = function() if true then return count() end end
  local function hello() for _ = 1, 1 do repeat until true end return redis.call('PING') end
  redis.register_function('count', count)
  redis.register_function{function_name = 'indirect', callback = function() return viaHelper() end}
  redis.register_function('hello', hello)
  redis.register_function('any', function(keys, args) return redis.call(unpack(args)) end)
  redis.register_function('fail', function(keys, args) redis.call('INCR', keys[1]) return {err = args[1]} end)`;
const FAIL = "redis.call('INCR', KEYS[1]) return {err = ARGV[1]}";
const TRYAGAIN = 'TRYAGAIN Multiple keys request during rehashing of slot';
const INCREMENT = ['EVAL', "return redis.call('INCR', KEYS[1])", '1', 'a'];

beforeAll(() => {
  stage = new ProxyStage({ hasScripts: true });
  stage.connect().call(['FUNCTION', 'LOAD', LIBRARY]);
});

beforeEach(() => {
  client = stage.connect();
  client.call('FLUSHALL');
});

describe("a script whose error looks like the cluster's", () => {
  test.each([
    TRYAGAIN,
    'TRYAGAIN later',
    'MOVED 15495 10.0.0.1:7001',
    'MOVED 1 10.0.0.1:7001',
    'ASK 15495 10.0.0.1:7001',
    'CLUSTERDOWN The cluster is down',
    'LOADING Redis is loading the dataset in memory',
    "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
    "READONLY You can't write against a read only replica.",
    'UNBLOCKED force unblock from blocking operation, instance state changed',
    `EXECABORT Transaction discarded because of: ${TRYAGAIN}`,
  ])('runs once: %s', (text) => {
    const [script, fcall] = [`EVAL;${FAIL};1;a;${text}`.split(';'), ['FCALL', 'fail', '1', 'a', text]];
    const large = [...script, 'x'.repeat(1_100_000)];
    const raised = ['EVAL', "redis.call('INCR', KEYS[1]) error({err = ARGV[1]})", '1', 'a', text];
    const readOnly = ['EVAL_RO', 'return {err = ARGV[1]}', '1', 'a', text];
    const { retries } = stage.proxy.forwarder;
    const replies = client.pipeline(script, fcall, large, raised, readOnly);
    expect(replies).toEqual(Array(5).fill(containing(`-${text}`)));
    expect(client.pipeline('MULTI', script, fcall, 'EXEC').at(-1)).toEqual([`-${text}`, `-${text}`]);
    expect([client.call('GET a'), stage.proxy.forwarder.retries]).toEqual(['6', retries]);
  });

  test.each(['-multi', '-exec'])('runs once for a user with %s, and its outcome is unknown', (rule) => {
    client.pipeline(`ACL SETUSER ${rule} on >secret ~* +@all ${rule}`, `AUTH ${rule} secret`);
    expect([client.call(INCREMENT), client.call(INCREMENT)]).toEqual([1, 2]);
    const { address, port } = stage.ownerOf('b');
    for (const text of [TRYAGAIN, `ASK 15495 ${address}:${port}`, `MOVED 15495 ${address}:${port}`])
      expect(client.call(['EVAL', FAIL, '1', 'a', text])).toMatch(/^-UNKNOWNOUTCOME .* \+multi \+exec/);
    expect([client.call(INCREMENT), client.call('GET a')]).toEqual([6, '6']);
  });
});

test("a script gets a node's own refusals, and may delete a key when the node is out of memory", () => {
  client.pipeline('SET a 1', 'ACL SETUSER other on >secret ~b +@all', 'CONFIG SET maxmemory 1');
  const release = client.call(['EVAL', "return redis.call('DEL', KEYS[1])", '1', 'a']);
  const write = client.call(INCREMENT);
  client.pipeline('CONFIG SET maxmemory 0', 'AUTH other secret');
  expect([release, write]).toEqual([1, expect.stringMatching(/^-OOM/)]);
  expect(client.call(INCREMENT)).toMatch(/^-NOPERM/);
});

test('a script follows ASK and MOVED, and waits during TRYAGAIN', () => {
  const own = new ProxyStage({ hasScripts: true });
  const user = own.connect();
  const both = ['EVAL', "return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])", '2', 'a', '{a}2'];
  expect(user.call(both)).toBe(2);
  const move = own.beginMove('a', own.ownerOf('b'));
  move.migrate('a');
  expect(user.call(INCREMENT)).toBe(2);
  const { retries } = own.proxy.forwarder;
  user.send(both);
  own.until(() => own.proxy.forwarder.retries > retries + 3);
  move.finish();
  expect([...user.take(), user.call(INCREMENT)]).toEqual([5, 4]);
});

describe('for a user without MULTI', () => {
  function logIn(rules: string) {
    const own = new ProxyStage({ hasScripts: true });
    const user = own.connect();
    user.call(['FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('one', function() return 1 end)"]);
    user.pipeline(`ACL SETUSER app on >secret ~* +@read +@write +@connection ${rules}`, 'AUTH app secret');
    return { own, user };
  }

  test('a script follows ASK and MOVED, also after a long pause', () => {
    const { own, user } = logIn('+@scripting');
    expect(user.call(INCREMENT)).toBe(1);
    const move = own.beginMove('a', own.ownerOf('b'));
    move.migrate('a');
    expect(user.pipeline(INCREMENT, INCREMENT)).toEqual([2, 3]);
    own.sim.pass(61_000);
    expect([user.call(INCREMENT), user.call('FCALL one 1 a')]).toEqual([4, 1]);
    move.finish();
    const { redirects } = own.proxy.forwarder;
    expect([user.call(INCREMENT), own.proxy.forwarder.redirects]).toEqual([5, redirects + 1]);
  });

  test('scripts get their envelope back after the user has been given MULTI', () => {
    const { own, user } = logIn('+@scripting');
    user.call(INCREMENT);
    own.connect().call('ACL SETUSER app +multi +exec');
    own.sim.pass(61_000);
    user.call(INCREMENT);
    expect(user.call(['EVAL', FAIL, '1', 'a', TRYAGAIN])).toBe(`-${TRYAGAIN}`);
  });

  test('a MOVED without proof fails one call, and the next goes to the new owner', () => {
    const { own, user } = logIn('+fcall');
    expect(user.call('FCALL one 1 a')).toBe(1);
    own.beginMove('a', own.ownerOf('b')).finish();
    expect([user.call('FCALL one 1 a'), user.call('FCALL one 1 a')]).toEqual([containing('+multi +exec'), 1]);
  });
});

test('an invalidation that Redis 6 puts inside the reply of EXEC is not one of its elements', () => {
  const push = '>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n';
  const scanner = new FrameScanner();
  for (const frame of [`*1\r\n${push}:1\r\n`, push])
    expect(scanner.scan(bytesOf(`${frame}+OK\r\n`), 0)).toBe(frame.length);
});

describe('a script without keys', () => {
  const refused = (name: string) => expect.stringMatching(new RegExp(`^-ERR .* ${name} .*one shard`));

  // biome-ignore format: a table
  test.each([
    ['KEYS',      "return redis.call('KEYS', '*')"],
    ['SCAN',      'return redis.pcall("scan", 0)'],
    ['FLUSHALL',  "return redis . call --[[ all ]] 'FlushAll'"],
    ['FLUSHDB',   'return redis.call([==[flushdb]==])'],
    ['FLUSHDB',   "return redis.call('flush' .. 'db')"],
    ['FLUSHALL',  "return redis.call('flush' .. ARGV[1])", 'all'],
    ['DBSIZE',    "local run = redis.call return run('dbsize')"],
    ['DBSIZE',    "local name = 'dbsize' return redis['call'](name)"],
    ['DBSIZE',    "return redis.call('\\100bsize')"],
    ['RANDOMKEY', "return pcall(redis.call, 'randomkey')"],
    ['KEYS',      'return redis.call(ARGV[2], ARGV[1])', '*', 'keys'],
    ['KEYS',      'return redis.call(unpack(ARGV))', 'KEYS', '*'],
    ['KEYS',      'return redis.call(unpack(cjson.decode(ARGV[1])))', '["KEYS","*"]'],
  ])('fails if it may call %s: %s', (name, script, ...args) => {
    const [, sha] = client.pipeline('SET b 1', ['SCRIPT', 'LOAD', script]) as string[];
    const [plain, byDigest] = [['EVAL', script, '0', ...args], ['EVALSHA', sha, '0', ...args]];
    expect(client.pipeline(plain, byDigest, ['EVAL_RO', ...plain.slice(1)])).toEqual(Array(3).fill(refused(name)));
    expect(client.pipeline('MULTI', 'DEL b', byDigest, 'EXEC', 'GET b').slice(2)).toEqual([
      refused(name),
      containing('-EXECABORT'),
      '1',
    ]);
  });

  // biome-ignore format: a table
  test.each([
    [0,      "-- redis.call('KEYS', '*')\nreturn #KEYS"],
    ['keys', "return redis.call('ECHO', 'keys')"],
    ['scan', 'return ARGV[1]', 'scan'],
    ['scan', 'return redis.call(unpack(ARGV))', 'ECHO', 'scan'],
    ['scan', 'return redis.call(ARGV[1], ARGV[2])', 'ECHO', 'scan'],
    ['no keys', "local run = redis.call return run('ECHO', ARGV[1])", 'no keys'],
  ])('otherwise returns %j: %s', (result, script, ...args) => {
    expect(client.call(['EVAL', script, '0', ...args])).toEqual(result);
  });

  test('is judged by the function that is called, not by the rest of its library', () => {
    const calls = ['count 0', 'INDIRECT 0', 'any 0 dbsize', 'hello 0', 'any 0 ping', 'count 1 a', 'none 0'];
    expect(client.pipeline(...calls.map((call) => `FCALL ${call}`))).toEqual([
      ...['KEYS', 'KEYS', 'DBSIZE'].map(refused),
      ...['PONG', 'PONG', 0, '-ERR Function not found'],
    ]);
    expect(client.pipeline('MULTI', 'SET a 1', 'FCALL count 0', 'EXEC', 'GET a').slice(3)).toEqual([
      expect.stringMatching(/^-EXECABORT .* KEYS .*one shard/),
      null,
    ]);
    expect(client.pipeline('MULTI', 'FCALL hello 0', 'EXEC').at(-1)).toEqual(['PONG']);
  });

  test('must be loaded again if only the nodes know it', () => {
    const script = "return redis.call('DBSIZE') + 1";
    const [sha] = stage.machines.map((machine) => stage.on(machine, 'SCRIPT', 'LOAD', script));
    expect(client.pipeline(`SCRIPT EXISTS ${sha}`, `EVALSHA ${sha} 0`, `EVALSHA ${sha} 1 a`)).toEqual([
      [0],
      containing('-NOSCRIPT'),
      1,
    ]);
    expect(client.pipeline('MULTI', `EVALSHA ${sha} 0`, 'EXEC').at(-1)).toEqual([containing('-NOSCRIPT')]);
  });
});
