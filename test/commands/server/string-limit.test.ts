/** No client builds a string that a request could not hold. */
import { expect, test } from 'vitest';
import { ERRORS } from '../../../src/base/errors.js';
import { ServerWithFiles } from '../../node/persistence/server-with-files.js';
import { TestNode } from '../../support/test-node.js';

const GIB = 2 ** 30;

test.each([
  [`SETRANGE k ${GIB - 1} x`, ERRORS.STRING_TOO_LONG],
  [`SETRANGE k ${4 * GIB} x`, ERRORS.STRING_TOO_LONG],
  [`SETBIT k ${8 * (GIB - 1)} 1`, ERRORS.BIT_OFFSET],
  [`BITFIELD k SET u8 ${8 * (GIB - 1)} 1`, ERRORS.BIT_OFFSET],
  [`BITFIELD k SET u16 ${8 * (GIB - 2)} 1`, ERRORS.BIT_OFFSET],
])('%s is refused even if proto-max-bulk-len allows it', (command, error) => {
  const client = new TestNode('proto-max-bulk-len 8gb').connect();
  expect(client.cmd(command)).toBe(`-${error}\r\n`);
  expect(client.cmd('EXISTS k')).toBe(':0\r\n');
});

test('the last bit of a string of 1 GiB - 1 byte can be addressed', () => {
  const client = new TestNode('proto-max-bulk-len 8gb').connect();
  expect(client.cmd(`GETBIT k ${8 * (GIB - 1) - 1}`)).toBe(':0\r\n');
});

test.each([`SETRANGE k ${2 << 20} x`, `SETBIT k ${16 << 20} 1`, `BITFIELD k SET u8 ${16 << 20} 1`])(
  'an AOF with %s loads under a lower limit',
  (command) => {
    const first = new ServerWithFiles(new Map(), { conf: ['appendonly yes'] });
    first.pass(1);
    first.cmd(command);
    first.pass(1000);
    const next = new ServerWithFiles(first.pages, { conf: ['appendonly yes', 'proto-max-bulk-len 1mb'] });
    next.pass(1000);
    expect(next.cmd('STRLEN k')).toBe(`:${(2 << 20) + 1}\r\n`);
    expect(next.cmd(command)).toMatch(/^-ERR/);
  },
);
