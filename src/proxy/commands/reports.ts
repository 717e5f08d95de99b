/** Merges the logs and reports that each node keeps for itself, so that they read like those of one server. */
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import type { Handler, Task } from '../clients/task.js';
import { array, bytesOf, decode, elementsOf, type Frame, integer, isError, joinElements } from '../frames.js';
import { listOf, map, textOf } from '../frames.js';
import { HEAP_FULL, hasHeapToDecode } from '../memory.js';
import { combine } from '../routing/combine.js';
import { sendToNodes, workingNodes } from './fan-out.js';

const DEFAULT_COUNT = 10;

type Merge = (replies: readonly Buffer[], command: readonly string[], resp: number) => Frame;

/** The nodes check the arguments, so `merge` gets only valid commands. */
function merging(merge: Merge, nodesOf: (client: ProxyClient) => readonly BackendNode[] = workingNodes): Handler {
  return function* (client, command): Task {
    const replies = yield* sendToNodes(client, nodesOf(client), { command, isRepeatable: true });
    if (replies.length === 0 || replies.some(isError)) return combine('all_succeeded', replies);
    return hasHeapToDecode(client.proxy.host, replies) ? merge(replies, command, client.resp) : HEAP_FULL;
  };
}

const numberOf = (frame: Buffer): number => Number(textOf(decode(frame)));
const nameOf = (frame: Buffer): string => textOf(decode(frame));

/** Splits a map, or a flat list of names and values, into its encoded values. */
function encodedFields(frame: Buffer): Map<string, Buffer> {
  const items = elementsOf(frame);
  return new Map(items.flatMap((item, i) => (i % 2 === 0 ? [[nameOf(item), items[i + 1]] as const] : [])));
}

function encodeFields(resp: number, fields: Iterable<readonly [string, Frame]>): string {
  return map(resp, Object.fromEntries([...fields].map(([name, value]) => [name, bytesOf(value).toString('latin1')])));
}

function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): Item[][] {
  const groups = new Map<string, Item[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item)) ?? [];
    groups.set(keyOf(item), group);
    group.push(item);
  }
  return [...groups.values()];
}

/** SLOWLOG GET and COMMANDLOG GET. Entries have whole seconds, so within a second the nodes take turns. */
export const commandLog = merging((replies, [, , written]) => {
  const count = Number(written ?? DEFAULT_COUNT);
  const entries = replies.flatMap((reply) => {
    const oldestFirst = elementsOf(reply).reverse();
    const timed = oldestFirst.map((frame) => ({ frame, at: numberOf(elementsOf(frame)[1]) }));
    return groupBy(timed, ({ at }) => String(at)).flatMap((second) => second.map((it, turn) => ({ ...it, turn })));
  });
  entries.sort((a, b) => b.at - a.at || b.turn - a.turn);
  return joinElements(entries.slice(0, count < 0 ? undefined : count).map(({ frame }) => frame));
});

/** ACL LOG. The same denial on several nodes becomes one entry, as it would on one server. */
export const aclLog = merging((replies, [, , written], resp) => {
  if (written?.toLowerCase() === 'reset') return replies[0];
  type Entry = Map<string, Buffer>;
  const field = (entry: Entry, name: string): string => nameOf(entry.get(name) ?? bytesOf(integer(0)));
  const entries = replies.flatMap(elementsOf).map(encodedFields);
  entries.sort((a, b) => Number(field(a, 'age-seconds')) - Number(field(b, 'age-seconds')));
  const identity = (entry: Entry): string =>
    JSON.stringify(['reason', 'context', 'object', 'username'].map((name) => field(entry, name)));
  const merged = groupBy(entries, identity).map((group) => {
    const count = group.reduce((sum, entry) => sum + Number(field(entry, 'count')), 0);
    return encodeFields(resp, [...group[0], ['count', integer(count)]]);
  });
  return array(merged.slice(0, Math.max(0, Number(written ?? DEFAULT_COUNT))));
});

/** Each event has its name, the time and latency of its latest sample, its maximum, and in Valkey two totals. */
export const latencyLatest = merging((replies) => {
  const events = replies.flatMap(elementsOf).map(elementsOf);
  events.sort((a, b) => numberOf(b[1]) - numberOf(a[1]));
  const merged = groupBy(events, ([name]) => nameOf(name)).map((group) => {
    const columnOf = (i: number): number[] => group.map((event) => numberOf(event[i]));
    const total = (i: number): number => columnOf(i).reduce((a, b) => (i === 3 ? Math.max(a, b) : a + b));
    return joinElements(group[0].map((frame, i) => (i < 3 ? frame : bytesOf(integer(total(i))))));
  });
  return joinElements(merged);
});

/** A server keeps one sample per second, the highest. */
export const latencyHistory = merging((replies) => {
  const samples = replies.flatMap((reply) => listOf(decode(reply))).map((sample) => listOf(sample).map(Number));
  samples.sort((a, b) => a[0] - b[0] || b[1] - a[1]);
  return array(groupBy(samples, ([at]) => String(at)).map(([highest]) => array(highest.map(integer))));
});

export const latencyHistogram = merging((replies, _command, resp) => {
  const commands = groupBy(
    replies.flatMap((reply) => [...encodedFields(reply)]),
    ([name]) => name,
  );
  const merged = commands.map((group) => {
    // The buckets of a reply are cumulative.
    const calls = new Map<number, number>();
    for (const [, frame] of group) {
      const row = listOf(listOf(decode(frame))[3]).map(Number);
      for (let i = 0; i < row.length; i += 2)
        calls.set(row[i], (calls.get(row[i]) ?? 0) + row[i + 1] - (row[i - 1] ?? 0));
    }
    let total = 0;
    const buckets = [...calls]
      .sort(([a], [b]) => a - b)
      .map(([upTo, count]) => integer(upTo) + integer((total += count)));
    const histogram = `${resp === 3 ? `%${buckets.length}` : `*${2 * buckets.length}`}\r\n${buckets.join('')}`;
    return [group[0][0], map(resp, { calls: integer(total), histogram_usec: histogram })] as const;
  });
  return encodeFields(resp, merged);
});

/** Any node that has samples of the event draws the graph. */
export function* latencyGraph(client: ProxyClient, command: readonly string[]): Task {
  return combine('one_succeeded', yield* sendToNodes(client, workingNodes(client), { command, isRepeatable: true }));
}

/** MEMORY STATS. Sizes and counts are the totals of the primaries, and ratios are those of the first. */
export const memoryStats = merging(
  (replies, _command, resp) => sumFields(replies, resp),
  ({ proxy }) => proxy.map.primaries,
);

function sumFields(frames: readonly Buffer[], resp: number): string {
  const fields = groupBy(
    frames.flatMap((frame) => [...encodedFields(frame)]),
    ([name]) => name,
  );
  const merged = fields.map((group): [string, Frame] => {
    const [[name, first]] = group;
    const values = group.map(([, value]) => value);
    if (Array.isArray(decode(first))) return [name, sumFields(values, resp)];
    const isTotal = typeof decode(first) === 'number' && !name.includes('-per-');
    return [name, isTotal ? integer(values.map(numberOf).reduce((a, b) => a + b)) : first];
  });
  return encodeFields(resp, merged);
}
