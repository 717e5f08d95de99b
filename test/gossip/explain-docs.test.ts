/** Checks that the example in docs/learn/EXPLAIN.md matches the actual reply of a node. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseOptions } from '../../src/cli/command-line.js';
import { runSim, simCommand } from '../../src/cli/sim/sim.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { FakeStream } from '../terminal/fake-stream.js';

/** `sextet sim` prints the time and the node before each line. */
const PREFIX_WIDTH = 16;

test('running the lab scenario linked in EXPLAIN.md produces the CLUSTER EXPLAIN reply shown there', async () => {
  const page = readFileSync('docs/learn/EXPLAIN.md', 'utf8');
  const link = /v1\/\S+/.exec(page.replaceAll('\\\n', ''))?.[0] ?? 'no link in the page';
  const out = new FakeStream(false);
  expect(await runSim(parseOptions(simCommand, [link], {}), new Terminal(out, new FakeStream(false), {}))).toBe(0);

  const lines = out.text.split('\n').map((line) => line.slice(PREFIX_WIDTH));
  const start = lines.indexOf('> CLUSTER EXPLAIN');
  const shown = /^> CLUSTER EXPLAIN$.*?(?=\n\.\.\.$)/ms.exec(page)?.[0].split('\n') ?? ['no reply in the page'];
  expect(shown.length).toBeGreaterThan(10);
  expect(lines.slice(start, start + shown.length)).toEqual(shown);
});
