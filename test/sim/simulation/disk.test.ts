/** The simulated disk: power failures and I/O errors. */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { Random } from '../../../src/sim/random.js';
import { Disk, DiskFiles } from '../../../src/sim/simulation/disk.js';

const bytes = (text: string): Uint8Array => Buffer.from(text);

function machine(seed: number): { disk: Disk; files: DiskFiles } {
  const disk = new Disk(new Random(seed));
  const files = new DiskFiles(
    disk,
    () => {},
    () => {},
    (_ms, run) => run(),
  );
  return { disk, files };
}

const read = (files: DiskFiles, path: string): string | null => {
  const found = files.read(path);
  return found === null ? null : Buffer.from(found).toString();
};

/** The steps of an atomic file replacement. */
const SAVE: readonly ((files: DiskFiles, text: string) => void)[] = [
  (files, text) => files.write('conf.new', bytes(text)),
  (files) => files.sync('conf.new'),
  (files) => files.rename('conf.new', 'conf'),
  (files) => files.syncDirectory('.'),
];

function after(seed: number, steps: number): string | null {
  const { disk, files } = machine(seed);
  for (const step of SAVE) step(files, 'old');
  for (const step of SAVE.slice(0, steps)) step(files, 'the new one');
  disk.losePower();
  return read(files, 'conf');
}

describe('a power failure', () => {
  const seeds = Array.from({ length: 40 }, (_, seed) => seed);

  test.each([
    [0, ['old']],
    [1, ['old']],
    [2, ['old']],
    [3, ['old', 'the new one']],
    [4, ['the new one']],
  ])('after %i steps of an atomic save leaves the file with one of the contents %j', (steps, possible) => {
    const found = new Set(seeds.map((seed) => after(seed, steps)));
    expect([...found].sort()).toEqual(possible);
  });

  test('can leave a mix of old and new data in a file that was not synced', () => {
    const found = new Set(
      seeds.map((seed) => {
        const { disk, files } = machine(seed);
        files.write('a', bytes('a'.repeat(2000)));
        files.sync('a');
        files.syncDirectory('.');
        files.write('a', bytes('b'.repeat(2000)));
        disk.losePower();
        return read(files, 'a');
      }),
    );
    expect(found).toContain('a'.repeat(2000));
    expect(found).toContain('b'.repeat(2000));
    expect(found).toContain(`${'b'.repeat(512)}${'a'.repeat(1488)}`);
  });
});

test('a write to a full disk throws and leaves a partial file', () => {
  const { disk, files } = machine(1);
  disk.isFull = true;
  expect(() => files.write('a', bytes('12345678'))).toThrow(FileError);
  expect(read(files, 'a')).toBe('1234');
});

test('sync() and rename() fail with ENOENT for a missing file', () => {
  const { files } = machine(1);
  expect(() => files.sync('a')).toThrow('No such file or directory');
  expect(() => files.rename('a', 'b')).toThrow('No such file or directory');
});

test.each<[string, (files: DiskFiles, finishes: (() => void)[]) => void]>([
  ['a blocking fsync of a handle', (files) => files.openForAppend('a', 'append').sync()],
  ['a blocking fsync of the path', (files) => files.sync('a')],
  [
    'a faster background fsync',
    (files, finishes) => {
      files.openForAppend('a', 'append').syncInBackground(() => {});
      finishes.pop()?.();
    },
  ],
])('a slow background fsync does not undo %s that began later', (_, syncAgain) => {
  const disk = new Disk(new Random(1));
  const finishes: (() => void)[] = [];
  const files = new DiskFiles(
    disk,
    () => {},
    () => {},
    (_ms, run) => void finishes.push(run),
  );
  files.overwrite('a', bytes('the old text')).syncInBackground(() => {});
  files.syncDirectory('.');
  files.overwrite('a', bytes('new'));
  syncAgain(files, finishes);
  finishes.pop()?.();
  expect(Buffer.from(disk.durable('a') ?? []).toString()).toBe('new');
});
