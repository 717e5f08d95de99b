/**
 * ACL rules for module commands, and for commands that only the real servers have. The categories are those that
 * RedisJSON 8, RedisBloom 8, valkey-json and valkey-bloom register.
 */
import { describe, expect, test } from 'vitest';
import { FLAG } from '../../src/commands/row.js';
import { nodeOn, TestHost, TestNode } from '../support/test-node.js';

const MODULES = ['loadmodule rejson.so', 'loadmodule redisbloom.so'];
const OWN = { bf: 'bloom', cf: 'cuckoo', cms: 'cms', topk: 'topk', tdigest: 'tdigest', json: 'json' };
const OK = '+OK\r\n';
const wordsOf = (reply: string) => reply.split('\r\n').filter((line) => /^[a-z]/.test(line));

/** Returns the module commands that a user with these rules may run. */
function allowedBy(profile: string, rules: string): string[] {
  const server = new TestNode(`compat ${profile}`, ...MODULES, `user u on nopass ${rules}`);
  const client = server.connect();
  const commands = server.node.table.visible.filter(({ module }) => module !== null);
  const argsOf = (arity: number) => (arity === -1 ? ' k 1 k' : ' k'.repeat(Math.abs(arity) - 1));
  return commands
    .filter(({ name, arity }) => client.cmd(`ACL DRYRUN u ${name}${argsOf(arity)}`) === OK)
    .map(({ name }) => name);
}

describe.each(['redis-8', 'valkey-9'])('%s', (profile) => {
  const commands = new TestNode(`compat ${profile}`, ...MODULES).node.table.visible.filter(({ module }) => module);
  const withFlag = (flag: number) => commands.filter(({ flags }) => flags & flag).map(({ name }) => name);

  test('every module command is in @read or @write', () => {
    expect(allowedBy(profile, '~* +@all -@write')).toEqual(withFlag(FLAG.READONLY));
    expect(allowedBy(profile, '~* +@all -@read')).toEqual(withFlag(FLAG.WRITE));
    expect(allowedBy(profile, '~* +@read +@write')).toHaveLength(commands.length);
  });

  test.each(Object.entries(OWN))('the %s commands are in @%s', (prefix, category) => {
    const names = commands.map(({ name }) => name).filter((name) => name.startsWith(`${prefix}.`));
    const client = new TestNode(`compat ${profile}`, ...MODULES).connect();
    expect(allowedBy(profile, `~* +@${category}`)).toEqual(names);
    expect(wordsOf(client.cmd(`ACL CAT ${category}`).toLowerCase())).toEqual(names);
    expect(wordsOf(client.cmd('ACL CAT'))).toContain(category);
  });

  test('the categories of a module exist only while it is on', () => {
    const client = new TestNode(`compat ${profile}`, MODULES[0]).connect();
    expect(wordsOf(client.cmd('ACL CAT')).slice(-2)).toEqual(['scripting', 'json']);
    expect(client.cmd('ACL SETUSER u -@json')).toBe(OK);
    expect(client.cmd('ACL SETUSER u -@bloom')).toMatch(/Unknown command or category/);
  });
});

test('redis-8: read permission on a key is enough for the commands that read it, and only for those', () => {
  expect(allowedBy('redis-8', '%R~* +@all')).toEqual(allowedBy('redis-8', '~* +@read'));
  expect(allowedBy('redis-8', '%R~* +@all')).toContain('json.get');
});

test('@fast and @slow have the commands that each module puts there', () => {
  expect(allowedBy('redis-8', '~* +@slow')).toEqual([]);
  expect(allowedBy('redis-8', '~* +@fast -@tdigest').join(' ')).toBe(
    'bf.card bf.info bf.reserve cf.info cf.reserve cms.info cms.initbydim cms.initbyprob topk.info topk.reserve',
  );
  expect(allowedBy('valkey-9', '~* +@slow')).toEqual(['json.debug', 'json.merge', 'json.mset', 'json.set']);
});

