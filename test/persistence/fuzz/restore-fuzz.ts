/**
 * Fuzzes RESTORE with mutated payloads. An accepted value must behave like any other value.
 *
 *   mutate ▸ RESTORE ─ rejected ─▶ next           nothing may throw, and no memory may leak
 *               └ accepted ▸ iterate, copy, digest ▸ a few random commands ▸ check again ▸ DEL
 */
import { seeded } from '../../golden/seeded.mjs';
import type { CommandRunner } from '../../support/command-runner.js';
import { describeValue } from '../content.js';
import { type RandomFn, pick, tamper, upTo } from './mutations.js';
import { payloads, sealed, smallServer } from './payloads.js';

export interface Tried {
  refused: number;
  accepted: number;
}

/** Placeholders: m is a member or value, n a number, i an index and s a score. The key is k. */
const TRAFFIC: ReadonlyMap<string, readonly string[]> = new Map(
  [
    ['string', 'GET, STRLEN, APPEND m, INCR, SETRANGE n m, GETRANGE i i, INCRBYFLOAT 1.5, GETDEL'],
    [
      'list',
      'LRANGE i i, LINDEX i, LPUSH m m, RPUSH m, LPOP, RPOP 2, LSET i m, LREM i m, LINSERT BEFORE m m, LTRIM i i',
    ],
    [
      'set',
      'SMEMBERS, SADD m n, SREM m, SISMEMBER m, SPOP, SPOP 2, SRANDMEMBER -5, SSCAN 0, SINTERCARD, SUNIONSTORE k',
    ],
    [
      'hash',
      'HGETALL, HSET m m n m, HDEL m, HGET m, HINCRBY n 5, HINCRBYFLOAT n 1.5, HRANDFIELD -4 WITHVALUES, HSCAN 0',
    ],
    [
      'zset',
      'ZADD s m s m, ZREM m, ZINCRBY s m, ZRANK m, ZREVRANK m, ZPOPMIN, ZPOPMAX 2, ZRANGEBYSCORE -inf s, ZSCAN 0',
    ],
    [
      'stream',
      'XLEN, XADD * m m, XADD * m m m m, XDEL 1-1, XTRIM MAXLEN i, XRANGE - +, XREVRANGE + -, XINFO, XSETID 9-9',
    ],
    ['more of list', 'LPOS m, LMOVE k LEFT RIGHT'],
    ['more of set', 'SMOVE k m'],
    ['more of hash', 'HKEYS, HSTRLEN m, HSETNX m m'],
    [
      'more of zset',
      'ZCOUNT s +inf, ZREMRANGEBYRANK i i, ZREMRANGEBYSCORE s s, ZRANGEBYLEX - +, ZRANDMEMBER -3, ZSCORE m',
    ],
  ].map(([type = '', commands = '']) => [type, commands.split(', ')]),
);
const ANY = ['PERSIST', 'EXPIRE 1000', 'OBJECT', 'TYPE', 'COPY', 'RENAME', 'DUMP'];

const MEMBERS = ['a', '7', 'bc', '-3', '', '70000', '9223372036854775807', 'x'.repeat(70), 'y'.repeat(300), 'new'];
const SCORES = ['1', '-inf', 'inf', '2.5', '0', '-7.25', '3e300'];

export class RestoreFuzz {
  readonly tried = new Map<string, Tried>();
  private readonly server = smallServer();
  private readonly bodies = payloads();
  private readonly base: number;

  constructor() {
    this.server.run('SET', 'stays', 'v'); // allocates the database's slot directory
    this.base = this.server.engine.arena.used;
  }

  /** Tests one payload and throws if a check fails. */
  round(seed: number): void {
    const random = seeded(seed);
    const [name, body] = pick(random, this.bodies);
    const tried = this.tried.get(name) ?? { refused: 0, accepted: 0 };
    this.tried.set(name, tried);
    try {
      if (this.restore(sealed(tamper(body, random)))) {
        tried.accepted++;
        this.use(random);
      } else tried.refused++;
      this.expectNothingLeft();
    } catch (error) {
      throw new Error(`seed ${seed}, ${name}: ${error instanceof Error ? error.stack : error}`);
    }
  }

  private restore(payload: Uint8Array, key = 'k'): boolean {
    const reply = this.server.run('RESTORE', key, '0', payload, 'REPLACE');
    if (reply === '+OK\r\n') return true;
    if (reply !== '-ERR Bad data format\r\n') throw new Error(`RESTORE replied ${reply}`);
    return false;
  }

