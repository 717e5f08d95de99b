/**
 * The processes and faults of a watched cluster of `sextet up`. The faults are read from the data directory, so the
 * page also shows those of `sextet fault`. Members are matched with the page's nodes by ID.
 */
import type { ServerCommand } from '../../deploy/spawn.js';
import { describeFaults, type FaultsInForce, withoutPauses } from '../../faults/describe.js';
import { readReport } from '../../server/faults/files.js';
import type { LiveDeployment } from '../playback/live-report.js';
import type { LinkFault, NodeSnapshot } from '../playback/types.js';
import { faultsInForce, injectFault, replaceNetworkFaults } from '../../deploy/faults/local.js';
import { recordedNodes } from '../../deploy/running/discovery.js';
import { controlNodes, type NodeAction } from '../../deploy/running/node-control.js';
import { runningMs } from '../../system/running-time.js';
import type { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { orNull, UserError } from '../../system/user-error.js';
import { type LinkChange, linksOf, withChanges } from './link-changes.js';
import type { ObservedNode } from './surveyor.js';

/** The faults with the page's names for the nodes. */
export interface ShownFaults {
  /** By node ID. */
  readonly processes: ReadonlyMap<string, Required<Pick<NodeSnapshot, 'process'>>>;
  readonly ways: readonly LinkFault[];
  /** The nodes that have the fault `unreachable`. */
  readonly unreachable: readonly string[];
  /** All faults, in the words of `sextet fault`. */
  readonly lines: readonly string[];
  readonly deployment: LiveDeployment;
}

/** Without /proc, a reading starts programs and blocks this process. It may take a tenth of the time. */
const PAUSE_PER_READING = 9;

export class Deployment {
  /** Maps the page's name of a node to that of its member. */
  private members = new Map<string, string>();
  private shown: ShownFaults | null = null;
  private nextReadAt = 0;
  private readonly pendingChanges: string[] = [];

  constructor(
    private readonly dir: ClusterDirectory,
    private readonly server: ServerCommand,
  ) {}

  /** Returns null if the directory is unreadable, or has none of these nodes. */
  faultsOf(nodes: readonly ObservedNode[]): ShownFaults | null {
    const startedAt = runningMs();
    if (startedAt < this.nextReadAt) return this.shown;
    const before = this.shown?.lines ?? [];
    this.shown = orNull(() => this.read(nodes));
    this.nextReadAt = runningMs() + PAUSE_PER_READING * (runningMs() - startedAt);
    const after = this.shown?.lines ?? [];
    this.pendingChanges.push(
      ...before.filter((line) => !after.includes(line)).map((line) => `Fault ended: ${line}`),
      ...after.filter((line) => !before.includes(line)).map((line) => `Fault in force: ${line}`),
    );
    return this.shown;
  }

  /** Returns a sentence for each fault that has begun or ended since the last call. */
  takeChanges(): string[] {
    return this.pendingChanges.splice(0);
  }

  has(node: string): boolean {
    return this.shown !== null && this.members.has(node);
  }

  async control(action: NodeAction, node: string): Promise<void> {
    const { dir, server } = this;
    const [name, description] = [this.memberOf(node), dir.describe()];
    if (description === null) throw new UserError(`${dir.displayPath} no longer has a cluster`);
    const members = description.members.filter((member) => member.name === name);
    await controlNodes(action, { dir, description, server }, members, { step() {}, note() {} });
  }

  async changeLinks(changes: readonly LinkChange[]): Promise<void> {
    if (changes.some(({ from, to }) => from === to)) throw new UserError('a link needs two nodes');
    const named = changes.map((change): LinkChange => {
      if (change.kind === 'delay') return { ...change, from: this.memberOf(change.from), to: this.memberOf(change.to) };
      const [from, to] = [change.from, change.to].map((nodes) => nodes.map((node) => this.memberOf(node)));
      return { ...change, from: from!, to: to! };
    });
    const names = this.dir.describe()?.members.map(({ name }) => name) ?? [];
    await replaceNetworkFaults(this.dir, (network) => withChanges(network, names, named));
  }

  async heal(): Promise<void> {
    await injectFault(this.dir, { kind: 'heal', isAll: true });
  }

  private memberOf(node: string): string {
    const name = this.members.get(node);
    if (name === undefined) throw new UserError(`${node} is not a node of ${this.dir.displayPath}`);
    return name;
  }

  private read(nodes: readonly ObservedNode[]): ShownFaults | null {
    const { dir } = this;
    const matched = recordedNodes(dir, dir.describe()?.members ?? []).flatMap(({ member, pid }) => {
      const id = member.id ?? dir.nodeIdOf(member);
      const node = nodes.find((one) => one.id === id);
      return node ? { member, pid, node } : [];
    });
    this.members = new Map(matched.map(({ member, node }) => [node.name, member.name]));
    if (matched.length === 0) return null;
    const nameOf = (name: string): string => matched.find(({ member }) => member.name === name)?.node.name ?? name;
    const faults = renamed(faultsInForce(dir), nameOf);
    const { network, members } = faults;
    const processes = matched.map(({ pid, node: { id, name } }) => {
      const isPaused = members.some((one) => one.name === name && one.isPaused);
      return [id, { process: pid === null ? 'dead' : isPaused ? 'paused' : 'runs' }] as const;
    });
    const slowClients = network.slowLinks.filter(({ peer }) => peer === null);
    const others = withoutPauses({ members, network: { groups: [], cuts: [], slowLinks: slowClients } });
    return {
      processes: new Map(processes),
      ways: linksOf(network, [...this.members.keys()]),
      unreachable: members.flatMap(({ name, isUnreachable }) => (isUnreachable ? name : [])),
      lines: describeFaults(faults),
      deployment: {
        canPause: process.platform !== 'win32',
        supportsNetworkFaults: matched.some(({ member, pid }) => readReport(dir.dirOf(member))?.pid === pid),
        otherFaults: describeFaults(others),
      },
    };
  }
}

function renamed({ network, members }: FaultsInForce, nameOf: (name: string) => string): FaultsInForce {
  return {
    members: members.map((member) => ({ ...member, name: nameOf(member.name) })),
    network: {
      groups: network.groups.map((group) => group.map(nameOf)),
      cuts: network.cuts.map(([from, to]) => [nameOf(from), nameOf(to)]),
      slowLinks: network.slowLinks.map((link) => ({
        ...link,
        node: nameOf(link.node),
        peer: link.peer && nameOf(link.peer),
      })),
    },
  };
}
