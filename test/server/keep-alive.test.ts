/** Tests when idle connections are probed, by the kernel's timer or by the workaround for older Node versions. */
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, type Server, Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { busConnectionHandler, createBusServer } from '../../src/server/net/bus-links.js';
import { type TrackedConnection, KeepAlive } from '../../src/server/net/keep-alive.js';

const knowsNumbers = Socket.prototype.setKeepAlive.length === 4;

const cancellable = (timer: NodeJS.Timeout) => ({ cancel: () => clearTimeout(timer) });
const FAKE_TIMERS = {
  after: (ms: number, run: () => void) => cancellable(setTimeout(run, ms)),
  every: (ms: number, run: () => void) => cancellable(setInterval(run, ms)),
};

describe('client keepalive', () => {
  let seconds: number;
  let calls: string[];

  beforeEach(() => {
    vi.useFakeTimers();
    seconds = 0;
    calls = [];
  });

  afterEach(() => vi.useRealTimers());

  function connection(): TrackedConnection {
    const setKeepAlive = (...args: unknown[]): void => void calls.push(`${seconds}: ${args.join(' ')}`);
    return { setKeepAlive, activeRound: 0, idleSeconds: 0 };
  }

  function pass(count: number): void {
    for (const end = seconds + count; seconds < end; ) {
      seconds++;
      vi.advanceTimersByTime(1000);
    }
  }

  test.runIf(knowsNumbers)('passes the delay, interval and probe count to the OS if Node supports them', () => {
    new KeepAlive(() => 300, FAKE_TIMERS).add(connection());
    expect(calls).toEqual(['0: true 300000 100000 3']);
  });

  test('enables keepalive in short bursts if Node cannot configure the probes', () => {
    const rounds = new KeepAlive(() => 30, FAKE_TIMERS, true);
    const one = connection();
    rounds.add(one);
    pass(20);
    one.activeRound = rounds.round;
    pass(65);
    const turns = [51, 61, 71, 81].flatMap((at) => [`${at}: true 30000 10000 3`, `${at + 3}: false`]);
    expect(calls).toEqual(turns);
    rounds.remove(one);
    pass(60);
    expect(calls).toEqual(turns);
  });

  test('is disabled by tcp-keepalive 0', () => {
    new KeepAlive(() => 0, FAKE_TIMERS).add(connection());
    pass(10_000);
    expect(calls).toEqual([]);
  });
});

/** Reads the seconds until the next keepalive probe from /proc/net/tcp. Returns null if keepalive is off. */
function secondsUntilProbe(localPort: number, remotePort: number): number | null {
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
  const rows = readFileSync('/proc/net/tcp', 'latin1').split('\n');
  const row = rows.find((line) => line.includes(`:${hex(localPort)} 0100007F:${hex(remotePort)} `));
  const [kind, hundredths = ''] = row?.trim().split(/\s+/)[5]?.split(':') ?? [];
  return kind === '02' ? Number.parseInt(hundredths, 16) / 100 : null;
}

test.runIf(process.platform === 'linux')(
  'TCP keepalive on an inbound cluster bus link starts after two node timeouts',
  async () => {
    const nobody = { onUp: () => {}, onBytes: () => {}, onDown: () => {} };
    let server: Server | null = null;
    const accepted = new Promise<void>((resolve) => {
      const meet = () => {
        resolve();
        return nobody;
      };
      server = createBusServer(busConnectionHandler(meet, () => 15_000));
    });
    const bus = server as unknown as Server;
    await new Promise<void>((resolve) => bus.listen(0, '127.0.0.1', resolve));
    const { port } = bus.address() as AddressInfo;
    const peer = connect(port, '127.0.0.1');
    await accepted;
    const inSeconds = secondsUntilProbe(port, peer.localPort ?? 0);
    expect(inSeconds).toBeGreaterThan(15);
    expect(inSeconds).toBeLessThanOrEqual(30);
    peer.destroy();
    bus.close();
  },
);
