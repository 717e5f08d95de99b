/** Random writes with field TTLs, XNACK and IDMP: snapshots, propagation, the counters and memory stay correct. */
import { describe, expect, test } from 'vitest';
import { PROFILES, type ProfileName } from '../../src/base/profiles.js';
import type { Database } from '../../src/keyspace/database.js';
import { canHaveFieldTtls, hasMembers, NO_EXPIRY, STREAM } from '../../src/keyspace/entry.js';
import { eachKey } from '../../src/keyspace/scan.js';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { Snapshot } from '../../src/persistence/snapshot.js';
import { formatOfDataset } from '../../src/persistence/versions/formats.js';
import { seeded } from '../golden/seeded.mjs';
import { serverWithAof } from '../node/persistence/aof/aof-server.js';
import { CommandRunner } from '../support/command-runner.js';
import { seeds } from '../support/tries.js';
import { anyWrite, argsOf, NEWER_TEMPLATES, TEMPLATES } from './any-write.js';
import { datasetOf, withoutDeliveryTimes } from './dataset.js';

const FOCUSED = [
  ...NEWER_TEMPLATES,
  ...TEMPLATES.filter((template) =>
    /^(H|X[^S]|SADD|SREM|SPOP|RENAME|COPY|MOVE|PEXPIRE |PERSIST|SWAPDB)/.test(template),
  ),
];

function drawFrom(random: () => number): { what: number; x: number; y: number } {
  const below = (n: number): number => Math.floor(random() * n);
  return { what: below(1 << 16), x: below(16), y: below(1 << 16) };
}

function nextArgs(random: () => number): string[] {
  const draw = drawFrom(random);
  return argsOf(FOCUSED[draw.what % FOCUSED.length] ?? '', draw);
}

/** Writes every hash table member by member and every stream node by node, so that writes reach open values. */
class IncrementalWriter extends RdbWriter {
  override readonly openAbove = 2;
  override isHuge(db: Database, e: number): boolean {
    return db.kind(e) === STREAM || hasMembers(db.kind(e));
  }
}

function volatileHashCount(db: Database): number {
  let count = 0;
  const { ttls } = db.engine.values.hashes;
  db.engine.withExpiredKeys(() =>
    eachKey(db, (e) => void (count += Number(canHaveFieldTtls(db.kind(e)) && ttls.earliest(e) !== NO_EXPIRY))),
  );
  return count;
}

describe.each(['valkey-9', 'redis-8'] as const)('%s', (name: ProfileName) => {
  const profile = PROFILES[name];

  test.each(seeds(60, 2))('a snapshot holds the data of its start, whatever is written meanwhile (seed %i)', (seed) => {
    const random = seeded(seed);
    const server = new CommandRunner(3, { profile });
    const { engine } = server;
    Object.assign(engine.values.limits, {
      hashMaxListpackEntries: 8,
      setMaxListpackEntries: 8,
      streamNodeMaxEntries: 3,
    });
    const write = (): void => {
      if (random() < 0.1) anyWrite(server, drawFrom(random));
      else server.run(...nextArgs(random));
    };
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 600; i++) write();
      const expected = datasetOf(engine);
      const { format } = formatOfDataset(engine, profile.rdbVersion);
      const writer = new IncrementalWriter({ compress: true, checksum: true, usage: 'none', format });
      const snapshot = new Snapshot(engine, writer, []);
      const loaded = new CommandRunner(3).engine;
      const loader = new RdbLoader(loaded, { checksum: true, now: engine.now, isPrimary: false });
      for (let i = 0; i < 200; i++) write();
      while (snapshot.step(40) === 'more') {
        for (const byte of writer.take()) loader.feed(Uint8Array.of(byte));
        write();
      }
      expect(loader.feed(writer.take())).toEqual({ kind: 'done', rest: 0 });
      expect(datasetOf(loaded)).toEqual(expected);
      for (const db of [0, 1, 2].map((i) => engine.database(i)))
        expect(db.volatileHashCount).toBe(volatileHashCount(db));
    }
    engine.openTempDatabases(); // keeps the flush from releasing the whole arena
    engine.flushAll();
    engine.dropTempDatabases();
    while (engine.lazyFree.work(() => false));
    expect([engine.arena.used, engine.values.streams.nodes.extrasCount]).toEqual([0, 0]);
  });

  test.each(seeds(30, 2))('the propagated commands rebuild the data in the default profile (seed %i)', (seed) => {
    const random = seeded(seed);
    const server = serverWithAof([`compat ${name}`, 'hash-max-listpack-entries 8', 'appendfsync no']);
    const client = server.connect();
    for (let i = 0; i < 1000; i++) {
      client.run(...nextArgs(random));
      if (random() < 0.03) server.pass(Math.floor(random() * 200));
    }
    const restarted = serverWithAof([], server.disk);
    expect(restarted.log.filter((line) => /CRITICAL|Cannot apply|Unknown/.test(line))).toEqual([]);
    const [before, after] = [server, restarted].map(({ node }) => withoutDeliveryTimes(datasetOf(node.engine)));
    expect(after).toBe(before);
  });
});
