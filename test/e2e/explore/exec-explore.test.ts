/** The options and the processes of `sextet exec --explore`. The part `explore-processes` tries real test runners. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { CLI_PATH, ENVIRONMENT, RunningProcess } from '../cli/cli-runner.js';

const SEND = `
  const send = (line) => require('node:stream/consumers').text(
    require('node:net').connect(process.env.REDIS_PORT, process.env.REDIS_HOST).end(line + '\\n')).catch(() => '');`;
/** Gives up on a lost GET, and resends an INCR. */
const COUNT = `${SEND}
  send('GET price').then(async (price) => {
    if (!price) throw new Error('no price');
    const count = (await send('INCR n:1')) || (await send('INCR n:1'));
    console.log('count' + count.trim());
    process.exitCode = count.trim() === ':1' ? 0 : 3;
  });`;

function start(options: readonly string[], command: readonly string[]): RunningProcess {
  return new RunningProcess(process.execPath, [CLI_PATH, 'exec', '--no-warm-up', ...options, '--', ...command], {
    env: ENVIRONMENT,
  });
}

async function exec(options: string, command = [process.execPath, '-e', COUNT]) {
  const words = options.match(/"[^"]*"|\S+/g)!.map((word) => word.replaceAll('"', ''));
  const running = start(words, command);
  return { code: await running.ended, err: running.err, out: running.out };
}

test('a run that went on comes first, and the options that the report offers work', async () => {
  const { code, err, out } = await exec('--explore');
  expect([code, out]).toEqual([1, '']);
  expect(err).toMatch(/Case 4 of 4, lost-reply@2 \(2 failed.*went on.*count:2\n.*exit code 3.*stopped at.*no price/s);
  expect(await exec(`--explore ${/--explore-only [\w@-]+/.exec(err)}`)).toMatchObject({ code: 1, out: 'count:2\n' });
  const accepted = await exec(`--explore ${err.match(/--explore-accept ".*?"/g)!.join(' ')}`);
  expect(accepted).toMatchObject({ code: 0, err: expect.stringContaining('Accepted 3 cases') });
});

test.each([
  [
    '--explore --explore-commands incr,DLE --explore-faults lost-request',
    0,
    /ran 1 case.*Not tried: races.*matches \S+ DLE/s,
  ],
  ['--explore --explore-match n:*', 1, /ran 2 cases over 2 commands, and 1 failed/],
  ['--explore --explore-match other', 1, /injected no fault/],
  ['--explore --explore-accept "* (stopped)"', 1, /and 1 failed.*Accepted 2 cases/s],
  ['--explore --explore-faults lost', 2, /--explore-faults must be/],
  ['--explore --explore-faults failover', 2, /needs a cluster with replicas/],
  ['--explore --explore-faults crash', 2, /needs the function explore\(\)/],
  ['--explore --check-cluster', 2, /cannot be combined with --check-cluster/],
  ['--explore-budget 5', 2, /--explore-budget needs --explore/],
])('exec %s exits with %d', async (options, code, pattern) => {
  expect(await exec(options)).toMatchObject({ code, err: expect.stringMatching(pattern) });
});

test('a budget ends the search', async () => {
  const { err } = await exec('--explore --explore-budget 1', [
    process.execPath,
    '-e',
    `${COUNT} setTimeout(Date, 400)`,
  ]);
  expect(err).toMatch(/lost-reply@2: .*3 cases did not run/s);
});

test('a program that is missing, fails or sends nothing is not explored', async () => {
  const node = (code: string) => exec('--explore', [process.execPath, '-e', code]);
  expect(await exec('--explore', ['./no-such-program'])).toMatchObject({ code: 127 });
  expect(await node('throw Error("x")')).toMatchObject({ code: 1, err: expect.stringContaining('fault:\n  Error: x') });
  expect(await node('0')).toMatchObject({ code: 1, err: expect.stringContaining('connect to REDIS_URL') });
});

test.skipIf(process.platform === 'win32').each([
  ['the time limit', 3, 1, 'No exit within 3 s'],
  ['SIGINT', 60, 130, 'stopped in lost-request@1, because it received SIGINT'],
])('%s ends a grandchild that is detached and ignores signals', async (ending, seconds, code, text) => {
  const witness = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void witness.close());
  await once(witness, 'listening');
  const { port } = witness.address() as AddressInfo;
  const grandchild = `process.on('SIGINT', Date); require('node:net').connect(${port}, '127.0.0.1').resume()`;
  const hang = `require('node:child_process').spawn(process.execPath, ['-e', "${grandchild}"], { detached: true })`;
  const options = `--explore --explore-faults lost-request --explore-timeout ${seconds}`.split(' ');
  const running = start(options, [process.execPath, '-e', `${SEND} send('GET k').then((reply) => reply || ${hang})`]);
  const [socket] = await once(witness, 'connection');
  if (ending === 'SIGINT') running.child.kill('SIGINT');
  await once(socket.resume(), 'close');
  expect([await running.ended, running.err]).toEqual([code, expect.stringContaining(text)]);
});

test.each([
  ['Jest', 'FAIL a.js\n  ● pays\n\n    Expected: 1\n  > 3 | pay();\nTests: 1 failed', '● pays\n  Expected: 1'],
  ['Vitest', 'RUN\nAssertionError: no\n ❯ a.js:1:2\nStart at 10:00:00', 'AssertionError: no'],
  ['AVA', "  AbortError {\n    code: 1,\n    message: 'lost',\n  › a (a.js:1:2)\n  1 test failed", "message: 'lost',"],
  ['pytest', 'E   OSError\n    pay()\nE   assert 0\n1 failed in 0.1s', 'E   assert 0'],
])('the report shows the failure in the output of %s', async (_, output, excerpt) => {
  const program = `console.log(${JSON.stringify(output)}); process.exitCode = 1`;
  expect((await exec('--explore', [process.execPath, '-e', program])).err).toContain(
    `:\n  ${excerpt}\n  (exit code 1)`,
  );
});

test.each([
  ['read ECONNRESET', 'FLUSHDB', 'stopped'],
  ['read ECONNRESET', 'INCR n', 'went-on'],
  ['charged 60', 'FLUSHDB', 'went-on'],
  ['AssertionError: the price is 0', 'PING', 'went-on'],
])('a program that prints "%s" and sends %s has the outcome %s', async (output, last, outcome) => {
  const program = `${SEND} send('GET k').then((reply) => {
    if (!reply) console.log('${output}');
    process.exitCode = reply ? 0 : 1;
    return send('${last}');
  })`;
  const { err } = await exec('--explore --explore-only lost-reply@1', [process.execPath, '-e', program]);
  expect(err).toContain(`GET k (${outcome})`);
});

test.each([
  ['', /sent 1501 commands.*--explore-match/],
  ['--explore-match n', /ran 2 cases over 1501 commands/],
  ['--explore-only lost-reply@1501', /ran 1 case over/],
])('a long program needs an option that bounds the cases: %s', async (option, pattern) => {
  const program = `${SEND} send('GET k\\n'.repeat(1500) + 'INCR n')`;
  expect((await exec(`--explore ${option}`, [process.execPath, '-e', program])).err).toMatch(pattern);
});
