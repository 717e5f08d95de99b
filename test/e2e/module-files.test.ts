/** A running server does not need the files of its package at their paths. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PROJECT, startServer } from '../support/launcher.mjs';

const onPosix = test.skipIf(process.platform === 'win32');
const VADD = 'VADD v VALUES 1 1 a';
const FIRST_USES = {
  'EVAL return(7) 0': 7,
  [VADD]: 1,
  'JSON.SET j $ ["a","b"]': 'OK',
  'JSON.DEL j $[?(@=~"a")]': 1,
  'FT.CREATE i LANGUAGE german SCHEMA t TEXT': 'OK',
  'HSET h t katzen': 1,
  'FT.SEARCH i katze NOCONTENT': [1, 'h'],
};
const COMMANDS = Object.keys(FIRST_USES).map((line) => line.split(' '));

function copyOfPackage(): string {
  const copy = mkdtempSync(join(tmpdir(), 'sextet-upgrade-'));
  onTestFinished(() => rmSync(copy, { recursive: true, force: true }));
  const filter = (path: string) => path !== join(PROJECT, 'dist', 'lab');
  for (const path of ['package.json', 'bin', 'dist', 'lib'])
    cpSync(join(PROJECT, path), join(copy, path), { recursive: true, filter });
  return copy;
}

async function start(copy: string, prefix: string[] = [], options: string[] = []) {
  const command = [...prefix, process.execPath, join(copy, 'bin/sextet-server.js'), '{conf}', ...options];
  const server = await startServer({ command, config: { compat: 'redis-8' } });
  onTestFinished(() => server.stop());
  return server.connect();
}

onPosix.each([
  ['a server', []],
  ['a server with few descriptors', ['sh', '-c', 'ulimit -n 64 && exec "$@"', 'sh']],
])('%s loads Lua, modules and libraries after its package was removed', async (_, prefix) => {
  const copy = copyOfPackage();
  const client = await start(copy, prefix, ['--loadmodule', 'redisearch.so', '--loadmodule', 'rejson.so']);
  rmSync(copy, { recursive: true });
  expect(await Promise.all(COMMANDS.map((args) => client.call(...args)))).toEqual(Object.values(FIRST_USES));
});

onPosix('an embedded server loads them too, and closes them with the last server', () => {
  const program = `(async () => {
    const [copy, fs] = [process.argv[1], require('node:fs')];
    const start = () => require(copy).startServer({ compat: 'redis-8', modules: ['json', 'search'] });
    const [other, server] = [await start(), await start()];
    const { ino } = fs.statSync(copy + '/dist/lua51.wasm');
    const isOpen = () => fs.readdirSync('/dev/fd')
      .some((fd) => fs.statSync('/dev/fd/' + fd, { throwIfNoEntry: false })?.ino === ino);
    fs.rmSync(copy, { recursive: true });
    await other.close();
    await server.restart();
    const replies = await Promise.all(${JSON.stringify(COMMANDS)}.map((args) => server.command(...args)));
    await server.close();
    console.log(JSON.stringify([replies, process.platform === 'linux' && isOpen()]));
  })()`;
  const output = execFileSync(process.execPath, ['-e', program, copyOfPackage()], { encoding: 'utf8' });
  expect(JSON.parse(output)).toEqual([Object.values(FIRST_USES), false]);
});

test('a server that starts without the file of a module refuses its commands', async () => {
  const copy = copyOfPackage();
  rmSync(join(copy, 'dist/modules'), { recursive: true });
  const client = await start(copy);
  await expect(client.call(...VADD.split(' '))).rejects.toThrow(/^ERR /);
  expect(await client.call('DBSIZE')).toBe(0);
});
