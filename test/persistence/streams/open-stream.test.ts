/** A stream that changes during a snapshot is written as it was at the start, and no memory leaks. */
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { viewOf } from '../../../src/base/bytes.js';
import { Slice } from '../../../src/base/slice.js';
import { NONE, STREAM } from '../../../src/keyspace/entry.js';
import type { Database } from '../../../src/keyspace/database.js';
import { LEFT } from '../../../src/keyspace/types/common.js';
import { StreamCursor } from '../../../src/keyspace/types/stream.js';
import { StreamId } from '../../../src/keyspace/types/stream-id.js';
import type { KeyWriter } from '../../../src/persistence/key-writer.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../../src/persistence/snapshot.js';
import { Request } from '../../../src/resp/request.js';
import { CommandRunner } from '../../support/command-runner.js';
import { tries } from '../../support/tries.js';
import { contentOf } from '../content.js';

/** The first number selects the operation, and the other two its arguments. */
type Draw = readonly [what: number, x: number, y: number];

const aDraw: fc.Arbitrary<Draw> = fc.tuple(fc.nat(1000), fc.nat(300), fc.nat(300));
const id = (ms: number, seq = 0): StreamId => new StreamId().set(0, ms, 0, seq);

/** Applies random operations to the stream in key k. */
class Changer {
  private readonly db: Database;

  constructor(private readonly server: CommandRunner) {
    this.db = server.engine.database(0);
  }

  private entry(): number {
    const key = Buffer.from('k');
    const e = this.db.peekBytes(key, viewOf(key), 0, 1);
    if (e !== NONE) this.db.willChange(e);
    return e;
  }

  add(n: number): void {
    const request = Request.of('k', 'field', `value ${n}`, 'other', `${n}`);
    const e = this.entry() || this.db.create(request, 0, STREAM, 0);
    const { streams } = this.db.engine.values;
    const last = streams.lastId(e, new StreamId());
    if (n % 3 === 0) last.set(0, last.msLow + 1 + (n % 7), 0, n);
    else last.increment();
    streams.append(e, last, request, 1, 1 + (n % 2));
  }

  change([what, x, y]: Draw): void {
    const e = this.entry();
    const { streams } = this.db.engine.values;
    const { groups } = streams;
    if (e === NONE) return this.add(x);
    const g = this.pick(groups.first(e), (one) => groups.next(e, one), x);
    const changes: (() => unknown)[] = [
      () => this.add(x),
      () => this.add(y),
      () => streams.remove(e, this.someId(e, x)),
      () => streams.trimToLength(e, streams.length(e) - (x % 10), y % 2 === 0, 0),
      () => streams.trimToId(e, this.someId(e, x % 30), y % 2 === 0, 0),
      () => this.setBack(e, y % 15),
      () => groups.create(e, Slice.of(`g${x % 5}`), this.someId(e, y), x - 1),
      () => this.server.run('EXPIRE', 'k', '1000'),
      () => this.server.run('RENAME', 'k', 'k'),
      () => x % 5 === 0 && this.server.run(y % 2 === 0 ? 'DEL' : 'UNLINK', 'k'),
      () => this.server.run('COPY', 'k', `copy${x % 3}`, 'REPLACE'),
      () => this.server.run('RENAME', `copy${x % 3}`, 'k'),
      () => x % 9 === 0 && this.server.run('FLUSHALL'),
    ];
    if (g !== 0) changes.push(...this.ofGroup(e, g, x, y));
    changes[what % changes.length]?.();
  }

  private ofGroup(e: number, g: number, x: number, y: number): (() => unknown)[] {
    const { streams } = this.db.engine.values;
    const { groups } = streams;
    const c = this.pick(groups.firstConsumer(g), (one) => groups.nextConsumer(g, one), y);
    const deliver = (): void => {
      if (c === 0) return;
      const p = groups.assign(g, c, this.someId(e, x));
      groups.setDeliveredAt(p, 1000 + y);
      groups.setDeliveries(p, groups.deliveries(p) + 1);
    };
    const acknowledge = (): void => {
      const p = groups.findPending(g, this.someId(e, x));
      if (p !== 0) groups.acknowledge(g, p);
    };
    const makeConsumer = (): unknown => groups.createConsumer(g, Slice.of(`c${y % 4}`), y);
    return [
      ...[deliver, deliver, deliver, deliver, acknowledge, acknowledge, makeConsumer, makeConsumer],
      () => c !== 0 && x % 4 === 0 && groups.removeConsumer(g, c),
      () => x % 4 === 0 && groups.destroy(e, g),
      () => groups.setLastDelivered(g, this.someId(e, x)),
    ];
  }

