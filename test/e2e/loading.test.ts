/** What a start loads of the built package, and the code cache that it leaves. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { PROJECT } from '../support/programs.mjs';

/** Prints at exit which parts were compiled, how many without a cache, and which of Node's modules were loaded. */
const OBSERVER = `
  const vm = require('node:vm');
  const [{ Script, runInThisContext }, files] = [vm, []];
  let uncached = 0;
  vm.Script = class extends Script {
    constructor(...args) { super(...args); if (args[1]?.filename && this.cachedDataRejected !== false) uncached++; }
  };
  vm.runInThisContext = (code, options) => (options && files.push(options.filename), runInThisContext(code, options));
  process.on('exit', () => {
    const parts = [...globalThis[Symbol.for('sextet.bundles')].values()].flatMap((one) => [...one.compiled.keys()]);
    const builtins = process.moduleLoadList.map((line) => line.replace('NativeModule ', ''));
    require('node:fs').writeSync(2, JSON.stringify({ parts, files, uncached, builtins }));
  });
  const use = (...address) => require('node:net').connect(...address).on('data', () => process.exit())
    .write('HELLO 3\\r\\nINFO\\r\\nSET k v\\r\\n');`;
const EMBEDDED = `require(root + '/lib/sextet.cjs').startServer().then(({ port, host }) => use(port, host))`;
const PROGRAM = `process.argv.push('--port', '0', '--unixsocket', 'socket', '--save', '');
  require(root + '/bin/run-bundle.js').loadBundle('server').runServer(() => use('socket'))`;
const UNUSED_BUILTINS = ['assert', 'crypto', 'tls', 'http', 'worker_threads', 'dns/promises'];

let dir: string;
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'sextet-loading-'))));
afterEach(() => rmSync(dir, { recursive: true }));

async function run(script: string, { root = PROJECT, env = {} } = {}) {
  writeFileSync(join(dir, 'main.cjs'), `const root = ${JSON.stringify(root)};${OBSERVER}${script}`);
  const options = { cwd: dir, env: { XDG_CACHE_HOME: dir, ...env } };
  return JSON.parse((await promisify(execFile)(process.execPath, ['main.cjs'], options)).stderr);
}

function copyOfPackage(): string {
  for (const path of ['bin', 'lib', 'dist/loader.cjs', 'dist/server.cjs'])
    cpSync(join(PROJECT, path), join(dir, 'copy', path), { recursive: true });
  return join(dir, 'copy');
}

test.each([
  ['embedded', EMBEDDED],
  ['program', PROGRAM],
])('a plain server loads only the core and the part %s', async (part, script) => {
  const { parts, files, builtins } = await run(script, { env: { SEXTET_DISABLE_CODE_CACHE: '1' } });
  expect({ parts, files }).toEqual({ parts: ['core', part], files: ['sextet/dist/loader.cjs'] });
  expect(UNUSED_BUILTINS.filter((name) => builtins.includes(name))).toEqual([]);
  expect(readdirSync(dir)).not.toContain('sextet');
});

test('the code of optional features is outside the parts that every server loads', () => {
  const parts = readFileSync(join(PROJECT, 'dist/server.cjs'), 'latin1').split('//@part ');
  const partsWith = (file: string) => parts.filter((text) => text.includes(`\n// src/${file}\n`));
  const homes = {
    'gossip/failover/vote.ts': 'cluster',
    'node/cluster/membership.ts': 'cluster',
    'sentinel/failover/failover.ts': 'sentinel',
    'base/services/table.ts': 'services',
    'node/service/conditions.ts': 'services',
    'proxy/proxy.ts': 'proxy',
    'admin/changes.ts': 'cluster-changes',
    'scripting/sandbox.ts': 'lua',
    'server/tls/authorities.ts': 'tls',
    'server/rest/connection.ts': 'http',
    'commands/strings/docs.ts': 'docs',
  };
  const found = Object.keys(homes).map((file) => [file, `${partsWith(file).map((text) => text.split(' ', 1))}`]);
  expect(Object.fromEntries(found)).toEqual(homes);
});

test('`sextet exec` compiles neither the simulator nor a second copy of the node', async () => {
  const script = `process.argv.push('exec', '--', process.execPath, '--version');
    require(root + '/bin/run-bundle.js').runBundle('cli')`;
  expect((await run(script)).parts).not.toContain('engine');
  const [, core] = readFileSync(join(PROJECT, 'dist/cli.cjs'), 'latin1').split('//@part ');
  expect(core!.match(/^\/\/ src\/(keyspace\/(engine|arena)|node\/node|sim\/seeded\/runner)\.ts$/gm)).toBeNull();
});

