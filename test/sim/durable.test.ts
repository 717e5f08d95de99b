import { expect, test } from 'vitest';
import { KeyHistory, TOKEN_BYTES } from '../../src/sim/durable/history.js';

/** `a` and `b` are concurrent writes. */
function violationOf(script) {
  const found: string[] = [];
  const history = new KeyHistory('k', (message) => found.push(message));
  const [a, b] = [history.beginAppend(), history.beginAppend()];
  const ack = (append, place) => history.acknowledge(append, place * TOKEN_BYTES);
  const read = (...appends) => history.beginRead()(appends.map(({ token }) => token).join(''));
  script({ history, a, b, ack, read });
  return found[0];
}

test('concurrent commands may take any order, and a write without a reply may appear late', () => {
  const script = ({ history, a, b, ack, read }) => {
    const finishRead = history.beginRead();
    ack(b, 1);
    finishRead('');
    read(b);
    read(b, a);
  };
  expect(violationOf(script)).toBeUndefined();
});

test.each([
  ['a stale read', ({ a, ack, read }) => [ack(a, 1), read()], 'returns 0 bytes'],
  ['a read that goes back', ({ a, read }) => [read(a), read()], 'returns 0 bytes'],
  ['a replaced write', ({ a, b, ack }) => [ack(a, 1), ack(b, 1)], 'there'],
  ['a repeated write', ({ a, read }) => read(a, a), 'shown it at 0'],
  ['an invented value', ({ read }) => read({ token: 'other' }), 'no client'],
  ['a refused write that appears', ({ history, a, read }) => [history.refuse(a), read(a)], 'error reply'],
  ['an error for a visible write', ({ history, a, read }) => [read(a), history.refuse(a)], 'error reply'],
  ['a write in the past', ({ history, a, ack }) => [ack(a, 2), ack(history.beginAppend(), 1)], 'sent after'],
])('%s is not linearizable', (_, script, text) => {
  expect(violationOf(script)).toContain(text);
});
