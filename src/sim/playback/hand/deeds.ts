/**
 * Applies actions to the simulation. Actions can come from untrusted links, so an invalid one is refused with a reason
 * instead of throwing.
 */
import { splitArguments } from '../../../base/quoting.js';
import type { Machine } from '../../simulation/machine.js';
import type { Simulation } from '../../simulation/simulation.js';
import { MAX_NODES } from '../link.js';
import { Cables } from './cables.js';
import { excessOf } from '../bounds.js';
import type { Company } from '../clients/company.js';
import type { Film } from '../film/film.js';
import { Session } from './session.js';
import type { Deed } from '../terms.js';

/** The reason why an action was refused, or null on success. */
type Refusal = string | null;
type DeedOf<K> = Extract<Deed, { kind: K }>;

export class Hand {
  private readonly cables: Cables;
  private readonly sessions = new Map<Machine, Session>();

  constructor(
    private readonly sim: Simulation,
    private readonly film: Film,
    private readonly company: Company,
    private readonly addMachine: () => Machine,
  ) {
    this.cables = new Cables(sim.network);
    sim.watchers.push({ ran: (machine) => this.listen(machine) });
  }

  do(deed: Deed): void {
    this.film.mark('deed', 'node' in deed ? deed.node : null, describeDeed(deed));
    const refusal = excessOf(deed) ?? this.perform(deed);
    if (refusal !== null) this.film.mark('refusal', 'node' in deed ? deed.node : null, refusal);
    for (const machine of this.sim.machines) this.film.see(machine);
  }

  private perform(deed: Deed): Refusal {
    switch (deed.kind) {
      case 'cut':
      case 'mend':
        return this.changeWays(deed.from, deed.to, { isCut: deed.kind === 'cut' });
      case 'delay':
        return this.changeWays([deed.from], [deed.to], { delayMs: deed.ms });
      case 'lose':
        return this.changeWays([deed.from], [deed.to], { lossShare: deed.share });
      case 'add':
        return this.add();
      case 'move':
        return this.move(deed);
      case 'clients':
        this.company.resize(deed.count);
        return null;
      default: {
        const machine = this.machine(deed.node);
        return machine === undefined ? `there is no node ${deed.node}` : this.performAt(machine, deed);
      }
    }
  }

  /** Starts a machine and joins it to the cluster, like `redis-cli --cluster add-node`. */
  private add(): Refusal {
    const member = this.sim.running.find(({ node }) => (node?.membership?.cluster.facts.slots.assignedCount ?? 0) > 0);
    if (this.sim.machines.length >= MAX_NODES) return `a run can have at most ${MAX_NODES} nodes`;
    if (member === undefined) return 'there is no cluster to join';
    return order(this.addMachine(), 'CLUSTER', 'MEET', member.address, String(member.port));
  }

  private move({ from, to, slots }: DeedOf<'move'>): Refusal {
    const [source, target] = [this.machine(from), this.machine(to)];
    if (source === undefined || target === undefined) return `there is no node ${source === undefined ? from : to}`;
    const owned = source.node?.membership?.cluster.facts.slots;
    for (let slot = slots[0]; slot <= slots[1]; slot++)
      if (!owned?.isMine(slot)) return `${from} does not own slot ${slot}`;
    this.company.move(source, target, slots);
    return null;
  }

  private visit(machine: Machine, line: string): Refusal {
    const words = splitArguments(Buffer.from(this.film.withIds(line)));
    if (words === null || words.length === 0) return 'Invalid argument(s)';
    this.company.visit(machine, line, words);
    return null;
  }

  private machine(name: string): Machine | undefined {
    return this.sim.machines.find((machine) => machine.name === name);
  }

  private changeWays(from: readonly string[], to: readonly string[], change: Parameters<Cables['change']>[2]): Refusal {
    const stranger = [...from, ...to].find((name) => this.machine(name) === undefined && !this.film.hasClient(name));
    if (stranger !== undefined) return `there is no node or client ${stranger}`;
    for (const a of from) for (const b of to) if (a !== b) this.cables.change(a, b, change);
    this.film.waysAre(this.cables.ailing);
    return null;
  }

