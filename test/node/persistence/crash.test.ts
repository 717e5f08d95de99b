/** Cuts the power at each I/O step of a save. A restart must load either the previous or the new dataset. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Disk, DiskFiles } from '../../../src/sim/simulation/disk.js';
import { tries } from '../../support/tries.js';
import { type Pages, ServerWithFiles } from './server-with-files.js';

const NOTHING: Pages = new Map();

class PowerCut extends Error {}

/** Creates a server that crashes just before a disk operation, when the countdown `disk.crashIn` reaches zero. */
function serverOn(disk: Disk): ServerWithFiles {
  const step = (): void => {
    disk.steps++;
    if (disk.crashIn !== null && --disk.crashIn === 0) throw new PowerCut();
  };
  const server = new ServerWithFiles(NOTHING, {
    conf: ['save ""'],
    files: new DiskFiles(
      disk,
      step,
      () => {},
      () => {},
    ),
  });
  server.pass(1);
  return server;
}

function dies(run: () => void): void {
  try {
    run();
  } catch (error) {
    if (!(error instanceof PowerCut)) throw error;
  }
}

/**
 * Saves, changes the data, and cuts the power during a second save. Returns the digests of the old data, the new data,
 * and the data found after a restart.
 */
function crash(save: string, stepsUntil: number, seed: number): { old: string; fresh: string; found: string } {
  const disk = new Disk(new Random(seed, 1));
  const server = serverOn(disk);
  server.cmd('DEBUG POPULATE 50');
  server.cmd('RPUSH list a b c');
  server.cmd('SAVE');
  const old = server.cmd('DEBUG DIGEST');
  server.cmd('SET key:1 changed');
  server.cmd('DEL list');
  const fresh = server.cmd('DEBUG DIGEST');
  disk.crashIn = stepsUntil;
  dies(() => {
    server.cmd(save);
    server.pass(100);
  });
  disk.crashIn = null;
  disk.losePower();
  const next = serverOn(disk);
  expect(next.exits).toEqual([]);
  return { old, fresh, found: next.cmd('DEBUG DIGEST') };
}

describe.each(['SAVE', 'BGSAVE'])('%s', (save) => {
  test.each([1, 2, 3, 4, 5, 6, 7])(
    'leaves either the old or the new dataset on disk after a power failure at I/O step %i',
    (step) => {
      for (let seed = 0; seed < tries(20, 3); seed++) {
        const { old, fresh, found } = crash(save, step, seed);
        expect([old, fresh]).toContain(found);
      }
    },
  );

  test('keeps the new dataset if the power fails after the save has completed', () => {
    for (let seed = 0; seed < tries(20, 3); seed++) {
      const { fresh, found } = crash(save, 1000, seed);
      expect(found).toBe(fresh);
    }
  });
});
