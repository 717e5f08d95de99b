/** Tests the lines that `status --watch` writes to a pipe. */
import { expect, test } from 'vitest';
import { changedLines } from '../../../src/cli/status/watch.js';
import type { Status } from '../../../src/cli/status/status-report.js';
import { parseView } from '../../../src/parsers/topology.js';

const [A, B] = ['a', 'b'].map((letter) => letter.repeat(40)) as [string, string];

function statusOf(lines: readonly string[], state: Status['state'], problems: string[] = []): Status {
  const view = lines.length === 0 ? null : parseView(`${lines.join('\n')}\n`);
  const nodes = [A, B].map((id, i) => ({
    member: { name: `node-${i + 1}`, port: 7000 + i },
    pid: null,
    line: view?.lines.get(id) ?? null,
    id,
  }));
  return { dir: 'data', state, slotsCovered: 16384, problems, nodes };
}

const PRIMARY_A = `${A} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-16383`;
const REPLICA_B = `${B} 127.0.0.1:7001@17001 slave ${A} 0 0 1 connected`;
const PRIMARY_B = `${B} 127.0.0.1:7001@17001 myself,master - 0 0 2 connected 0-16383`;

test('changedLines() returns all lines for the first status, and afterwards only the lines that changed', () => {
  const healthy = statusOf([PRIMARY_A, REPLICA_B], 'ok');
  const degraded = statusOf([PRIMARY_B], 'degraded', ['node-1 on port 7000 is not running', '7001 suspects 7000']);
  const withoutTime = (lines: string[]) => lines.map((line) => line.replace(/^\d\d:\d\d:\d\d /, ''));
  expect(withoutTime(changedLines(healthy, null))).toEqual([
    'data: ok, 16384 of 16384 slots are served',
    'node-1 on port 7000: primary of 0-16383',
    'node-2 on port 7001: replica of node-1',
  ]);
  expect(withoutTime(changedLines(degraded, healthy))).toEqual([
    'data: degraded, 16384 of 16384 slots are served',
    'node-1 on port 7000: unreachable',
    'node-2 on port 7001: primary of 0-16383',
    '7001 suspects 7000',
  ]);
  expect(changedLines(degraded, degraded)).toEqual([]);
});
