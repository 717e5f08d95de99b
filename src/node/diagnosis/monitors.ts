/**
 * MONITOR: sends one line per executed command to each monitoring client.
 *
 *   +1339518083.107412 [0 127.0.0.1:60866] "keys" "*"
 *     │                 │ │                └ the quoted arguments, with secrets redacted
 *     │                 │ └ the client address, unix:<socket path>, or lua for a script
 *     │                 └ the client's database after the command
 *     └ Unix time at which the command completed
 *
 * A command is reported after it executes, so the commands of a transaction appear before its EXEC. A monitor that runs
 * commands itself receives their lines in order with its replies.
 */
import { tryBuffer } from '../../base/bytes.js';
import { quote } from '../../base/quoting.js';
import { FLAG } from '../../commands/row.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Client } from '../client.js';
import type { ReplyQueue } from '../connections/reply-queue.js';
import { hiddenArguments, type IsSecret, REDACTED } from './redaction.js';

const NOT_MONITORED = FLAG.ADMIN | FLAG.SKIP_MONITOR;
const MICROS = 1_000_000;
const SECRET = quote(Buffer.from(REDACTED));
const SPACE = 32;

export class Monitors {
  private readonly clients = new Set<Client>();

  constructor(
    private readonly out: ReplyWriter,
    private readonly replyQueue: ReplyQueue,
    private readonly isSecret: IsSecret,
    private readonly wallMicros: () => number,
    /** Called when a monitor is added or the last one is removed. */
    private readonly changed: (some: boolean) => void,
    /** Disconnects a monitor when a line cannot be allocated, so that it does not silently miss a command. */
    private readonly drop: (client: Client) => void,
  ) {}

  get count(): number {
    return this.clients.size;
  }

  add(client: Client): void {
    client.monitor = true;
    this.clients.add(client);
    this.changed(true);
  }

  /** Removes a client that has disconnected or left MONITOR mode. */
  forget(client: Client): void {
    if (this.clients.delete(client) && this.clients.size === 0) this.changed(false);
  }

  /** Reports an executed command to the monitors. Corresponds to Redis' `replicationFeedMonitors`. */
  feed(command: Command, request: Request, client: Client): void {
    if ((command.flags & NOT_MONITORED) === 0) this.send(command, request, client);
  }

  /** Reports a script before it runs, so that it appears before the commands that it calls. */
  feedScript(request: Request, client: Client): void {
    const command = this.clients.size === 0 ? undefined : client.node.table.commands[request.command];
    if (command !== undefined) this.send(command, request, client);
  }

  private send(command: Command, request: Request, client: Client): void {
    const line = this.line(command, request, client);
    for (const monitor of this.clients) {
      if (!monitor.monitor) this.forget(monitor);
      else if (line === null) this.drop(monitor);
      else if (monitor === client) this.out.rawBytes(line);
      else if (monitor.replies === 'on' && !monitor.closing) this.replyQueue.push(monitor, line);
    }
  }

  /**
   * Formats the MONITOR line for a command, or returns null if allocation fails. The line is a Buffer because an
   * argument may exceed V8's maximum string length.
   */
  private line(command: Command, request: Request, client: Client): Buffer | null {
    const now = this.wallMicros();
    const micros = `${now % MICROS}`.padStart(6, '0');
    const head = `+${Math.floor(now / MICROS)}.${micros} [${client.database} ${addressOf(client)}]`;
    const hidden = hiddenArguments(command.name, request, this.isSecret);
    let length = head.length + '\r\n'.length;
    for (let i = 0; i < request.argc; i++) length += 1 + (hidden.includes(i) ? SECRET.length : request.quotedLength(i));
    const line = tryBuffer(length);
    if (line === null) return null;
    let p = line.write(head, 'latin1');
    for (let i = 0; i < request.argc; i++) {
      line[p++] = SPACE;
      p = hidden.includes(i) ? p + line.write(SECRET, p, 'latin1') : request.writeQuoted(i, line, p);
    }
    line.write('\r\n', p, 'latin1');
    return line;
  }
}

function addressOf({ id, link }: Client): string {
  if (id < 0) return 'lua';
  if (link.kind === 'tcp') return link.remote;
  return `unix:${link.remote.slice(0, link.remote.lastIndexOf(':'))}`;
}