  private pick(first: number, next: (one: number) => number, n: number): number {
    let one = first;
    for (let i = n % 3; i > 0 && one !== 0; i--) one = next(one) || first;
    return one;
  }

  /** Returns the ID of an existing or deleted entry, or an ID that may be added later. */
  private someId(e: number, n: number): StreamId {
    const { streams } = this.db.engine.values;
    const found = new StreamId();
    let node = streams.firstNode(e);
    for (let i = n % 12; i > 0 && node !== 0; i--) node = streams.nextNode(node) || streams.firstNode(e);
    if (node === 0) return id(n);
    streams.nodeId(node, found);
    for (let i = n % 4; i > 0; i--) found.increment();
    return found;
  }

  /** Deletes the last entries and lowers the last ID, so that new entries get IDs in the old range. */
  private setBack(e: number, count: number): void {
    const { streams } = this.db.engine.values;
    for (let n = count; n > 0 && streams.length(e) > 0; n--) streams.remove(e, this.lastEntry(e));
    streams.setLastId(e, streams.length(e) > 0 ? this.lastEntry(e) : id(1));
  }

  private lastEntry(e: number): StreamId {
    const { streams } = this.db.engine.values;
    const cursor = new StreamCursor();
    streams.seek(e, id(0), new StreamId().max(), LEFT, cursor);
    streams.next(cursor);
    return cursor.id;
  }
}

class SmallRdbWriter extends RdbWriter {
  override createSideWriter(): RdbWriter {
    return new SmallRdbWriter({ compress: true, checksum: false, usage: 'none' });
  }
  override isHuge(): boolean {
    return true;
  }
}

function loadedFrom(file: readonly Uint8Array[]) {
  const { engine } = new CommandRunner(1);
  const loader = new RdbLoader(engine, { checksum: true, now: engine.now, isPrimary: false });
  expect(loader.feed(Buffer.concat(file))).toEqual({ kind: 'done', rest: 0 });
  return contentOf(engine);
}

const runs = fc.tuple(
  fc.array(aDraw, { maxLength: 400, size: 'max' }),
  fc.array(fc.tuple(aDraw, fc.integer({ min: -300, max: 400 })), { maxLength: 250, size: 'max' }),
);

function made(draws: readonly Draw[]): { server: CommandRunner; changer: Changer } {
  const server = new CommandRunner(1);
  server.engine.observer = null;
  server.engine.values.limits.streamNodeMaxEntries = 3;
  const changer = new Changer(server);
  for (const draw of draws) changer.change(draw);
  return { server, changer };
}

function expectNothingLeft({ engine }: CommandRunner): void {
  engine.openTempDatabases();
  engine.flushAll();
  engine.dropTempDatabases();
  while (engine.lazyFree.work(() => false));
  expect(engine.arena.used).toBe(0);
}

const FULL_HEAP = { limitBytes: 0, maxMapSize: 2 ** 23, isShort: () => true, canAllocate: () => false };

test('a snapshot writes a stream in one step if the heap has no room to track its consumer groups', () => {
  const { server, changer } = made([]);
  for (let i = 0; i < 30; i++) changer.add(i);
  server.run('XGROUP', 'CREATE', 'k', 'g', '0');
  const opened = [undefined, FULL_HEAP].map((heap) => {
    const writer = new SmallRdbWriter({ compress: true, checksum: true, usage: 'none' });
    const startStream = vi.spyOn(SmallRdbWriter.prototype, 'startStream');
    const snapshot = new Snapshot(server.engine, writer, [], heap);
    while (snapshot.step(writer.pendingBytes + 100) === 'more');
    const count = startStream.mock.calls.length;
    startStream.mockRestore();
    expect(loadedFrom([writer.take()])).toEqual(contentOf(server.engine));
    return count;
  });
  expect(opened).toEqual([1, 0]);
});

