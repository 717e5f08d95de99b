import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { environmentOf, startCluster, startServer } from '../../src/package/start.js';
import { Exchange } from '../../src/rest/exchange.js';
import { nodeBackend } from '../../src/server/rest/node-backend.js';
import { openRestPort } from '../../src/server/rest/rest-port.js';
import { freePort } from '../support/launcher.mjs';

/** Requests to one endpoint share a connection, so that leaked state would show. */
const agent = new Agent({ keepAlive: true, maxSockets: 1 });
afterAll(() => agent.destroy());

const TOKENS = { token: 'full', readOnlyToken: 'reader' };
const READER = { authorization: 'Bearer reader' };
const BASE64 = { 'upstash-encoding': 'base64' };
const RESP2 = { 'upstash-response-format': 'resp2' };
const LOCKING = '#!lua flags=allow-key-locking\n';
const CALL_ARGV = 'return redis.call(unpack(ARGV))';

async function open({ rest }, line, body = '', headers = {}, options = { agent }) {
  const [method, path] = line.split(' ');
  const sent = request(rest.url, {
    ...options,
    method,
    path,
    headers: { authorization: `Bearer ${rest.token}`, ...headers },
  });
  sent.end(Array.isArray(body) ? JSON.stringify(body) : body);
  return (await once(sent, 'response'))[0];
}

async function call(...args) {
  const response = await open(...args);
  return `${response.statusCode} ${await readText(response)}`;
}

async function listen(target, path, headers = {}) {
  const response = await open(target, `POST ${path}`, [], headers, { agent: false });
  const stream = { response, text: '' };
  response.on('error', () => {}).on('data', (part) => (stream.text += part));
  onTestFinished(() => void response.destroy());
  return stream;
}

async function serverWith(options = {}) {
  const server = await startServer({ rest: true, ...options });
  onTestFinished(() => server.close());
  return server;
}

