/**
 * `sextet cli` for a deployment's name or directory, which means all of its nodes. This file performs the decisions
 * of placement.ts, and is the only one in this folder that the rest of the client calls.
 */
import { bytesOf, decode } from '../../proxy/frames.js';
import { Catalog } from '../../proxy/routing/catalog.js';
import { commandInArgument, useOfScript } from '../../proxy/routing/lua-source.js';
import { type ClientSession, commandNameOf } from '../session/client-session.js';
import { slotOfSimpleCommand } from '../session/simple-commands.js';
import { encodeReply, errorReply, errorTextOf, type TypedReply } from '../session/typed-reply.js';
import { UserError } from '../../system/user-error.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { CommandRunner } from '../command-runner.js';
import { callOwner, randomKey, scan, setOperation, split } from './keys.js';
import { describeFailures, Nodes, OWN_REQUESTS, reasonOf, type Target } from './nodes.js';
import { type ByNode, outcomeOf, repliesByNode } from './outcome.js';
import { runRoutedPipe } from './pipe.js';
import { type Placement, place } from './placement.js';
import { Sampler } from './sampler.js';
import { Streams } from './streams.js';
import type { Member, Topology } from './topology.js';
import { Transaction } from './transaction.js';

/** `follow` prints the messages of MONITOR or a subscription. */
export type Outcome = TypedReply | ByNode | { follow(runner: CommandRunner): Promise<boolean> };

/** A longer argument is a value, and a JavaScript string could not hold the longest ones. */
const MAX_WORD_BYTES = 16 << 20;

const ON_ALL_KEYS = /^(KEYS|DBSIZE|FLUSHALL|FLUSHDB)$/;

export function openDeployment(home: ClientSession, target: Target, terminal: Terminal): DeploymentClient {
  return new DeploymentClient(new Nodes(home, target), (text) => terminal.printError(text));
}

export class DeploymentClient {
  private readonly catalog = new Catalog(() => false);
  /** For each command that the server was asked about, whether it has answered. */
  private readonly hasTips = new Map<string, boolean>();
  private readonly transaction: Transaction;
  private readonly sampler: Sampler;
  private hasWarnedOfScripts = false;
  private lastScript: string | undefined;

  constructor(
    readonly nodes: Nodes,
    private readonly warn: (text: string) => void,
  ) {
    this.transaction = new Transaction(nodes);
    this.sampler = new Sampler(nodes);
  }

  get name(): string {
    return this.nodes.target.name;
  }

  get isConnected(): boolean {
    return this.nodes.all.some(({ isConnected }) => isConnected);
  }

  get isInTransaction(): boolean {
    return this.transaction.isOpen || this.nodes.home.isInTransaction;
  }

  /** True if the runner's own session has all the keys. */
  get isStandalone(): boolean {
    return this.nodes.topology?.kind === 'standalone';
  }

  get hasMissedNodes(): boolean {
    return this.sampler.hasMissedNodes;
  }

  disconnect(): void {
    this.transaction.reset();
    this.nodes.disconnect();
  }

  async call(args: readonly Buffer[]): Promise<Outcome> {
    const { nodes, transaction } = this;
    const { home } = nodes;
    const name = commandNameOf(args);
    // The debugger's session must keep its connection, also after a redirection.
    if (home.isDebugging || (home.debugMode !== null && name.startsWith('eval'))) return home.call(args);
    const plainSlot = this.slotOfPlain(args, name);
    if (plainSlot !== null) return callOwner(nodes, plainSlot, args);
    // Before the login, the server lists no nodes and may refuse the database.
    if (name === 'auth' && nodes.topology === null) return home.call(args);
    const isFresh = nodes.topology === null || nodes.topology.refusal?.startsWith('NOAUTH') === true;
    const { kind, refusal } = isFresh ? await nodes.refresh() : (nodes.topology as Topology);
    if (kind === 'opaque' || refusal?.startsWith('NOAUTH')) return home.call(args);
    const words = wordsOf(args);
    if (!this.hasTips.has(name)) await this.learn(name);
    const placement = this.place(name, words);
    if (transaction.isOpen || /^(multi|watch|unwatch)$/.test(name)) return this.queue(name, args, placement);
    const list = async (): Promise<Topology> =>
      isFresh && refusal === null ? (nodes.topology as Topology) : nodes.refreshAll();
    switch (placement.to) {
      case 'slot':
        return callOwner(nodes, placement.slot, args);
      case 'any':
        return callOwner(nodes, -1, args);
      case 'connection':
      case 'setting':
        return this.changeState(name, args, placement.to === 'setting' ? commandNameOf(args.slice(1)) : null);
      case 'split':
        return split(nodes, placement.spec, wordsOf(args, Number.POSITIVE_INFINITY));
      case 'set-operation':
        return setOperation(nodes, this.catalog, words);
      case 'nowhere':
        return errorReply(placement.error);
      default:
        return this.callWhole(placement, args, await list());
    }
  }

