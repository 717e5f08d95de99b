/**
 * The clients. They send to every node that takes itself for a key's owner, so some always stay with a deposed primary.
 * They do not wait for earlier replies, and no partition cuts them off.
 */
import { type Reply, ReplyError, textOf } from '../../resp/reply-reader.js';
import { SimConnection } from '../clients/connection.js';
import { Random } from '../random.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Party } from '../simulation/network.js';
import type { Simulation } from '../simulation/simulation.js';
import type { KeyHistory } from './history.js';

/** With this many busy connections to a node, further commands are pipelined. */
const POOL_SIZE = 6;

interface Pooled {
  readonly connection: SimConnection;
  pending: number;
}

export function claimantsOf(sim: Simulation, slot: number): Machine[] {
  return sim.machines.filter(({ node }) => {
    const cluster = node?.membership?.cluster;
    return cluster !== undefined && cluster.slots.ownerOf(slot) === cluster.myId;
  });
}

export class Clients implements Party {
  readonly name = 'clients';
  readonly address = '10.0.9.1';
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  readonly counts = { acknowledged: 0, refused: 0, unknown: 0, reads: 0 };
  private readonly pools = new Map<Machine, Pooled[]>();
  private readonly random: Random;

  constructor(
    private readonly sim: Simulation,
    private readonly onConfirmed: (history: KeyHistory) => void,
  ) {
    this.random = new Random(sim.seed, 81);
  }

  deliver(run: () => void): void {
    run();
  }

  use(history: KeyHistory): void {
    const { sim, random } = this;
    for (const machine of random.chance(0.1) ? [random.pick(sim.machines)] : claimantsOf(sim, history.slot)) {
      if (random.chance(0.6)) this.append(machine, history);
      else this.read(machine, history);
    }
  }

  /** Writes and then reads the key. Calls `done` if both succeed. */
  probe(history: KeyHistory, done: () => void): void {
    for (const machine of claimantsOf(this.sim, history.slot))
      this.append(machine, history, () => this.read(machine, history, done));
  }

  append(machine: Machine, history: KeyHistory, done?: () => void): void {
    const append = history.beginAppend();
    this.counts.unknown++;
    this.send(machine, ['APPEND', history.key, append.token], (reply) => {
      this.counts.unknown--;
      this.counts[reply instanceof ReplyError ? 'refused' : 'acknowledged']++;
      if (reply instanceof ReplyError) return history.refuse(append);
      history.acknowledge(append, Number(reply));
      this.onConfirmed(history);
      done?.();
    });
  }

  read(machine: Machine, history: KeyHistory, done?: () => void): void {
    const finish = history.beginRead();
    this.send(machine, ['GET', history.key], (reply) => {
      if (reply instanceof ReplyError) return;
      this.counts.reads++;
      finish(textOf(reply) ?? '');
      this.onConfirmed(history);
      done?.();
    });
  }

  private send(machine: Machine, args: readonly string[], onReply: (reply: Reply) => void): void {
    const { trace } = this.sim;
    const pooled = this.connectionTo(machine);
    const isTransaction = this.random.chance(0.1);
    if (isTransaction) for (const queued of [['MULTI'], args]) pooled.connection.send(queued, null, () => {});
    pooled.pending++;
    pooled.connection.send(isTransaction ? ['EXEC'] : args, null, (outer) => {
      const reply = Array.isArray(outer) ? outer[0]! : outer;
      pooled.pending--;
      if (trace.isEnabled) trace.note(`${args.join(' ')} on ${machine.name}: ${describeReply(reply)}`);
      onReply(reply);
    });
  }

  private connectionTo(machine: Machine): Pooled {
    const pool = this.pools.get(machine)?.filter(({ connection }) => !connection.isClosed) ?? [];
    this.pools.set(machine, pool);
    if (pool.length < POOL_SIZE && pool.every(({ pending }) => pending > 0)) {
      const connection = new SimConnection(this.sim.network, this, machine.address, machine.port, () => {});
      pool.push({ connection, pending: 0 });
    }
    return pool.find(({ pending }) => pending === 0) ?? this.random.pick(pool);
  }
}

function describeReply(reply: Reply): string {
  if (reply instanceof ReplyError) return reply.text;
  return reply instanceof Uint8Array ? `${reply.length} bytes` : String(reply);
}
