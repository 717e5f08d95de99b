/** The follower's key ledger against a plain Set, on a simulated disk. A tiny journal makes it use several levels. */
import { expect, test } from 'vitest';
import { KeyLedger } from '../../../src/copy/core/key-ledger.js';
import { Random } from '../../../src/sim/random.js';
import { Disk, DiskFiles } from '../../../src/sim/simulation/disk.js';

const nothing = () => {};
const keyOf = (n: number) => Buffer.from(`key:${n}`);

function open(disk: Disk, capacity: number, onStep = nothing) {
  return new KeyLedger(new DiskFiles(disk, onStep, nothing, nothing), 'keys', capacity);
}

test('the ledger has exactly the keys that were added and not removed, also after it is opened again', () => {
  const random = new Random(1);
  const disk = new Disk(random);
  const model = new Set<number>();
  let ledger = open(disk, 64);
  expect(ledger.wasFound).toBe(false);
  ledger.clear();
  for (let i = 1; i <= 30_000; i++) {
    const [n, isWritten] = [random.below(6000), random.chance(0.7)];
    ledger.set(0, keyOf(n), isWritten);
    model[isWritten ? 'add' : 'delete'](n);
    if (i % 10 === 0) ledger.flush();
    if (i % 7000 === 0) ledger = open(disk, 64);
  }
  const all = Array.from({ length: 7000 }, (_, n) => n);
  expect(all.filter((n) => ledger.has(0, keyOf(n)) !== model.has(n))).toEqual([]);
  expect(all.filter((n) => ledger.has(1, keyOf(n)))).toEqual([]);
  ledger.clear();
  expect(all.filter((n) => open(disk, 64).has(0, keyOf(n)))).toEqual([]);
});

test('keys that come and go do not make the files grow', () => {
  const disk = new Disk(new Random(1));
  const ledger = open(disk, 16);
  ledger.clear();
  for (let n = 0; n < 20_000; n++) {
    ledger.set(0, keyOf(n), true);
    ledger.set(0, keyOf(n - 100), false);
    ledger.flush();
  }
  const sizes = Array.from({ length: 12 }, (_, level) => disk.inode(`keys/level-${level}`)?.bytes.length ?? 0);
  expect(sizes.reduce((sum, bytes) => sum + bytes) / 8).toBeLessThan(500);
});

test('a power failure at any step keeps every change that was synced', () => {
  for (let steps = 1; steps < 400; steps += 3) {
    const random = new Random(steps);
    const disk = new Disk(random);
    open(disk, 4).clear();
    let left = steps;
    const ledger = open(disk, 4, () => {
      if (--left < 0) throw new RangeError('power failure');
    });
    const synced = new Map<number, boolean>();
    expect(() => {
      for (;;) {
        const [n, isWritten] = [random.below(40), random.chance(0.6)];
        synced.delete(n);
        ledger.set(0, keyOf(n), isWritten);
        ledger.sync();
        synced.set(n, isWritten);
      }
    }).toThrow('power failure');
    disk.losePower();
    const reopened = open(disk, 4);
    expect([...synced].filter(([n, isWritten]) => reopened.has(0, keyOf(n)) !== isWritten)).toEqual([]);
  }
});
