/** Tests the hints, completion, history and control keys of the `sextet cli` prompt. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CommandRunner } from '../../src/redis-cli/command-runner.js';
import { History, isSensitive } from '../../src/redis-cli/history.js';
import { LineEditor } from '../../src/redis-cli/line-editor.js';
import { runPrompt } from '../../src/redis-cli/repl.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { startServer } from '../../src/package/start.js';
import { CommandDocs } from '../../src/redis-cli/session/command-docs.js';
import { createTypedParser } from '../../src/redis-cli/session/typed-reply.js';
import { until } from '../support/until.mjs';

const parsed = createTypedParser().parse(readFileSync(new URL('../golden/cli/command-docs.resp', import.meta.url)));
const docs = new CommandDocs(parsed.kind === 'reply' ? parsed.value : undefined);

const EXPIRY = '[EX seconds|PX milliseconds|EXAT unix-time-seconds|PXAT unix-time-milliseconds|KEEPTTL]';

// biome-ignore format: a table
test.each([
  ['set',             `key value [NX|XX] [GET] ${EXPIRY}`],
  ['SET k v',         `[NX|XX] [GET] ${EXPIRY}`],
  ['set nx v px 5',   '[NX|XX] [GET]'],
  ['mset a 1',        'key value [key value ...]'],
  ['config get',      'parameter [parameter ...]'],
  ['config',          ''],
  ['unknown',         ''],
])('the hint after "%s" is "%s"', (line, hint) => {
  expect(docs.hint(line.split(' '))).toBe(hint);
});

// biome-ignore format: a table
test.each([
  ['ms',          ['mset']],
  ['CONFIG RE',   ['RESETSTAT', 'REWRITE']],
  ['set k v ex',  ['ex', 'exat']],
  ['help @st',    ['@string']],
  ['help config g', ['get']],
])('"%s" completes to %j', (line, matches) => {
  const words = line.split(' ');
  expect(docs.complete(words.slice(0, -1), words.at(-1)!)).toEqual(matches);
});

test('commands that can hold a password are sensitive', () => {
  const lines = [
    ' "AUTH" x',
    '2 acl  setuser a >b',
    'hello 3 auth a b',
    'config set hz 1 requirepass x',
    'migrate h 1 k 0 1 AUTH2 u p',
  ];
  expect(lines.filter((line) => !isSensitive(line))).toEqual([]);
  expect(['get auth', 'hello 3', 'config set hz 1'].filter(isSensitive)).toEqual([]);
});

test('the prompt shows a hint, and the next session recalls the last line that has no password', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-history-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const history = new History({ SEXTET_HISTFILE: join(dir, 'history') });
  const session = async (...keys: string[]) => {
    const [input, output] = [new PassThrough(), new PassThrough()];
    const editor = new LineEditor({ input, output }, new Terminal(output, output, {}), history, () => docs);
    const lines = [];
    for (const typed of keys) {
      const reading = editor.read('> ');
      input.write(typed);
      lines.push(await reading);
    }
    editor.close();
    return { lines, screen: String(output.read(output.readableLength)) };
  };
  const first = await session('mset a 1\r', 'auth secret\r', '\x03');
  expect(first.lines).toEqual(['mset a 1', 'auth secret', null]);
  expect(first.screen).toContain('t key value [key value ...]\x1b[26D\x1b[K');
  expect(history.load()).toEqual(['mset a 1']);
  if (process.env.TERM !== 'dumb') expect((await session('\x1b[A\r')).lines).toEqual(['mset a 1']);
});

async function startPrompt() {
  vi.stubEnv('TERM', 'xterm');
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = await startServer();
  onTestFinished(() => server.close());
  const [input, output] = [new PassThrough(), new PassThrough()];
  let screen = '';
  output.on('data', (text) => (screen += text));
  const terminal = new Terminal(output, output, {});
  const address = { host: server.host, port: server.port };
  const credentials = { user: null, password: null, tls: null };
  const runner = new CommandRunner({ address, credentials, resp3: 'no', database: 0, format: 'terminal' }, terminal);
  const editor = new LineEditor({ input, output }, terminal, { load: () => [], add() {} }, () => docs);
  const done = runPrompt(runner, editor).finally(() => runner.session.disconnect());
  const shown = (pattern: RegExp) => until(() => pattern.test(screen), { describe: () => screen });
  await shown(/> /);
  return { server, input, shown, done };
}

test.each([
  ['Ctrl-C', ({ input }) => input.write('\x03')],
  ['a lost connection', ({ server }) => server.dropConnections()],
])('pasted lines run, but not those typed into a subscription that ends by %s', async (_, end) => {
  const { server, input, shown, done } = await startPrompt();
  input.write('INCR n\rINCR n\rSUBSCRIBE c\r');
  await shown(/Reading messages/);
  input.write('DEL n\rDEL n ');
  await end({ server, input });
  await shown(/Reading messages.*> /s);
  input.write('INCR n\r\x04');
  expect([await done, await server.command('GET', 'n')]).toEqual([0, '3']);
});

test.skipIf(process.platform === 'win32')(
  'Ctrl-Z stops the process group outside raw mode, and keeps the line',
  async () => {
    const { server, input, done } = await startPrompt();
    const calls = [];
    input.setRawMode = (isRaw) => calls.push(isRaw);
    const kill = vi.spyOn(process, 'kill').mockImplementation((...args) => calls.push(args));
    onTestFinished(() => kill.mockRestore());
    input.write('SET k a\x1a');
    expect(calls).toEqual([false, [0, 'SIGTSTP'], true]);
    input.write('b\r\x04');
    expect([await done, await server.command('GET', 'k')]).toEqual([0, 'ab']);
  },
);
