/** Runs the commands of `sextet cli` and prints their replies. */
import { ClientSession, commandNameOf, type SessionOptions } from './session/client-session.js';
import { CommandDocs } from './session/command-docs.js';
import {
  type Delimiters,
  formatByNode,
  formatReplies,
  formatReply,
  type OutputFormat,
} from './session/format-reply.js';
import { ConnectError, ConnectionLostError } from './session/reply-stream.js';
import { isSimpleRead } from './session/simple-commands.js';
import type { TypedReply } from './session/typed-reply.js';
import { UserError } from '../system/user-error.js';
import { pause } from '../system/wait.js';
import type { Terminal } from '../terminal/terminal.js';
import type { DeploymentClient } from './whole/deployment-client.js';

export interface RunnerOptions extends SessionOptions {
  readonly format: OutputFormat;
  readonly delimiters?: Delimiters;
  /** Default: only in the terminal format, because a push in a pipe could be mistaken for the reply. */
  readonly showsPushes?: boolean | null;
  /** The pause between repetitions of a command. */
  readonly intervalMs: number;
  /** If true, an error reply goes to stderr and ends the repetitions. */
  readonly failsOnError: boolean;
  readonly showsRedirects: boolean;
  /** Set if the user means a whole deployment. It is a function so that the shim's bundle lacks that code. */
  readonly openDeployment?: (session: ClientSession, terminal: Terminal) => DeploymentClient;
}

/** After these commands the server keeps sending messages. */
const STREAMING_COMMANDS = ['monitor', 'subscribe', 'psubscribe', 'ssubscribe'];

const RECONNECT_MS = 1000;

/**
 * Reads are sent ahead of their turn, one more after every 16 small replies. The server holds the replies of a whole
 * batch, so a large reply starts the count again.
 */
const READ_AHEAD = { step: 16, max: 32, smallBytes: 16_384 };

const GENERAL_HELP = `Type a command, or one of:
  help <command>        the syntax of a command
  help @<group>         the commands of a group, such as @list
  <n> <command>         run a command n times
  connect <host> <port> switch to another server
  clear, quit
Tab completes commands and keywords.`;

export class CommandRunner {
  readonly session: ClientSession;
  /** Null if the user means one server. `session` is then the only connection. */
  deployment: DeploymentClient | null;
  docs = new CommandDocs();
  /** With --ldb, debugs the script from its start. */
  restart: (() => Promise<boolean>) | null = null;
  private isInterrupted = false;
  private smallReplies = 0;
  /** The output of the running batch of reads. */
  private held: Buffer[] | null = null;

  constructor(
    readonly options: RunnerOptions,
    readonly terminal: Terminal,
  ) {
    this.session = new ClientSession(options, {
      onPush: (push) => {
        if (!(options.showsPushes ?? options.format === 'terminal')) return;
        const bytes = formatReply(push, options.format, [], options.delimiters);
        if (this.held) this.held.push(bytes);
        else terminal.writeBytes(bytes);
      },
      onRedirect: (slot, to) => {
        if (options.showsRedirects && this.deployment === null)
          terminal.print(`-> Redirected to slot [${slot}] located at ${to}`);
      },
      onWarning: (text) => terminal.printError(text),
    });
    this.deployment = options.openDeployment?.(this.session, terminal) ?? null;
  }

  get isConnected(): boolean {
    return (this.deployment ?? this.session).isConnected;
  }

  get isInTransaction(): boolean {
    return (this.deployment ?? this.session).isInTransaction;
  }

  /** The number of simple reads that `runReads` may get at once. */
  get readAhead(): number {
    const { session, deployment, options } = this;
    const mayRedirect = deployment ? !deployment.isStandalone : options.followsRedirects;
    if (mayRedirect || !session.isConnected || session.isDebugging || options.intervalMs > 0) return 0;
    return Math.min(1 + Math.floor(this.smallReplies / READ_AHEAD.step), READ_AHEAD.max);
  }

  disconnect(): void {
    (this.deployment ?? this.session).disconnect();
  }

  /** Runs a command `times` times, or forever if that is negative. Returns false if it failed under `failsOnError`. */
  async run(args: readonly Buffer[], times: number): Promise<boolean> {
    const name = commandNameOf(args);
    if (name === 'sync' || name === 'psync') throw new UserError('Use --replica to see the replication stream');
    const isHelp = (name === 'help' || name === '?') && !this.session.isDebugging;
    if (isHelp) await this.printHelp(args.slice(1).join(' '));
    if (times === 0) await this.session.connect();
    this.isInterrupted = false;
    try {
      for (let done = 0; done !== times && !isHelp; done++) {
        if (done > 0 && this.options.intervalMs > 0) await pause(this.options.intervalMs);
        if (this.isInterrupted || this.terminal.isStdoutClosed) break;
        const left = times < 0 ? READ_AHEAD.max : times - done;
        const count = times !== 1 && isSimpleRead(name) ? Math.min(left, this.readAhead) : 0;
        if (!(await (count > 0 ? this.runReads(Array(count).fill(args)) : this.runOnce(name, args)))) return false;
        done += Math.max(count - 1, 0);
      }
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error;
      this.disconnect();
      if (name !== 'shutdown' && !this.isInterrupted) throw error;
    }
    if (this.isInterrupted) await this.session.connect();
    return true;
  }

