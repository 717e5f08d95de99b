/**
 * One page's console on one live node. Like redis-cli, it connects for its first command and keeps that connection, so
 * MULTI, WATCH, READONLY, blocking commands and subscriptions work. It reports the end of a connection at once, because
 * the next command runs without that connection's state.
 */
import { CliParser, type CliReply, formatReply, isPrintedRaw } from '../playback/actions/cli-reader.js';
import { type Endpoint, REPLY_TIMEOUT_MS } from '../../client/access.js';
import type { Connection } from '../../client/connection.js';
import { Interrupted } from '../../client/errors.js';
import { afterRunning } from '../../system/running-time.js';
import { UserError } from '../../system/user-error.js';
import { argsOf, asUser, open, readReplies } from './commands.js';
import { namesOf, redactMessage, redactReply } from './secrets.js';

type Show = (text: string) => void;
type Request = readonly Buffer[];

/** After these commands, a connection no longer gets exactly one reply for each request. */
const UNPAIRED = /^([ps]?(un)?subscribe|monitor|client reply|replconf|script debug)$/;
/** MONITOR on a busy node would otherwise stall the page. */
const MAX_MESSAGES_PER_SECOND = 50;

const NO_REPLY_YET =
  `(no reply within ${REPLY_TIMEOUT_MS / 1000} s: a command blocks, or the node is not responding. ` +
  'The console keeps waiting. QUIT closes its connection.)';
const STATE_IS_LOST =
  'The next command opens a new connection, without the transaction, subscriptions, login or modes of this one.';

export class NodeConsole {
  private session: Session | null = null;
  /** Resolves when the last line has been sent. A line must not overtake one that waits for the connection. */
  private sending = Promise.resolve();
  private isClosed = false;
  private show: Show = () => {};

  /** Throws if the line is invalid. `endpoint` is the node's current address, which a new connection needs. */
  enter(endpoint: Endpoint, line: string, show: Show): void {
    const request = argsOf(line);
    this.show = show;
    this.sending = this.sending.then(() => this.send(endpoint, request));
  }

  close(): void {
    this.isClosed = true;
    this.session?.close();
  }

  private async send(endpoint: Endpoint, request: Request): Promise<void> {
    // The node would not read QUIT while a command blocks.
    if (namesOf(request)[0] === 'quit') {
      this.session?.close();
      return this.show(`The connection is closed. ${STATE_IS_LOST}`);
    }
    try {
      if (!this.isClosed && !this.session?.isOpen)
        this.session = new Session(await open(asUser(endpoint)), (text) => this.show(text));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      return this.show(error.message);
    }
    if (this.isClosed) this.session?.close();
    else this.session?.send(request);
  }
}

/** One connection of a console. It pairs each reply with its request, which decides on the format and the secrets. */
class Session {
  /** Stays true until the user has been told of the end, so that no command reaches a new connection before that. */
  isOpen = true;
  private pending: Request[] = [];
  /** The commands of the open transaction. */
  private queued: Request[] = [];
  private isPaired = true;
  private silence: { cancel(): void } | null = null;
  private messages = { sinceAt: 0, count: 0 };

  constructor(
    private readonly connection: Connection,
    private readonly show: Show,
  ) {
    connection.detach();
    void this.keepReading();
  }

  send(request: Request): void {
    this.isPaired &&= !namesOf(request).some((name) => UNPAIRED.test(name));
    this.pending = this.isPaired ? [...this.pending, request] : [request];
    this.messages.count = 0;
    this.connection.send(request);
    this.watchSilence(true);
  }

  close(): void {
    this.isOpen = false;
    this.watchSilence(false);
    this.connection.close();
  }

  private async keepReading(): Promise<void> {
    const parser = new CliParser();
    try {
      for (;;) {
        for (const reply of await readReplies(this.connection, parser)) this.receive(reply);
        this.watchSilence(this.isPaired && this.pending.length > 0);
      }
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      const reason = error instanceof Interrupted ? 'Server closed the connection' : error.message;
      if (this.isOpen) this.show(`Error: ${reason}. ${STATE_IS_LOST}`);
      this.close();
    }
  }

  private watchSilence(expectsReply: boolean): void {
    this.silence?.cancel();
    this.silence = expectsReply ? afterRunning(REPLY_TIMEOUT_MS, () => this.show(NO_REPLY_YET)) : null;
  }

  private receive(reply: CliReply): void {
    const request = this.isPaired && reply.type !== '>' ? this.pending.shift() : undefined;
    if (request === undefined) return this.receiveMessage(reply);
    const [command] = namesOf(request);
    const { queued } = this;
    const items = command === 'exec' ? reply.items.map((item, i) => redactReply(queued[i] ?? [], item)) : reply.items;
    if (reply.type === '+' && String(reply.bytes) === 'QUEUED') queued.push(request);
    // A nested MULTI fails, and leaves the transaction as it is.
    if (command === 'multi' && reply.type === '+') this.queued = [];
    this.show(formatReply(redactReply(request, { ...reply, items }), isPrintedRaw(request.map(String))));
  }

  private receiveMessage(message: CliReply): void {
    if (Date.now() - this.messages.sinceAt >= 1000) this.messages = { sinceAt: Date.now(), count: 0 };
    const excess = ++this.messages.count - MAX_MESSAGES_PER_SECOND;
    if (excess === 1) this.show('(more messages arrive than the console shows. QUIT closes its connection.)');
    if (excess > 0) return;
    const last = this.pending.at(-1) ?? [];
    const shown = redactMessage(message.type === '-' ? redactReply(last, message) : message);
    this.show(formatReply(shown, isPrintedRaw(last.map(String))));
  }
}