// biome-ignore format: a table
const EXCHANGES = [
  ['GET /set/a/x%2Fy+%C3%A9',  '', {},         '200 {"result":"OK"}'],
  ['GET /GET/a',               '', {},         '200 {"result":"x/y+é"}'],
  ['HEAD /get/a',              '', {},         '200 '],
  ['PUT /set/a?EX=100&XX',     Buffer.from([255, 0]), {}, '200 {"result":"OK"}'],
  ['GET /persist/a',           '', {},         '200 {"result":1}'],
  ['GET /get/a',               '', {},         '200 {"result":"\ufffd\\u0000"}'],
  ['GET /mget/a/b',            '', BASE64,     '200 {"result":["/wA=",null]}'],
  ['GET /set/a/OK',            '', BASE64,     '200 {"result":"OK"}'],
  ['GET /get/a',               '', BASE64,     '200 {"result":"T0s="}'],
  ['GET /ping',                '', BASE64,     '200 {"result":"UE9ORw=="}'],
  ['GET /get/a',               '', RESP2,      '200 $2\r\nOK\r\n'],
  ['GET /get',                 '', BASE64,     `400 {"error":"ERR wrong number of arguments for 'get' command"}`],
  ['GET /post',                '', {},         /^400 .*not allowed/],
  ['GET /nothing',             '', {},         /^400 {"error":"ERR unknown command/],
  ['POST /',                   '["incrby","n",9007199254740993]', {}, '200 {"result":9007199254740993}'],
  ['POST /',                   '\ufeff[ "echo",\r\n true ]\r\n', {},  '200 {"result":"true"}'],
  ['POST /',                   '["echo","é\\ud83d\\ude00"]', {},      '200 {"result":"é😀"}'],
  ['POST /',                   Buffer.from('["echo","\xff\\u00e9"]', 'latin1'), BASE64, '200 {"result":"/8Op"}'],
  ['POST /',                   ['xread', 'streams', 'block', 0], {},  '200 {"result":null}'],
  ['POST /pipeline',           [['incr', 'p'], ['incr', 'q']], {},    '200 [{"result":1},{"result":1}]'],
  ['POST /pipeline',           [['ping'], ['incr', 'p']], RESP2,      '200 +PONG\r\n:2\r\n'],
  ['POST /pipeline',           [['multi'], ['incr', 'p'], ['incr', 'a']], {}, /^200 \[{"error.*},{"result":3},{"e/],
  ['POST /pipeline',           [['exec']], {}, '200 [{"error":"ERR Command is not allowed in REST: \\"EXEC\\""}]'],
  ['POST /multi-exec',         [['set', 't', 'x'], ['incr', 't']], RESP2, /^200 \[{"result":"OK"},{"error":".*"}]$/],
  ['POST /multi-exec',         [['del', 't'], ['get']], {},           /^400 {"error":"ERR wrong number/],
  ['POST /multi-exec',         [['del', 't'], ['exec']], {},          /^400 .*not allowed/],
  ['POST /multi-exec',         [['get', 't'], ['del', 't']], READER,  /^400 {"error":"NOPERM/],
  ['POST /multi-exec',         [['get', 't']], READER,                '200 [{"result":"x"}]'],
  ['GET /get/t?_token=reader', '', { authorization: '' },             '200 {"result":"x"}'],
  ['POST /', ['eval', `${LOCKING}return redis.call('incr', '{k}2')`, 1, 'k'], {}, '200 {"result":1}'],
  ['POST /', ['eval', `${LOCKING}return redis.call('incr', 'j')`, 1, 'k'], {},    /^400 .*Dynamic keys.*Key was: j/],
  ['POST /', ['eval', `${LOCKING}return redis.call('flushall')`, 0], {},
    /^400 .*(FLUSHALL is not allowed|may call FLUSHALL)/],
  ['GET /del/t',               '', { authorization: '' },             /^401 {"error":"WRONGPASS/],
  ['GET /del/t',               '', { authorization: 'Bearer fullfull' }, /^401/],
  ['GET /del/t',               '', { origin: 'http://localhost:3000' },  /^403/],
  ['GET /del/t',               '', { 'sec-fetch-site': 'same-site' },    /^403/],
  ['DELETE /del/t',            '', {},         /^405/],
  ['GET /del/t',               '', { ...BASE64, ...RESP2 },           /^400/],
  ['GET /del/t',               '', { 'upstash-response-format': 'xml' }, /^400/],
  ['GET /del/t/%zz',           '', {},         '400 {"error":"ERR invalid URL"}'],
  ['POST /?EX=1',              ['del', 't'], {}, /^400 .*no arguments in the URL/],
  ['POST /',                   '', {},         '400 {"error":"ERR empty command"}'],
  ['POST /pipeline',           [['del', 't'], []], {}, '400 {"error":"ERR empty command"}'],
  ['POST /pipeline',           ['del', 't'], {},       /^400 .*expected a JSON array at byte 1/],
  ['POST /',                   ['del', 't', null], {}, /^400 .*expected a string/],
  ['POST /',                   '["del","t"]]', {},     /^400 .*expected the end/],
  ['GET /subscribe',           '', {},         /^400 {"error":"ERR wrong number/],
  ['GET /exists/t',            '', {},         '200 {"result":1}'],
];

describe.each([
  ['a server', () => startServer({ rest: TOKENS, password: 'secret' })],
  ['a cluster', () => startCluster({ rest: TOKENS, password: 'secret', compat: 'valkey-9' })],
])('the REST endpoint of %s', (_, start) => {
  let target: Awaited<ReturnType<typeof start>>;
  beforeAll(async () => {
    target = await start();
    return () => target.close();
  });

  test('answers each kind of request with its status and body', async () => {
    for (const [line, body, headers, expected] of EXCHANGES) {
      const wanted = expected instanceof RegExp ? expect.stringMatching(expected) : expected;
      expect.soft(await call(target, line, body, headers), `${line} ${body}`).toEqual(wanted);
    }
  });

  test('refuses commands that block or change the connection', async () => {
    const commands =
      'select 1,HELLO 3,auth secret,reset,quit,multi,watch a,client reply off,client tracking on,subscribe a,monitor,' +
      'sync,script debug yes,blpop l 0,xread count 1 block 0 streams s $,xreadgroup group streams c block 0 streams s >';
    for (const command of commands.split(','))
      expect(await call(target, 'POST /', command.split(' ')), command).toMatch(/^400 .*not allowed in REST/);
    await call(target, 'GET /client/setinfo/lib-name/leaked');
    expect(await call(target, 'GET /client/info')).toMatch(/^200 (?!.*leaked)/);
  });

  test('the read-only token cannot write, list keys or read the configuration', async () => {
    for (const path of 'set/a/1 getdel/a publish/a/1 eval/return/0 keys/* scan/0 config/get/* monitor'.split(' '))
      expect(await call(target, `GET /${path}`, '', READER), path).toMatch(/^400 {"error":"NOPERM/);
  });

  test('the read-only token cannot run administrative commands through a script', async () => {
    const run = (...args) => call(target, 'POST /', ['eval_ro', CALL_ARGV, 0, ...args], READER);
    expect(await run('slowlog', 'reset')).toMatch(/^400 {"error":"NOPERM/);
    expect(await run('cluster', 'bumpepoch')).toMatch(/^400 {"error":"NOPERM/);
    expect(await run('ping')).toMatch('nodes' in target ? /^400 {"error":"NOPERM/ : /^200/);
  });

  test('a script searches all the keys that it asks for, or fails', async () => {
    const run = (line) => call(target, 'POST /', ['eval', CALL_ARGV, 1, 'a', ...line.split(' ')]);
    for (const line of ['scan 0 count 5 MATCH {a}:*', 'scan 0 match a', 'keys {a}*'])
      expect(await run(line), line).toMatch(/^200/);
    for (const line of ['scan 0', 'scan 0 match a match a:*', 'keys {b}*', 'dbsize', 'flushdb'])
      expect(await run(line), line).toMatch('nodes' in target ? /^400 .*only one shard/ : /^200/);
  });

  test('prints no token', () => {
    expect(inspect(target.rest)).toBe(`RestEndpoint { url: '${target.rest.url}' }`);
  });

  test('carries a large value in both directions', async () => {
    const value = '€"x'.repeat(300_000);
    const response = await call(target, 'POST /pipeline', [
      ['set', 'big', value],
      ['get', 'big'],
      ['del', 'big'],
    ]);
    expect(response === `200 ${JSON.stringify([{ result: 'OK' }, { result: value }, { result: 1 }])}`).toBe(true);
  });

  test('runs pipelined HTTP requests in order, each with its own token, and none after a 401', async () => {
    const socket = connect(target.rest.port, '127.0.0.1');
    const tokens = ['full', 'reader', 'full', 'wrong', 'full'];
    socket.write(tokens.map((token) => `GET /incr/order?_token=${token} HTTP/1.1\r\nHost: x\r\n\r\n`).join(''));
    expect((await readText(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '400', '200', '401']);
    expect(await target.command('GET', 'order')).toBe('2');
  });

  test('sends messages as events until the client leaves', async () => {
    const streams = [await listen(target, '/subscribe/chat'), await listen(target, '/psubscribe/c*', READER)];
    expect(streams[0].response.headers['content-type']).toBe('text/event-stream');
    await call(target, 'GET /publish/chat/a,b');
    await expect.poll(() => streams[0].text).toBe('data: subscribe,chat,1\n\ndata: message,chat,a,b\n\n');
    await expect.poll(() => streams[1].text).toBe('data: psubscribe,c*,1\n\ndata: pmessage,c*,chat,a,b\n\n');
    for (const { response } of streams) response.destroy();
    await expect.poll(() => call(target, 'GET /publish/chat/x')).toBe('200 {"result":0}');
  });

  test('is named in the environment', () => {
    expect(environmentOf(target)).toMatchObject({
      UPSTASH_REDIS_REST_URL: target.rest.url,
      UPSTASH_REDIS_REST_TOKEN: 'full',
      KV_REST_API_URL: target.rest.url,
      KV_REST_API_TOKEN: 'full',
      KV_REST_API_READ_ONLY_TOKEN: 'reader',
    });
  });

  test('applies ACLs, and runs no command of a transaction whose MULTI is denied', async () => {
    await call(target, 'GET /acl/setuser/default/-multi/resetkeys/~app*/resetchannels');
    expect(await call(target, 'GET /get/other')).toMatch(/^400 {"error":"NOPERM/);
    expect(await call(target, 'GET /subscribe/chat')).toMatch(/^400 {"error":"NOPERM/);
    expect(await call(target, 'POST /multi-exec', [['incr', 'app']])).toMatch(/^400 {"error":"NOPERM/);
    expect(await call(target, 'GET /get/app')).toBe('200 {"result":null}');
  });
});

test.for([startServer, startCluster])('the read-only token cannot open, read or delete a cursor: %#', async (start) => {
  const target = await start({ rest: TOKENS, modules: ['search'], data: { a: { f: 'x' }, b: { f: 'x' } } });
  onTestFinished(() => target.close());
  const run = (line, headers = {}, prefix = []) => call(target, 'POST /', [...prefix, ...line.split(' ')], headers);
  await run('FT.CREATE i SCHEMA f TEXT');
  await expect.poll(() => run('FT.AGGREGATE i * LOAD 1 f', READER)).toContain('["f","x"],["f","x"]');
  const open = 'FT.AGGREGATE i * LOAD 1 f WithCursor COUNT 1';
  const id = JSON.parse((await run(open)).slice('200 '.length)).result[1];
  for (const line of [open, 'FT.HYBRID i SEARCH x WITHCURSOR', `FT.CURSOR READ i ${id}`, `FT.CURSOR DEL i ${id}`])
    for (const prefix of [[], ['eval_ro', CALL_ARGV, 0]])
      expect(await run(line, READER, prefix), line).toMatch(/^400 {"error":"NOPERM/);
  const inScript = start === startServer ? ['eval_ro', CALL_ARGV, 0] : [];
  expect(await run(`FT.CURSOR DEL i ${id}`, {}, inScript)).toBe('200 {"result":"OK"}');
});

test.for([
  ['/subscribe/c', 'data: subscribe,c,1'],
  ['/psubscribe/c', 'data: psubscribe,c,1'],
  ['/monitor', 'data: "OK"'],
])('%s sends heartbeats until the client leaves', async ([path, first]) => {
  const backend = nodeBackend((await serverWith({ rest: TOKENS })).running.node);
  const port = await freePort();
  const timers = new Map();
  const every = (ms, run) => {
    timers.set(run, ms);
    return { cancel: () => timers.delete(run) };
  };
  const deps = { note() {}, opened: (listener) => onTestFinished(() => void listener.close()) };
  await openRestPort({ ...backend, settings: { ...backend.settings, port } }, deps, every);
  const stream = await listen({ rest: { url: `http://127.0.0.1:${port}`, token: 'full' } }, path);
  expect([...timers.values()]).toEqual([15_000]);
  for (const run of timers.keys()) run();
  await expect.poll(() => stream.text).toBe(`${first}\n\n: heartbeat\n\n`);
  stream.response.destroy();
  await expect.poll(() => timers.size).toBe(0);
});

test('a heartbeat neither precedes the first event nor interrupts one', () => {
  let text = '';
  const owner = { describe: () => null, send() {}, respond: (_status, _format, part) => (text += part) };
  const exchange = new Exchange({ kind: 'stream', encoding: 'events', isReadOnly: false }, owner);
  exchange.start([['subscribe', 'c']]);
  for (const byte of '*2\r\n$1\r\na\r\n$3\r\nb\nc\r\n') {
    exchange.sendHeartbeat();
    exchange.received(Buffer.from(byte));
  }
  exchange.sendHeartbeat();
  expect(text).toBe('data: a,b\ndata:c\n\n: heartbeat\n\n');
});

test('commands run as rest-user, while that user is enabled', async () => {
  const server = await serverWith({ config: { user: 'app on +@all', 'rest-user': 'app', 'rest-readonly-token': '' } });
  expect(await call(server, 'GET /ping', '', { authorization: '' })).toMatch(/^401/);
  expect(await call(server, 'GET /acl/whoami')).toBe('200 {"result":"app"}');
  await server.command('ACL', 'SETUSER', 'app', 'off');
  expect(await call(server, 'GET /ping')).toMatch(/^401/);
});

test.runIf(process.platform === 'linux')('the token takes the place of a password in protected mode', async () => {
  const remote = { agent: false, localAddress: '127.0.0.2' };
  expect(await call(await serverWith(), 'GET /ping', '', {}, remote)).toBe('200 {"result":"PONG"}');
});

test('renamed commands leave no state behind', async () => {
  const server = await serverWith({ config: { 'rename-command': ['select choose', 'exec ""'] } });
  expect(await call(server, 'GET /choose/1')).toMatch(/^400 .*not allowed/);
  expect(await call(server, 'POST /multi-exec', [['ping']])).toMatch(/^400 .*unknown command/);
  expect(await call(server, 'GET /ping')).toBe('200 {"result":"PONG"}');
});

test("a body that is still arriving counts as its client's input", async () => {
  const server = await serverWith({});
  const headers = { authorization: `Bearer ${server.rest.token}`, 'content-length': 2_000_000 };
  const upload = request(`${server.rest.url}/set/a`, { method: 'POST', headers, agent: false }).on('error', () => {});
  onTestFinished(() => void upload.destroy());
  upload.write(Buffer.alloc(1_000_000));
  await expect.poll(() => server.command('CLIENT', 'LIST'), { timeout: 20_000 }).toContain(' qbuf=1000000 ');
  expect(await server.command('INFO', 'memory')).toMatch(/mem_clients_normal:1\d{6}\r/);
});

test('the limits of the RESP port apply', async () => {
  const server = await serverWith({ config: { 'client-query-buffer-limit': '2mb', 'proto-max-bulk-len': '1mb' } });
  const set = (length, headers) => call(server, 'POST /set/a', Buffer.alloc(length, 'x'), headers);
  for (const headers of [{}, { 'transfer-encoding': 'chunked' }])
    expect(await set(2 ** 21 + 1, headers)).toMatch(/^400 .*Limit: 2097152 bytes/);
  expect(await set(2 ** 20 + 1)).toMatch(/^400 .*per argument/);
  await server.command('CONFIG', 'SET', 'maxmemory-clients', '512kb');
  expect(await set(2 ** 20)).toMatch(/^400 .*maxmemory-clients/);
  expect(await set(100_000)).toMatch(/^200/);
  await server.command('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 50kb 0 0', 'timeout', 10);
  expect(await call(server, 'GET /get/a')).toMatch(/^503 .*may have run/);
  expect(await call(server, 'GET /config/set/maxclients/2')).toMatch(/^200/);
  expect(await call(server, 'GET /ping', '', {}, { agent: false })).toMatch(/^503 .*max number of clients/);
  await server.advance(12_000);
  expect(await server.command('INFO', 'clients')).toContain('connected_clients:1\r');
});

test('a subscriber that does not read is disconnected', async () => {
  const server = await serverWith({ config: { 'client-output-buffer-limit': 'pubsub 2mb 0 0' } });
  (await listen(server, '/subscribe/a')).response.pause();
  await expect.poll(() => server.command('PUBLISH', 'a', 'x'.repeat(2 ** 19))).toBe(0);
  expect(server.log.join()).toContain('output buffer limits');
});

test('the endpoint survives a restart and an outage, and shows injected faults and MONITOR', async () => {
  const server = await serverWith();
  const { rest } = server;
  await server.restart();
  server.startOutage();
  expect(await call({ rest }, 'GET /get/a')).toMatch(/^503/);
  server.endOutage();
  const monitor = await listen({ rest }, '/monitor');
  server.disturb('get', { error: 'ERR injected' });
  expect(await call({ rest }, 'GET /get/a')).toBe('400 {"error":"ERR injected"}');
  await expect.poll(() => monitor.text).toMatch(/^data: "OK"\n\ndata: [\d.]+ \[0 127.0.0.1:\d+] "get" "a"\n\n$/);
});

test('without the endpoint, allow-key-locking is unknown, but a stored function still loads', async () => {
  const server = await serverWith({ rest: false });
  const library = `#!lua name=l
    redis.register_function{function_name='f', callback=function() return 1 end, flags={'allow-key-locking'}}`;
  await expect(server.command('EVAL', `${LOCKING}return 1`, 0)).rejects.toThrow('Unexpected flag in script shebang');
  await expect(server.command('FUNCTION', 'LOAD', library)).rejects.toThrow('unknown flag given');
  await server.command('CONFIG', 'SET', 'lua-key-locking', 'yes');
  await server.command('FUNCTION', 'LOAD', library);
  await server.restart();
  expect(await server.command('FCALL', 'f', 0)).toBe(1);
});

test.each([
  [{ config: { 'rest-token': '' } }, 'rest-port needs a rest-token'],
  [{ config: { 'cluster-enabled': true } }, 'A cluster node cannot have a rest-port'],
  [{ rest: { token: 'a', readOnlyToken: 'a' } }, 'must differ'],
  [{ rest: { token: 'a b' } }, 'printable ASCII'],
  [{ rest: { tokn: 'a' } }, 'tokn'],
])('a server does not start with %j', (options, message) => expect(serverWith(options)).rejects.toThrow(message));
