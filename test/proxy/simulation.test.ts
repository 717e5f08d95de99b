/**
 * Runs the proxy under the simulator's faults. Pipelining clients append numbered items to lists. A failover may lose
 * items, but no list may ever hold an item twice, out of order, or after the proxy said that it was not written.
 */
import { expect, test } from 'vitest';
import { decode } from '../../src/proxy/frames.js';
import { slotOfKey } from '../../src/proxy/routing/keys.js';
import { Ledger } from '../../src/sim/clients/ledger.js';
import { SlotMigrator } from '../../src/sim/clients/slot-migrator.js';
import { FaultInjector } from '../../src/sim/faults/injector.js';
import { drawFaults } from '../../src/sim/faults/plan.js';
import { Random } from '../../src/sim/random.js';
import { confFor, NODE_TIMEOUT_MS } from '../../src/sim/setting.js';
import { seeds } from '../support/tries.js';
import { ProxyStage, plain } from './simulated-proxy.js';

const CHAOS_MS = 30_000;
const TAGS = ['a', 'b', 'c'];

class Writer {
  readonly notExecuted = new Set<number>();
  readonly client;
  acknowledged = 0;
  isStopped = false;
  /** Checks for the replies that are due. */
  readonly due: ((reply: unknown) => void)[] = [];
  private next = 0;

  constructor(
    private readonly stage: ProxyStage,
    private readonly name: string,
    private readonly random: Random,
  ) {
    this.client = stage.connect();
    this.client.pipeline('MULTI', 'EXEC'); // the first MULTI needs a node, so it could fail during a fault
    this.client.onFrame = (frame) => (this.due.shift() as (reply: unknown) => void)(plain(decode(frame)));
    this.writeLater();
  }

  get keys(): string[] {
    return TAGS.map((tag) => `{${tag}}${this.name}`);
  }

  /** `before` is the number of the first item that was sent after the read. */
  checkList(items: unknown, before = this.next): void {
    const numbers = (items as string[]).map(Number);
    const isWrong = (n: number, i: number) => n <= (numbers[i - 1] ?? -1) || n >= before || this.notExecuted.has(n);
    expect(numbers.filter(isWrong), `${this.name} read ${numbers}`).toEqual([]);
  }

  private writeLater(): void {
    this.stage.sim.clock.after(
      this.random.chance(0.8) ? this.random.between(0, 2) : this.random.between(0, 400),
      () => {
        if (this.isStopped) return;
        if (this.due.length < 50) this.write(this.keys[Math.floor(this.random.between(0, TAGS.length))] as string);
        this.writeLater();
      },
    );
  }

  private write(key: string): void {
    const item = this.next++;
    const onWritten = (reply: unknown) => {
      if (typeof reply !== 'string') return void this.acknowledged++;
      expect(reply).toMatch(/^-(UNKNOWNOUTCOME|CLUSTERDOWN The command|TRYAGAIN The command|(EXECABORT.*)?MISCONF)/);
      if (!reply.startsWith('-UNKNOWNOUTCOME')) this.notExecuted.add(item);
    };
    const onRead = (reply: unknown) => Array.isArray(reply) && this.checkList(reply, item + 1);
    if (this.random.chance(0.1)) {
      this.due.push(...['OK', 'QUEUED'].map((wanted) => (reply: unknown) => expect(reply).toBe(wanted)), onWritten);
      this.client.send('MULTI', `RPUSH ${key} ${item}`, 'EXEC');
    } else {
      this.due.push(onWritten, onRead);
      this.client.send(`RPUSH ${key} ${item}`, `LRANGE ${key} -5 -1`);
    }
  }
}

test.each(seeds(200, 3))('seed %i: no write is repeated or reordered, and every request is answered', (seed) => {
  const settings = { 'retry-timeout': 5000, 'read-from-replicas': seed % 3 === 0 };
  const stage = new ProxyStage({ seed, replicasEach: 1, conf: confFor(seed), settings });
  const { sim } = stage;
  const writers = [1, 2, 3].map((i) => new Writer(stage, `list${i}`, new Random(seed, 60 + i)));
  const migrator = new SlotMigrator(sim, new Ledger());
  const injector = new FaultInjector(sim);
  injector.onReshard = (_slots, from, to) => {
    const tags = TAGS.filter((tag) => stage.ownerOf(tag)?.name === from);
    migrator.move(tags.map(slotOfKey), sim.machine(from), sim.machine(to));
  };
  const machines = stage.machines.map(({ name }) => name);
  const context = { machines, primaries: machines.slice(0, 3), chaosMs: CHAOS_MS, nodeTimeoutMs: NODE_TIMEOUT_MS };
  const hasAof = confFor(seed).includes('appendonly yes');
  injector.schedule(drawFaults(new Random(seed, 2), { ...context, others: [stage.process.name], hasAof }));
  sim.pass(CHAOS_MS);
  injector.heal();
  stage.untilStable();
  migrator.finish();
  stage.until(() => migrator.isIdle);
  for (const writer of writers) writer.isStopped = true;
  stage.until(() => writers.every(({ due }) => due.length === 0));
  expect(sim.violation).toBe(null);
  const reader = stage.connect();
  for (const writer of writers) {
    expect(writer.client.isClosed).toBe(false);
    expect(writer.acknowledged).toBeGreaterThan(0);
    for (const key of writer.keys) writer.checkList(reader.call(`LRANGE ${key} 0 -1`));
  }
});
