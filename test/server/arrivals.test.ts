/** Tests that bursts of connections and long iterations are served fairly, and that no input is lost. */
import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Arrivals } from '../../src/server/net/arrivals.js';
import { KeepAlive } from '../../src/server/net/keep-alive.js';
import type { ConnectionHandlers } from '../../src/server/net/connection.js';
import { createServer } from '../../src/server/net/sockets.js';

const NO_END_MS = 1e9;

describe('deferred input', () => {
  const shared = Buffer.alloc(64 * 1024);
  let calls: string[];

  beforeEach(() => {
    calls = [];
  });

  function sender(name: string): { received(length: number): void } {
    return { received: (length) => calls.push(`${name}: ${shared.toString('latin1', 0, length)}`) };
  }

  function sends(arrivals: Arrivals, who: { received(length: number): void }, text: string): void {
    arrivals.received(who, shared.write(text, 'latin1'));
  }

  test('input is delivered immediately if no connection was accepted', () => {
    const arrivals = new Arrivals(shared, NO_END_MS);
    sends(arrivals, sender('a'), 'PING');
    expect(calls).toEqual(['a: PING']);
  });

  test('input is deferred while connections are being accepted, and is delivered in order once an event-loop iteration accepts none', async () => {
    const arrivals = new Arrivals(shared, NO_END_MS);
    const a = sender('a');
    const b = sender('b');
    for (const text of ['1', '2', '3']) {
      arrivals.add();
      sends(arrivals, a, text);
      sends(arrivals, b, text);
      await turn();
      expect(calls).toEqual([]);
    }
    await turn();
    expect(calls).toEqual(['a: 1', 'b: 1', 'a: 2', 'b: 2', 'a: 3', 'b: 3']);
    sends(arrivals, a, '4');
    expect(calls.at(-1)).toBe('a: 4');
  });

  test('input is delivered after the time limit even if connections keep arriving', async () => {
    const arrivals = new Arrivals(shared, -1); // the limit is always exceeded
    arrivals.add();
    sends(arrivals, sender('a'), 'PING');
    arrivals.add();
    await turn();
    expect(calls).toEqual(['a: PING']);
  });

  test('deferred input is delivered as soon as it exceeds 1 MiB', () => {
    const arrivals = new Arrivals(shared, NO_END_MS);
    const lengths: number[] = [];
    arrivals.add();
    for (let i = 0; i < 17; i++) arrivals.received({ received: (length) => lengths.push(length) }, shared.length);
    expect(lengths).toEqual(Array(17).fill(shared.length));
  });
});

describe('a long iteration', () => {
  function setUp() {
    const shared = Buffer.alloc(64 * 1024);
    const clock = { now: 0 };
    const arrivals = new Arrivals(shared, undefined, () => clock.now);
    const served: string[] = [];
    const send = (text: string, costMs: number): void => {
      const received = (length: number): void => {
        served.push(shared.toString('latin1', 0, length));
        clock.now += costMs;
      };
      arrivals.received({ received }, shared.write(text, 'latin1'));
    };
    return { arrivals, clock, served, send };
  }

  // biome-ignore format: a table
  test.each([
    // case                                    ms per read  ms before the slice  served at once and after a slice
    ['quick reads are not queued',             0.01,        0,                   [50, 50]],
    ['slow reads are served in slices',        0.5,         0,                   [8, 10]],
    ['a slow fsync makes the slice longer',    0.5,         5,                   [8, 28]],
  ])('%s', async (_, costMs, gapMs, expected) => {
    const { clock, served, send } = setUp();
    for (let i = 0; i < 50; i++) send('PING', costMs);
    const atOnce = served.length;
    clock.now += gapMs;
    await turn();
    expect([atOnce, served.length]).toEqual(expected);
  });

  test.each([0, 7, 8])('no read stays queued after read %i stalls', async (slow) => {
    const { served, send } = setUp();
    for (let i = 0; i < 50; i++) send('PING', i === slow ? 100 : 0.5);
    await turn();
    expect(served).toHaveLength(50);
  });

  test('all input is served once, intact and in the order of reading', async () => {
    const read = fc.record({ length: fc.nat(8500), costMs: fc.constantFrom(0, 0.3, 2), event: fc.nat(40) });
    await fc.assert(
      fc.asyncProperty(fc.array(read, { minLength: 100, maxLength: 200 }), async (reads) => {
        const { arrivals, served, send } = setUp();
        const sent = reads.map(({ length }, i) => `${i}`.padEnd(length, ` ${i}`));
        for (const [i, { costMs, event }] of reads.entries()) {
          send(sent[i], costMs);
          if (event === 20) arrivals.add();
          else if (event % 8 === 7) await turn();
        }
        for (let i = 0; i < sent.length; i++) await turn();
        expect(served.join() === sent.join()).toBe(true);
      }),
      { numRuns: 30, endOnFailure: true },
    );
  });
});

describe('deferred input on real sockets', () => {
  const CLIENTS = 30;
  const events: string[] = [];
  const handlers: ConnectionHandlers<{ name: string }> = {
    shared: Buffer.alloc(64 * 1024),
    accept(link) {
      events.push('came');
      return { name: link.remote };
    },
    received(_, length) {
      events.push(`sent ${handlers.shared.toString('latin1', 0, length)}`);
    },
    ended: () => events.push('ended'),
    gone: () => {},
  };
  const arrivals = new Arrivals(handlers.shared, NO_END_MS);
  const server = createServer({ handlers, arrivals, keepAlive: new KeepAlive(() => 0), unixPath: '' });

  afterEach(() => {
    server.close();
  });

  test('30 simultaneous connections are all accepted before the first is served', async () => {
    const clients = await visit(CLIENTS, (client, i) => client.write(`${i}`));
    while (count('sent') < CLIENTS) await turn();
    expect(events.slice(0, CLIENTS)).toEqual(Array(CLIENTS).fill('came'));
    expect(new Set(events.slice(CLIENTS))).toEqual(new Set(clients.map((_, i) => `sent ${i}`)));
    for (const client of clients) client.destroy();
    while (count('ended') < CLIENTS) await turn();
  });

  test('deferred input is delivered before the end event', async () => {
    const [client] = await visit(1, (client) => client.end('last words'));
    while (count('ended') < 1) await turn();
    expect(events).toEqual(['came', 'sent last words', 'ended']);
    client?.destroy();
  });

  async function visit(n: number, greet: (client: Socket, i: number) => void): Promise<Socket[]> {
    events.length = 0;
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const clients = Array.from({ length: n }, () => connect(port, '127.0.0.1'));
    clients.forEach(greet);
    return clients;
  }

  function count(kind: string): number {
    return events.filter((event) => event.startsWith(kind)).length;
  }
});
