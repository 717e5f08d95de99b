import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Arena } from '../../../src/keyspace/arena.js';
import { EditDistance } from '../../../src/modules/search/execution/edit-distance.js';
import { ListCursor, SortedLists } from '../../../src/modules/search/index/sorted-lists.js';
import { createArguments, parseCreate } from '../../../src/modules/search/schema/create.js';
import { SearchGenerator } from '../../conformance/search/generator.mjs';
import { comparable } from '../../conformance/search/rounds.mjs';
import { seeded } from '../../golden/seeded.mjs';
import { decode, toBytes } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';
import { seeds } from '../../support/tries.js';

function start(...conf: string[]) {
  const node = new TestNode('loadmodule redisearch.so', 'loadmodule rejson.so', 'compat redis-8', ...conf);
  const client = node.connect();
  const raw = (args: (string | number)[]) => client.runBytes(args.map(toBytes));
  const call = (line: string, ...more: string[]) => decode(raw([...line.split(' '), ...more]));
  const info = (name: string) => {
    const fields = call('FT.INFO i');
    return fields[fields.indexOf(name) + 1];
  };
  return { node, raw, call, info };
}

test('replies equal the recorded ones of the real module', () => {
  const { raw } = start('compat valkey-9');
  const lines = readFileSync(new URL('../../golden/modules/search.jsonl', import.meta.url), 'utf8');
  for (const line of lines.trim().split('\n')) {
    const [args, expected] = JSON.parse(line);
    const reply = raw(args);
    if (expected !== undefined) expect(comparable(args, reply), args.join(' ')).toBe(expected);
  }
});

// The real module gives `empty` the score NaN and ranks it first, so its page is a and b.
test('a document without text has the score 0 and does not shift the page', () => {
  const { call } = start('compat valkey-9');
  call('FT.CREATE i SCHEMA t TEXT n NUMERIC');
  call('HSET empty n 1');
  for (const key of ['a', 'b', 'c']) call(`HSET ${key} t runs`);
  const search = 'FT.SEARCH i (-smith)|runs VERBATIM NOCONTENT SCORER TFIDF DIALECT 3';
  expect(call(`${search} LIMIT 1 2`)).toEqual([4, 'b', 'c']);
  expect(call(`${search} LIMIT 3 1 WITHSCORES`)).toEqual([4, 'empty', '0']);
});

test.each(seeds(200, 6))('after writes and expiry, an index equals a rebuilt one (seed %i)', (seed) => {
  const { node, raw, call } = start('search-tie-order key', 'enable-debug-command yes');
  const generator = new SearchGenerator(seed, 40);
  const key = () => generator.pick(generator.keys);
  call(`DEBUG SET-ACTIVE-EXPIRE ${seed % 2}`);
  generator.define('live').forEach(raw);
  for (let i = 0; i < 200; i++) {
    raw(generator.write());
    const others = [
      `RENAME ${key()} ${key()}`,
      `PEXPIRE ${key()} 50`,
      `HPEXPIRE ${key()} 30 FIELDS 2 t g`,
      `PERSIST ${key()}`,
      `MOVE ${key()} 1`,
    ];
    if (i % 2 === 0) call(generator.pick(others));
    node.advance(2);
  }
  generator.define('rebuilt').forEach(raw);
  expect(call('FT.SEARCH live *')[0]).toBeGreaterThan(0);
  for (let i = 0; i < 30; i++) {
    const { args } = generator.search('live');
    expect(String(raw(args)), args.join(' ')).toBe(String(raw(args.with(1, 'rebuilt'))));
  }
  const definition = parseCreate(
    ['', 'i', ...generator.options, 'SCHEMA', ...generator.schema(['t', 'g'])].map(String),
  );
  expect(parseCreate(['', ...createArguments(definition)])).toEqual(definition);
});

test.each([2, 3] as const)('a sorted list of width %i equals a model, and frees its pages', (width) => {
  const arena = new Arena();
  const lists = new SortedLists(arena, width);
  const list = lists.create();
  const empty = arena.used;
  const model = new Set<number>();
  const random = seeded(width);
  for (const fullness of [0.9, 0.2, 0.7, 0]) {
    for (let i = 0; i < 1500; i++) {
      const n = ((i * 7) % 1500) - 700;
      const isWanted = random() < fullness;
      if (isWanted !== model.has(n)) lists[isWanted ? 'insert' : 'remove'](list, width === 2 ? n : n >> 4, n, 0);
      model[isWanted ? 'add' : 'delete'](n);
    }
    const found = [];
    for (const cursor = new ListCursor(lists, list); cursor.nextPage(); ) {
      for (let { at } = cursor; at < cursor.end; at += width) found.push(cursor.words[at + 1]);
    }
    expect(found).toEqual([...model].sort((a, b) => a - b));
  }
  expect(arena.used).toBe(empty);
});

