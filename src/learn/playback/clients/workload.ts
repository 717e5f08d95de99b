/**
 * Manages a run's clients: the background clients, the redis-cli client and the slot migrator. Also checks for lost
 * writes once per second.
 */
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import type { Recording } from '../recording/recording.js';
import { isProxy } from '../services/service.js';
import type { SlotRange } from '../types.js';
import { SlotMigrator } from './slot-migrator.js';
import { WriteTracker } from './write-tracker.js';
import { BackgroundClient, type BackgroundClientEvents } from './background-client.js';
import { CliClient, type Router } from './cli-client.js';

const CHECK_MS = 1000;
export const VISITOR = 'visitor';

export class Workload {
  private readonly users: BackgroundClient[] = [];
  private count = 0;
  private readonly cliClient: CliClient;
  private readonly migrator: SlotMigrator;
  private readonly writeTracker: WriteTracker;

  constructor(
    private readonly sim: Simulation,
    private readonly recording: Recording,
    router?: Router,
  ) {
    const onChange = (): void => this.publish();
    this.writeTracker = new WriteTracker(sim);
    this.cliClient = new CliClient(
      sim,
      VISITOR,
      {
        onChange,
        onReply: (answer) => recording.mark('answer', VISITOR, recording.readable(answer)),
        nameAt: this.nameAt,
      },
      router,
    );
    this.migrator = new SlotMigrator(sim, {
      onChange,
      onRefusal: (refusal) => recording.mark('refusal', null, refusal),
    });
  }

  /** Sets the number of background clients. Surplus clients stop after their current request. */
  resize(count: number): void {
    this.count = count;
    while (this.users.length < count)
      this.users.push(new BackgroundClient(this.sim, this.users.length + 1, this.events));
    for (const [i, user] of this.users.entries())
      if (i < count) user.start();
      else user.stop();
    this.publish();
  }

  visit(machine: Machine, line: string, args: readonly Buffer[]): void {
    this.recording.mark('typed', VISITOR, line);
    this.cliClient.visit({ line, args, endpoint: endpointOf(machine) });
  }

  get isVisiting(): boolean {
    return this.cliClient.isBusy;
  }

  move(from: Machine, to: Machine, slots: SlotRange): void {
    this.migrator.migrate({ from, to, slots });
  }

  /** Reports lost writes once per second. Must be called every 100 ms. */
  tick(atMs: number): void {
    if (atMs % CHECK_MS !== 0) return;
    for (const { client, key, count, node } of this.writeTracker.check()) {
      const writes = count === 1 ? 'a write' : `${count} writes`;
      this.recording.mark('loss', client, `lost ${writes} to ${key}: acknowledged, but missing on ${node}`);
      this.users.find(({ name }) => name === client)?.lose(count);
    }
  }

  private readonly nameAt = (endpoint: string): string =>
    this.sim.machines.find((machine) => endpointOf(machine) === endpoint)?.name ?? endpoint;

  private readonly events: BackgroundClientEvents = {
    onChange: () => this.publish(),
    onAcknowledged: (client, key, value, endpoint) => this.writeTracker.track(client, key, value, endpoint),
    endpoints: () => {
      const proxy = this.sim.machines.find(isProxy);
      return (proxy ? [proxy] : this.sim.running.filter(isMember)).map(endpointOf);
    },
    ownerOf: (slot) => {
      const owner = this.sim.running.find(({ node }) => node?.membership?.cluster.view.slots.isMine(slot));
      return owner && !this.sim.machines.some(isProxy) ? endpointOf(owner) : undefined;
    },
    nameAt: this.nameAt,
  };

  private publish(): void {
    const others = [this.cliClient.snapshot, this.migrator.snapshot].filter((snapshot) => snapshot !== null);
    this.recording.setClients([...this.users.slice(0, this.count).map(({ snapshot }) => snapshot), ...others]);
  }
}

function endpointOf({ address, port }: Machine): string {
  return `${address}:${port}`;
}

/** Returns true if the node's slot map has at least one assigned slot, which shows that it has joined the cluster. */
function isMember(machine: Machine): boolean {
  return (machine.node?.membership?.cluster.view.slots.assignedCount ?? 0) > 0;
}
