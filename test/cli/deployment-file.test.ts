/** Tests what the options of a deployment mean, and how sextet.toml and a command line combine. */
import { describe, expect, test } from 'vitest';
import { kindOf, resolveSpec } from '../../src/deploy/spec.js';
import { parseCommandLine } from '../../src/cli/command-line.js';
import { deploymentsOf } from '../../src/cli/deployment/selection.js';
import { plansOf } from '../../src/cli/exec/plans.js';
import { directoryOf } from '../../src/cli/servers.js';
import { splitLine } from './command-lines.js';

function parse(line: string, file: string | null = null) {
  const { args, env } = splitLine(line);
  return parseCommandLine(args, env, () => ({ folder: process.cwd(), text: file })).options;
}

const optionsByName = (line: string, file: string) =>
  Object.fromEntries(deploymentsOf(parse(line, file)).map(({ name, options }) => [name, options]));
const plans = (line: string, file?: string) =>
  plansOf(parse(line, file), { printError() {} }).map(({ kind, shape }) => `${kind} ${shape.nodes}/${shape.replicas}`);

// biome-ignore format: a table
test.each([
  ['--nodes 1',                           'cluster 1/0'],
  ['--nodes 3',                           'cluster 3/0'],
  ['--nodes 5',                           'cluster 5/0'],
  ['--nodes 6',                           'cluster 6/1'],
  ['--nodes 12',                          'cluster 12/1'],
  ['--nodes 3 --replicas 2',              'cluster 3/2'],
  ['--primaries 4',                       'cluster 4/0'],
  ['--primaries 2 --replicas 2',          'cluster 6/2'],
  ['--primaries 3 --nodes 9',             'cluster 9/2'],
  ['--cluster --ports 7000-7004,7010',    'cluster 6/1'],
  ['--standalone --ports 6379,6400',      'standalone 2/1'],
  ['--sentinel',                          'sentinel 3/2'],
  ['--sentinel --ports 1,2,26379-26381',  'sentinel 2/1'],
])('up and exec agree that %s means %s', (flags, expected) => {
  const options = parse(`up ${flags}`);
  const kind = kindOf(options) ?? 'cluster';
  const { nodes, replicas } = resolveSpec(options, kind).shape;
  expect([`${kind} ${nodes}/${replicas}`, ...plans(`exec ${flags} true`)]).toEqual([expected, expected]);
});

// biome-ignore format: a table
test.each([
  ['',                                           ['standalone 1/0']],
  ['--like grokzen/redis-cluster',               ['cluster 3/0']],
  ['--like bitnami/valkey-cluster:8',            ['cluster 3/0']],
  ['--like grokzen/redis-cluster --standalone',  ['standalone 1/0']],
  ['--like bitnami/redis:7.0',                   ['standalone 1/0']],
  ['--sentinel --cluster --standalone --replicas 1', ['standalone 1/0', 'cluster 6/1', 'sentinel 2/1']],
])('exec %s starts %j', (flags, expected) => expect(plans(`exec ${flags} true`.replace('  ', ' '))).toEqual(expected));

const FILE = `like = "redis:8"
config = { hz = 20, save = ["60 1", "10 9"] }

[cluster]
primaries = 3
replicas = 1
port = 7000

[cache]
standalone = true
ports = [6379, "6390-6391"]
like = "redis:7.0"
config = ["save="]
`;