  /** Runs the commands that depend on the present list of nodes. */
  private async callWhole(placement: Placement, args: readonly Buffer[], topology: Topology): Promise<Outcome> {
    const { nodes } = this;
    const words = wordsOf(args);
    const isForPrimaries = /^(all-primaries|scan|script)$/.test(placement.to);
    const members = isForPrimaries ? topology.primaries : topology.nodes;
    if (members.length <= 1) return callOwner(nodes, members[0]?.slots[0]?.from ?? -1, args);
    if ('policy' in placement && placement.to.startsWith('all-')) {
      if (placement.policy === 'randomkey') return randomKey(nodes, members, args);
      const attempts = await nodes.callEach(members, args);
      const name = words[0]?.toUpperCase() ?? '';
      const outcome = outcomeOf(words, placement.policy, attempts);
      const isWhole = ON_ALL_KEYS.test(name) && !('byNode' in outcome) && outcome.type !== 'error';
      const failure = isWhole ? await nodes.describeMoves(name, members) : null;
      return failure === null ? outcome : { byNode: repliesByNode(attempts), failure };
    }
    if (placement.to === 'stream') return { follow: (runner) => new Streams(nodes, args, runner).follow() };
    if (placement.to === 'scan' && args.length > 1) return scan(nodes, members, args);
    const refusal = this.refusalOf(placement, words, members);
    if (refusal !== null) throw new UserError(refusal);
    if (placement.to === 'script' && !/^eval(_ro)?$/i.test(words[0] ?? '') && !this.hasWarnedOfScripts) {
      this.hasWarnedOfScripts = true;
      this.warn(`Warning: without keys, the code runs on ${nodes.ownerOf(-1).label} and sees only that node's data.`);
    }
    return callOwner(nodes, -1, args);
  }

  private refusalOf({ to }: Placement, words: readonly string[], members: readonly Member[]): string | null {
    const [name = '', second = ''] = words.map((word) => word.slice(0, 32).toUpperCase());
    if (to === 'one-node') {
      const command = /^(CLUSTER|CLIENT)$/.test(name) ? `${name} ${second}`.trim() : name;
      const advice = name === 'SHUTDOWN' ? '. "down" stops them all' : '';
      return `${command} concerns one node, and ${this.name} has ${members.length}. ${chooseOne(members)}${advice}`;
    }
    const used = to === 'script' ? keyspaceCommandIn(words) : null;
    if (used === null) return null;
    return (
      `A script without keys runs on one of the ${members.length} primaries of ${this.name}, so its ${used} would ` +
      `miss the others. Send ${used} as a command of its own. ${chooseOne(members)}`
    );
  }

  /** Returns the slot of a command that only its slot's owner needs to see, -1 for the only primary, or else null. */
  slotOfPlain(args: readonly Buffer[], name = commandNameOf(args)): number | null {
    const { topology } = this.nodes;
    if (topology === null || topology.kind === 'opaque' || this.transaction.isOpen || name === 'watch') return null;
    const slot = slotOfSimpleCommand(name, args);
    if (slot !== null) return topology.kind === 'cluster' ? slot : -1;
    const placement = this.hasTips.has(name) ? this.place(name, wordsOf(args)) : null;
    return placement?.to === 'slot' ? placement.slot : null;
  }

  private place(name: string, words: readonly string[]): Placement {
    const placement = place(this.catalog, words, this.hasTips.get(name) === true);
    if (placement.to === 'slot' && name.startsWith('eval')) this.warnOfKeyspaceUse(words);
    const hasKeys = /^(slot|split|set-operation|nowhere)$/.test(placement.to);
    return hasKeys && this.isStandalone ? { to: 'slot', slot: -1 } : placement;
  }

  /** A script with keys is not refused, because its pattern may have their hash tag. */
  private warnOfKeyspaceUse(words: readonly string[]): void {
    if (words[1] === this.lastScript || (this.nodes.topology?.primaries.length ?? 0) < 2) return;
    this.lastScript = words[1];
    const used = keyspaceCommandIn(words);
    if (used !== null)
      this.warn(`Warning: the script runs on the owner of its keys, so its ${used} sees only that node.`);
  }

  /** Asks for one command at a time, because the whole table would delay every start. */
  private async learn(name: string): Promise<void> {
    const { nodes, catalog } = this;
    const own = nodes.all.find(({ isConnected }) => isConnected);
    if (own === undefined) await nodes.refresh();
    const reply = await nodes.inspect(own ?? nodes.home, [...OWN_REQUESTS.command, name]);
    const isAnswered = reply.type !== 'error';
    // The catalog has its own policies for the most important commands, and redirections find the keys.
    catalog.learn(isAnswered ? decode(encodeReply(reply)) : [[bytesOf(name), -1, [], 0, 0, 0]]);
    if (!/^(BUSY|LOADING)/.test(errorTextOf(reply))) this.hasTips.set(name, isAnswered);
  }