  private use(random: RandomFn): void {
    const { server } = this;
    this.expectValid();
    const type = server.run('TYPE', 'k').trim().slice(1);
    const commands = [...(TRAFFIC.get(type) ?? []), ...(TRAFFIC.get(`more of ${type}`) ?? [])];
    if (commands.length === 0) throw new Error(`no commands for type ${type}`);
    for (let n = upTo(random, 6); n > 0; n--) {
      const command = random() < 0.85 ? pick(random, commands) : pick(random, ANY);
      const reply = server.run(...argsOf(command, random));
      if (!reply.endsWith('\r\n')) throw new Error(`${command} said ${reply}`);
    }
    server.run('PERSIST', 'k'); // the copy has no TTL
    if (server.run('EXISTS', 'k') === ':1\r\n') this.expectValid();
  }

  /** Checks that the value is self-consistent and equal to its DUMP/RESTORE copy. */
  private expectValid(): void {
    const { server } = this;
    const content = contentOf(server, 'k');
    const digest = server.run('DEBUG', 'DIGEST-VALUE', 'k');
    const reply = server.runBytes(['DUMP', 'k']);
    if (!this.restore(reply.subarray(reply.indexOf('\n') + 1, -2), 'c'))
      throw new Error('RESTORE rejected the DUMP of the value');
    if (contentOf(server, 'c') !== content) throw new Error(`the copy of ${content} is ${contentOf(server, 'c')}`);
    // As in Redis, a score of -0 loses its sign when the set converts to a listpack.
    const isAlike = server.run('OBJECT', 'ENCODING', 'c') === server.run('OBJECT', 'ENCODING', 'k');
    if (isAlike && server.run('DEBUG', 'DIGEST-VALUE', 'c') !== digest)
      throw new Error(`the copy of ${content} has a different digest`);
    expectCount(server, content);
  }

  private expectNothingLeft(): void {
    const { engine } = this.server;
    this.server.run('DEL', 'k', 'c');
    if (engine.arena.used !== this.base) throw new Error(`${engine.arena.used - this.base} bytes leaked`);
  }
}

function contentOf(server: CommandRunner, key: string): string {
  const { db } = server;
  const bytes = Buffer.from(key);
  const e = db.peekBytes(bytes, new DataView(bytes.buffer, bytes.byteOffset, bytes.length), 0, bytes.length);
  return describeValue(db, e);
}

const COUNTERS: ReadonlyMap<string, readonly [count: string, ...all: string[]]> = new Map([
  ['list', ['LLEN', 'LRANGE', 'k', '0', '-1']],
  ['set', ['SCARD', 'SMEMBERS', 'k']],
  ['hash', ['HLEN', 'HKEYS', 'k']],
  ['zset', ['ZCARD', 'ZRANGE', 'k', '0', '-1']],
  ['stream', ['XLEN', 'XRANGE', 'k', '-', '+']],
]);

/** Checks that a collection's size matches its elements, and that a sorted set is sorted. */
function expectCount(server: CommandRunner, content: string): void {
  const [type = ''] = content.split(' ', 1);
  const [count, ...all] = COUNTERS.get(type) ?? [];
  if (count === undefined) return;
  const actual = server.run(count, 'k').slice(1);
  const found = server.run(...all);
  if (!found.startsWith(`*${actual}`))
    throw new Error(`${count} is ${actual.trim()}, but there are ${found.slice(1, 12)}`);
  if (type !== 'zset') return;
  const scores = server
    .run('ZRANGE', 'k', '0', '-1', 'WITHSCORES')
    .split('\r\n')
    .filter((_, i) => i % 4 === 0)
    .slice(1);
  const numbers = scores.map((text) => Number(text.replace('inf', 'Infinity')));
  if (numbers.some((score, i) => !(score >= (numbers[i - 1] ?? Number.NEGATIVE_INFINITY))))
    throw new Error(`not in order: ${scores}`);
}

/** Builds the arguments. The key follows the command name, except in multi-key commands. */
function argsOf(template: string, random: RandomFn): string[] {
  const [name = '', ...rest] = template.split(' ');
  const words = rest.map((word) => fill(word, random));
  if (name === 'OBJECT') return ['OBJECT', 'ENCODING', 'k'];
  if (name === 'COPY' || name === 'RENAME') return name === 'COPY' ? [name, 'k', 'c', 'REPLACE'] : [name, 'k', 'k'];
  if (name === 'SINTERCARD') return [name, '1', 'k'];
  if (name === 'SUNIONSTORE') return [name, 'k', 'k'];
  return [name, 'k', ...words];
}

function fill(word: string, random: RandomFn): string {
  if (word === 'm') return pick(random, MEMBERS);
  if (word === 's') return pick(random, SCORES);
  if (word === 'n') return String(upTo(random, 20));
  return word === 'i' ? String(upTo(random, 12) - 6) : word;
}
