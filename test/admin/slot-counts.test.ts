import { expect, test, vi } from 'vitest';
import { type Reply, ReplyError } from '../../src/resp/reply-reader.js';
import type { CommandTarget } from '../../src/admin/operations.js';
import { countKeys } from '../../src/admin/slot-counts.js';

/** A node that answers a batch with `batch`, and a single count with `single`. */
function nodeWith(batch: Reply[], single: Reply) {
  const ask = vi.fn(async (name: string) => (name === 'INFO' ? Buffer.alloc(0) : single));
  const node = {
    member: { name: 'node' },
    info: 'valkey_version:9.0.0',
    connection: { ask, exchange: async () => batch },
  };
  return { node: node as unknown as CommandTarget & { info: string }, ask };
}

test('counts the keys of all slots in one batch', async () => {
  const { node, ask } = nodeWith([0, 2, 0], 0);
  expect([...(await countKeys(node, [7, 8, 9]))]).toEqual([[8, 2]]);
  expect(ask).toHaveBeenCalledOnce();
});

test('repeats a count that got LOADING', async () => {
  const { node } = nodeWith([new ReplyError('LOADING wait'), 0], 3);
  expect([...(await countKeys(node, [7, 8]))]).toEqual([[7, 3]]);
});

test('does not take a refusal for an empty slot', async () => {
  const refusal = new ReplyError('NOPERM no permission');
  await expect(countKeys(nodeWith([refusal], refusal).node, [7])).rejects.toThrow('NOPERM');
});
