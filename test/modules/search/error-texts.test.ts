import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '../../../src/package/start.js';
import { startSearch } from './start.js';

// biome-ignore format: a table
const ERRORS = [
  ['FT.INFO none',                   'Unknown index name',        'SEARCH_INDEX_NOT_FOUND Index not found: none'],
  ['FT.AGGREGATE none *',            'none: no such index',       'SEARCH_INDEX_NOT_FOUND Index not found: none'],
  // LangGraph.js and Redis OM for Node depend on these two.
  ['FT.SEARCH none *',               'none: no such index',
    'SEARCH_INDEX_NOT_FOUND Index not found: none (no such index)'],
  ['FT.DROPINDEX none',              'Unknown Index name',        'Unknown Index name'],
  ['FT.CREATE i SCHEMA t TEXT',      'Index already exists',      'SEARCH_INDEX_EXISTS Index already exists'],
  ['FT.SEARCH i $w DIALECT 2',       'No such parameter `w`',     'SEARCH_PARAM_NOT_FOUND Parameter not found `w`'],
  ['FT.TAGVALS i t',                 'Not a tag field',           'SEARCH_ATTR_BAD Not a tag field'],
  ['FT.SEARCH i tea)',               'Syntax error at offset 3 near tea',
    'SEARCH_SYNTAX Syntax error at offset 3 near tea'],
  ['FT.ALIASDEL none',               'Alias does not exist',      'Alias does not exist'],
];

test.each(ERRORS)('%s fails with the text of the profile', (command, before, after) => {
  for (const [profile, text] of Object.entries({ 'valkey-9': before, 'redis-8': after })) {
    const { raw } = startSearch(profile);
    raw('FT.CREATE i SCHEMA t TEXT');
    expect(raw(command)).toBe(`-${text}\r\n`);
  }
});

test('a cluster has the error texts of one server', async () => {
  const cluster = await startCluster({ replicas: 0, modules: ['search'], compat: 'redis-8', clock: 'manual' });
  onTestFinished(() => cluster.close());
  const run = (line: string) => cluster.command(...line.split(' ')).catch((error: Error) => error.message);
  await run('FT.CREATE i SCHEMA t TEXT');
  for (const [command, , text] of ERRORS) expect(await run(command), command).toBe(text);
});
