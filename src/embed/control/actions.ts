/**
 * The subcommands of SEXTET. Each row parses its arguments and calls the embedded API, so that a test in any language
 * has the same controls as a test in JavaScript.
 *
 * A node is named by `host:port`, its port or its ID. Where it is optional, the default is the node that received the
 * command.
 */
import { formatAddress } from '../../client/address.js';
import { SextetError } from '../error.js';
import type { Cluster, ClusterNode, Disturbance, SentinelDeployment, SentinelMember, Server } from '../public.js';
import type { EmbeddedServer } from '../in-process/server.js';

export interface ControlTarget {
  /** The server that received the command. */
  readonly server: Server;
  /** The cluster or Sentinel group that the server belongs to. */
  readonly group: Cluster | SentinelDeployment | null;
}

/** What a cluster and a Sentinel group have in common. Each rejects a member of another group. */
interface Network {
  settle(): Promise<void>;
  partition(...groups: readonly (readonly SentinelMember[])[]): void;
  cut(from: SentinelMember, to: SentinelMember): void;
  heal(): void;
}

/** `undefined` stands for OK. */
export type ControlResult = undefined | number | string | readonly string[];

type Action = (args: Arguments) => unknown;

class Arguments {
  private next = 0;

  constructor(
    private readonly words: readonly Buffer[],
    private readonly target: ControlTarget,
  ) {}

  get all(): Server | Cluster | SentinelDeployment {
    return this.target.group ?? this.target.server;
  }

  get network(): Network {
    if (this.target.group !== null) return this.target.group;
    throw new SextetError('UNSUPPORTED', 'This subcommand needs a cluster or a Sentinel group');
  }

  get cluster(): Cluster {
    const { all } = this;
    if ('nodes' in all) return all;
    throw new SextetError('UNSUPPORTED', 'This subcommand needs a cluster');
  }

  private get servers(): readonly Server[] {
    const { all } = this;
    if ('nodes' in all) return all.nodes;
    return 'sentinels' in all ? all.servers : [all];
  }

  get isAtEnd(): boolean {
    return this.next === this.words.length;
  }

  bytes(): Buffer {
    const word = this.words[this.next++];
    if (word === undefined) throw syntaxError();
    return word;
  }

  text(): string {
    return this.bytes().toString();
  }

  integer(): number {
    const text = this.text();
    if (!/^\d{1,15}$/.test(text)) throw new SextetError('INVALID_ARGUMENT', 'value is not an integer or out of range');
    return Number(text);
  }

  /** Consumes the next argument if it is this keyword. */
  accepts(keyword: string): boolean {
    const isNext = this.words[this.next]?.toString().toUpperCase() === keyword;
    if (isNext) this.next++;
    return isNext;
  }

  choice<Word extends string>(...words: readonly Word[]): Word {
    const word = words.find((each) => this.accepts(each.toUpperCase()));
    if (word === undefined) throw syntaxError();
    return word;
  }

  node(): ClusterNode {
    return named(this.cluster.nodes, this.text());
  }

  /** Reads the name of any server. */
  member(): Server {
    return named(this.servers, this.text());
  }

  /** Reads the name of any server or sentinel. */
  peer(name = this.text()): SentinelMember {
    const { all } = this;
    return named([...this.servers, ...('sentinels' in all ? all.sentinels : [])], name);
  }

  /** Reads `[NODE node]`. The default is every running server. */
  chosen(): readonly Server[] {
    return this.accepts('NODE') ? [this.member()] : this.servers.filter(({ isRunning }) => isRunning);
  }

  /** Reads `[node] [FOR milliseconds]`, which must be the last arguments. */
  downtime(): { server: Server; forMs: number | null } {
    const server = this.words.length % 2 === 1 ? this.member() : this.target.server;
    return this.last({ server, forMs: this.accepts('FOR') ? this.integer() : null });
  }

  /** Reads `[node]`, which must be the last argument. */
  server(): Server {
    return this.last(this.isAtEnd ? this.target.server : this.member());
  }

  last<T>(value: T): T {
    if (!this.isAtEnd) throw syntaxError();
    return value;
  }
}

