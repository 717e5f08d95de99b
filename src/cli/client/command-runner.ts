/** Runs the commands of `sextet cli` and prints their replies. */
import { fieldOf } from '../../client/info.js';
import { ClientSession, commandNameOf, type SessionOptions } from '../../tools/client/client-session.js';
import { CommandDocs } from '../../tools/client/command-docs.js';
import { type Delimiters, formatReply, type OutputFormat } from '../../tools/client/format-reply.js';
import { ConnectError, ConnectionLostError } from '../../tools/client/reply-stream.js';
import type { TypedReply } from '../../tools/client/typed-reply.js';
import { labelOf } from '../../tools/net/client-host.js';
import { UserError } from '../../tools/user-error.js';
import { pause } from '../../tools/wait.js';
import type { Terminal } from '../terminal.js';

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
  /** True if the user has named no node, and may expect a command to cover a whole cluster. */
  readonly isAnyNode: boolean;
}

/** After these commands the server keeps sending messages. */
const STREAMING_COMMANDS = ['monitor', 'subscribe', 'psubscribe', 'ssubscribe'];

/** These commands have no key, and concern the data or settings of one node. */
const PER_NODE_COMMAND = /^(flushall|flushdb|keys|scan|dbsize|randomkey|save|bgsave|config|script|function)$/;

const RECONNECT_MS = 1000;

const GENERAL_HELP = `Type a command, or one of:
  help <command>        the syntax of a command
  help @<group>         the commands of a group, such as @list
  <n> <command>         run a command n times
  connect <host> <port> switch to another server
  clear, quit
Tab completes commands and keywords.`;

export class CommandRunner {
  readonly session: ClientSession;
  docs = new CommandDocs();
  /** With --ldb, debugs the script from its start. */
  restart: (() => Promise<boolean>) | null = null;
  private isInterrupted = false;

  constructor(
    readonly options: RunnerOptions,
    readonly terminal: Terminal,
  ) {
    this.session = new ClientSession(options, {
      onPush: (push) => {
        if (options.showsPushes ?? options.format === 'terminal')
          terminal.writeBytes(formatReply(push, options.format, [], options.delimiters));
      },
      onRedirect: (slot, to) => {
        if (options.showsRedirects) terminal.print(`-> Redirected to slot [${slot}] located at ${to}`);
      },
      onWarning: (text) => terminal.printError(text),
    });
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
        if (!(await this.runOnce(name, args))) return false;
        if (done === 0) await this.warnIfPartial(name);
      }
    } catch (error) {
      if (!(error instanceof ConnectionLostError)) throw error;
      this.session.disconnect();
      if (name !== 'shutdown' && !this.isInterrupted) throw error;
    }
    if (this.isInterrupted) await this.session.connect();
    return true;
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
    this.session.disconnect();
  }

  private async runOnce(name: string, args: readonly Buffer[]): Promise<boolean> {
    const { session, terminal } = this;
    const { format, failsOnError, delimiters } = this.options;
    const reply = await session.call(args);
    if (reply.type === 'error' && failsOnError) {
      terminal.printError(reply.bytes.toString());
      return false;
    }
    if (session.isDebugging) {
      await this.printDebuggerReply(reply);
      return true;
    }
    const isStreaming = STREAMING_COMMANDS.includes(name) && reply.type !== 'error' && !session.isInTransaction;
    if (isStreaming && name !== 'monitor' && format === 'terminal')
      terminal.print('Reading messages... (press Ctrl-C to quit)');
    terminal.writeBytes(formatReply(reply, format, args, delimiters));
    const stream = await (isStreaming ? session.connect() : null);
    while (stream && !terminal.isStdoutClosed)
      terminal.writeBytes(formatReply(await stream.next(), format, [], delimiters));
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

  private async warnIfPartial(name: string): Promise<void> {
    const { session, terminal } = this;
    if (!this.options.isAnyNode || !PER_NODE_COMMAND.test(name) || session.isInTransaction) return;
    const ask = async (...args: string[]): Promise<string> => (await session.call(args)).bytes.toString();
    // A standalone server would count CLUSTER INFO in its error statistics.
    if (fieldOf(await ask('INFO', 'cluster'), 'cluster_enabled') !== '1') return;
    const primaries = Number(fieldOf(await ask('CLUSTER', 'INFO'), 'cluster_size'));
    if (primaries > 1) {
      terminal.printError(
        `Warning: ${name.toUpperCase()} reached only ${labelOf(session.address)}, and the cluster has ${primaries} primaries. ` +
          `Run it with the address of each; "${terminal.program} status" lists them.`,
      );
    }
  }

  /** Asks the server for its command docs, unless they are known. This fails silently before AUTH and Redis 7. */
  async loadDocs(): Promise<void> {
    if (this.docs.commands.length > 0 || this.session.isInTransaction || this.session.isDebugging) return;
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
