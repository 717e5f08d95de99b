/**
 * MONITOR and subscriptions in a deployment. The client listens to several nodes, and reads the list of nodes again
 * and again, so that it follows failovers and new nodes.
 *
 *    MONITOR                   all nodes, without the writes that a replica gets from its primary
 *    keyspace notifications    all primaries, because a replica repeats the events of its primary
 *    other channels            one primary, because the cluster sends a message to every node
 *    shard channels            the owner of their slot
 */
import { isKeyspaceChannel, mayMatchKeyspace, PUBSUB_SLOT, slotOfKey } from '../../proxy/routing/keys.js';
import { type ClientSession, commandNameOf } from '../session/client-session.js';
import { formatByNode, formatReplies } from '../session/format-reply.js';
import type { TypedReply } from '../session/typed-reply.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import type { CommandRunner } from '../command-runner.js';
import { type Nodes, OWN_REQUESTS, reasonOf } from './nodes.js';
import type { Member, Topology } from './topology.js';

/** The events of a promoted replica are missed for at most this long. */
const REFRESH_MS = 100;
const MONITOR_LINE = /^\S+ \[\d+ (\S+)\] (.{0,40})/;

export class Streams {
  private readonly name: string;
  private readonly channels: readonly string[];
  private readonly sessions = new Map<string, ClientSession>();
  /** The nodes whose absence has been reported. */
  private readonly missing = new Set<string>();
  private readonly ownRequests = Object.values(OWN_REQUESTS).map((words) => `"${words.join('" "')}"`);
  private isOver = false;

  constructor(
    private readonly nodes: Nodes,
    private readonly args: readonly Buffer[],
    private readonly runner: CommandRunner,
  ) {
    this.name = commandNameOf(args);
    this.channels = args.slice(1).map((channel) => channel.toString('latin1'));
  }

  /** Prints messages until stdout is closed. Returns false if the nodes have refused the command under -e. */
  async follow(): Promise<boolean> {
    const { nodes, runner } = this;
    const { epoch } = nodes;
    try {
      const refusal = await this.start(await nodes.refreshAll());
      if (refusal !== null) return this.printRefusal(refusal);
      while (!runner.terminal.isStdoutClosed) {
        await pause(REFRESH_MS);
        nodes.throwIfInterrupted(epoch);
        const topology = await nodes.refreshAll().catch(async (error) => {
          if (!(error instanceof UserError)) throw error;
          nodes.throwIfInterrupted(epoch);
          if (await nodes.isAnyRunning()) return null;
          throw new UserError(`No node of ${nodes.target.name} is running any more`);
        });
        if (topology !== null) this.update(topology);
      }
      return true;
    } finally {
      this.isOver = true;
      for (const session of this.sessions.values()) session.disconnect();
    }
  }

  private sourcesOf({ nodes, primaries }: Topology): readonly Member[] {
    if (this.name === 'monitor') return nodes;
    if (this.name === 'ssubscribe') return [this.nodes.ownerOf(slotOfKey(this.channels[0] ?? ''))];
    const hasEvents = this.channels.some(this.name === 'subscribe' ? isKeyspaceChannel : mayMatchKeyspace);
    return hasEvents ? primaries : [this.nodes.ownerOf(PUBSUB_SLOT)];
  }

  /** The confirmation follows the last node's, because a script may wait for it before it writes. */
  private async start(topology: Topology): Promise<TypedReply | null> {
    const { terminal, options } = this.runner;
    const sources = this.sourcesOf(topology);
    const results = await Promise.all(sources.map((node) => this.attach(node)));
    const replies = results.filter((result) => typeof result !== 'string');
    const confirmations = replies.find(([first]) => first?.type !== 'error');
    if (confirmations === undefined) {
      if (replies[0]?.[0]) return replies[0][0];
      throw new UserError(`Could not connect to ${sources[0]?.label}: ${results[0]}`);
    }
    if (this.name !== 'monitor' && options.format === 'terminal')
      terminal.print('Reading messages... (press Ctrl-C to quit)');
    terminal.writeBytes(formatReplies(confirmations, options.format, options.delimiters));
    for (const [i, node] of sources.entries()) void this.listen(node, results[i] ?? '');
    return null;
  }

