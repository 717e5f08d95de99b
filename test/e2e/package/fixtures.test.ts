/**
 * Runs the test-runner fixtures, including their examples in the docs, in a project that has installed the package.
 * Jest is not a dependency, so Vitest with `--globals` runs the `sextet/jest` tests.
 * The real Jest and Mocha run in test/integration/runners.
 */
import { copyFileSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readApi } from '../../../scripts/api-docs.mjs';
import { listPages } from '../../../scripts/manual.mjs';
import { withoutIncludes } from '../../../scripts/include-examples.mjs';
import { freePort } from '../../support/launcher.mjs';
import { projectWithSextet, run } from './installed.js';
import { ROOT } from '../cli/cli-runner.js';

const OPTIONS = [
  "{ config: { maxmemory: '3mb' }, data: { here: 'always' } }",
  "{ primaries: 1, replicas: 1, seed: ({ nodes }) => nodes[0].command('CONFIG', 'SET', 'maxclients', 77) }",
];
const HOOKS = `const [server, cluster] = [useServer(${OPTIONS[0]}), useCluster(${OPTIONS[1]})];`;

/** A test file for any runner. The first test leaves keys and faults behind, and the second checks the reset. */
const suite = (imports: string, context = ''): string => `
  import assert from 'node:assert/strict';
  ${imports}
  test('leaves keys and faults behind', async (${context}) => {
    for (const one of [server, cluster.nodes[0]]) await one.command('SET', 'k', 'v');
    server.disturb('GET', { error: 'no' });
    server.pause();
    cluster.nodes[0].kill();
  });
  test('starts from the initial state', async (${context}) => {
    for (const one of cluster.nodes) assert.equal(await one.command('DBSIZE'), 0);
    assert.deepEqual(await server.command('KEYS', '*'), ['here']);
    assert.equal(await server.command('GET', 'here'), 'always');
    assert.deepEqual(await server.command('CONFIG', 'GET', 'maxmemory'), ['maxmemory', '3145728']);
    assert.equal(cluster.nodes.length, 2);
    assert.deepEqual(await cluster.nodes[0].command('CONFIG', 'GET', 'maxclients'), ['maxclients', '77']);
  });`;

const SUITES = {
  'vitest.test.mjs': suite(
    `import { testWith } from 'sextet/vitest';
     const test = testWith({ server: ${OPTIONS[0]}, cluster: ${OPTIONS[1]} });`,
    '{ server, cluster }',
  ),
  'jest.test.mjs': suite(`import { useCluster, useServer } from 'sextet/jest'; ${HOOKS}`),
  'node.mjs': suite(
    `import { test } from 'node:test'; import { useCluster, useServer } from 'sextet/node-test'; ${HOOKS}`,
  ),
};

/** An example for a runner in docs/testing/IN-TESTS.md. */
function exampleFor(runner: string, index = 0): string {
  const page = readFileSync(join(ROOT, 'docs/testing/IN-TESTS.md'), 'utf8');
  const blocks = [...page.matchAll(/^```m?[jt]s\n(.*?)^```/gms)].map(([, code = '']) => code);
  return blocks.filter((code) => code.includes(`from 'sextet/${runner}'`))[index] ?? `no example for ${runner}`;
}

/** One test file with all the examples that docs/reference/API.md gives for a module, each in its own block. */
function referenceExamples(module: string, imports: string): string {
  const { entries } = readApi().find(({ names }) => names.includes(module))!;
  const exported = entries.filter(({ isValue }) => isValue);
  const blocks = exported.map(({ example = '' }) => `{${example}}`);
  return `
    import assert from 'node:assert/strict';
    import { Redis } from 'ioredis';
    import { ${exported.map(({ name }) => name)} } from '${module}';
    ${imports}
    ${blocks.join('\n')}`;
}

let parentDir = '';
let project = '';

