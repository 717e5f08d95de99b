/** Performs the faults of one run of a server or sentinel, whether it has a process of its own or is in a test's. */
import type { Server as Listener } from 'node:net';
import type { NodeAction, Outcome, RunFaults } from '../../faults/actions.js';
import type { DisturbedNode } from '../../faults/disturbed-node.js';
import type { DisturbedSentinel } from '../../faults/disturbed-sentinel.js';
import { Blackhole } from './blackhole.js';

export class FaultRun {
  private blackhole: Blackhole | null = null;
  /** Null for a sentinel, whose commands have no faults. */
  private readonly node: DisturbedNode | null;

  /** `listeners` may still grow. */
  constructor(
    private readonly server: DisturbedNode | DisturbedSentinel,
    private readonly listeners: readonly Listener[],
  ) {
    this.node = 'disturb' in server ? server : null;
  }

  get inForce(): RunFaults {
    const { hasOutage = false, disturbed = [] } = this.node ?? {};
    return { isUnreachable: this.server.network.isUnreachable, hasOutage, disturbed };
  }

  perform(action: NodeAction): Outcome {
    const { node } = this;
    switch (action.kind) {
      case 'unreachable':
        return this.setUnreachable(action.isOn);
      case 'disturb': {
        const text = node?.disturb(action.command, action.disturbance) ?? null;
        return text === null ? {} : { refusal: { code: 'INVALID_ARGUMENT', text } };
      }
      case 'outage':
        node?.setOutage(action.isOn);
        return {};
      case 'drop':
        return { count: node?.dropApplications() ?? 0 };
      case 'clear':
        node?.clearDisturbances();
        return {};
    }
  }

  private setUnreachable(isOn: boolean): Outcome {
    const { server } = this;
    if (isOn === server.network.isUnreachable) return {};
    this.blackhole?.end();
    const note = (text: string): void => server.log('warning', text);
    const blackhole = isOn ? new Blackhole(this.listeners, server.config.tcpBacklog, note) : null;
    const reason = blackhole?.begin() ?? null;
    if (reason !== null)
      return { refusal: { code: 'UNSUPPORTED', text: `Cannot make a host unreachable, because ${reason}` } };
    this.blackhole = blackhole;
    server.network.isUnreachable = isOn;
    server.network.refresh();
    return {};
  }

  /** Call it when the run ends and its process does not. */
  stop(): void {
    this.blackhole?.release();
    this.blackhole = null;
  }
}
