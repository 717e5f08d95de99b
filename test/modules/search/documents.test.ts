import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../../src/package/start.js';

/** The replies of RediSearch 2.10.5. */
const SCRIPT = [
  ['FT.CREATE i PREFIX 1 d SCORE_FIELD __score PAYLOAD_FIELD __payload LANGUAGE_FIELD __language SCHEMA t TEXT', 'OK'],
  ['FT.ALTER i SCHEMA ADD n NUMERIC', 'OK'],
  ['FT.ADD i d1 1 FIELDS t a old 1', 'OK'],
  ['FT.ADD i d1 1 FIELDS t b', 'Document already exists'],
  ['FT.ADD i d1 0.5 REPLACE LANGUAGE german PAYLOAD x FIELDS t b', 'OK'],
  ['FT.SEARCH i * WITHSCORES WITHPAYLOADS', [1, 'd1', '0.5', 'x', ['t', 'b']]],
  ['FT.ADD i d1 1 REPLACE PARTIAL FIELDS n 2', 'OK'],
  ['FT.ADD i d1 1 REPLACE PARTIAL IF @n<5 FIELDS n 3', 'OK'],
  ['FT.ADD i d1 1 REPLACE PARTIAL IF @n>5 FIELDS n 4', 'NOADD'],
  ['FT.ADD i d2 1 REPLACE NOCREATE FIELDS t a', 'Document does not exist'],
  ['FT.ADD i d1 2 REPLACE FIELDS t a', 'Score must be between 0 and 1'],
  ['FT.ADD i d1 1 REPLACE FIELDS t', 'Fields must be specified in FIELD VALUE pairs'],
  ['FT.ADD i d1 1 REPLACE', 'No field list found'],
  ['FT.ADD i other 1 FIELDS t a', 'OK'],
  ['FT.MGET i d1 other d9', [['t', 'b', 'n', '3'], null, null]],
  ['FT.MGET none d1', 'Unknown Index name'],
  ['SET ds 1', 'OK'],
  ['FT.ADD i ds 1 REPLACE FIELDS t a', 'Invalid Redis key'],
  ['FT.GET i ds', null],
  ['FT.DEL i other', 1],
  ['FT.DEL i other DD', 0],
  ['FT.CREATE plain PREFIX 1 p SCHEMA t TEXT', 'OK'],
  ['FT.ALIASADD p plain', 'OK'],
  ['FT.ADD plain p1 0.25 LANGUAGE french PAYLOAD y FIELDS t a', 'OK'],
  ['HMGET p1 __score __language __payload', ['0.25', 'french', 'y']],
  ['FT.SEARCH plain * SCORER DOCSCORE WITHSCORES WITHPAYLOADS', [1, 'p1', '0.25', 'y', ['t', 'a']]],
];

test('FT.ADD, FT.DEL, FT.GET and FT.MGET act on hashes, and their writes are replicated', async () => {
  const config = { 'enable-debug-command': 'yes', 'repl-diskless-sync-delay': 0 };
  const [primary, replica] = await Promise.all([0, 1].map(() => startServer({ modules: ['search'], config })));
  onTestFinished(() => Promise.all([primary.close(), replica.close()]));
  await replica.command('REPLICAOF', '127.0.0.1', primary.port);
  await expect.poll(() => replica.command('ROLE'), { timeout: 20_000 }).toContain('connected');
  const run = (line) => primary.command(...line.split(' ')).catch((error) => error.message);
  for (const [line, reply] of SCRIPT) expect(await run(line), line).toEqual(reply);
  await expect.poll(() => replica.command('DEBUG', 'DIGEST'), { timeout: 20_000 }).toBe(await run('DEBUG DIGEST'));

  const query = ['FT.SEARCH', 'p', '*', 'SCORER', 'DOCSCORE', 'WITHSCORES', 'WITHPAYLOADS'];
  expect(await replica.command(...query)).toEqual([1, 'p1', '0.25', 'y', ['t', 'a']]);

  await run('FT.CREATE other PREFIX 1 o SCHEMA t TEXT');
  await run('ACL SETUSER default -ft.alter');
  expect(await run('FT.ADD other o1 0.5 FIELDS t a')).toContain('for a user who may not run FT.ALTER');
  expect(await run('FT.ADD other o1 1 REPLACE PARTIAL FIELDS t a')).toBe('OK');
  expect(await run('HGETALL o1')).toEqual(['t', 'a']);
});