// biome-ignore format: a table
export const ACTIONS: readonly (readonly [name: string, arity: number, syntax: string, summary: string, run: Action])[] = [
  ['advance',      3,  'milliseconds:integer', 'Advances the clock.', (a) => a.all.advance(a.integer())],
  ['snapshot',     2,  '',                     'Saves the state for RESTORE.', async (a) => (await a.all.snapshot()).keyCount],
  ['restore',      2,  '',                     'Restores the latest snapshot, or the state at start-up.', (a) => a.all.restore()],
  ['startoutage',  -2, 'NODE=node?',           'Disconnects clients at every command except SEXTET and the login.', startOutage],
  ['endoutage',    -2, 'NODE=node?',           'Ends an outage.', endOutage],
  ['kill',         -2, 'node? FOR=milliseconds:integer?', 'Simulates a crash. With FOR, the server restarts after that real time.', kill],
  ['restart',      -2, 'node?',                'Restarts a server, which keeps its data if it is running.', (a) => a.server().restart()],
  ['pause',        -2, 'node? FOR=milliseconds:integer?', 'Freezes a server. With FOR, it resumes after that real time.', pause],
  ['resume',       3,  'node',                 'Resumes a paused node.', (a) => a.member().resume()],
  ['drop',         -2, 'NODE=node?',           'Closes the connections of all other clients.', drop],
  ['disturb',      -3, 'command NODE=node? ERROR=message? DELAY=milliseconds:integer? TIMES=count:integer? KEY=pattern:pattern? SKIP=calls:integer? DROP=request-or-reply? SILENCE?', 'Makes the next calls of a command fail, reply late or lose the connection.', disturb],
  ['settle',       2,  '',                     'Advances the clock until the cluster or Sentinel group has settled.', (a) => a.network.settle()],
  ['primary',      3,  'keyname',              "Returns the address of a key's primary.", (a) => formatAddress(a.cluster.primaryOf(a.bytes()))],
  ['replicas',     3,  'node',                 "Returns the addresses of a primary's replicas.", (a) => a.cluster.replicasOf(a.node()).map(formatAddress)],
  ['failover',     3,  'node',                 'Promotes a replica and waits for the cluster to settle.', (a) => a.cluster.failover(a.node())],
  ['partition',    -3, 'group*',               'Partitions the network. A group is a comma-separated list of nodes.', partition],
  ['cut',          4,  'from to',              'Blocks the connections that one node opens to another.', (a) => a.network.cut(a.peer(), a.peer())],
  ['heal',         2,  '',                     'Removes all partitions and cuts.', (a) => a.network.heal()],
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

function startOutage(args: Arguments): void {
  const { all } = args;
  // The proxy greets a node with PING, so it would hold every request, including the one that ends the outage.
  if (args.isAtEnd && 'proxy' in all && all.proxy !== undefined)
    throw new SextetError(
      'UNSUPPORTED',
      'The proxy could not deliver ENDOUTAGE. Name one node with NODE, and send both commands directly to a node.',
    );
  for (const server of args.last(args.chosen())) server.startOutage();
}

function endOutage(args: Arguments): void {
  for (const server of args.last(args.chosen())) server.endOutage();
}

function kill(args: Arguments): void {
  const { server, forMs } = args.downtime();
  if (forMs === null && server === args.all)
    (server as EmbeddedServer).warn(
      'SEXTET KILL has stopped the server, and no client can restart it. Use SEXTET STARTOUTAGE and ENDOUTAGE, or KILL FOR.',
    );
  server.kill();
  if (forMs !== null) recoverAfter(server, forMs);
}

function pause(args: Arguments): void {
  const { server, forMs } = args.downtime();
  if (forMs === null && server === args.all)
    throw new SextetError('INVALID_ARGUMENT', 'A paused server cannot receive RESUME. Add FOR and a duration.');
  server.pause();
  if (forMs !== null) recoverAfter(server, forMs);
}

/** No client waits for the restart, so its failure goes to the server's log. */
function recoverAfter(target: Server, ms: number): void {
  const server = target as EmbeddedServer; // only in-process servers have the SEXTET command
  server.recoverAfter(ms, ({ message }) => server.warn(`Cannot restart after KILL: ${message}`));
}

/** A paused server would not answer until it resumes, so it keeps its clients. */
async function drop(args: Arguments): Promise<number> {
  const servers = args.last(args.chosen()).filter((server) => !server.isRunning || (server as EmbeddedServer).isActive);
  const counts = await Promise.all(servers.map((server) => server.dropConnections()));
  return counts.reduce((sum, count) => sum + count, 0);
}

function disturb(args: Arguments): void {
  const command = args.text();
  let servers = args.chosen();
  const disturbance: { -readonly [Name in keyof Disturbance]: Disturbance[Name] } = {};
  while (!args.isAtEnd) {
    if (args.accepts('NODE')) servers = [args.member()];
    else if (args.accepts('ERROR')) disturbance.error = args.text();
    else if (args.accepts('DELAY')) disturbance.delayMs = args.integer();
    else if (args.accepts('TIMES')) disturbance.times = args.integer();
    else if (args.accepts('SKIP')) disturbance.skip = args.integer();
    else if (args.accepts('DROP')) disturbance.drop = args.choice('request', 'reply');
    else if (args.accepts('SILENCE')) disturbance.silence = true;
    else if (args.accepts('KEY')) disturbance.key = args.text();
    else throw syntaxError();
  }
  for (const server of servers) server.disturb(command, disturbance);
}

function partition(args: Arguments): void {
  const groups: string[][] = [];
  while (!args.isAtEnd) groups.push(args.text().split(','));
  args.network.partition(...groups.map((names) => names.map((name) => args.peer(name))));
}

async function addNode(args: Arguments): Promise<string> {
  const options = args.last(args.accepts('REPLICAOF') ? { replicaOf: args.node() } : {});
  return formatAddress(await args.cluster.addNode(options));
}

function named<Member extends SentinelMember & { id?: string }>(members: readonly Member[], name: string): Member {
  const member = members.find((each) => [formatAddress(each), String(each.port), each.id].includes(name));
  if (member === undefined) throw new SextetError('INVALID_ARGUMENT', `Unknown node '${name}'`);
  return member;
}

function syntaxError(): SextetError {
  return new SextetError('INVALID_ARGUMENT', 'syntax error');
}
