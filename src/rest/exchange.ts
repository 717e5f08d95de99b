/**
 * Runs the commands of one request, and turns their replies into the response.
 *
 *   command, pipeline, stream:                                         replies ─▶ done   (a stream never ends)
 *   transaction:   multi ── +OK ──▶ queued ── the header of EXEC ──▶   replies ─▶ done
 *
 * A transaction waits for the reply to MULTI. If an ACL denied MULTI, the commands would otherwise run one by one.
 */
import { decodeText } from '../base/text.js';
import { clampFieldExpiry } from './field-expiry.js';
import { type Format, FORMATS } from './formats.js';
import type { Command } from './json-commands.js';
import { checkCommand, type CommandInfo, LAST_ON_CONNECTION } from './policy.js';
import { Refusal } from './refusal.js';
import type { RestRequest } from './request.js';
import { Transcoder, type TranscoderEvents } from './transcoder.js';

export interface ExchangeOwner {
  describe(command: Command): CommandInfo | null;
  /** Sends requests to the server, as a byte string. */
  send(requests: string): void;
  /** Writes a part of the response. Only the status and format of the first part count. */
  respond(status: number, format: Format, text: string, isLast: boolean): void;
  refuse(refusal: Refusal): void;
  closeAfterResponse(): void;
}

/** Longer responses are sent in parts, so that they wait outside the heap and count towards the output limits. */
const PART_BYTES = 64 * 1024;
/** A comment, which clients of server-sent events ignore. @upstash/redis reads only the lines with data. */
const HEARTBEAT = ': heartbeat\n\n';

export class Exchange implements TranscoderEvents {
  private state: 'multi' | 'queued' | 'replies' | 'done' = 'replies';
  private status = 200;
  private readonly transcoder: Transcoder;
  private readonly isList: boolean;
  /** For each command, null if it goes to the server, or the error that takes the place of its reply. */
  private readonly errors: (string | null)[] = [];
  private replyCount = 0;
  private transaction = '';
  private queuedCount = 0;
  private queueError: string | null = null;
  private isBetweenEvents = false;

  constructor(
    private readonly request: RestRequest,
    private readonly owner: ExchangeOwner,
  ) {
    this.transcoder = new Transcoder(FORMATS[request.encoding], this);
    this.isList = request.kind === 'pipeline' || request.kind === 'transaction';
  }

  start(commands: readonly Command[]): void {
    const { request, owner, transcoder } = this;
    let requests = '';
    for (const command of commands) {
      const info = owner.describe(command);
      const error = checkCommand(command, info, request);
      if (error !== null && request.kind !== 'pipeline') return this.fail(error);
      if (error === null) requests += encode(clampFieldExpiry(info?.name ?? '', command));
      if (info?.name === LAST_ON_CONNECTION) owner.closeAfterResponse();
      this.errors.push(error);
    }
    if (this.isList) transcoder.output = transcoder.format.list[0];
    if (request.kind === 'transaction') {
      this.state = 'multi';
      this.transaction = requests + encode(['EXEC']);
      return owner.send(encode(['MULTI']));
    }
    this.advance();
    if (requests !== '') owner.send(requests);
  }

  /** Handles output of the server. The bytes are only used during the call. */
  received(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && this.state !== 'done'; at += PART_BYTES) {
      this.transcoder.feed(bytes.length <= PART_BYTES ? bytes : bytes.subarray(at, at + PART_BYTES));
      this.flushAbove(this.request.kind === 'stream' ? 0 : PART_BYTES);
    }
  }

  /** Keeps a quiet stream open. It writes nothing before the first event, which decides the status, or inside one. */
  sendHeartbeat(): void {
    if (this.isBetweenEvents) this.owner.respond(this.status, this.transcoder.format, HEARTBEAT, false);
  }

  beginReply(line: string): boolean {
    const { kind } = this.request;
    this.isBetweenEvents = false;
    if (this.state !== 'replies') {
      this.onTransactionReply(line);
      return false;
    }
    if (this.isList) this.separate();
    else if (line[0] === '-') {
      this.status = 400;
      if (kind === 'stream') this.transcoder.format = FORMATS.json;
    }
    return true;
  }

  endReply(): void {
    this.isBetweenEvents = this.request.kind === 'stream' && this.status === 200;
    if (this.isBetweenEvents) return;
    this.replyCount++;
    this.advance();
  }

  private onTransactionReply(line: string): void {
    if (this.state === 'done') return;
    const error = line[0] === '-' ? decodeText(line.slice(1)) : null;
    if (this.state === 'multi' && error === null) {
      this.state = 'queued';
      this.owner.send(this.transaction);
      this.transaction = '';
    } else if (this.state === 'queued' && this.queuedCount++ < this.errors.length) this.queueError ??= error;
    else if (line === `*${this.errors.length}`) this.state = 'replies';
    else {
      // The client may still be inside MULTI, for example if EXEC has been renamed.
      this.owner.closeAfterResponse();
      this.fail(this.queueError ?? error ?? 'EXECABORT Transaction discarded');
    }
  }

  /** Writes the errors that precede the server's next reply, and ends the response after the last command. */
  private advance(): void {
    const { errors, transcoder } = this;
    const { format } = transcoder;
    for (; this.replyCount < errors.length; this.replyCount++) {
      const error = errors[this.replyCount];
      if (error === null) return;
      const bytes = Buffer.from(error.replace(/[\r\n]/g, ' '));
      this.separate();
      transcoder.output += format.openText('-', 0) + format.text('-', bytes, 0, bytes.length) + format.closeText('-');
      this.flushAbove(PART_BYTES);
    }
    this.state = 'done';
    this.owner.respond(this.status, format, transcoder.output + (this.isList ? format.list[1] : ''), true);
  }

  private separate(): void {
    if (this.replyCount > 0) this.transcoder.output += this.transcoder.format.separator;
  }

  private flushAbove(length: number): void {
    const { output, format } = this.transcoder;
    if (this.state !== 'replies' || output.length <= length) return;
    this.transcoder.output = '';
    this.owner.respond(this.status, format, output, false);
  }

  private fail(error: string): void {
    this.state = 'done';
    this.owner.refuse(new Refusal(error));
  }
}

function encode(command: Command): string {
  let text = `*${command.length}\r\n`;
  for (const argument of command) text += `$${argument.length}\r\n${argument}\r\n`;
  return text;
}