beforeAll(() => {
  parentDir = realpathSync(mkdtempSync(join(tmpdir(), 'sextet-fixtures-')));
  project = projectWithSextet(parentDir);
  for (const name of ['vitest', 'ioredis', 'redis'])
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name), 'junction');
  for (const [name, text] of Object.entries(SUITES)) writeFileSync(join(project, name), text);
  for (const runner of ['vitest', 'jest']) writeFileSync(join(project, `${runner}.doc.test.ts`), exampleFor(runner));
  writeFileSync(join(project, 'vitest.doc2.test.ts'), exampleFor('vitest', 1));
  writeFileSync(join(project, 'node.doc.mjs'), exampleFor('node-test'));
  writeFileSync(join(project, 'vitest.api.test.mjs'), referenceExamples('sextet/vitest', ''));
  writeFileSync(join(project, 'jest.api.test.mjs'), referenceExamples('sextet/jest', ''));
  const nodeImports = "import { test } from 'node:test';";
  writeFileSync(join(project, 'node.api.mjs'), referenceExamples('sextet/node-test', nodeImports));
});

afterAll(() => rmSync(parentDir, { recursive: true, force: true }));

test('sextet/vitest and sextet/jest reset state between tests and run their documented examples', () => {
  const vitest = [
    join('node_modules', 'vitest', 'vitest.mjs'),
    'run',
    '--testTimeout=60000',
    '--globals',
    '--no-isolate',
    '--maxWorkers=1',
  ];
  const { code, out, err } = run(project, process.execPath, ...vitest, '--reporter=tap-flat');
  expect(`${out}${err}`.match(/^(not )?ok/gm), `${out}${err}`).toEqual(Array(11).fill('ok'));
  expect(code).toBe(0);
});

