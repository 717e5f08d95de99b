/** The network of a server, cluster or Sentinel group of the test API, whichever process its members run in. */
import type { NodeAction, Outcome, RunFaults } from '../faults/actions.js';
import {
  canConnect,
  hasNetworkFaults,
  type NetworkFaults,
  type NetworkMember,
  type NetworkView,
  NO_NETWORK_FAULTS,
  withCut,
  withOnly,
  withPartition,
  withSlowLink,
} from '../faults/network.js';
import { SextetError } from './error.js';
import { checkedLatency } from './options.js';
import type { HealScope, Latency } from './public.js';
import { checkArgument, oneOf, rule } from './validate.js';

/** A server or a sentinel. */
export interface TestMember extends NetworkMember {
  readonly isRunning: boolean;
  readonly faults: RunFaults;
  /** Returns when the member applies the network's present faults. */
  networkChanged(): void;
  /** Does nothing if the member is stopped. */
  perform(action: NodeAction): Outcome;
  resume(): void;
}

const GROUP = rule('an array of nodes', Array.isArray);

export class TestNetwork {
  faults = NO_NETWORK_FAULTS;

  /** `own` returns the member that a caller has passed, and throws for anything else. */
  constructor(
    public members: () => readonly TestMember[],
    private readonly own = (given: unknown) => given as TestMember,
  ) {}

  viewOf({ name }: NetworkMember): NetworkView {
    return { name, members: this.members(), faults: this.faults };
  }

  canConnect(from: NetworkMember, to: NetworkMember): boolean {
    return canConnect(this.faults, from.name, to.name);
  }

  partition(groups: readonly (readonly unknown[])[]): void {
    for (const group of groups) checkArgument('A group of partition()', group, GROUP);
    const names = groups.map((group) => group.map((member) => this.own(member).name));
    this.change(withPartition(this.faults, names));
  }

  cut(from: unknown, to: unknown): void {
    this.change(withCut(this.faults, this.own(from).name, this.own(to).name));
  }

  slowLink(first: unknown, second: unknown, latency: Latency): void {
    const [node, peer] = [this.own(first).name, this.own(second).name];
    if (node === peer) throw new SextetError('INVALID_ARGUMENT', 'slowLink() needs two different nodes');
    this.change(withSlowLink(this.faults, { node, peer, ...checkedLatency('slowLink', latency) }));
  }

  slowClients(members: readonly NetworkMember[], latency: Latency): void {
    const link = { peer: null, ...checkedLatency('slowClients', latency) };
    this.change(members.reduce((faults, { name }) => withSlowLink(faults, { node: name, ...link }), this.faults));
  }

  heal(scope?: HealScope): void {
    if (scope !== undefined) checkArgument('The argument of heal()', scope, oneOf('all'));
    if (hasNetworkFaults(this.faults)) this.change(NO_NETWORK_FAULTS);
    for (const member of this.members()) {
      if (scope === 'all') member.resume();
      if (scope === 'all') member.perform({ kind: 'clear' });
      member.perform({ kind: 'unreachable', isOn: false });
    }
  }

  /** Call it when a member has joined, left or moved. */
  membersChanged(): void {
    const names = this.members().map(({ name }) => name);
    this.change(withOnly(this.faults, names));
  }

  private change(faults: NetworkFaults): void {
    this.faults = faults;
    for (const member of this.members()) member.networkChanged();
  }
}

/** Throws if the member has refused the action. */
export function accepted({ refusal, count = 0 }: Outcome): number {
  if (refusal !== undefined) throw new SextetError(refusal.code, refusal.text);
  return count;
}
