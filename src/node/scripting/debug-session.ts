/**
 * Connects the Lua debugger to a client, for SCRIPT DEBUG SYNC. While the script is stopped, its EVAL is suspended, so
 * all other clients wait and the cluster bus is served. Each debugger command resumes the EVAL.
 */
import { Debugger, type DebuggerClient } from '../../scripting/debugger/debugger.js';
import { DebuggerOutput } from '../../scripting/debugger/output.js';
import type { Client } from '../client.js';
import { type ChannelListener, PeerChannel } from '../cluster/slot-migration/peer-channel.js';
import type { Node } from '../node.js';
import type { Engine } from './engine.js';

/** The limit for a debugged script, and for the debugger commands that have arrived and not run yet. */
export const MAX_DEBUG_INPUT_BYTES = 1024 * 1024;
/** The client is disconnected if it leaves this much output unread. */
const MAX_UNSENT_BYTES = 32 * 1024 * 1024;
/** As in Redis, this applies if `busy-reply-threshold` is 0. */
const DEFAULT_TIME_LIMIT_MS = 5000;

export class DebugSession implements DebuggerClient, ChannelListener {
  readonly output = new DebuggerOutput();
  /** Null until the script starts. */
  debugger: Debugger | null = null;
  private readonly channel: PeerChannel;
  private readonly commands: string[][] = [];
  /** True while the EVAL is suspended until the client acts. */
  private isWaiting = false;

  constructor(
    private readonly node: Node,
    private readonly client: Client,
  ) {
    this.channel = new PeerChannel(node.config, node.requestHandler.bufferPool, this).adopt(client);
  }

  /** The engine must be new, and is not used for another script. */
  attach({ interpreter, library }: Engine, source: Buffer): void {
    const { profile, config } = this.node;
    const limitMs = config.busyReplyThreshold || DEFAULT_TIME_LIMIT_MS;
    this.debugger = new Debugger(interpreter, this, source.toString('latin1'), profile, limitMs);
    interpreter.tracer = library.observer = this.debugger;
  }

  /** Called when the EVAL is suspended. Returns true if the session will resume it. */
  awaitsClient(): boolean {
    this.isWaiting = this.debugger?.isStopped === true && this.commands.length + this.channel.inputBytes === 0;
    return this.isWaiting;
  }

  nextCommand(): readonly string[] | undefined {
    const { channel, commands } = this;
    while (commands.length === 0 && channel.inputBytes > 0) {
      const error = channel.parseChunk((count) => {
        for (const request of channel.parser.reqs.slice(0, count))
          commands.push(Array.from({ length: request.argc }, (_, i) => request.text(i)));
        return true;
      });
      if (error === null) continue;
      this.output.add(`<error> ${error}`);
      return ['abort'];
    }
    return commands.shift();
  }

  flush(...last: string[]): void {
    const { node, channel } = this;
    const reply = Buffer.from(this.output.take(...last), 'latin1');
    // The replies to the client's earlier requests go first.
    node.host.endOfIteration(() => {
      node.replyQueue.sendAll();
      channel.write(reply);
      if (channel.queuedBytes > MAX_UNSENT_BYTES) this.disconnect('it does not read its replies');
    });
  }

  /** Returns the last output, which precedes the script's reply. */
  end(): string {
    this.isWaiting = false;
    this.client.peerChannel = this.client.reader = null;
    return this.output.take('<endsession>');
  }

  onInput(): void {
    const { inputBytes, parser } = this.channel;
    if (inputBytes + parser.pendingBytes > MAX_DEBUG_INPUT_BYTES) this.disconnect('its commands exceed 1 MiB');
    else this.wake();
  }

  /** As in Redis, the script runs to its end, because it may have done half of its writes. */
  onDown(): void {
    this.debugger?.detach();
    this.wake();
  }

  private wake(): void {
    if (this.isWaiting) this.node.migration.resumeExecSoon();
    this.isWaiting = false;
  }

  private disconnect(reason: string): void {
    this.node.log('warning', `Closing the client of the Lua debugger, because ${reason}.`);
    this.node.drop(this.client);
  }
}
