/** Compaction must reach every block of every core type, in bounded steps, and change no reply. */
import { expect, test, vi } from 'vitest';
import { PROFILES } from '../../src/base/profiles.js';
import { KINDS, MODULE } from '../../src/keyspace/entry.js';
import { eachKey } from '../../src/keyspace/scan.js';
import { seeded } from '../golden/seeded.mjs';
import { CommandRunner } from '../support/command-runner.js';
import { seeds, tries } from '../support/tries.js';

/** In a command, `@` stands for a key prefix and `#` for a number. */
const WRITES = [
  'SET {@}string# v#',
  'SET {@}volatile# v EX 1000#',
  'APPEND @raw #',
  'INCRBYFLOAT @float 1',
  `RPUSH @list #${'.'.repeat(60)}`,
  'SADD @integers #',
  'SADD @set m#',
  'HSET @hash f# #',
  'HSET {@}shared# first-name # last-name b address c',
  'HSETEX @ttls EX 1000# FIELDS 1 f# v',
  'HSETEX {@}ttl# EX 1000# FIELDS 1 f v',
  'ZADD @zset # m#',
  'ZADD @lex 0 member#',
  'XADD @stream IDMP p i# * f v',
  'XADD @stream IDMP p# i * f v',
  'XGROUP CREATE @stream g 0',
  'XGROUP CREATE @stream g# 0',
  'XREADGROUP GROUP g c# COUNT 1 STREAMS @stream >',
  'XREADGROUP GROUP g c COUNT 1 CLAIM 100000 STREAMS @stream >',
];
const CHANGES = [
  'DEL {@}volatile# {@}shared# {@}ttl#',
  'EXPIRE @zset 1000#',
  'PERSIST @zset',
  'LPOP @list 5',
  `LSET @list # ${'long'.repeat(50)}`,
  `LREM @list 0 #${'.'.repeat(60)}`,
  'SREM @set m#',
  'HDEL @ttls f#',
  'HGETALL {@}shared#',
  'ZREM @zset m#',
  'ZRANGE @zset # 0 BYSCORE REV LIMIT 0 70',
  'ZRANK @lex member#',
  'XDEL @stream 1700000000000-#',
  'XACK @stream g 1700000000000-#',
  'XNACK @stream g FAIL IDS 1 1700000000000-#',
  'XCLAIM @stream g c# 0 1700000000000-#',
  'XREADGROUP GROUP g c COUNT 2 CLAIM 0 STREAMS @stream >',
  'XGROUP DELCONSUMER @stream g c#',
  'XREVRANGE @stream 1700000000000-# - COUNT 9',
];
const SIZE = 600;

function run(server: CommandRunner, command: string, prefix = '', n = 0): string {
  return server.run(...command.replaceAll('@', prefix).replaceAll('#', String(n)).split(' '));
}

function newServer(): CommandRunner {
  const server = new CommandRunner(2, { profile: PROFILES['redis-8'] });
  Object.assign(server.engine.values.limits, { listMaxListpackSize: 3, streamNodeMaxEntries: 4 });
  return server;
}

function filled(): CommandRunner {
  const server = newServer();
  for (const [prefix, size] of Object.entries({ small: 2, large: SIZE })) {
    for (let n = 0; n < size; n++) for (const command of WRITES) run(server, command, prefix, n);
    expect(run(server, 'XNACK @stream g FAIL IDS 1 1700000000000-1', prefix)).toBe(':1\r\n');
  }
  return server;
}

function dumps(server: CommandRunner): string[] {
  const keys: Buffer[] = [];
  eachKey(server.db, (e) => void keys.push(Buffer.from(server.db.keyBytes(e))));
  return keys.map((key) => `${key} ${server.run('PTTL', key)} ${server.run('DUMP', key)}`);
}

test('one walk moves every allocated byte of every core kind, and keeps the values and their order', () => {
  const server = filled();
  const { arena, compactor } = server.engine;
  const kinds = new Set([MODULE]);
  eachKey(server.db, (e) => void kinds.add(server.db.kind(e)));
  expect(kinds.size).toBe(Object.keys(KINDS).length);
  const [before, { used }] = [dumps(server), arena];

  const copies = new Set<number>();
  const { alloc, clone, free } = arena;
  const noted = (block: number): number => {
    copies.add(block);
    return block;
  };
  arena.alloc = (bytes) => noted(alloc.call(arena, bytes));
  arena.clone = (block) => noted(clone.call(arena, block));
  arena.free = (block) => {
    copies.delete(block);
    free.call(arena, block);
  };
  arena.shouldMove = (block) => !copies.has(block);
  arena.movesEverything = true;
  compactor.walk.restart();
  while (!compactor.walk.step(10));

  expect([...copies].reduce((sum, block) => sum + arena.capacity(block), 0)).toBe(used);
  expect(arena.used).toBe(used);
  expect(dumps(server)).toEqual(before);
});

test.each(seeds(8, 1))('commands between the steps reply as without compaction (seed %i)', (seed) => {
  const random = seeded(seed);
  const below = (n: number): number => Math.floor(random() * n);
  const [plain, moved] = [filled(), filled()];
  const commands = [...WRITES, ...CHANGES];
  moved.engine.arena.movesEverything = true;
  let walks = 0;
  for (let i = 0; i < tries(12_000); i++) {
    const args = [commands[below(commands.length)]!, random() < 0.2 ? 'small' : 'large', below(SIZE)] as const;
    expect(run(moved, ...args), args.join(' ')).toBe(run(plain, ...args));
    if (moved.engine.compactor.walk.step(1 + below(100))) walks++;
  }
  expect(walks).toBeGreaterThan(1);
  expect(dumps(moved)).toEqual(dumps(plain));
});

const GROWING = [
  'RPUSH k #',
  'SADD k m#',
  'ZADD k # m#',
  'HSETEX k EX 1000# FIELDS 1 f# v',
  'XADD k * f v',
  'SET {k}# v EX 1000',
];

test.each(GROWING)('after many %s, each step is short and the walk takes linear time', (command) => {
  const server = newServer();
  const { mover, walk } = server.engine.compactor;
  for (let n = 0; n < 3000; n++) run(server, command, '', n);
  const visit = vi.spyOn(mover, 'wants');
  let steps = 0;
  for (let isDone = false; !isDone; visit.mockClear()) {
    isDone = walk.step(100);
    expect(visit.mock.calls.length).toBeLessThan(130);
    expect(++steps).toBeLessThan(150);
  }
});

test.each(GROWING)('the value of %s may be replaced while it is half moved', (command) => {
  for (const change of ['DEL k', 'UNLINK k', 'RENAME k other', 'SWAPDB 0 1', 'FLUSHALL']) {
    const [plain, moved] = [false, true].map((movesEverything) => {
      const server = newServer();
      const { arena, compactor } = server.engine;
      arena.movesEverything = movesEverything;
      for (let n = 0; n < SIZE; n++) run(server, command, '', n);
      compactor.step(50);
      run(server, change);
      for (let n = 0; n < 200; n++) run(server, command, '', n * 7);
      while (!compactor.walk.step(50));
      return dumps(server);
    });
    expect(moved, change).toEqual(plain);
  }
});
