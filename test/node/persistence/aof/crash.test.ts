/**
 * Kills the process or cuts the power at each I/O step of AOF creation, appending and rewriting. The recovered data
 * must lie between what was acknowledged and what was sent.
 */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import { tries } from '../../../support/tries.js';
import { CrashingServer, numberAt, startsOn } from './crashing-server.js';
import type { AofServer } from './aof-server.js';

const SEEDS = tries(2);

/** A number means that many INCR commands, `pass` advances the clock, and anything else is a command. */
const PLAN = ['3', 'BGREWRITEAOF', '2', 'pass', '2', 'BGREWRITEAOF', 'pass', '1'];

interface Outcome {
  /** The highest value acknowledged, and the number of INCR commands sent. */
  readonly acknowledged: number;
  readonly asked: number;
  readonly found: number;
  readonly steps: number;
}

function perform(server: AofServer, counts: { acknowledged: number; asked: number }): void {
  for (const order of PLAN) {
    if (order === 'pass') server.pass(200);
    else if (order.startsWith('B')) server.cmd(order);
    else
      for (let i = Number(order); i > 0; i--) {
        counts.asked++;
        const reply = server.cmd('INCR n');
        if (reply.startsWith(':')) counts.acknowledged = Number(reply.slice(1));
      }
  }
}

/** Runs the plan up to an I/O step, then restarts on the resulting disk. */
function crashAt(step: number, seed: number, conf: readonly string[], takesPower: boolean): Outcome {
  const disk = new Disk(new Random(seed, 1));
  const counts = { acknowledged: 0, asked: 0 };
  const instance = new CrashingServer(step);
  instance.run(conf, disk, (server) => perform(server, counts));
  if (takesPower) disk.losePower();
  const next = startsOn(disk, conf);
  expect(next.log.join('\n')).not.toContain('FATAL');
  return { ...counts, found: numberAt((line) => next.cmd(line), 'n'), steps: instance.steps };
}

const stepsOf = (conf: readonly string[]): number => crashAt(Number.POSITIVE_INFINITY, 0, conf, false).steps;

const ALWAYS = ['appendfsync always'];

describe.each<[string, readonly string[]]>([
  ['RDB', ALWAYS],
  ['commands', [...ALWAYS, 'aof-use-rdb-preamble no']],
])('appendfsync always (base file format: %s)', (_, conf) => {
  const steps = stepsOf(conf);

  test('killing the process at any I/O step loses no acknowledged write', () => {
    for (let step = 1; step <= steps; step++) {
      const { acknowledged, asked, found } = crashAt(step, 0, conf, false);
      expect(found, `step ${step}`).toBeGreaterThanOrEqual(acknowledged);
      expect(found, `step ${step}`).toBeLessThanOrEqual(asked);
    }
  });

  test('a power failure at any I/O step loses no acknowledged write', () => {
    for (let step = 1; step <= steps; step++)
      for (let seed = 0; seed < SEEDS; seed++) {
        const { acknowledged, asked, found } = crashAt(step, seed, conf, true);
        expect(found, `step ${step}, seed ${seed}`).toBeGreaterThanOrEqual(acknowledged);
        expect(found, `step ${step}, seed ${seed}`).toBeLessThanOrEqual(asked);
      }
  });
});

test('appendfsync everysec: a power failure leaves a loadable prefix of the writes', () => {
  const steps = stepsOf([]);
  for (let step = 1; step <= steps; step++) {
    const { asked, found } = crashAt(step, step, [], true);
    expect(found).toBeLessThanOrEqual(asked);
  }
});