  private performAt(
    machine: Machine,
    deed: DeedOf<'kill' | 'start' | 'pause' | 'resume' | 'clock' | 'disk' | 'failover' | 'type' | 'visit'>,
  ): Refusal {
    if (deed.kind === 'clock') {
      machine.wallErrorMs += deed.byMs;
      return null;
    }
    if (deed.kind === 'disk') {
      machine.disk.isFull = deed.isFull;
      machine.disk.freeBytes = deed.isFull ? 0 : null;
      return null;
    }
    if (deed.kind === 'visit') return this.visit(machine, deed.line);
    if (deed.kind === 'start') return machine.isRunning ? `${machine.name} is already running` : start(machine);
    if (!machine.isRunning) return `${machine.name} is down`;
    switch (deed.kind) {
      case 'kill':
        machine.kill('kill -9');
        return null;
      case 'pause':
        machine.pause(Number.POSITIVE_INFINITY);
        return null;
      case 'resume':
        if (!machine.isPaused) return `${machine.name} is not paused`;
        machine.resume();
        return null;
      case 'failover':
        return order(machine, 'CLUSTER', 'FAILOVER', ...(deed.how === 'PLAIN' ? [] : [deed.how]));
      case 'type':
        return this.type(machine, deed.line);
    }
  }

  // ── redis-cli ─────────────────────────────────────────────────────────────

  private type(machine: Machine, line: string): Refusal {
    this.film.mark('typed', machine.name, line);
    const { instance } = machine;
    if (instance === null) return `${machine.name} is down`;
    let session = this.sessions.get(machine);
    if (session === undefined || session.isOver) {
      session = new Session(machine, instance);
      this.sessions.set(machine, session);
    }
    const fault = session.type(this.film.withIds(line));
    if (fault !== null) this.film.mark('answer', machine.name, fault);
    return null;
  }

  /** Records the replies that the node's console has received. */
  private listen(machine: Machine): void {
    for (const answer of this.sessions.get(machine)?.heard() ?? [])
      this.film.mark('answer', machine.name, this.film.readable(answer));
  }
}

function start(machine: Machine): null {
  machine.boot();
  return null;
}

/** Runs a command directly on the machine. Any reply other than OK is returned as the refusal. */
function order(machine: Machine, ...words: readonly string[]): Refusal {
  const answer = machine
    .command(...words)
    ?.toString()
    .trim();
  if (answer === undefined) return `${machine.name} is paused`;
  return answer === '+OK' ? null : answer.replace(/^-(ERR )?/, '');
}

export function describeDeed(deed: Deed): string {
  switch (deed.kind) {
    case 'kill':
      return `${deed.node} is killed`;
    case 'start':
      return `${deed.node} is started`;
    case 'pause':
      return `${deed.node} is paused`;
    case 'resume':
      return `${deed.node} is resumed`;
    case 'cut':
      return `the link from ${deed.from.join(', ')} to ${deed.to.join(', ')} is cut`;
    case 'mend':
      return `the link from ${deed.from.join(', ')} to ${deed.to.join(', ')} is restored`;
    case 'delay':
      return `${deed.from} to ${deed.to}: delay of up to ${deed.ms} ms`;
    case 'lose':
      return `${deed.from} to ${deed.to}: ${Math.round(deed.share * 100)}% packet loss`;
    case 'clock':
      return `the clock of ${deed.node} jumps by ${deed.byMs} ms`;
    case 'disk':
      return `the disk of ${deed.node} ${deed.isFull ? 'is full' : 'has free space again'}`;
    case 'add':
      return 'a new node joins the cluster';
    case 'move':
      return `slots ${deed.slots.join('-')} migrate from ${deed.from} to ${deed.to}`;
    case 'failover':
      return `${deed.node} receives CLUSTER FAILOVER${deed.how === 'PLAIN' ? '' : ` ${deed.how}`}`;
    case 'type':
      return `a command is entered on ${deed.node}`;
    case 'clients':
      return `the number of clients is set to ${deed.count}`;
    case 'visit':
      return `a client sends to ${deed.node}: ${deed.line}`;
  }
}
