import { describe, expect, test } from 'vitest';
import { TestNode } from '../../support/test-node.js';

const NO_INDEX = '-NOPERM User does not have the required permissions to query the index\r\n';

function start(profile: string, rules: string) {
  const modules = ['loadmodule redisearch.so', 'loadmodule redistimeseries.so'];
  const node = new TestNode(`compat ${profile}`, ...modules, `user u on nopass ${rules}`);
  const [admin, user] = [node.connect(), node.connect()];
  for (const name of ['app', 'other']) {
    admin.cmd(`FT.CREATE ${name} PREFIX 1 ${name}: SCHEMA t TEXT g TAG`);
    admin.cmd(`FT.ALIASADD ${name}-alias ${name}`);
    admin.cmd(`HSET ${name}:1 t secret g secret`);
    admin.cmd(`TS.ADD ${name}:secret 1 1 LABELS a b`);
  }
  user.cmd('AUTH u x');
  return { admin, user };
}

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('%s', (profile) => {
  test('defining, changing and inspecting an index need patterns that cover its prefixes', () => {
    for (const line of [
      'FT.CREATE new PREFIX 2 app: #:x SCHEMA t TEXT',
      'FT._CREATEIFNX new PREFIX 1 #: SCHEMA t TEXT',
      'FT.CREATE #-alias PREFIX 1 app: SCHEMA t TEXT',
      'FT.ALTER # SCHEMA ADD n NUMERIC',
      'FT._ALTERIFNX #-alias SCHEMA ADD n NUMERIC',
      ...['FT.DROPINDEX', 'FT.DROP', 'FT._DROPINDEXIFX', 'FT._DROPIFX', 'FT.INFO', 'FT.SYNDUMP'].map((c) => `${c} #`),
      ...['FT.ALIASADD new #', 'FT._ALIASADDIFNX new #', 'FT.ALIASDEL #-alias', 'FT._ALIASDELIFX #-alias'],
      ...['FT.ALIASUPDATE #-alias app', 'FT.ALIASUPDATE app-alias #', 'FT.SYNUPDATE # g a b'],
      ...['FT.EXPLAIN # a', 'FT.EXPLAINCLI # a', 'FT.PROFILE # SEARCH QUERY a'],
    ]) {
      const { user } = start(profile, '~app:* +@all');
      expect(user.cmd(line.replace('#', 'other')), line).toBe(NO_INDEX);
      expect(user.cmd(line.replace('#', 'app')), line).not.toMatch(/^-/);
    }
    expect(start(profile, '~app:* +@all').user.cmd('FT._DUMP')).toBe(NO_INDEX);
  });

  test('-@dangerous denies dropping an index and listing tags, and -@admin listing indexes', () => {
    const { user } = start(profile, '~* +@all -@dangerous -@admin');
    for (const line of ['FT.DROPINDEX app', 'FT.DROP app', 'FT._DROPIFX app', 'FT.TAGVALS app g', 'FT._LIST'])
      expect(user.cmd(line), line).toMatch(/^-NOPERM/);
    expect(user.cmd('FT.SEARCH app *')).toContain('secret');
  });

  test('a user of another database reads nothing of database 0', () => {
    const { user } = start(profile, 'db=1 ~* +@all');
    for (const selection of ['SELECT 0', 'SELECT 1']) {
      user.cmd(selection);
      for (const line of ['FT.SEARCH app *', 'FT.AGGREGATE app * LOAD *', 'FT.TAGVALS app g', 'FT.DROPINDEX app DD'])
        expect(user.cmd(line), line).toMatch(/^-NOPERM/);
      expect(user.run('EVAL', "return redis.call('FT.SEARCH', 'app', '*')", '0')).toMatch(/^-/);
      for (const line of ['TS.QUERYINDEX a=b', 'TS.MGET FILTER a=b', 'TS.MRANGE - + FILTER a=b'])
        expect(user.cmd(line), line).not.toContain('secret');
    }
  });
});

test('the selectors of database 0 decide, whichever database is selected', () => {
  const { admin, user } = start('valkey-9', 'db=1 ~* +@all "(db=0 ~app:* +@search)"');
  user.cmd('SELECT 1');
  expect(user.cmd('FT.SEARCH app *')).toContain('secret');
  expect(user.cmd('FT.SEARCH other *')).not.toContain('secret');
  expect(user.cmd('FT.DROPINDEX app DD')).toContain('may not delete with DEL');
  expect(admin.cmd('EXISTS app:1')).toBe(':1\r\n');
});

test.each([
  ['~app:*', 'app:x', true],
  ['%R~a?p*', 'app:', true],
  ['%R~*', '', true],
  ['~app:*', 'app', false],
  ['~app:*', '', false],
  ['~app:', 'app:', false],
  ['~*:', 'app:', false],
  ['%W~app:*', 'app:', false],
  ['~*\\*', 'app*', false],
  ['~*[^*', 'app', false],
])('the rule %s covers the prefix %j: %s', (rule, prefix, isCovered) => {
  const { admin, user } = start('redis-8', '+@all');
  admin.run('ACL', 'SETUSER', 'u', rule);
  expect(user.run('FT.CREATE', 'i', 'PREFIX', '1', prefix, 'SCHEMA', 't', 'TEXT')).toBe(
    isCovered ? '+OK\r\n' : NO_INDEX,
  );
});
