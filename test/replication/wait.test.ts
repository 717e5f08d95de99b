/** The list of clients blocked in WAIT. */
import { expect, test } from 'vitest';
import { WaitList } from '../../src/replication/wait.js';

const acks =
  (...offsets: readonly number[]) =>
  (offset: number) =>
    offsets.filter((acked) => acked >= offset).length;

function waiting(): WaitList<string> {
  const list = new WaitList<string>();
  list.add('one at 10', 10, 1);
  list.add('two at 10', 10, 2);
  list.add('one at 20', 20, 1);
  return list;
}

test('WaitList.satisfied() returns the clients that have enough ACKs, oldest first, with their ACK counts', () => {
  const list = waiting();
  expect(list.satisfied(acks())).toEqual([]);
  expect(list.satisfied(acks(10, 9))).toEqual([{ client: 'one at 10', replicas: 1 }]);
  expect(list.satisfied(acks(25, 12))).toEqual([
    { client: 'two at 10', replicas: 2 },
    { client: 'one at 20', replicas: 1 },
  ]);
  expect(list.size).toBe(0);
});

test('WaitList.satisfied() does not return a removed client', () => {
  const list = waiting();
  list.remove('one at 10');
  expect(list.satisfied(acks(10)).map(({ client }) => client)).toEqual([]);
});