test.each([1, 2, 3])('fuzzy matching within %i edits follows the rule of RediSearch', (limit) => {
  const generator = new SearchGenerator(limit);
  const word = () => generator.several(0, 6, () => generator.pick('abé')).join('');
  const isNear = (a: string, b: string, edits: number): boolean => {
    if (edits < 0 || a === '' || b === '') return a.length + b.length <= edits;
    if (a[0] === b[0]) return isNear(a.slice(1), b.slice(1), edits);
    return [1, 2, 3].some((drop) => isNear(a.slice(drop & 1), b.slice(drop >> 1), edits - 1));
  };
  const matches = (query: string, term: string): boolean =>
    isNear(query, term, limit) ||
    (isNear(query, term.slice(0, -1), limit) && [...query].some((_, i) => isNear(query.slice(0, i), term, limit)));
  for (const query of Array.from({ length: 30 }, word)) {
    const distance = new EditDistance(Buffer.from(query).toString('latin1'), limit);
    const terms = Array.from({ length: 40 }, word).sort();
    const found = terms.filter((term) => distance.isNear(Buffer.from(term), 0, Buffer.byteLength(term)));
    expect(found, query).toEqual(terms.filter((term) => matches(query, term)));
  }
});

test('every command is in the ACL category search', () => {
  const { call } = start();
  expect(call('ACL CAT search').sort()).toEqual(call('COMMAND LIST FILTERBY MODULE search').sort());
  expect(call('ACL CAT write')).toContain('FT.DROPINDEX');
});

test('queries span many pages and terms, and memory stays level under updates', () => {
  const { call, info } = start();
  call('FT.CREATE i SCHEMA t TEXT WITHSUFFIXTRIE SORTABLE g TAG n NUMERIC');
  const sizes = ['a', 'b', 'c', 'd'].map((round) => {
    for (let i = 0; i < 600; i++) call(`HSET k${i} t all,${round}x${i} g ${i % 3} n ${i - 300}`);
    return Number(info('total_index_memory_sz_mb'));
  });
  expect(sizes[3]).toBeLessThan(sizes[1] * 1.05);
  const totals = {
    'dx*': 600,
    'cx*': 0,
    'dx1* @g:{0}': 36,
    '*99': 6,
    '%dx599%': 25,
    'all @n:[(-200 200]': 400,
    '@n:[7 7]': 1,
  };
  for (const [query, total] of Object.entries(totals)) expect(call('FT.SEARCH i', query)[0], query).toBe(total);
  for (let i = 0; i < 600; i++) call(`DEL k${i}`);
  expect(['num_docs', 'num_terms', 'num_records'].map(info)).toEqual([0, 0, 0]);
});

test('a query past a limit fails instead of returning a part', () => {
  const { node, call, info } = start('search-max-prefix-expansions 2');
  call('FT.CREATE i SCHEMA t TEXT');
  for (let i = 0; i < 400; i++) call(`HSET k${i} t word${i}`);
  expect(String(call('FT.SEARCH i word*'))).toContain('matches more than 2 terms');
  call('HSET large t', 'x'.repeat(8 << 20));
  expect(String(info('Index Errors'))).toContain('limited to 8 MiB');
  let now = node.host.monotonicMs();
  node.host.monotonicMs = () => (now += 2);
  expect(String(call('FT.SEARCH i * SORTBY t LIMIT 0 400 TIMEOUT 1'))).toContain('Timeout limit was reached');
  for (const line of ['MULTI', 'FT.CREATE j SCHEMA t TEXT', 'FT.SEARCH j * TIMEOUT 1']) call(line);
  expect(String(call('EXEC'))).toContain('still being built');
  expect(call('FT.SEARCH j * LIMIT 0 0')).toEqual([400]);
});

test('keys that the user may not read affect no result or score, and cannot be deleted', () => {
  const { call } = start();
  call('FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC');
  call('HSET mine t tea g a');
  const answers = () => ['FT.SEARCH i tea|sec* WITHSCORES SCORER BM25STD', 'FT.TAGVALS i g'].map((line) => call(line));
  const before = answers();
  for (const line of [
    'HSET other t tea,secret g b',
    'HSET bad n secret',
    'ACL SETUSER u on >p +@all ~mine',
    'AUTH u p',
  ])
    call(line);
  expect(answers()).toEqual(before);
  expect(String(call('FT.DROPINDEX i DD'))).toContain('NOPERM');
  expect(String(call('FT.CREATE j TEMPORARY 1 SCHEMA t TEXT'))).toContain('NOPERM');
});