describe('sextet.toml', () => {
  test('gives each table the options of one up, and a directory', () => {
    const { cluster, cache } = optionsByName('up --detach', FILE);
    const flags = 'up --detach --standalone --ports 6379,6390-6391 --like redis:7.0 --config hz=20 --config save=';
    expect(Object.entries(cache)).toEqual(Object.entries(parse(`${flags} --dir ${cache.dir}`)));
    expect(cluster).toMatchObject({
      like: { name: 'redis:8' },
      port: 7000,
      dir: expect.stringMatching(/data.cluster$/),
    });
    expect(cluster.settings.map(String)).toEqual(['hz,20', 'save,60 1', 'save,10 9']);
    expect(plans('exec -- true', FILE)).toEqual(['standalone 3/2', 'cluster 6/1']);
  });

  test('yields to a flag, and wins over a variable', () => {
    const line = 'SEXTET_LIKE=valkey SEXTET_PASSWORD=p up cache --port 7100 --config hz=5';
    const { cache, ...others } = optionsByName(line, FILE);
    expect(cache).toMatchObject({ like: { name: 'redis:7.0' }, password: 'p', port: 7100, ports: null });
    expect([cache.settings.map(String), others]).toEqual([['save,', 'hz,5'], {}]);
  });

  // biome-ignore format: a table
  test.each([
    ['exec cache --tls -- npm test',  ['cache'],            ['npm', 'test']],
    ['exec npm test -- cache',        ['cluster', 'cache'], ['npm', 'test', '--', 'cache']],
    ['exec -- cache',                 ['cluster', 'cache'], ['cache']],
    ['cli cache get cluster',         ['cache'],            ['get', 'cluster']],
    ['cli cluster get a',             ['cluster'],          ['get', 'a']],
    ['cli cluster info',              ['cluster'],          ['cluster', 'info']],
    ['cli cache cluster info',        ['cache'],            ['cluster', 'info']],
    ['node stop cache node-1',        ['cache'],            ['stop', 'node-1']],
    ['failover cluster node-4',       ['cluster'],          ['node-4']],
    ['status cache cluster',          ['cluster', 'cache'], []],
    ['up --dir sextet-data/cache',    ['cache'],            []],
    ['proxy cluster',                 ['cluster'],          []],
    ['backup cache',                  ['cluster', 'cache'], ['cache']],
  ])('%s selects %j and keeps the arguments %j', (line, names, args) => {
    expect([Object.keys(optionsByName(line, FILE)), parse(line, FILE).args]).toEqual([names, args]);
  });

  test.each([0, 1, 2])('a table with only replicas = %i has three primaries', (replicas) =>
    expect(plans('exec -- true', `[a]\nreplicas = ${replicas}`)).toEqual([`cluster ${3 * (replicas + 1)}/${replicas}`]),
  );

  test('accepts the directives of profiles and modules, and those that only a server can check', () => {
    const lines = ['search-timeout=100', 'save=', 'logfile=a.log', 'user=a on', 'loadmodule=x.so', 'include=a.conf'];
    expect(() => parse('up', `[a]\nlike = "redis:8"\nconfig = ${JSON.stringify(lines)}`)).not.toThrow();
  });

  test('a command for one deployment needs a name unless only one fits', () => {
    expect(() => directoryOf(parse('doctor', FILE))).toThrow('several deployments that fit: cluster, cache');
    expect(directoryOf(parse('rebalance', FILE), true).path).toMatch(/cluster$/);
    expect(directoryOf(parse('doctor', '[only]')).path).toMatch(/only$/);
  });

  // biome-ignore format: a table
  test.each([
    ['cli cahce get a',         /no deployment "cahce". Did you mean cache\?$/],
    ['node kill clustr node-1', /no deployment "clustr". Did you mean cluster\?$/],
    ['doctor Cache',            /no deployment "Cache". Did you mean cache\?$/],
    ['node start 7009',         /^No deployment of sextet.toml has a node on port 7009\. Its deployments are/],
    ['cli get cahce',           /several deployments that fit/],
    ['cli expire a 7009',       /several deployments that fit/],
  ])('%s names the argument that selects no deployment', (line, message) =>
    expect(() => directoryOf(parse(line, FILE))).toThrow(message),
  );

  test('does not take a command or an action for a misspelled deployment', () => {
    for (const line of ['node stop node-1', 'cli set a 1'])
      expect(() => directoryOf(parse(line, '[shop]\n[sets]'))).toThrow('several deployments that fit');
  });

  // biome-ignore format: a table
  test.each([
    ['up cahce',             /no deployment "cahce". Did you mean cache\?/],
    ['down redis',           /no deployment "redis". Its deployments are cluster, cache/],
    ['exec cahce -- true',   /Did you mean cache\?/],
    ['doctor cache cluster', /expected one deployment/],
    ['exec --cluster true',  /--cluster would apply to every deployment/],
    ['up --port 7100',       /needs port 7100, which \[cluster\] already uses/],
  ])('%s is a usage error', (line, message) => expect(() => parse(line, FILE)).toThrow(message));

  // biome-ignore format: a table
  describe.each(['\n', '\r\n'])('with the line break %j', (newline) => test.each([
    ['[a]|port = 1|replica = 1',                    /^sextet.toml:3: unknown key "replica". Did you mean replicas\?$/],
    ['image = "redis"||[a]',                        /:1: unknown key "image". Did you mean like\?$/],
    ['[a]|maxmemory = "1mb"',                       /:2: unknown key .* belongs in config$/],
    ['[a]|port = 1|# port|[b]|port = "2"',          /:5: port must be a number, without quotes$/],
    ['[a]|port = 70000',                            /:2: port must be an integer from 0 to 65535/],
    ['[a]|tls = "yes"',                             /:2: tls must be true or false/],
    ['[a]||ports = [|1,|1,|]|tls = true',           /:3: ports has 1 twice$/],
    ['[a]|like = "memcached"',                      /:2: like must be one of/],
    ['[a]|conf = "missing.conf"',                   /:2: \[a\] --conf names missing.conf, which does not exist$/],
    ['[a]|[a.config]|port = 1',                     /:2: config port is set by sextet itself/],
    ['[a]|standalone = true|primaries = 3',         /:3: \[a\] --primaries does not apply to --standalone/],
    ['[a]|primaries = 3|replicas = 1|ports = "1-3"', /:2: .* makes 6 nodes, but --ports has 3$/],
    ['[a]|port = 7000|[b]|port = 7005',             /:4: \[b\] --port needs port 7005, which \[a\] already uses$/],
    ['[a]|[a.config]|hz = 5|maxmemroy = "1mb"',     /:4: \[a\] --config maxmemroy: Bad directive.* did you mean 'maxmemory'/],
    ['config = ["maxmemory=lots"]|[a]',             /:1: \[a\] --config maxmemory: argument must be a memory value$/],
    ['[a]|config = ["masterauth=hunter 2"]',        /:2: \[a\] --config masterauth: wrong number(?!.*hunter)/s],
    [`[a]|password = "\${REDIS_PASSWORD:-x}"`,      /:2: password has a variable, which this file does not expand/],
    ['[a]|dir = "x"|[b]|dir = "./x"',               /:4: \[b\] --dir needs the directory/],
    ['[a]|[sentinel]|port = 1',                     /:2: \[sentinel\] would be a cluster/],
    ['[a]|[a]',                                     /:2: Invalid TOML/],
    ['[a]|["../b"]',                                /:2: a name starts with a letter/],
    ['[services.redis]|port = 1',                   /:1: unknown key "redis". A deployment is one table/],
    ['port = 7000',                                 /has no deployment/],
    ['[a]|password = hunter2',                      /:2: Invalid TOML(?!.*hunter)/s],
    ['[a]|password = 123456',                       /:2: password must be in quotes$/],
    ['[a]|config = ["requirepass hunter2"]',        /:2: config expects name=value$/],
  ])('%s is refused with its line', (text, message) => {
    for (const line of ['up', 'exec true'])
      expect(() => deploymentsOf(parse(line, text.replaceAll('|', newline)))).toThrow(message);
  }));
});
