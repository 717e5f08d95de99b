/**
 * Applies actions to the simulation. Actions can come from untrusted lab URLs, so an invalid action is refused and the
 * reason is recorded instead of thrown.
 */
import { splitArguments } from '../../../base/quoting.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import { MAX_NODES } from '../link.js';
import { LinkFaults } from './link-faults.js';
import { NO_CLIENTS_WITH_SENTINELS, validateAction } from '../bounds.js';
import type { Workload } from '../clients/workload.js';
import type { Recording } from '../recording/recording.js';
import { ConsoleSession } from './console-session.js';
import type { Action } from '../types.js';

/** The reason why an action was refused, or null on success. */
type Refusal = string | null;
type ActionOf<K> = Extract<Action, { kind: K }>;

export class ActionRunner {
  private readonly linkFaults: LinkFaults;
  private readonly sessions = new Map<Machine, ConsoleSession>();

  constructor(
    private readonly sim: Simulation,
    private readonly recording: Recording,
    private readonly workload: Workload,
    private readonly addMachine: () => Machine,
  ) {
    this.linkFaults = new LinkFaults(sim.network);
    sim.watchers.push({ ran: (machine) => this.recordReplies(machine) });
  }

  /** Returns false if the action was refused. */
  do(action: Action): boolean {
    this.recording.mark('deed', 'node' in action ? action.node : null, describeAction(action));
    const refusal = validateAction(action) ?? this.perform(action);
    if (refusal !== null) this.recording.mark('refusal', 'node' in action ? action.node : null, refusal);
    for (const machine of this.sim.machines) this.recording.capture(machine);
    return refusal === null;
  }

  private perform(action: Action): Refusal {
    switch (action.kind) {
      case 'cut':
      case 'mend':
        return this.changeLinks(action.from, action.to, { isCut: action.kind === 'cut' });
      case 'delay':
        return this.changeLinks([action.from], [action.to], { delayMs: action.ms });
      case 'lose':
        return this.changeLinks([action.from], [action.to], { lossShare: action.share });
      case 'add':
        return this.add();
      case 'move':
        return this.move(action);
      case 'clients':
        if (action.count > 0 && this.recording.initialNodes[0]?.kind === 'standalone') return NO_CLIENTS_WITH_SENTINELS;
        this.workload.resize(action.count);
        return null;
      default: {
        const machine = this.machine(action.node);
        return machine === undefined ? `there is no node ${action.node}` : this.performAt(machine, action);
      }
    }
  }

  /** Starts a machine and joins it to the cluster, like `redis-cli --cluster add-node`. */
  private add(): Refusal {
    const member = this.sim.running.find(({ node }) => (node?.membership?.cluster.view.slots.assignedCount ?? 0) > 0);
    if (this.sim.machines.length >= MAX_NODES) return `a run can have at most ${MAX_NODES} nodes`;
    if (member === undefined) return 'there is no cluster to join';
    return runCommand(this.addMachine(), 'CLUSTER', 'MEET', member.address, String(member.port));
  }

  private move({ from, to, slots }: ActionOf<'move'>): Refusal {
    const [source, target] = [this.machine(from), this.machine(to)];
    if (source === undefined || target === undefined) return `there is no node ${source === undefined ? from : to}`;
    const owned = source.node?.membership?.cluster.view.slots;
    for (let slot = slots[0]; slot <= slots[1]; slot++)
      if (!owned?.isMine(slot)) return `${from} does not own slot ${slot}`;
    this.workload.move(source, target, slots);
    return null;
  }

  private visit(machine: Machine, line: string): Refusal {
    const args = splitArguments(Buffer.from(this.recording.expand(line)));
    if (args === null || args.length === 0) return 'Invalid argument(s)';
    this.workload.visit(machine, line, args);
    return null;
  }

  private machine(name: string): Machine | undefined {
    return this.sim.machines.find((machine) => machine.name === name);
  }

  private changeLinks(
    from: readonly string[],
    to: readonly string[],
    change: Parameters<LinkFaults['change']>[2],
  ): Refusal {
    const unknown = [...from, ...to].find(
      (name) => this.machine(name) === undefined && !this.recording.hasClient(name),
    );
    if (unknown !== undefined) return `there is no node or client ${unknown}`;
    for (const a of from) for (const b of to) if (a !== b) this.linkFaults.change(a, b, change);
    this.recording.setLinkFaults(this.linkFaults.active);
    return null;
  }

