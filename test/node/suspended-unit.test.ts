import { expect, test } from 'vitest';
import { serverWithAof } from './persistence/aof/aof-server.js';

test('suspending a unit does not copy its commands, and other units do not overwrite them', () => {
  const { propagation } = serverWithAof([]).node.dispatcher;
  propagation.beginInternal(0, 2).text('DEL').text('first');
  const unit = propagation.suspend();
  propagation.beginInternal(0, 2).text('DEL').text('other');
  propagation.endDeletions();
  propagation.resume(unit);
  expect(propagation.suspend().buf).toBe(unit.buf);
  expect(unit.buf.toString('latin1', 0, unit.at)).toMatch(/first\r\n$/);
});