  private printRefusal(refusal: TypedReply): boolean {
    const { terminal, options } = this.runner;
    if (options.failsOnError) terminal.printError(refusal.bytes.toString());
    else terminal.writeBytes(formatReplies([refusal], options.format, options.delimiters));
    return !options.failsOnError;
  }

  private update(topology: Topology): void {
    const sources = this.sourcesOf(topology);
    for (const [label, session] of this.sessions) {
      if (sources.some((node) => node.label === label)) continue;
      this.sessions.delete(label);
      session.disconnect();
    }
    for (const node of sources) {
      if (this.sessions.has(node.label)) continue;
      void this.attach(node).then((result) => this.listen(node, result, true));
    }
  }

  /** Returns the node's confirmations or its error reply, or the reason why there is neither. */
  private async attach(node: Member): Promise<TypedReply[] | string> {
    const session = this.nodes.home.sibling(node.address);
    this.sessions.set(node.label, session);
    try {
      const replies = [await (await this.nodes.open(node, session)).call(this.args)];
      while (replies[0]?.type !== 'error' && replies.length < this.channels.length)
        replies.push(await session.nextReply());
      return replies;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      return reasonOf(error);
    } finally {
      if (this.isOver || this.sessions.get(node.label) !== session) session.disconnect();
    }
  }

  private async listen(node: Member, result: TypedReply[] | string, isLate = false): Promise<void> {
    const { label } = node;
    const { terminal } = this.runner;
    const session = this.sessions.get(label);
    if (session === undefined || this.isOver) return;
    try {
      if (typeof result === 'string') throw new UserError(result);
      if (result[0]?.type === 'error') throw new UserError(result[0].bytes.toString());
      if (!session.isConnected) throw new UserError('Server closed the connection');
      this.missing.delete(label);
      if (isLate) terminal.printError(`Listening to ${label} from now on.`);
      const stream = await session.connect();
      for (;;) this.print(label, await stream.nextAll());
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      session.disconnect();
      if (this.isOver || this.sessions.get(label) !== session) return;
      this.sessions.delete(label);
      if (!this.missing.has(label)) terminal.printError(`Warning: not listening to ${label}: ${reasonOf(error)}`);
      this.missing.add(label);
    }
  }

  private print(node: string, messages: readonly TypedReply[]): void {
    const { format, delimiters } = this.runner.options;
    const output: Buffer[] = [];
    try {
      for (const reply of messages) {
        const scope = this.scopeOf(reply);
        if (scope === 'node') output.push(formatByNode([{ node, reply }], format, [], delimiters));
        else if (scope === 'shard' || (scope === 'deployment' && node === this.nodes.ownerOf(PUBSUB_SLOT).label))
          output.push(formatReplies([reply], format, delimiters));
      }
    } finally {
      if (output.length > 0) this.runner.terminal.writeBytes(Buffer.concat(output));
    }
  }

  /** Returns who else sends the same message, or null for one that is not printed. */
  private scopeOf({ bytes, items }: TypedReply): 'node' | 'shard' | 'deployment' | null {
    if (this.name === 'monitor') {
      const [, client = '', command = ''] = MONITOR_LINE.exec(bytes.toString('latin1', 0, 200)) ?? [];
      const isReplicated = this.nodes.topology?.nodes.some(({ label }) => label === client);
      return isReplicated || this.ownRequests.some((request) => command.startsWith(request)) ? null : 'node';
    }
    const kind = items?.[0]?.bytes.toString();
    if (kind === 'sunsubscribe') throw new UserError('the slot has moved');
    if (kind === 'smessage') return 'shard';
    return isKeyspaceChannel(items?.at(-2)?.bytes.toString('latin1') ?? '') ? 'node' : 'deployment';
  }
}
