/** Model test of consumer groups, consumers and pending entries against Maps. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Slice } from '../../../src/base/slice.js';
import { STREAM } from '../../../src/keyspace/entry.js';
import { recordOf } from '../../../src/keyspace/types/record.js';
import { PendingCursor } from '../../../src/keyspace/types/stream-groups.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';
import { tries } from '../../support/tries.js';
import { freeValue, idOf, moveIfForced, newEntry, newParts, numberOf, slice } from './helpers.js';

interface Pending {
  readonly consumer: string;
  readonly at: number;
  readonly times: number;
}
interface Group {
  readonly last: bigint;
  readonly read: number;
  readonly consumers: Map<string, number>;
  readonly pending: Map<bigint, Pending>;
}
type Groups = Map<string, Group>;

function fixture() {
  const parts = newParts(1);
  return { ...parts, groups: parts.values.streams.groups, e: newEntry(parts.arena, STREAM) };
}
type Fixture = ReturnType<typeof fixture>;

const inOrder = <T>(all: Map<string, T>): [string, T][] => [...all].sort(([a], [b]) => (a < b ? -1 : 1));
const byId = (all: Map<bigint, Pending>): [bigint, Pending][] => [...all].sort(([a], [b]) => (a < b ? -1 : 1));

function nameOf({ groups }: Fixture, g: number): string {
  const name = new Slice();
  groups.name(g, name);
  return name.toString();
}

/** The pending entries of a group or consumer with an ID >= `from`. */
function pendingFrom(w: Fixture, gOrC: number, from: bigint): [bigint, Pending][] {
  const { groups } = w;
  const all: [bigint, Pending][] = [];
  const cursor = new PendingCursor();
  const id = new StreamId();
  for (let p = groups.seekPending(gOrC, idOf(from), cursor); p !== 0; p = groups.nextPending(cursor)) {
    const consumer = nameOf(w, groups.owner(p));
    const pending = { consumer, at: groups.deliveredAt(p), times: groups.deliveries(p) };
    all.push([numberOf(groups.pendingId(p, id)), pending]);
  }
  return all;
}

function contents(w: Fixture, e: number): Groups {
  const { groups } = w;
  const all: Groups = new Map();
  for (let g = groups.first(e); g !== 0; g = groups.next(e, g)) {
    const consumers = new Map<string, number>();
    for (let c = groups.firstConsumer(g); c !== 0; c = groups.nextConsumer(g, c)) {
      consumers.set(nameOf(w, c), groups.seenAt(c));
    }
    const last = numberOf(groups.lastDelivered(g, new StreamId()));
    const pending = new Map(pendingFrom(w, g, 0n));
    all.set(nameOf(w, g), { last, read: groups.entriesRead(g), consumers, pending });
  }
  return all;
}

function check(w: Fixture, model: Groups, from: bigint): void {
  const { groups, e } = w;
  const found = contents(w, e);
  expect(found).toEqual(model);
  expect([...found.keys()]).toEqual(inOrder(model).map(([name]) => name));
  expect(groups.count(e)).toBe(model.size);
  for (const [name, { consumers, pending }] of model) {
    const g = groups.find(e, slice(name));
    expect(groups.pendingCount(g)).toBe(pending.size);
    expect(pendingFrom(w, g, from)).toEqual(byId(pending).filter(([id]) => id >= from));
    const last = groups.lastPending(g, new PendingCursor());
    if (last !== 0) expect(numberOf(groups.pendingId(last, new StreamId()))).toBe(byId(pending).at(-1)?.[0]);
    for (const consumer of consumers.keys()) {
      const own = byId(pending).filter(([, each]) => each.consumer === consumer);
      const c = groups.findConsumer(g, slice(consumer));
      expect(groups.pendingCount(c)).toBe(own.length);
      expect(pendingFrom(w, c, from)).toEqual(own.filter(([id]) => id >= from));
    }
  }
}