test('a snapshot contains the stream as it was when the snapshot started', () => {
  fc.assert(
    fc.property(runs, ([before, turns]) => {
      const { server, changer } = made(before);
      const moment = contentOf(server.engine);
      const writer: KeyWriter = new SmallRdbWriter({ compress: true, checksum: true, usage: 'none' });
      const snapshot = new Snapshot(server.engine, writer, [], before.length % 4 === 0 ? FULL_HEAP : undefined);
      const file: Uint8Array[] = [];
      for (const [draw, bytes] of turns) {
        changer.change(draw);
        if (bytes > 0) snapshot.step(bytes);
        file.push(writer.take());
      }
      while (snapshot.step(500) === 'more') file.push(writer.take());
      file.push(writer.take());
      expect(loadedFrom(file)).toEqual(moment);
      expect([snapshot.heldBytes, server.engine.values.streams.nodes.guard]).toEqual([0, null]);
      expectNothingLeft(server);
    }),
    { numRuns: tries(60) },
  );
});

test.each([3, 100])(
  'a stream whose last ID is below its deleted entries is saved and loaded unchanged (%i entries per node)',
  (most) => {
    const server = new CommandRunner(1);
    server.engine.values.limits.streamNodeMaxEntries = most;
    const lines = ['XADD k 5-0 f a', 'XADD k 6-0 f b', 'XDEL k 6-0', 'XTRIM k MINID 6-0', 'XSETID k 1-0'];
    for (const line of [...lines, 'XADD k 2-0 f c', 'XADD k 3-0 f d']) server.run(...line.split(' '));
    expect(server.run('XREAD', 'STREAMS', 'k', '2-0')).toContain('3-0');
    server.run('XADD', 'k', '5-0', 'f', 'e');
    expect(server.run('XLEN', 'k')).toBe(':3\r\n');
    const moment = contentOf(server.engine);
    for (const id of ['2-0 f=c', '3-0 f=d', '5-0 f=e']) expect(moment[0]?.get('k')).toContain(id);
    const writer = new SmallRdbWriter({ compress: true, checksum: true, usage: 'none' });
    const snapshot = new Snapshot(server.engine, writer, []);
    while (snapshot.step(500) === 'more');
    expect(loadedFrom([writer.take()])).toEqual(moment);
  },
);

test('a snapshot omits a pending entry that is assigned to a new consumer after the snapshot started', () => {
  const { server, changer } = made([]);
  for (let i = 0; i < 30; i++) changer.add(i);
  const db = server.engine.database(0);
  const { groups } = db.engine.values.streams;
  const key = Buffer.from('k');
  const e = db.peekBytes(key, viewOf(key), 0, 1);
  const g = groups.create(e, Slice.of('g'), id(9), 0);
  const c = groups.createConsumer(g, Slice.of('old'), 1);
  for (const ms of [1, 5, 9]) groups.assign(g, c, id(ms));
  const moment = contentOf(server.engine);
  const writer = new SmallRdbWriter({ compress: true, checksum: true, usage: 'none' });
  const snapshot = new Snapshot(server.engine, writer, []);
  db.willChange(e);
  groups.assign(g, groups.createConsumer(g, Slice.of('new'), 2), id(7));
  groups.removeConsumer(g, c);
  const file: Uint8Array[] = [];
  while (snapshot.step(100) === 'more') file.push(writer.take());
  expect(loadedFrom([...file, writer.take()])).toEqual(moment);
});

test('an aborted snapshot leaks no memory', () => {
  fc.assert(
    fc.property(runs, ([before, turns]) => {
      const { server, changer } = made(before);
      const writer = new SmallRdbWriter({ compress: true, checksum: true, usage: 'none' });
      const snapshot = new Snapshot(server.engine, writer, []);
      for (const [draw, bytes] of turns) {
        changer.change(draw);
        if (bytes > 0) snapshot.step(bytes / 4);
        writer.take();
      }
      snapshot.cancel();
      writer.take();
      expect([snapshot.heldBytes, server.engine.values.streams.nodes.guard]).toEqual([0, null]);
      expectNothingLeft(server);
    }),
    { numRuns: tries(20) },
  );
});
