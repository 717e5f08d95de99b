/** The causes, tags, rules and notes in the report of the cluster check. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { byteString } from '../../src/base/text.js';
import { ADVICE } from '../../src/embed/check/advice.js';
import { Findings } from '../../src/embed/check/findings.js';
import type { Occurrence } from '../../src/embed/check/kinds.js';
import { formatReport, rulesOf } from '../../src/embed/check/report.js';
import type { EmbeddedServer } from '../../src/embed/in-process/server.js';
import { startServer } from '../../src/package/start.js';
import { slotOfText } from '../../src/slots/key-slot.js';
import { CASES } from '../integration/packages/check-advice-cases.mjs';

function on(keys: string, rest: Partial<Occurrence> = {}): Occurrence {
  return { kind: 'cross-slot', command: 'MGET', keys: keys.split(' ').map((name, slot) => ({ name, slot })), ...rest };
}

const exec = (keys: string, ...queued: string[]) => on(keys, { kind: 'transaction', command: 'EXEC', queued });
const script = (keys: string, name: string) => on(keys, { command: 'EVAL', script: { name, code: Buffer.from('') } });

function reportOf(occurrences: Occurrence[], accept: string[] = []) {
  const findings = new Findings(accept);
  for (const each of occurrences) findings.add(each);
  return findings.takeReport();
}

async function textOf(program: (redis: Redis) => Promise<unknown>, checkCluster = {}) {
  const server = (await startServer({ checkCluster })) as EmbeddedServer;
  onTestFinished(() => server.close());
  const redis = new Redis(server.url);
  await redis.ping();
  await program(redis).finally(() => redis.disconnect());
  return server.takeClusterVerdict()?.text ?? '';
}

function fileWith(content: string | Buffer): string {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-check-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'known.txt'), content);
  return join(dir, 'known.txt');
}

test('every piece of advice has a case for real shards', () => {
  expect(new Set(CASES.flatMap(({ advice }) => advice))).toEqual(new Set(Object.keys(ADVICE)));
});

const DIFFERENT = [
  ...['1 2', 'a b', 'a b c', 'q:1 q:2', 'q:1:x q:2:x', byteString('é:$(x) `y` !z %a% "\\ {a,b}')].map((keys) =>
    on(keys),
  ),
  ...['1 2', 'a b c d e f g h i', 'a b c d e f g h j'].flatMap((keys) => [exec(keys, 'SET'), exec(keys, 'SET', 'DEL')]),
  script('a b', 'aaaa'),
  script('a b', 'bbbb'),
  on('a b', { command: 'FCALL', script: { name: 'Pay_2' } }),
  on('', { kind: 'one-node', command: 'SCRIPT|LOAD', keys: [] }),
];

test.each(DIFFERENT)('the offered rule %# accepts its finding and no other', (occurrence) => {
  const rules = rulesOf(reportOf([occurrence]));
  expect(DIFFERENT.filter((each) => reportOf([each], rules).accepted > 0)).toEqual([occurrence]);
});

test.skipIf(process.platform === 'win32')('offered rules pass through a shell unchanged', () => {
  const rules = rulesOf(reportOf(DIFFERENT));
  expect(rules.join()).not.toMatch(/[!%$`"'\\]/);
  const printed = execFileSync('sh', ['-c', `printf '%s\\n' "${rules.join('" "')}"`], { encoding: 'utf8' });
  expect(printed.trim().split('\n')).toEqual(rules);
});

test('an ID covers the transactions of any commands, in the JSON and as a rule', () => {
  const occurrences = [exec('1 2', 'SET'), exec('1 2', 'DEL')];
  expect(reportOf(occurrences).errors).toMatchObject([{ id: 'transaction EXEC *', count: 2 }]);
  expect(reportOf([...occurrences, exec('a b', 'GET')], ['transaction EXEC *']).accepted).toBe(3);
});

test('in any three findings, each key gets one tag, which puts the keys of each finding in one slot', () => {
  const keys = ['q:mail:active', 'q:mail:wait', 'q:stats', 'q:mail:7', 'job:7', 'x:active'];
  const pairs = keys.flatMap((a, i) => keys.slice(i + 1).map((b) => `${a} ${b}`));
  for (const three of pairs.flatMap((a, i) =>
    pairs.slice(0, i).flatMap((b, j) => pairs.slice(0, j).map((c) => [a, b, c])),
  )) {
    const { errors } = reportOf(three.map((pair, i) => on(pair, { command: `C${i}` })));
    const tagged = errors.map(({ fix }) => /"(.*)", "(.*)"/.exec(fix)!.slice(1));
    expect(tagged.filter(([a, b]) => slotOfText(a!) !== slotOfText(b!))).toEqual([]);
    expect(new Set(tagged.flat()).size).toBe(new Set(three.join(' ').split(' ')).size);
  }
});

test('the tag suits later occurrences and the undeclared keys of a script', async () => {
  expect(reportOf([on('u:1:a u:1:b'), on('u:1:a u:2:b')]).errors[0]!.fix).toContain('"{u}:1:a"');
  const text = await textOf((redis) => redis.eval("redis.call('GET', 'q:stats')", 2, 'q:mail:a', 'q:mail:b'));
  expect(text).toContain('"{q}:mail:a"');
});

test('many errors of one cause fit on a screen and do not hide another cause', () => {
  const queues = [...'abcdefghijklm'].flatMap((a) => [...'abcdefghijklm'].map((b) => `q:${a}${b}`));
  const text = formatReport(reportOf([...queues.map((q) => script(`${q}:wait ${q}:id`, 'aaaa')), on('u:1 cart:1')]));
  expect(text).toMatch(/170 errors.*2 causes.*"\{q:aa\}:wait".*168 more with this cause.*"u:\{1\}"/s);
  expect(text.split('\n').length).toBeLessThan(24);
});

test('a cause offers only the alternatives that suit all its findings', () => {
  expect(reportOf([on('a b'), on('a b', { command: 'RENAME' })]).causes[0]!.fix).not.toContain(ADVICE.split);
  expect(reportOf([exec('a b', 'WATCH', 'SET')]).causes[0]!.fix).not.toContain(ADVICE.separate);
});

test('the report names queued commands, scripts and functions, but no values', async () => {
  const text = await textOf(async (redis) => {
    await redis.multi().set('a', 'secret').del('b').set('c', 1).exec();
    await redis.eval("redis.call('set', KEYS[1], 'secret')", 2, 'd', 'e');
    await redis.evalsha(String(await redis.script('LOAD', '--[[\r\n  Adds a job\x1b\r\n]] return 1')), 2, 'f', 'g');
    await redis.function('LOAD', "#!lua name=l\nredis.register_function('pay', function() end)");
    await redis.fcall('pay', 2, 'h', 'i');
  });
  expect(text).toMatch(/EXEC\(DEL,SET\) a b c.*EVAL\(\w{8}\).*calls SET.*-- Adds a job\\x1b\n.*FCALL\(pay\)/s);
  expect(text).not.toContain('secret');
});

test.each<[string, boolean, (redis: Redis) => Promise<unknown>]>([
  ['a pipeline over two slots', true, (redis) => redis.pipeline().set('a', 1).set('b', 1).exec()],
  ['a large value', true, (redis) => redis.pipeline().set('a', 1).set('b', 'x'.repeat(500_000)).exec()],
  ['a pipeline in one slot', false, (redis) => redis.pipeline().set('{a}1', 1).ping().set('{a}2', 1).exec()],
  ['commands in turn', false, (redis) => redis.set('a', 1).then(() => redis.set('b', 1))],
  ['a transaction', false, (redis) => redis.multi().set('a', 1).set('b', 1).exec()],
])('the pipeline note for %s: %s', async (_, hasNote, program) => {
  expect((await textOf(program)).includes('note: pipeline')).toBe(hasNote);
});

test.each(['utf8', 'utf16le'] as const)(
  'a file in %s with a BOM and CRLF adds to the other rules',
  async (encoding) => {
    const acceptFile = fileWith(Buffer.from('\ufeff# known\r\n\r\nexactly cross-slot MGET a é\r\n', encoding));
    const program = (redis: Redis) => Promise.all([redis.mget('a', 'é'), redis.del('a', 'b'), redis.mget('a', 'b')]);
    expect(await textOf(program, { acceptFile, accept: ['cross-slot DEL'] })).toMatch(/1 error .*\(2 accepted\)/);
  },
);

test.each([
  ['\nexactly cross-slot MGTE a', /known.txt, line 2: .*Did you mean MGET/],
  ['exactly transaction', /must be a command/],
  ['cross-slot MGET # split by the client', /on its own line/],
  [Buffer.from('cross-slot MGET é', 'latin1'), /Save the file as UTF-8/],
])('the faulty file %# is refused', async (content, message) => {
  await expect(startServer({ checkCluster: { acceptFile: fileWith(content) } })).rejects.toThrow(message);
});

test.each(['q:at:{"id":1}', 'q:at-[{"a":{"b":2}}]:7', 'q:{}'])('the tag goes in front of the JSON in %s', (key) => {
  const { causes } = reportOf([exec(`q:delayed:7 ${key}`, 'SADD'), on('q:queues q:queue:mail')]);
  expect(causes).toHaveLength(1);
  expect(causes[0]!.fix).toContain(`"{q}:delayed:7", ${JSON.stringify(`{q}${key.slice(1)}`)}`);
});

test('an EVALSHA that gets NOSCRIPT and its retry are one finding', async () => {
  const code = '-- Moves a job\nreturn 1';
  const digest = createHash('sha1').update(code).digest('hex');
  const text = await textOf((redis) => redis.evalsha(digest, 2, 'a', 'b').catch(() => redis.eval(code, 2, 'a', 'b')));
  expect(text).toMatch(/1 error .*EVAL\(\w{8}\) a b \(2 times\).*Moves a job/s);
});

test('the report names every command that reaches only one node', () => {
  const commands = ['FLUSHDB', 'FLUSHALL', 'DBSIZE', 'KEYS', 'SCRIPT|LOAD', 'SCAN'];
  const text = formatReport(reportOf(commands.map((command) => ({ kind: 'one-node', command, keys: [] }))));
  for (const command of commands) expect(text).toContain(`one-node ${command} `);
});