  private performAt(
    machine: Machine,
    action: ActionOf<'kill' | 'start' | 'pause' | 'resume' | 'clock' | 'disk' | 'failover' | 'type' | 'visit'>,
  ): Refusal {
    if (action.kind === 'clock') {
      machine.wallErrorMs += action.byMs;
      return null;
    }
    if (action.kind === 'disk') {
      machine.disk.isFull = action.isFull;
      machine.disk.freeBytes = action.isFull ? 0 : null;
      return null;
    }
    if (action.kind === 'visit') return this.visit(machine, action.line);
    if (action.kind === 'type') return this.type(machine, action.line);
    if (action.kind === 'start') return machine.isRunning ? `${machine.name} is already running` : start(machine);
    if (!machine.isRunning) return `${machine.name} is down`;
    switch (action.kind) {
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
        if (!machine.node?.membership) return `${machine.name} is not a cluster node`;
        return runCommand(machine, 'CLUSTER', 'FAILOVER', ...(action.how === 'PLAIN' ? [] : [action.how]));
    }
  }

  // ── redis-cli ─────────────────────────────────────────────────────────────

  private type(machine: Machine, line: string): Refusal {
    this.recording.mark('typed', machine.name, line);
    const { instance } = machine;
    if (instance === null || !machine.isRunning) return this.refuseConnection(machine, 'is down');
    let session = this.sessions.get(machine);
    if (session === undefined || session.isClosed) {
      const connection = machine.openConsole();
      if (connection === null) return this.refuseConnection(machine, 'is still starting');
      session = new ConsoleSession(machine, instance, connection);
      this.sessions.set(machine, session);
    }
    const fault = session.type(this.recording.expand(line));
    if (fault !== null) this.recording.mark('answer', machine.name, fault);
    return null;
  }

  private refuseConnection({ name }: Machine, why: string): Refusal {
    this.recording.mark('answer', name, `Could not connect: ${name} ${why}`);
    return `${name} ${why}`;
  }

  /** Records the replies that the node's console has received. */
  private recordReplies(machine: Machine): void {
    for (const reply of this.sessions.get(machine)?.takeReplies() ?? [])
      this.recording.mark('answer', machine.name, this.recording.readable(reply));
  }
}

function start(machine: Machine): null {
  machine.boot();
  return null;
}

/** Runs a command directly on the machine. Returns null if the reply is OK, or the error text otherwise. */
function runCommand(machine: Machine, ...args: readonly string[]): Refusal {
  const reply = machine
    .command(...args)
    ?.toString()
    .trim();
  if (reply === undefined) return `${machine.name} is paused`;
  // A command that changes nodes.conf, such as a takeover, has succeeded but replies only after the fsync.
  return reply === '+OK' || reply === '' ? null : reply.replace(/^-(ERR )?/, '');
}

export function describeAction(action: Action): string {
  switch (action.kind) {
    case 'kill':
      return `${action.node} is killed`;
    case 'start':
      return `${action.node} is started`;
    case 'pause':
      return `${action.node} is paused`;
    case 'resume':
      return `${action.node} is resumed`;
    case 'cut':
      return `the link from ${action.from.join(', ')} to ${action.to.join(', ')} is cut`;
    case 'mend':
      return `the link from ${action.from.join(', ')} to ${action.to.join(', ')} is restored`;
    case 'delay':
      return `${action.from} to ${action.to}: delay of up to ${action.ms} ms`;
    case 'lose':
      return `${action.from} to ${action.to}: ${Math.round(action.share * 100)}% packet loss`;
    case 'clock':
      return `the clock of ${action.node} jumps by ${action.byMs} ms`;
    case 'disk':
      return `the disk of ${action.node} ${action.isFull ? 'is full' : 'has free space again'}`;
    case 'add':
      return 'a new node joins the cluster';
    case 'move':
      return `slots ${action.slots.join('-')} migrate from ${action.from} to ${action.to}`;
    case 'failover':
      return `${action.node} receives CLUSTER FAILOVER${action.how === 'PLAIN' ? '' : ` ${action.how}`}`;
    case 'type':
      return `a command is entered on ${action.node}`;
    case 'clients':
      return `the number of clients is set to ${action.count}`;
    case 'visit':
      return `a client sends to ${action.node}: ${action.line}`;
  }
}