  /**
   * Pipelines simple reads. Other commands wait for each reply, because they must not run after a failure. A read that
   * runs after one changes nothing, and its reply is not printed.
   */
  async runReads(commands: readonly (readonly Buffer[])[]): Promise<boolean> {
    const { format, failsOnError, delimiters } = this.options;
    if (this.terminal.isStdoutClosed) return true;
    const output: Buffer[] = [];
    let failure: TypedReply | undefined;
    this.held = output;
    try {
      await this.session.callEach(commands, (reply) => {
        if (reply.type === 'error' && failsOnError) failure ??= reply;
        if (failure) return;
        const bytes = formatReply(reply, format, [], delimiters);
        this.smallReplies = bytes.length > READ_AHEAD.smallBytes ? 0 : this.smallReplies + 1;
        output.push(bytes);
      });
    } finally {
      this.held = null;
      this.terminal.writeBytes(output.length === 1 ? (output[0] as Buffer) : Buffer.concat(output));
    }
    if (failure) this.terminal.printError(failure.bytes.toString());
    return failure === undefined;
  }

  /** Runs an EVAL command in the Lua debugger, up to its first stop. */
  debug(command: readonly Buffer[], mode: 'yes' | 'sync'): Promise<boolean> {
    this.session.disconnect();
    this.session.debugMode = mode;
    this.terminal.print('# Lua debugger: "help" lists the commands, "restart" reloads the script, "quit" exits.\n');
    return this.run(command, 1);
  }

  /** Sends a read-only command until it has a reply, so that a monitoring mode outlasts a restart of the server. */
  async poll(args: readonly string[]): Promise<TypedReply> {
    for (let attempt = 0; ; attempt++) {
      try {
        return await this.session.call(args);
      } catch (error) {
        if (!(error instanceof ConnectionLostError || error instanceof ConnectError)) throw error;
        if (attempt === 0) this.terminal.printError(`${error.message}. Reconnecting...`);
        await pause(RECONNECT_MS);
      }
    }
  }

  /** Abandons the running command by closing its connection. */
  interrupt(): void {
    this.isInterrupted = true;
    this.disconnect();
  }

  private async runOnce(name: string, args: readonly Buffer[]): Promise<boolean> {
    const { session, terminal } = this;
    const { format, failsOnError, delimiters } = this.options;
    const reply = await (this.deployment?.call(args) ?? session.call(args));
    if ('byNode' in reply) {
      if (reply.byNode.length > 0) terminal.writeBytes(formatByNode(reply.byNode, format, args, delimiters));
      if (reply.failure !== null) throw new UserError(reply.failure);
      return true;
    }
    if ('follow' in reply) return reply.follow(this);
    if (reply.type === 'error' && failsOnError) {
      terminal.printError(reply.bytes.toString());
      return false;
    }
    if (session.isDebugging) {
      await this.printDebuggerReply(reply);
      return true;
    }
    const isStreaming = STREAMING_COMMANDS.includes(name) && reply.type !== 'error' && !this.isInTransaction;
    if (isStreaming && name !== 'monitor' && format === 'terminal')
      terminal.print('Reading messages... (press Ctrl-C to quit)');
    terminal.writeBytes(formatReply(reply, format, args, delimiters));
    const stream = isStreaming ? await session.connect() : null;
    while (stream && !terminal.isStdoutClosed)
      terminal.writeBytes(formatReplies(await stream.nextAll(), format, delimiters));
    return true;
  }

  /** After the line `<endsession>`, the server sends the script's result and closes the connection. */
  private async printDebuggerReply(reply: TypedReply): Promise<void> {
    const { session, terminal } = this;
    for (const line of reply.items ?? [reply]) {
      if (line.bytes.toString() !== '<endsession>') {
        terminal.writeBytes(formatReply(line, 'raw'));
        continue;
      }
      terminal.print();
      terminal.writeBytes(formatReply(await session.nextReply(), 'terminal'));
      terminal.print(
        `\n# The script has ended. Its writes were ${session.debugMode === 'sync' ? 'kept' : 'discarded'}.`,
      );
      session.debugMode = null;
      session.disconnect();
    }
  }

  /** Asks the server for its command docs, unless they are known. This fails silently before AUTH and Redis 7. */
  async loadDocs(): Promise<void> {
    if (this.docs.commands.length > 0 || this.isInTransaction || this.session.isDebugging) return;
    this.docs = new CommandDocs(await this.session.call(['COMMAND', 'DOCS']));
  }

  private async printHelp(topic: string): Promise<void> {
    const { terminal } = this;
    if (topic === '') return terminal.print(GENERAL_HELP);
    await this.loadDocs();
    const found = this.docs.find(topic);
    if (found.length === 0) return terminal.print(`The server has no documentation for ${topic}.`);
    for (const { name, params, summary, since, group } of found) {
      const syntax = params.map((param) => param.syntax).join(' ');
      terminal.print(`\n  ${terminal.paint('bold', name)} ${terminal.paint('dim', syntax)}`.trimEnd());
      for (const [label, text] of Object.entries({ summary, since, group }))
        terminal.print(`  ${terminal.paint('yellow', `${label}:`)} ${text}`);
    }
    terminal.print();
  }
}