const name = fc.oneof(fc.constantFrom('a', 'b', 'b'.repeat(300), ''), fc.integer({ min: 0, max: 200 }).map(String));
const step = fc.record({
  what: fc.constantFrom('create', 'many', 'assign', 'assign', 'assign', 'acknowledge', 'remove', 'destroy'),
  group: fc.constantFrom('g', 'h', 'g'.repeat(260)),
  consumer: name,
  id: fc.bigInt({ min: 0n, max: 200n }),
  n: fc.integer({ min: 1, max: 150 }),
});
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

function assign({ groups, e }: Fixture, model: Groups, { group, consumer, id, n }: Step): void {
  const g = groups.find(e, slice(group));
  const c = groups.findConsumer(g, slice(consumer)) || groups.createConsumer(g, slice(consumer), n);
  const to = model.get(group)!;
  if (!to.consumers.has(consumer)) to.consumers.set(consumer, n);
  for (let i = 0; i < n; i++) {
    const each = ((id + BigInt(i)) << 64n) / 3n;
    const p = groups.assign(g, c, idOf(each));
    groups.setDeliveredAt(p, n);
    groups.setDeliveries(p, n * 1e8);
    to.pending.set(each, { consumer, at: n, times: n * 1e8 });
  }
}

function acknowledge({ groups, e }: Fixture, model: Groups, { group, id, n }: Step): void {
  const g = groups.find(e, slice(group));
  for (let i = 0; i < n; i++) {
    const each = ((id + BigInt(i)) << 64n) / 3n;
    const p = groups.findPending(g, idOf(each));
    expect(p !== 0).toBe(model.get(group)!.pending.delete(each));
    if (p !== 0) groups.acknowledge(g, p);
  }
}

function apply(w: Fixture, model: Groups, each: Step): void {
  const { groups, e } = w;
  const { what: op, group, consumer, id, n } = each;
  const g = groups.find(e, slice(group));
  const known = model.get(group);
  expect(g !== 0).toBe(known !== undefined);
  if (known === undefined || op === 'create') {
    expect(groups.create(e, slice(group), idOf(id), -1) !== 0).toBe(known === undefined);
    if (known === undefined) model.set(group, { last: id, read: -1, consumers: new Map(), pending: new Map() });
  } else if (op === 'assign') assign(w, model, each);
  else if (op === 'acknowledge') acknowledge(w, model, each);
  else if (op === 'many') {
    for (let i = 0; i < n; i++) {
      const isNew = groups.createConsumer(g, slice(`${i}`), i) !== 0;
      expect(isNew).toBe(!known.consumers.has(`${i}`));
      if (isNew) known.consumers.set(`${i}`, i);
    }
  } else if (op === 'remove' && known.consumers.delete(consumer)) {
    const own = [...known.pending].filter(([, one]) => one.consumer === consumer);
    expect(groups.removeConsumer(g, groups.findConsumer(g, slice(consumer)))).toBe(own.length);
    for (const [one] of own) known.pending.delete(one);
  } else if (op === 'destroy') {
    groups.destroy(e, g);
    model.delete(group);
  }
}

test('consumer groups match a Map model after random changes, copying and moving, and leak no memory', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), fc.bigInt({ min: 0n, max: 1n << 71n }), (steps, from) => {
      const w = fixture();
      const before = w.arena.used;
      const model: Groups = new Map();
      for (const each of steps) {
        apply(w, model, each);
        moveIfForced(w, w.e);
      }
      check(w, model, from);

      const { groups, e, arena, values } = w;
      const other = newEntry(arena, STREAM);
      values.copy(STREAM, recordOf(arena, e), recordOf(arena, other));
      expect(contents(w, other)).toEqual(model);
      const third = newEntry(arena, STREAM);
      for (let g = groups.first(e); g !== 0; g = groups.first(e)) groups.moveTo(e, g, third);
      expect(contents(w, third)).toEqual(model);
      for (let more = true; more; ) more = !values.freeSome(STREAM, recordOf(arena, third), 7);
      freeValue(arena, values, other);
      arena.free(other);
      arena.free(third);
      expect(arena.used).toBe(before);
    }),
    { numRuns: tries(100) },
  );
});
