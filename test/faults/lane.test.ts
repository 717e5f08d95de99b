import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Lane, SILENT } from '../../src/faults/lane.js';

/** A host whose time moves in whole milliseconds. */
function fakeHost(random = () => 0.5) {
  let now = 0;
  const timers = new Set<{ at: number; run: () => void }>();
  const after = (ms: number, run: () => void) => {
    const timer = { at: now + ms, run };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  };
  const advance = (ms: number) => {
    for (const end = now + ms; ; now++) {
      for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run();
      if (now === end) return;
    }
  };
  return { monotonicMs: () => now, random, after, endOfIteration: (run) => void after(0, run), advance, timers };
}

test('each step arrives in order and within the jitter, and one timer serves them all', () => {
  const gaps = fc.array(fc.nat(60), { minLength: 1 });
  const randoms = fc.infiniteStream(fc.double({ min: 0, max: 1, noNaN: true }));
  fc.assert(
    fc.property(gaps, randoms, (gapsMs, stream) => {
      const host = fakeHost(() => stream.next().value);
      const lane = new Lane(host);
      lane.setLatency({ delayMs: 50, jitterMs: 20 });
      const arrivals: number[] = [];
      for (const [i, gapMs] of gapsMs.entries()) {
        const sentAt = host.monotonicMs();
        lane.add(() => {
          expect(Math.abs(host.monotonicMs() - sentAt - 50)).toBeLessThanOrEqual(20);
          arrivals.push(i);
        });
        host.advance(gapMs);
        expect(host.timers.size).toBeLessThanOrEqual(1);
      }
      host.advance(70);
      expect(arrivals).toEqual(gapsMs.map((_, i) => i));
    }),
  );
});

test.each([
  [0, 30],
  [1, 70],
])('the random number %i gives a delay of %i ms', (random, delayMs) => {
  const host = fakeHost(() => random);
  const lane = new Lane(host);
  lane.setLatency({ delayMs: 50, jitterMs: 20 });
  let arrivedAt = -1;
  lane.add(() => (arrivedAt = host.monotonicMs()));
  host.advance(100);
  expect(arrivedAt).toBe(delayMs);
});

test('a silent lane fills up, and delivers everything after the call that ends its fault', () => {
  const host = fakeHost();
  const lane = new Lane(host);
  lane.setLatency(SILENT);
  let [sent, arrived] = [0, 0];
  for (; !lane.isFull; sent++) lane.add(() => arrived++, 1);
  host.advance(1000);
  lane.setLatency(null);
  expect([arrived, sent < 100_000]).toEqual([0, true]);
  host.advance(0);
  expect([arrived, lane.isDirect, lane.queuedBytes]).toEqual([sent, true, 0]);
});