test('the bundle of the redis-cli shim has no package and no other subcommand', () => {
  const bundle = readFileSync(join(PROJECT, 'dist/client.cjs'), 'latin1');
  expect(bundle.match(/^\/\/ (node_modules|src\/(keyspace|commands|cli\/subcommands)).*/gm)).toBeNull();
});

test('the cache serves the next start, settles after three runs, and does not hide a patch', async () => {
  const root = copyOfPackage();
  const inodes = () => readdirSync(join(dir, 'sextet')).map((name) => statSync(join(dir, 'sextet', name)).ino);
  for (const uncached of [2, 0, 0]) expect(await run(EMBEDDED, { root })).toMatchObject({ uncached });
  const settled = inodes();
  await run(EMBEDDED, { root });
  expect(inodes()).toEqual(settled);

  const bundle = join(root, 'dist/server.cjs');
  writeFileSync(bundle, readFileSync(bundle, 'latin1').replace('NOAUTH', 'NOAUTX'));
  expect(await run(EMBEDDED, { root })).toMatchObject({ uncached: 1 });
});

test('the first start does not wait for the cache, and the second writes it if the first run was killed', async () => {
  const killed = `require(root + '/lib/sextet.cjs').startServer().then(() => process.kill(process.pid, 'SIGKILL'))`;
  const isWritten = () => readdirSync(join(dir, 'sextet')).map((name) => statSync(join(dir, 'sextet', name)).size > 0);
  for (const expected of [false, true]) {
    await expect(run(killed)).rejects.toThrow();
    expect(isWritten()).toEqual([expected, expected]);
  }
  expect(await run(EMBEDDED)).toMatchObject({ uncached: 0 });
});

test.each([
  ['', []],
  ['home/cache', []],
  ['home-cache', ['home-cache']],
])('a missing home directory is not created, with XDG_CACHE_HOME=%j', async (cache, created) => {
  await run(EMBEDDED, { env: { HOME: join(dir, 'home'), XDG_CACHE_HOME: cache && join(dir, cache) } });
  expect(readdirSync(dir).sort()).toEqual([...created, 'main.cjs']);
});

test('COMMAND DOCS needs no module file, and its part loads after the package has been removed', async () => {
  const script = `require(root + '/lib/sextet.cjs').startServer().then((server) => {
    require('node:fs').rmSync(root, { recursive: true });
    return server.command('COMMAND', 'DOCS');
  })`;
  expect((await run(script, { root: copyOfPackage() })).parts).toContain('docs');
});

test("the package loads although `require` returns a mock of fs, as after jest.mock('fs')", async () => {
  const mock = `const { prototype } = require('node:module'), real = prototype.require;
    prototype.require = function (id) { return id === 'node:fs' && this !== module ? {} : real.call(this, id); };`;
  expect((await run(mock + EMBEDDED)).parts).toContain('embedded');
});

test.each(['statSync', 'writeFileSync'])('a spy on fs.%s sees no call from the cache', async (name) => {
  const script = `require(root + '/lib/sextet.cjs').startServer().then(async (server) => {
    require('node:fs').${name} = () => void (process.exitCode = 1);
    await server.command('COMMAND', 'DOCS', 'GET');
    await server.close();
  })`;
  expect((await run(script)).parts).toContain('docs');
});

// Later versions of V8 discard bytecode after a time, instead of a number of collections.
test.runIf(process.version.startsWith('v20.'))(
  'a run that outlives the bytecode of its start leaves the cache as it is',
  async () => {
    const inodes = () => readdirSync(join(dir, 'sextet')).map((name) => statSync(join(dir, 'sextet', name)).ino);
    await run(EMBEDDED);
    const before = inodes();
    // Large buffers cause full collections. A bundle that loads afterwards must not hide the loss.
    await run(`${EMBEDDED}.then(() => {
      for (let i = 0; i < 300; i++) new ArrayBuffer(1e8);
      require(${JSON.stringify(copyOfPackage())} + '/bin/run-bundle.js').loadBundle('server');
    })`);
    expect(inodes()).toEqual(before);
  },
);