test('redis-7.0: module commands have no category, but a file can name their own', () => {
  expect(allowedBy('redis-7.0', '~* +@read +@write')).toEqual([]);
  expect(allowedBy('redis-7.0', '~* +@all -@json').join()).not.toContain('json.');
  expect(allowedBy('redis-7.0', '~* +@cms -cms.merge')).toHaveLength(5);
  const client = new TestNode(...MODULES, 'user u +@all -@json +json.get').connect();
  expect(client.cmd('ACL SETUSER v +@json')).toMatch(/Unknown command or category/);
  expect(client.cmd('ACL GETUSER u')).toMatch(/-json.forget -json.merge .*-json.type\r\n/);
});

const ABSENT = '-@array -hotkeys +hotkeys|get -arset -vadd';

test.each(['redis-7.0', 'valkey-9', 'redis-8'])('%s loads and saves an ACL file of Redis 8', (profile) => {
  const rules = `+@all ${ABSENT} -@json -@search -@timeseries +ft.search +ts.get`;
  const host = new TestHost();
  host.files.write('users.acl', Buffer.from(`user u on nopass ~* ${rules}\n`));
  const node = nodeOn(host, [`compat ${profile}`, 'aclfile users.acl']);
  expect(node.access.startupErrors).toBeNull();
  expect(node.acl.save()).toBeNull();
  expect(Buffer.from(host.files.read('users.acl')!).toString()).toContain(`${rules}\n`);
  expect(new TestNode(`compat ${profile}`, `user u ${rules}`).connect().cmd('ACL GETUSER u')).toContain(rules);
});

test('only redis-8 lets a client name arrays, vector sets and HOTKEYS', () => {
  const [redis, valkey] = ['redis-8', 'valkey-9'].map((profile) => new TestNode(`compat ${profile}`).connect());
  expect(wordsOf(redis.cmd('ACL CAT')).join(' ')).toContain('string array bitmap');
  for (const rule of ABSENT.split(' ')) {
    expect(redis.cmd(`ACL SETUSER u ${rule}`)).toBe(OK);
    expect(valkey.cmd(`ACL SETUSER u ${rule}`)).toMatch(/Unknown command or category/);
  }
  expect(redis.cmd('ACL SETUSER u -hotkeys|nothing')).toMatch(/Unknown command or category/);
});

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('an ACL file under %s', (profile) => {
  const ON = ['loadmodule redisearch.so', 'loadmodule redistimeseries.so'];
  function load(rules: string, conf: readonly string[]) {
    const host = new TestHost();
    host.files.write('users.acl', Buffer.from(`user u on nopass ~* ${rules}\n`));
    return nodeOn(host, [`compat ${profile}`, 'aclfile users.acl', ...conf]);
  }

  test.each(['-ft.dropindx', '-ts.dell', '+ft.serch|i', '-search.info'])('is refused with the typo %s', (rule) => {
    for (const conf of [[], ON]) expect(load(`+@all ${rule}`, conf).access.startupErrors?.join()).toContain(rule);
    expect(() => new TestNode(`compat ${profile}`, `user u ${rule}`)).toThrow('Unknown command');
  });

  test('may name the commands that only the real modules have', () => {
    const rules = '-FT.DEBUG -_FT.DEBUG|DUMP_TERMS -search.CLUSTERSET -timeseries.REFRESHCLUSTER +ts.nrange -bf.load';
    for (const conf of [[], ON])
      expect(load(`+@all ${rules} -ft.config|set +ft.search|i`, conf).access.startupErrors).toBeNull();
  });

  test('applies rules for subcommands of Search, also after ACL SAVE', () => {
    const server = new TestNode(`compat ${profile}`, ...ON, 'user u +@all -ft.config|set -ft.search +ft.search|i');
    const saved = server.node.access.users.find('u')!.root.commandRules;
    for (const each of [server, new TestNode(`compat ${profile}`, ...ON, `user u ${saved}`)]) {
      const isAllowed = (line: string) => each.connect().cmd(`ACL DRYRUN u ${line}`) === OK;
      const lines = ['FT.CONFIG GET a', 'FT.CONFIG SET a 1', 'FT.SEARCH i *', 'FT.SEARCH j *'];
      expect(lines.map(isAllowed)).toEqual([true, false, true, false]);
    }
  });
});
