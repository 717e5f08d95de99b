/** Tests tables, colors and progress output on a TTY and in a pipe. */
import { expect, test } from 'vitest';
import { clusterTable } from '../../src/cli/status/cluster-table.js';
import { Terminal, shouldUseColor } from '../../src/terminal/terminal.js';
import { parseView } from '../../src/parsers/topology.js';
import { FakeStream } from './fake-stream.js';

const [A, B, C] = ['a', 'b', 'c'].map((letter) => letter.repeat(40)) as [string, string, string];
const view = parseView(
  [
    `${A} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 8192-16383`,
    `${B} 127.0.0.1:7001@17001 slave ${C} 0 0 2 connected`,
    `${C} 127.0.0.1:7002@17002 master - 0 0 2 connected 0-100 200-8191\n`,
  ].join('\n'),
);
const shown = [A, B, C].map((id, i) => ({
  member: { name: `node-${i + 1}`, port: 7000 + i },
  pid: 100 + i,
  line: view.lines.get(id) ?? null,
}));

test('clusterTable() sorts primaries by slot, lists replicas under their primary and puts unreachable nodes last', () => {
  const terminal = new Terminal(new FakeStream(false), new FakeStream(false), {});
  const unreachable = { member: { name: 'node-4', port: 7003 }, pid: null, line: null };
  expect(`\n${clusterTable(terminal, [unreachable, ...shown])}\n`).toBe(`
  node    address         role               slots           id        pid
  node-3  127.0.0.1:7002  primary            0-100 200-8191  cccccccc  102
  node-2  127.0.0.1:7001  replica of node-3                  bbbbbbbb  101
  node-1  127.0.0.1:7000  primary            8192-16383      aaaaaaaa  100
  node-4  127.0.0.1:7003  unreachable
`);
});

test('colors do not affect column alignment', () => {
  const plain = new Terminal(new FakeStream(false), new FakeStream(false), {});
  const colored = new Terminal(new FakeStream(true), new FakeStream(false), {});
  const painted = clusterTable(colored, shown);
  expect(painted).not.toBe(clusterTable(plain, shown));
  const lines = painted.replaceAll(/\x1b\[\d+m/g, '').split('\n');
  expect(lines.map((line) => line.trimEnd())).toEqual(clusterTable(plain, shown).split('\n'));
});

test.each<[string, boolean, NodeJS.ProcessEnv, boolean]>([
  ['a terminal', true, {}, true],
  ['a pipe', false, {}, false],
  ['a terminal and NO_COLOR', true, { NO_COLOR: '1' }, false],
  ['an empty NO_COLOR', true, { NO_COLOR: '' }, true],
  ['a pipe and FORCE_COLOR', false, { FORCE_COLOR: '1' }, true],
  ['a terminal and FORCE_COLOR=0', true, { FORCE_COLOR: '0' }, false],
])('shouldUseColor() follows the TTY, NO_COLOR and FORCE_COLOR: %s', (_, isTTY, environment, expected) => {
  expect(shouldUseColor(new FakeStream(isTTY), environment)).toBe(expected);
});

test('when stderr is a pipe, the progress indicator prints one line per step and omits the details after the colon', () => {
  const err = new FakeStream(false);
  const progress = new Terminal(new FakeStream(false), err, {}).progress();
  progress.step('starting 6 nodes');
  progress.step('waiting: 7000');
  progress.step('waiting: 7001');
  progress.note('Port 7000 is taken.');
  progress.done();
  expect(err.text).toBe('starting 6 nodes\nwaiting\nPort 7000 is taken.\n');
});

test('on a TTY, the progress indicator erases its spinner when done and leaves notes on the screen', () => {
  const err = new FakeStream(true);
  const progress = new Terminal(new FakeStream(false), err, {}).progress();
  progress.step('starting');
  progress.note('Port 7000 is taken.');
  progress.done();
  const CLEAR = '\r\x1b[2K';
  expect(err.text).toBe(`${CLEAR}⠙ starting${CLEAR}Port 7000 is taken.\n${CLEAR}⠹ starting${CLEAR}`);
});

test.each([false, true])('control characters are escaped in all output (color: %s)', (isTTY) => {
  const stdout = new FakeStream(isTTY);
  const terminal = new Terminal(stdout, stdout, {});
  const text = 'é\x1b]0;title\x07\r\x9b';
  const progress = terminal.progress();
  progress.step(text);
  progress.done();
  terminal.print(terminal.paint('red', text));
  terminal.printError(text);
  terminal.redraw(text);
  const shown = 'é\\x1b]0;title\\x07\\x0d\\u009b';
  expect(stdout.text.split(shown)).toHaveLength(5);
  expect(stdout.text).toContain(isTTY ? `\x1b[31m${shown}\x1b[39m\n` : `${shown}\n`);
});
