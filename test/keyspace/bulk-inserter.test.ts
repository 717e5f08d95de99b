/** The announced number of keys lets tables grow early, but a wrong number wastes little memory. */
import { expect, test } from 'vitest';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../src/persistence/rdb-writer.js';
import { eachKey, nextSlot } from '../../src/keyspace/scan.js';
import { SLOT_COUNT } from '../../src/slots/slot-set.js';
import { CommandRunner } from '../support/command-runner.js';

const KEYS = 1000;

test.each([
  [0, KEYS, KEYS],
  [1500, 1500, 1500],
  [2 ** 35, KEYS, 8 * KEYS],
])('a slot of 1,000 keys that is announced with %d gets %d to %d buckets', (announced, least, most) => {
  const [source, target] = [new CommandRunner(), new CommandRunner()];
  const keys = Array.from({ length: KEYS }, (_, i) => `{tag}${i}`);
  for (const key of keys) source.run('SET', key, 'v');
  const writer = new RdbWriter({ compress: false, checksum: true, usage: 'none' });
  writer.begin([]);
  writer.selectDatabase(0, announced * SLOT_COUNT, 0);
  eachKey(source.db, (e) => writer.entry(source.db, e));
  writer.end();
  const { db, engine } = target;
  new RdbLoader(engine, { checksum: true, now: 0, isPrimary: true }).feed(writer.take());
  expect(target.run('EXISTS', ...keys)).toBe(`:${KEYS}\r\n`);
  const buckets = engine.tables.bucketCount(db.slotTable(nextSlot(db, -1)));
  expect(buckets).toBeGreaterThanOrEqual(least);
  expect(buckets).toBeLessThanOrEqual(most);
});