  private async changeState(name: string, args: readonly Buffer[], setting: string | null): Promise<TypedReply> {
    const { nodes } = this;
    if (!nodes.home.isConnected) await nodes.refresh();
    const reply = await nodes.home.call(args, false);
    if (reply.type === 'error') return reply;
    if (name === 'reset') {
      nodes.forgetSettings();
      this.transaction.reset();
    }
    await nodes.share(nodes.home, args, setting);
    if (name === 'select' || setting !== null) return reply;
    // Another user may see more.
    this.hasTips.clear();
    if (nodes.topology?.refusal) await nodes.refresh();
    return reply;
  }

  private queue(name: string, args: readonly Buffer[], placement: Placement): Promise<TypedReply> | TypedReply {
    const { transaction } = this;
    const { nodes, primaries, kind, refusal } = this.nodes.topology as Topology;
    if (placement.to === 'slot') return transaction.call(args, kind === 'cluster' ? placement.slot : null);
    if (placement.to === 'nowhere') return transaction.refuse(placement.error);
    const members = /^(all-nodes|one-node)$/.test(placement.to) ? nodes : primaries;
    const isWhole = /^(all-|one-node|scan)/.test(placement.to) && name !== 'ping';
    const isPartial = isWhole || (placement.to === 'script' && keyspaceCommandIn(wordsOf(args)) !== null);
    if (isPartial && (members.length > 1 || refusal !== null))
      return transaction.refuse(`ERR A transaction runs on one node, so ${name.toUpperCase()} would miss the others`);
    // The node refuses keys in several slots itself.
    return transaction.call(args, null);
  }

  /** For a mode that reads from one primary. Afterwards the runner's own session is connected to that primary. */
  async requireOneShard(option: string, advice: string): Promise<void> {
    const { primaries } = await this.nodes.refreshAll();
    if (primaries.length > 1) {
      const problem = `${option} reads one primary, and ${this.name} has ${primaries.length}; ${advice}.`;
      throw new UsageError(`${problem} ${chooseOne(primaries)}`);
    }
    if (primaries[0] && primaries[0] !== this.nodes.ownerOf(-1)) this.nodes.home.moveTo(primaries[0].address);
  }

  /** Calls `visit` for each primary until it returns false. Returns the message that names those which have failed. */
  async visitPrimaries(what: string, visit: (session: ClientSession) => Promise<boolean>): Promise<string | null> {
    const { primaries } = await this.nodes.refreshAll();
    const failures: [Member, string][] = [];
    for (const node of primaries) {
      try {
        if (await visit(await this.nodes.connect(node))) continue;
        return failures.length === 0 ? null : describeFailures(what, primaries.length, failures);
      } catch (error) {
        if (!(error instanceof UserError) || primaries.length === 1) throw error;
        failures.push([node, reasonOf(error)]);
      }
    }
    const moves = primaries.length > 1 ? await this.nodes.describeMoves(what, primaries) : null;
    return moves ?? (failures.length === 0 ? null : describeFailures(what, primaries.length, failures));
  }

  /** Returns the exit code, or null without reading the input if it can go to the only node unchanged. */
  async pipe(terminal: Terminal, input: AsyncIterable<Buffer>, timeoutS: number): Promise<number | null> {
    const { nodes } = await this.nodes.refreshAll();
    return nodes.length === 1 ? null : runRoutedPipe(this, terminal, input, timeoutS);
  }

  totalInfo(terminal: Terminal): ReturnType<Sampler['totalInfo']> {
    return this.sampler.totalInfo(terminal);
  }

  timePing(terminal: Terminal): Promise<number> {
    return this.sampler.timePing(terminal);
  }
}

function wordsOf(args: readonly Buffer[], maxBytes = MAX_WORD_BYTES): string[] {
  return args.map((arg) => arg.toString('latin1', 0, Math.min(arg.length, maxBytes)));
}

function chooseOne(members: readonly Member[]): string {
  return `For one node, give its address: ${members.map(({ label }) => label).join(', ')}`;
}

/** Returns a command such as KEYS that an EVAL may call. The code of EVALSHA and FCALL is not at hand. */
function keyspaceCommandIn([name = '', source = '', , ...args]: readonly string[]): string | null {
  const use = /^eval(_ro)?$/i.test(name) ? useOfScript(source) : null;
  if (use === null) return null;
  const names = args.filter((_, i) => use.namedBy === 'any' || use.namedBy.includes(i + 1)).map(commandInArgument);
  return (use.command ?? names.find((one) => one !== null))?.toUpperCase() ?? null;
}
