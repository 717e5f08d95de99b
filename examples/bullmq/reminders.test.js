import { once } from 'node:events';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { testWith } from 'sextet/vitest';
import { expect, onTestFinished, vi } from 'vitest';

const HOUR_MS = 3_600_000;
const test = testWith({
  server: { clock: () => Date.now() },
  client: (server) => new Redis(server.url, { maxRetriesPerRequest: null }),
});

async function advance(server, ms) {
  // A worker that has not blocked yet would start its wait after the jump.
  while (!(await server.command('INFO', 'clients')).includes('blocked_clients:1')) {
    await new Promise((resolve) => setImmediate(resolve));
  }
  vi.setSystemTime(Date.now() + ms);
}

test('a reminder is sent after a day', async ({ server, client }) => {
  vi.setSystemTime(Date.now()); // freezes Date, and leaves the timers real
  onTestFinished(() => vi.useRealTimers());
  const queue = new Queue('reminders', { connection: client });
  const job = await queue.add('remind', { user: 'alice' }, { delay: 24 * HOUR_MS });
  const worker = new Worker('reminders', async () => Date.now(), { connection: client });
  const completed = once(worker, 'completed');

  try {
    await advance(server, 23 * HOUR_MS);
    expect(await job.getState()).toBe('delayed');
    await advance(server, HOUR_MS);
    const [, sentAt] = await completed;
    expect(sentAt - job.timestamp).toBe(24 * HOUR_MS);
  } finally {
    await worker.close();
    await queue.close();
  }
});
