import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../../src/embed/start.js';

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

  await run('FT.CREATE plain SCHEMA t TEXT');
  expect(await run('FT.ADD plain d5 0.5 FIELDS t a')).toContain('needs an index with SCORE_FIELD');
});
