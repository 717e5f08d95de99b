import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type Recipient, ReplyQueue, type ReplyLink } from '../../../src/node/connections/reply-queue.js';
import { BASE_SIZE, ReplyWriter } from '../../../src/resp/writer.js';
import { tries } from '../../support/tries.js';

/** A fake connection that can be slow. It verifies that queued buffers are not modified before they are sent. */
class Peer implements Recipient, ReplyLink {
  readonly link = this;
  readonly closing = false;
  pushed: Buffer[] | null = null;
  pushedBytes = 0;
  sentBytes = 0;
  isSlow = false;
  readonly backlogs: number[] = [];
  private readonly waiting: { bytes: Buffer; was: Buffer }[] = [];
  private taken = '';

  write(bytes: Buffer): void {
    if (this.isSlow || this.waiting.length > 0) this.waiting.push({ bytes, was: Buffer.from(bytes) });
    else this.taken += bytes.toString('latin1');
  }

  queuedBytes(): number {
    return this.waiting.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  onBacklog(bytes: number): void {
    this.backlogs.push(bytes);
  }

  end(): void {}
  close(): void {}

  /** Drains the queue and returns everything received so far. */
  readAll(): string {
    for (const { bytes, was } of this.waiting.splice(0)) {
      expect(bytes.equals(was)).toBe(true);
      this.taken += bytes.toString('latin1');
    }
    return this.taken;
  }
}

class EventLoop {
  private waiting: (() => void)[] = [];
  readonly out = new ReplyWriter();
  readonly queue = new ReplyQueue(this.out, { endOfIteration: (run) => void this.waiting.push(run) });

  end(): void {
    for (const run of this.waiting.splice(0)) run();
  }

  reply(to: Peer, text: string): void {
    this.out.raw(text);
    this.queue.flush(to);
  }
}

describe('ReplyQueue', () => {
  test('sends replies to their clients at the end of the event-loop iteration', () => {
    const [loop, a, b] = [new EventLoop(), new Peer(), new Peer()];
    loop.reply(a, '+1\r\n');
    loop.reply(b, '+2\r\n');
    loop.reply(a, '+3\r\n');
    expect(a.readAll() + b.readAll()).toBe('');
    loop.end();
    expect([a.readAll(), b.readAll()]).toEqual(['+1\r\n+3\r\n', '+2\r\n']);
  });

  test('sends replies immediately while one client is active, and batches them when a second appears', () => {
    const [loop, a, b] = [new EventLoop(), new Peer(), new Peer()];
    for (let i = 0; i < 20; i++) {
      loop.reply(a, '.');
      loop.end();
    }
    loop.reply(a, 'x');
    expect(a.readAll()).toBe(`${'.'.repeat(20)}x`);
    for (let i = 0; i < 70; i++) loop.reply(i % 2 === 0 ? a : b, '-');
    loop.end();
    loop.reply(a, 'y');
    expect(a.readAll().endsWith('y')).toBe(false);
  });

  test('never overwrites a buffer that is still queued for a slow client', () => {
    const [loop, slow, quick] = [new EventLoop(), new Peer(), new Peer()];
    slow.isSlow = true;
    let sent = '';
    for (let i = 0; i < 50; i++) {
      const text = `reply ${i}\r\n`;
      loop.reply(slow, text);
      loop.reply(quick, 'other\r\n');
      sent += text;
      loop.end();
    }
    expect(slow.backlogs.at(-1)).toBe(sent.length);
    expect(slow.readAll()).toBe(sent);
    expect(quick.readAll()).toBe('other\r\n'.repeat(50));
  });

  test('sends a reply of several megabytes in chunks, after the replies already queued', () => {
    const [loop, a, b] = [new EventLoop(), new Peer(), new Peer()];
    loop.reply(a, 'first');
    loop.reply(b, 'second');
    const long = 'v'.repeat(900_000);
    for (let i = 0; i < 4; i++) loop.out.raw(long);
    loop.queue.flush(a);
    loop.reply(b, 'third');
    loop.end();
    expect(a.readAll()).toBe(`first${long.repeat(4)}`);
    expect(b.readAll()).toBe('secondthird');
    expect(loop.out.buf.length).toBe(BASE_SIZE);
  });

  test('sends replies before push messages', () => {
    const [loop, a] = [new EventLoop(), new Peer()];
    loop.queue.push(a, Buffer.from('>'));
    loop.reply(a, '+OK\r\n');
    loop.end();
    expect(a.readAll()).toBe('+OK\r\n>');
  });
});

test('each client receives its own replies in order, for any mix of reply sizes and client speeds', () => {
  const step = fc.record({
    who: fc.nat(4),
    length: fc.oneof({ weight: 5, arbitrary: fc.nat(200) }, fc.nat(100_000), fc.nat(1_500_000)),
    how: fc.constantFrom('flush', 'flush', 'now in between', 'end of turn', 'slows', 'reads'),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const loop = new EventLoop();
      const peers = Array.from({ length: 5 }, () => new Peer());
      const sent = peers.map(() => '');
      for (const { who: index, length, how: action } of steps) {
        const peer = peers[index] as Peer;
        if (action === 'slows') peer.isSlow = true;
        else if (action === 'reads') {
          peer.isSlow = false;
          peer.readAll();
        } else if (action === 'end of turn') loop.end();
        const text = String.fromCharCode(97 + (length % 26)).repeat(length);
        loop.out.raw(text);
        if (action === 'now in between') {
          loop.queue.sendNow(peer);
          loop.out.raw('-');
        }
        loop.queue.flush(peer);
        sent[index] += action === 'now in between' ? `${text}-` : text;
      }
      loop.end();
      for (const [i, peer] of peers.entries()) expect(peer.readAll() === sent[i]).toBe(true);
    }),
    { numRuns: tries(60) },
  );
});

test('ReplyQueue merges many push messages into a few buffers and delivers them in order', () => {
  const queue = new ReplyQueue(new ReplyWriter(), { endOfIteration: () => {} });
  const peer = new Peer();
  const messages = Array.from({ length: 10_300 }, (_, i) => `:${i}\r\n`);
  for (const message of messages) queue.push(peer, Buffer.from(message));
  expect(peer.pushed?.length).toBeLessThan(100);
  queue.sendAll();
  expect(peer.readAll()).toBe(messages.join(''));
});
