/** The simulated network: ordering, partitions and connection loss. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/sim/random.js';
import { Clock } from '../../../src/sim/simulation/clock.js';
import type { Endpoint } from '../../../src/sim/simulation/endpoint.js';
import { Network, type Party } from '../../../src/sim/simulation/network.js';

class TestParty implements Party {
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly received: string[] = [];
  accepted: Endpoint | null = null;

  constructor(
    readonly name: string,
    readonly address: string,
  ) {}

  deliver(run: () => void): void {
    run();
  }
}

function pair(seed: number) {
  const clock = new Clock();
  const network = new Network(clock, new Random(seed));
  const ann = new TestParty('ann', '10.0.0.1');
  const bob = new TestParty('bob', '10.0.0.2');
  const site = { name: 'bob', isPowered: true, party: bob as TestParty | null, isOpen: true };
  network.addSite(bob.address, {
    ...site,
    get isPowered() {
      return site.isPowered;
    },
    get party() {
      return site.party;
    },
    acceptorAt: (port) =>
      port === 1 && site.party !== null
        ? (end) => {
            bob.accepted = end;
            return events(bob);
          }
        : null,
  });
  const connect = (port = 1) => network.connect(ann, { host: bob.address, port }, events(ann));
  const pass = (ms: number) => clock.runUntil(clock.now + ms, () => false);
  return { network, ann, bob, site, connect, pass };
}

function events(party: TestParty) {
  return {
    onUp: () => void party.received.push('up'),
    onBytes: (bytes: Uint8Array) => void party.received.push(Buffer.from(bytes).toString()),
    onDown: (reason: string) => void party.received.push(`down: ${reason}`),
  };
}

const TEXT = 'a stream of bytes that is cut somewhere';
const seeds = Array.from({ length: 20 }, (_, seed) => seed);

describe.each(seeds)('seed %i', (seed) => {
  test('written bytes arrive in order, regardless of chunking', () => {
    const { bob, connect, pass } = pair(seed);
    const end = connect();
    for (const word of TEXT.split(/(?= )/)) end.write(Buffer.from(word)); // before the connection is established
    pass(100);
    expect(bob.received.join('')).toBe(TEXT);
    end.close();
    pass(100);
    expect(bob.received.at(-1)).toBe('down: ');
  });

  test('a partition delays data and delivers it in order after healing', () => {
    const { network, bob, connect, pass } = pair(seed);
    const end = connect();
    pass(10);
    network.cut('ann', 'bob');
    end.write(Buffer.from('one '));
    end.write(Buffer.from('two'));
    pass(10_000);
    expect(bob.received).toEqual([]);
    bob.accepted?.write(Buffer.from('the other way is free'));
    network.heal('ann', 'bob');
    pass(1000);
    expect(bob.received.join('')).toBe('one two');
  });
});

test('the network splits a write into different chunks for different seeds', () => {
  const cuts = new Set(
    seeds.map((seed) => {
      const { bob, connect, pass } = pair(seed);
      connect().write(Buffer.from(TEXT));
      pass(100);
      return bob.received.length;
    }),
  );
  expect(cuts.size).toBeGreaterThan(2);
});

test('a closed port refuses a connection, and a powered-off host does not respond', () => {
  const { ann, site, connect, pass } = pair(1);
  connect(2);
  pass(10);
  expect(ann.received).toEqual(['down: Connection refused']);
  site.isPowered = false;
  connect();
  pass(60_000);
  expect(ann.received).toHaveLength(1);
});

test('a killed process sends FIN, and a host that lost power sends RST only after it is powered on again', () => {
  for (const announced of [true, false]) {
    const { ann, bob, site, connect, pass } = pair(1);
    const end = connect();
    pass(10);
    const { accepted } = bob;
    if (announced) accepted?.closeOnExit();
    else accepted?.discard();
    site.isPowered = announced;
    pass(10_000);
    expect(ann.received).toEqual(announced ? ['up', 'down: '] : ['up']);
    if (announced) continue;
    end.write(Buffer.from('are you there?'));
    pass(10_000);
    expect(ann.received).toEqual(['up']);
    site.isPowered = true;
    end.write(Buffer.from('and now?'));
    pass(10);
    expect(ann.received).toEqual(['up', 'down: Connection reset by peer']);
  }
});

test('skew() reorders data that is sent on different connections between two hosts', () => {
  const { network, bob, connect, pass } = pair(3);
  network.skew('ann', 'bob', 1000);
  const ends = Array.from({ length: 6 }, () => connect());
  pass(10);
  bob.received.length = 0;
  for (const [i, end] of ends.entries()) end.write(Buffer.from(String(i)));
  pass(2000);
  expect(bob.received).toHaveLength(6);
  expect(bob.received).not.toEqual(['0', '1', '2', '3', '4', '5']);
});

test('writes during the handshake arrive in order', () => {
  const { bob, connect, pass } = pair(1);
  const end = connect();
  for (const letter of TEXT) {
    end.write(Buffer.from(letter));
    pass(0.09);
  }
  pass(100);
  expect(bob.received.join('')).toBe(TEXT);
});