test('sextet/node-test resets state between tests and runs its documented examples', () => {
  const files = ['node.mjs', 'node.doc.mjs', 'node.api.mjs'];
  const { code, out } = run(project, process.execPath, '--test', '--test-reporter=tap', ...files);
  expect(out).toMatch(/^# pass 5\n# fail 0$/m);
  expect(code).toBe(0);
});

/** A test file for any runner. The first test fails, and the second checks that the first one's client was closed. */
const failing = (imports: string, context = ''): string => `
  import { Redis } from 'ioredis';
  const clients = [];
  const connect = ({ port }) => (clients[clients.length] = new Redis(port));
  ${imports}
  test('fails', async (${context}) => {
    await client.save();
    throw new Error('on purpose');
  });
  test('passes', async (${context}) => {
    await client.save();
    console.log('first client:', await clients[0].ping().catch(({ message }) => message));
  });`;

test.each([
  [
    'Vitest',
    failing("import { testWith } from 'sextet/vitest'; const test = testWith({ client: connect });", '{ client }'),
    [join('node_modules', 'vitest', 'vitest.mjs'), 'run', '--reporter=default'],
  ],
  [
    'node:test',
    failing(`import { test } from 'node:test'; import { useClient, useServer } from 'sextet/node-test';
      const server = useServer(); const client = useClient(() => connect(server));`),
    ['--test', '--test-reporter=tap'],
  ],
])('%s: each test gets its own client, and a failure report includes the server log', (_, text, runner) => {
  const file = join(project, 'failing.test.mjs');
  writeFileSync(file, text);
  const { code, out, err } = run(project, process.execPath, ...runner, file);
  rmSync(file);
  expect(`${out}${err}`.match(/log of redis:.*\n.*DB saved on disk/g)).toHaveLength(1);
  expect(out).toContain('first client: Connection is closed.');
  expect(code).toBe(1);
});

const CHECKED = 'const server = useServer({ checkCluster: true });';
const VITEST_TAP = [
  join('node_modules', 'vitest', 'vitest.mjs'),
  'run',
  '--globals',
  '--testTimeout=60000',
  '--hookTimeout=60000',
  '--reporter=tap-flat',
];

test.each([
  ['vitest', 'testWith', 'const test = testWith({ server: { checkCluster: true } });', '{ server }', VITEST_TAP],
  ['jest', 'useServer', CHECKED, '', VITEST_TAP],
  ['node-test', 'useServer', `import { test } from 'node:test'; ${CHECKED}`, '', ['--test-reporter=tap']],
])('sextet/%s with checkCluster fails only the test that crosses slots', (module, name, setup, context, runner) => {
  const file = join(project, 'checked.test.mjs');
  writeFileSync(
    file,
    `import { Redis } from 'ioredis';
     import { ${name} } from 'sextet/${module}';
     ${setup}
     for (const key of ['b', '{a}b'])
       test(key, async (${context}) => {
         const client = new Redis(server.port);
         await client.mget('a', key).catch(() => {});
         client.disconnect();
       });`,
  );
  const { out, err } = run(project, process.execPath, ...runner, file);
  rmSync(file);
  expect(out.match(/^(not )?ok/gm), out + err).toEqual(['not ok', 'ok']);
  expect(out).toContain('cross-slot MGET a b');
});

test.each([
  ['warnings-vitest.mjs', [join('node_modules', 'vitest', 'vitest.mjs'), 'run', '--globals', '--reporter=default']],
  ['warnings-node.mjs', []],
])('%s: fixtures warn about discarded writes and shared keys, and about nothing else', async (name, runner) => {
  const file = join(project, 'warnings.test.mjs');
  copyFileSync(join(import.meta.dirname, name), file);
  writeFileSync(join(project, 'port.txt'), String(await freePort()));
  const { code, out, err } = run(project, process.execPath, ...runner, file);
  const expected = [...readFileSync(file, 'utf8').matchAll(/\/\/ warns: (.*)/g)];
  rmSync(file);
  expect(code, out + err).toBe(0);
  expect(err.match(/sextet: .*/g)).toHaveLength(expected.length);
  for (const [, text] of expected) expect(err).toContain(text);
});

/** Loads modules as Jest does, into a realm with its own `Error` class. */
const REALM = `
  const { readFileSync } = require('node:fs');
  const { createRequire } = require('node:module');
  const { dirname } = require('node:path');
  const vm = require('node:vm');
  const realm = vm.createContext({ console, process });
  const PARAMETERS = ['module', 'exports', 'require', '__filename', '__dirname'];
  function load(path) {
    const [module, outer] = [{ exports: {} }, createRequire(path)];
    const inner = (name) => (name.startsWith('.') || name === 'sextet' ? load(outer.resolve(name)) : outer(name));
    const run = vm.compileFunction(readFileSync(path, 'utf8'), PARAMETERS, { filename: path, parsingContext: realm });
    run(module, module.exports, inner, path, dirname(path));
    return module.exports;
  }
  load(process.argv[2]);`;

const ERRORS = `
  const { startServer } = require('sextet');
  const print = (error) => console.log(error instanceof Error);
  (async () => {
    for (const isolation of ['none', 'process']) {
      const server = await startServer({ isolation });
      await server.command('NONE').catch(print);
      await startServer({ isolation, config: { none: 1 } }).catch(print);
      await server.close();
      await server.command('PING').catch(print);
    }
  })();`;

test('errors are instances of the Error class of the calling realm', () => {
  writeFileSync(join(project, 'realm.cjs'), REALM);
  writeFileSync(join(project, 'errors.cjs'), ERRORS);
  const { out, err } = run(project, process.execPath, 'realm.cjs', join(project, 'errors.cjs'));
  expect([out, err]).toEqual(['true\n'.repeat(6), '']);
});

/** nock and msw put their hook for exempt connections on the global object of the realm that loads them. */
const HOOKED = `
  const { startServer } = require('sextet');
  let exempted = 0;
  globalThis.__MSW_INTERNAL_CONNECTION_CONTEXT = { run: (open) => (exempted++, open()) };
  (async () => {
    for (const isolation of ['none', 'process']) {
      exempted = 0;
      const server = await startServer({ isolation });
      await server.command('PING');
      await server.close();
      console.log(exempted > 0);
    }
  })();`;

test("sextet's own connections bypass an interceptor of the calling realm", () => {
  writeFileSync(join(project, 'realm.cjs'), REALM);
  writeFileSync(join(project, 'hooked.cjs'), HOOKED);
  const { out, err } = run(project, process.execPath, 'realm.cjs', join(project, 'hooked.cjs'));
  expect([out, err]).toEqual(['true\n'.repeat(2), '']);
});

/** Valid and invalid uses of the public types. It is compiled as both an ES module and CommonJS. */
const TYPES = `
  import { startCluster, startServer, type Cluster, type Reply, type Server } from 'sextet';
  import setup, { createGlobalSetup, type GlobalSetupOptions } from 'sextet/global-setup';
  import Redis, { Cluster as Client, Redis as Named, type RedisOptions, serverOf } from 'sextet/ioredis';
  import Required = require('sextet/ioredis');
  import { useCluster } from 'sextet/jest';
  import { useServer } from 'sextet/node-test';
  import { test, testWith } from 'sextet/vitest';

  export async function all(): Promise<readonly Reply[]> {
    await using server: Server = await startServer({ config: { save: ['60 1', '300 10'], appendonly: true } });
    const cluster: Cluster = await startCluster({ primaries: 3, isolation: 'process', data: { tags: new Set(['x']) } });
    // @ts-expect-error: a port is a number
    await startServer({ port: '6379' });
    // @ts-expect-error: not a valid isolation mode
    await startServer({ isolation: 'thread' });
    // @ts-expect-error: the port is read-only
    server.port = 1;
    const { role }: { role: 'primary' | 'replica' } = cluster.primaryOf('k');
    return [role, await server.command('SET', 'k', 1, 'EX', new Uint8Array(1)), await useServer().command('PING')];
  }

  const clients: Redis[] = [new Redis({} as RedisOptions), new Named({ compat: 'redis-8' }), new Required()];
  export const client: Client = new Client([], { data: {} });
  void [serverOf(clients[0]), setup(), createGlobalSetup({} as GlobalSetupOptions)];
  // @ts-expect-error: there is no such profile
  new Required.default({ compat: 'redis-1' });

  void (async ({ together }: import('sextet').ExploreContext) => {
    const pair: [number, string] = await together(async () => 1, () => 'a');
    const [count] = await together(async () => 1);
    const counts = await together(...pair.map(() => async () => count + 1));
    counts.map((each) => each + 1);
  });

  testWith({ cluster: { replicas: 1 } })('a test', async ({ cluster }) => cluster.failover(useCluster().nodes[0]!));
  testWith({ client: async ({ url }) => new URL(url) })('a client', ({ client }) => void client.hostname);
  // @ts-expect-error: there is no such fixture
  test('another', async ({ client }) => client);
`;
const COMPILED = '--noEmit --strict --target es2022 --lib esnext,dom --module nodenext --types node --typeRoots'.split(
  ' ',
);

test('the declarations type-check from ES modules and from CommonJS', () => {
  for (const name of ['types.mts', 'types.cts']) writeFileSync(join(project, name), TYPES);
  const [tsc, types] = ['typescript/bin/tsc', '@types'].map((name) => join(ROOT, 'node_modules', name));
  const { code, out } = run(project, process.execPath, tsc ?? '', ...COMPILED, types ?? '', 'types.mts', 'types.cts');
  expect([code, out]).toEqual([0, '']);
});

const IMPORT_ASSERT = "import assert from 'node:assert/strict';";

/** The variables that examples use without creating them. */
const GLOBALS = `
  export {};
  declare global {
    const server: import('sextet').Server, cluster: import('sextet').Cluster;
    const test: typeof import('vitest').test, expect: typeof import('vitest').expect;
    const jest: { mock(name: string, factory: () => unknown): void };
  }`;

/** A program that the reader saves as an .mjs file cannot annotate the parameters of its own functions. */
function withUntypedParameters(page) {
  return page.replace(/\.mjs`:\n\n```js\n.*?^```/gms, (program) =>
    program.replace(/(?<=function \w+\()[\w, ]+(?=\))/g, (names) => names.replace(/\w+/g, '$&: any')),
  );
}

test('every example in the docs type-checks under strict', () => {
  const pages = ['README.md', ...listPages()];
  const guides = pages
    .filter((path) => path !== 'docs/reference/API.md')
    .map((path) => withoutIncludes(readFileSync(join(ROOT, path), 'utf8'))) // those run in their own projects
    // This walkthrough is one JavaScript program and edits to it, which finding-bugs.test.ts runs.
    .filter((page) => !page.startsWith('# Finding bugs'))
    .map(withUntypedParameters)
    .flatMap((page) => [...page.matchAll(/^```m?[jt]s\n(.*?)^```/gms)])
    // The part `guides` installs the packages of these programs, and runs them.
    .filter(([block]) => !block.includes("from 'pg'"))
    // This is the code that the page replaces.
    .filter(([block]) => !block.includes('new GenericContainer('))
    .map(([, code = '']) => (code.includes('import assert') ? code : `${IMPORT_ASSERT}\n${code}`));
  const reference = readApi().flatMap(({ names: [module], entries }) => {
    const names = entries.map(({ name, isValue }) => (isValue ? name : `type ${name}`));
    const redis = module === 'sextet/ioredis' ? '' : "import { Redis } from 'ioredis';";
    const imports = `${IMPORT_ASSERT} ${redis} import { ${names} } from '${module}';`;
    const examples = entries.flatMap((entry) => [entry, ...entry.members]).flatMap(({ example }) => example ?? []);
    return examples.map((code) => `${imports}\n${code}`);
  });
  const examples = [...guides, ...reference, GLOBALS];
  expect(examples.length).toBeGreaterThan(40);
  const files = examples.map((_, i) => `example-${i}.mts`);
  for (const [i, file] of files.entries()) writeFileSync(join(project, file), examples[i]!);
  const [tsc = '', types = ''] = ['typescript/bin/tsc', '@types'].map((name) => join(ROOT, 'node_modules', name));
  const { code, out } = run(project, process.execPath, tsc, ...COMPILED, types, '--skipLibCheck', ...files);
  const withSource = out.replace(/^example-(\d+)\.mts.*$/gm, (line, i) => `${line}\n${examples[i]}`);
  expect([code, withSource]).toEqual([0, '']);
});

test('sextet/ioredis shares keys by address, takes the data of ioredis-mock and lets the process exit', () => {
  copyFileSync(join(import.meta.dirname, 'ioredis-user.mjs'), join(project, 'ioredis-user.mjs'));
  expect(run(project, process.execPath, 'ioredis-user.mjs')).toEqual({ code: 0, out: 'done\n', err: '' });
});

test("sextet/global-setup stops its server, and Mocha's root hooks reset theirs", () => {
  copyFileSync(join(import.meta.dirname, 'setup-user.mjs'), join(project, 'setup-user.mjs'));
  expect(run(project, process.execPath, 'setup-user.mjs')).toEqual({ code: 0, out: 'done\n', err: '' });
});

test('a fixture that is never closed does not keep the process alive', () => {
  writeFileSync(
    join(project, 'open.cjs'),
    `const begin = [];
     Object.assign(globalThis, { beforeAll: (run) => begin.push(run), beforeEach() {}, afterEach() {}, afterAll() {} });
     const server = require('sextet/jest').useServer();
     begin[0]().then(() => console.log(server.isRunning));`,
  );
  expect(run(project, process.execPath, 'open.cjs')).toEqual({ code: 0, out: 'true\n', err: '' });
});