test('only the selectors that allow a command contribute their keys', () => {
  const { call } = start();
  call('FT.CREATE i SCHEMA t TEXT');
  for (const key of 'abc') call(`HSET ${key} t tea`);
  call('ACL SETUSER u on >p +@all ~a', '(+ft.search|i ~b)', '(+ft.search|j ~c)', '(+ttl ~*)');
  call('AUTH u p');
  expect(call('FT.SEARCH i * NOCONTENT')).toEqual([2, 'a', 'b']);
  expect(call('EVAL', "return redis.call('FT.SEARCH', 'i', '*', 'NOCONTENT')", '0')).toEqual([2, 'a', 'b']);
  expect(call('FT.AGGREGATE i * LOAD 1 __key')).toEqual([1, ['__key', 'a']]);
  call('ACL SETUSER u', '(+ft.create %R~*)');
  expect(String(call('FT.CREATE j TEMPORARY 1 SCHEMA t TEXT'))).toContain('permission to DEL all keys');
  call('ACL SETUSER u', '(+del ~*)');
  call('FT.CREATE j TEMPORARY 1 SCHEMA t TEXT');
  expect(call('FT._LIST')).toHaveLength(2);
});

test('a TEMPORARY index expires with its documents when it is idle', () => {
  const { node, call } = start();
  for (const line of ['FT.CREATE i PREFIX 1 d TEMPORARY 1 SCHEMA t TEXT', 'HSET d t x', 'HSET kept t x']) call(line);
  for (let i = 0; i < 2; i++) {
    node.advance(800);
    expect(call('FT.SEARCH i x NOCONTENT')).toEqual([1, 'd']);
  }
  node.advance(1200);
  expect([call('FT._LIST'), call('KEYS *')]).toEqual([[], ['kept']]);
});

test('aliases, dictionaries, options, profiles and dropping', () => {
  const { call } = start();
  for (const [line, expected] of [
    ['HSET d t x', /^1$/],
    ['FT.CREATE i SKIPINITIALSCAN SCHEMA t TEXT', /OK/],
    ['FT.ALIASADD a i', /OK/],
    ['FT.ALIASADD a i', /Alias already exists/],
    ['FT.SEARCH a x', /^0$/],
    ['FT.SYNUPDATE a group x y', /OK/],
    ['FT.SYNDUMP a', /^x,group,y,group$/],
    ['FT.PROFILE a SEARCH QUERY y', /^1,d,t,x,Shards,.*Term,~group,Time,0,Number of reading operations,1,/],
    ['FT.DICTADD w b a a', /^2$/],
    ['FT.DICTDEL w b c', /^1$/],
    ['FT.DICTDUMP w', /^a$/],
    ['FT.CONFIG SET MAXSEARCHRESULTS 5', /OK/],
    ['FT.SEARCH a x LIMIT 0 6', /LIMIT exceeds maximum of 5/],
    ['FT.DROPINDEX a DD', /OK/],
    ['DBSIZE', /^0$/],
    ['FT.ALIASDEL a', /Alias does not exist/],
  ] as const) {
    expect(String(call(line)), line).toMatch(expected);
  }
});

test.each(['@u:tea', '"tea cup"'])('a document that has only the words of %s does not match that clause', (clause) => {
  const { call } = start();
  for (const line of ['FT.CREATE i SCHEMA t TEXT u TEXT', 'HSET a t tea,cup u tea', 'HSET b t cup,red,tea']) call(line);
  const search = (query) => call('FT.SEARCH i', query, ...'WITHSCORES VERBATIM SCORER BM25STD DIALECT 2'.split(' '));
  expect(search('red').slice(0, 2)).toEqual([1, 'b']);
  for (const operator of '~-') expect(search(`red ${operator}(${clause})`)).toEqual(search('red'));
});

test.each([
  ['ox', 'xo', true],
  ['hello', 'helol', true],
  ['hello', 'hlelo', false],
])('as in RediSearch 2.10, one edit from %s reaches %s: %s', (word, term, expected) => {
  expect(new EditDistance(word, 1).isNear(Buffer.from(term), 0, term.length)).toBe(expected);
});
