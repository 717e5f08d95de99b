/**
 * The subcommands of SEXTET. Each row parses its arguments and calls the embedded API, so that a test in any language
 * has the same controls as a test in JavaScript. The rows for faults are those of `sextet fault`.
 *
 * Where a node is optional, the default is the node that received the command.
 */
import { formatAddress } from '../../parsers/address.js';
import { FAULT_WORDS, type Fault, type WordRow, Words } from '../../faults/words.js';
import { SextetError } from '../error.js';
import type { EmbeddedServer } from '../in-process/server.js';
import type { Cluster, ClusterNode, SentinelDeployment, Server } from '../public.js';
import { injectFault, memberNamed } from './faults.js';

export interface ControlTarget {
  /** The server that received the command. */
  readonly server: EmbeddedServer;
  /** The cluster or Sentinel group that the server belongs to. */
  readonly group: Cluster | SentinelDeployment | null;
}

/** `undefined` stands for OK. */
export type ControlResult = undefined | number | string | readonly string[];

class Arguments extends Words {
  constructor(
    words: readonly Buffer[],
    readonly target: ControlTarget,
  ) {
    super(words);
  }

  get all(): Server | Cluster | SentinelDeployment {
    return this.target.group ?? this.target.server;
  }

  get group(): Cluster | SentinelDeployment {
    if (this.target.group !== null) return this.target.group;
    throw new SextetError('UNSUPPORTED', 'This subcommand needs a cluster or a Sentinel group');
  }

  get cluster(): Cluster {
    const { all } = this;
    if ('nodes' in all) return all;
    throw new SextetError('UNSUPPORTED', 'This subcommand needs a cluster');
  }

  node(): ClusterNode {
    const { nodes } = this.cluster;
    const member: unknown = memberNamed(this.target.server.network, this.text());
    return nodes.find((node) => node === member)!;
  }
}

type Action = WordRow<(args: Arguments) => unknown>;

// biome-ignore format: a table
export const ACTIONS: readonly Action[] = [
  ['advance',      3,  'milliseconds:integer', 'Advances the clock.', (a) => a.all.advance(a.integer())],
  ['snapshot',     2,  '',                     'Saves the state for RESTORE.', async (a) => (await a.all.snapshot()).keyCount],
  ['restore',      2,  '',                     'Restores the latest snapshot, or the state at start-up.', (a) => a.all.restore()],
  ...FAULT_WORDS.map(([name, arity, syntax, summary, parse]): Action => [name, arity, syntax, summary, (a) => inject(a.last(parse(a)), a)]),
  ['settle',       2,  '',                     'Advances the clock until the cluster or Sentinel group has settled.', (a) => a.group.settle()],
  ['primary',      3,  'keyname',              "Returns the address of a key's primary.", (a) => formatAddress(a.cluster.primaryOf(a.bytes()))],
  ['replicas',     3,  'node',                 "Returns the addresses of a primary's replicas.", (a) => a.cluster.replicasOf(a.node()).map(formatAddress)],
  ['failover',     3,  'node',                 'Promotes a replica and waits for the cluster to settle.', (a) => a.cluster.failover(a.node())],
  ['moveslot',     4,  'keyname node',         "Migrates a key's slot to another primary.", (a) => a.cluster.moveSlot(a.bytes(), a.node())],
  ['halfmoveslot', 4,  'keyname node',         "Starts migrating a key's slot, which causes ASK redirections.", (a) => a.cluster.halfMoveSlot(a.bytes(), a.node())],
  ['addnode',      -2, 'REPLICAOF=node?',      'Adds a node and returns its address.', addNode],
  ['removenode',   3,  'node',                 'Moves the slots of a node to the other primaries and removes it.', (a) => a.cluster.removeNode(a.node())],
];

export async function runControlCommand(
  name: string,
  words: readonly Buffer[],
  target: ControlTarget,
): Promise<ControlResult> {
  const [, , , , run] = ACTIONS.find((row) => row[0] === name)!;
  return (await run(new Arguments(words, target))) as ControlResult;
}

/** A client has only the server's port, so a fault must leave it a way to end that fault. */
function inject(fault: Fault, { all, target: { server } }: Arguments): Promise<number | undefined> {
  const isOutage = fault.kind === 'action' && fault.action.kind === 'outage' && fault.action.isOn;
  // The proxy greets a node with PING, so it would hold every request, including the one that ends the outage.
  if (isOutage && fault.node === null && 'proxy' in all && all.proxy !== undefined)
    throw new SextetError(
      'UNSUPPORTED',
      'The proxy could not deliver ENDOUTAGE. Name one node with NODE, and send both commands directly to a node.',
    );
  const isFinal = 'forMs' in fault && fault.forMs === null && server === all && isMeant(server, fault.node);
  if (isFinal && fault.kind === 'pause')
    throw new SextetError('INVALID_ARGUMENT', 'A paused server cannot receive RESUME. Add FOR and a duration.');
  if (isFinal)
    server.warn(
      'SEXTET KILL has stopped the server, and no client can restart it. Use SEXTET STARTOUTAGE and ENDOUTAGE, or KILL FOR.',
    );
  if (fault.kind === 'unreachable' && isMeant(server, fault.node)) server.instance?.spareControllers();
  return injectFault(fault, server);
}

function isMeant(server: EmbeddedServer, name: string | null): boolean {
  return name === null || memberNamed(server.network, name) === server;
}

async function addNode(args: Arguments): Promise<string> {
  const options = args.last(args.accepts('REPLICAOF') ? { replicaOf: args.node() } : {});
  return formatAddress(await args.cluster.addNode(options));
}
