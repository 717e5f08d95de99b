/** Tells a torn nodes.conf, which the log repairs, from one that was edited by hand. */
import { expect, test } from 'vitest';
import { formatRecord, statesInLogs } from '../../../src/node/cluster/state-record.js';

const OLD = `${'a'.repeat(756)}vars currentEpoch 6 lastVoteEpoch 0\n`;
const NEW = `${'b'.repeat(744)}vars currentEpoch 7 lastVoteEpoch 0\n`;
const LOG = Buffer.concat([OLD, NEW].flatMap((text, number) => formatRecord({ number, text: Buffer.from(text) })));

test.each([
  ['the new text with newline padding', NEW.padEnd(OLD.length, '\n')],
  ['the new text with zero padding', NEW.padEnd(OLD.length, '\0')],
  ['the new text followed by the end of the old text', NEW + OLD.slice(NEW.length)],
  ['one new sector followed by old sectors', NEW.slice(0, 512) + OLD.slice(512)],
])('statesInLogs() returns the logged states if nodes.conf contains %s', (_, file) => {
  expect(statesInLogs(Buffer.from(file), [LOG])?.map(({ number }) => number)).toEqual([0, 1]);
});

test.each([
  ['an appended line', `${NEW}# comment\n`],
  ['a changed epoch', NEW.replace('currentEpoch 7', 'currentEpoch 8')],
])('statesInLogs() returns null if nodes.conf has %s', (_, file) => {
  expect(statesInLogs(Buffer.from(file), [LOG])).toBeNull();
});
