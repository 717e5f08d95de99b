/** The `bf-…` and `cf-…` directives, with the defaults, ranges and errors of RedisBloom 8. */
import { expect, test } from 'vitest';
import { rewriteConfig } from '../../../src/node/config/rewrite.js';
import { startRefusal } from '../../../src/node/config/unsupported.js';
import { TestNode } from '../../support/test-node.js';

const BLOOM = 'loadmodule redisbloom.so';
const OK = '+OK\r\n';
const start = (...conf: string[]) => new TestNode('compat redis-8', BLOOM, 'enable-debug-command yes', ...conf);
const flat = (reply: string) =>
  reply
    .replaceAll(/^[*$]\d+\r\n|^[+:]/gm, '')
    .replaceAll('\r\n', ' ')
    .trim();

test('CONFIG GET lists the directives under redis-8 while the module is on', () => {
  expect(flat(start().connect().cmd('CONFIG GET [bc]f-*'))).toBe(
    'bf-error-rate 0.01 bf-initial-size 100 bf-expansion-factor 2 cf-bucket-size 2 cf-initial-size 1024 ' +
      'cf-max-iterations 20 cf-expansion-factor 1 cf-max-expansions 32',
  );
  for (const conf of ['compat redis-8', BLOOM])
    expect(new TestNode(conf).connect().cmd('CONFIG GET bf-*')).toBe('*0\r\n');
});

// biome-ignore format: a table
test.each([
  ['bf-error-rate 0.5',     'BF.ADD k a',            'BF.DEBUG k', 'ratio:0.125'],
  ['bf-error-rate 0.002',   'BF.INSERT k ITEMS a',   'BF.DEBUG k', 'ratio:0.001'],
  ['bf-initial-size 7',     'BF.MADD k a',           'BF.INFO k',  'Capacity 7 '],
  ['bf-expansion-factor 5', 'BF.ADD k a',            'BF.INFO k',  'Expansion rate 5'],
  ['bf-expansion-factor 5', 'BF.RESERVE k 0.1 9',    'BF.INFO k',  'Expansion rate 5'],
  ['bf-expansion-factor 0', 'BF.INSERT k ITEMS a',   'BF.INFO k',  'Expansion rate $-1'],
  ['bf-expansion-factor 3', 'BF.RESERVE k 0.1 9 EXPANSION 0', 'BF.INFO k', 'Expansion rate $-1'],
  ['cf-bucket-size 4',      'CF.ADD k a',            'CF.DEBUG k', 'bktsize:4 buckets:256'],
  ['cf-initial-size 64',    'CF.INSERTNX k ITEMS a', 'CF.DEBUG k', 'buckets:32'],
  ['cf-max-iterations 7',   'CF.RESERVE k 100',      'CF.DEBUG k', 'max_iterations:7'],
  ['cf-expansion-factor 4', 'CF.ADDNX k a',          'CF.DEBUG k', 'expansion:4'],
])('%s applies to %s, and the AOF restores the filter under other defaults', (directive, create, inspect, shown) => {
  const fromFile = start(directive).connect();
  fromFile.cmd(create);
  expect(flat(fromFile.cmd(inspect))).toContain(shown);

  const server = start('appendonly yes');
  const client = server.connect();
  server.advance(200);
  const [name] = directive.split(' ');
  const initial = flat(client.cmd(`CONFIG GET ${name}`));
  expect(client.cmd(`CONFIG SET ${directive}`)).toBe(OK);
  client.cmd(create);
  client.cmd(`CONFIG SET ${initial}`);
  expect(client.cmd('DEBUG LOADAOF')).toBe(OK);
  expect(client.cmd('DUMP k')).toBe(fromFile.cmd('DUMP k'));
});

test('cf-max-expansions limits existing filters', () => {
  const client = start().connect();
  expect(client.cmd('CF.ADD k a')).toBe(':1\r\n');
  client.cmd('CONFIG SET cf-max-expansions 1');
  expect(client.cmd('CF.ADD k b')).toBe('-Maximum expansions reached\r\n');
});

test.each([
  ['bf-error-rate 1', 'Value for `bf-error-rate` must be in the range (0.000000, 1.000000)'],
  ['bf-error-rate x', 'Invalid value for `bf-error-rate`'],
  ['bf-initial-size 1.5', 'Invalid value for `bf-initial-size`'],
  ['bf-initial-size 0', 'Value for `bf-initial-size` must be in the range [1, 1073741824]'],
  ['cf-initial-size 3', 'Value for `cf-initial-size` must be in the range [4, 1073741824]'],
  ['cf-initial-size 8 cf-bucket-size 5', 'Value for `cf-bucket-size` must be in the range [1, 4]'],
])('CONFIG SET %s is refused and changes nothing', (args, error) => {
  const client = start().connect();
  const before = client.cmd('CONFIG GET *f-*');
  expect(client.cmd(`CONFIG SET ${args}`)).toContain(` - ${error}\r\n`);
  expect(client.cmd('CONFIG GET *f-*')).toBe(before);
});

test('a file may give the cuckoo sizes in any order, but they must fit', () => {
  expect(startRefusal(start('cf-initial-size 2', 'cf-bucket-size 1').node.config)).toBeNull();
  expect(startRefusal(start('cf-initial-size 2').node.config)?.join()).toMatch(/at least twice cf-bucket-size/);
});

test('the arguments of loadmodule are the defaults, which a directive and a rewrite override', () => {
  const server = new TestNode('compat redis-8', 'bf-error-rate 0.1', `${BLOOM} INITIAL_SIZE 5 bf-error-rate 0.2`);
  const client = server.connect();
  expect(flat(client.cmd('CONFIG GET bf-[ei][rn]*'))).toBe('bf-error-rate 0.1 bf-initial-size 5');
  client.cmd('CONFIG SET bf-initial-size 100');
  const text = rewriteConfig('', server.node.config, { users: [], force: false });
  expect(text.match(/^[bc]f-.*/gm)).toEqual(['bf-error-rate 0.1', 'bf-initial-size 100']);
});
