/**
 * An HTTP connection of the REST endpoint. To the node or the proxy it is an ordinary client, so their limits, ACLs and
 * statistics apply, and a reply is sent no earlier than on the RESP port. Its requests run one after another.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Timer } from '../../base/host.js';
import type { Connection } from '../../node/connections/base-client.js';
import { requestOf } from '../../proxy/frames.js';
import { hasHeap } from '../../proxy/memory.js';
import { Exchange, type ExchangeOwner } from '../../rest/exchange.js';
import { type Format, FORMATS } from '../../rest/formats.js';
import type { Command } from '../../rest/json-commands.js';
import type { CommandInfo } from '../../rest/policy.js';
import { Refusal } from '../../rest/refusal.js';
import { METHODS, readCommands, readHead, type RestRequest } from '../../rest/request.js';
import type { BackendClient, RestBackend } from './backend.js';
import type { Bodies } from './bodies.js';

/** Node's HTTP server keeps parsing pipelined requests while an earlier one waits. */
const MAX_WAITING_REQUESTS = 128;
/** Node's `fetch` ends a response that is silent for 300 seconds, and many HTTP proxies do after 30 or 60. */
const HEARTBEAT_MS = 15_000;
const TOO_MANY_CLIENTS = new Refusal('ERR max number of clients reached', 503);
const NO_USER = new Refusal('WRONGPASS the ACL user of the REST endpoint is disabled or does not exist', 401);
const CLOSED = new Refusal('ERR the server closed the connection, and the command may have run. See its log.', 503);

/**
 * Clients send their last token back, so that a replica of Upstash waits for their writes. Here reads go where writes
 * go, so the token of a request needs no check. Clients only expect a new one after each write.
 */
let lastSyncToken = 0;

/** Starts an interval in real time, which is what a client measures even if the node's clock stands still. */
export type Every = (ms: number, run: () => void) => Timer;

export class RestConnection implements Connection, ExchangeOwner {
  readonly kind = 'tcp';
  readonly descriptor = -1;
  readonly requiresToken = true;
  hasReadOnlyToken = false;
  uploadBytes = 0;
  /** Fault injection clears this to close the connection without a response. */
  reportsClose = true;
  readonly remote: string;
  readonly local: string;
  /** Null if the server has refused the connection. */
  readonly client: BackendClient | null = null;
  private readonly waiting: [IncomingMessage, ServerResponse][] = [];
  private response: ServerResponse | null = null;
  private exchange: Exchange | null = null;
  private heartbeats: Timer | null = null;
  private isClosing = false;
  /** True while the server is calling `write`. It cannot take input then. */
  private isInWrite = false;

  constructor(
    private readonly socket: Socket,
    private readonly backend: RestBackend,
    private readonly bodies: Bodies,
    private readonly every: Every,
  ) {
    this.remote = addressOf(socket.remoteAddress, socket.remotePort);
    this.local = addressOf(socket.localAddress, socket.localPort);
    this.client = backend.accept(this);
    socket.once('close', () => {
      this.isClosing = true;
      this.exchange = null;
      this.heartbeats?.cancel();
      this.client?.gone();
    });
  }

  // ── requests ──────────────────────────────────────────────────────────────

  handle(message: IncomingMessage, response: ServerResponse): void {
    if (this.response === null && !this.isClosing) this.begin(message, response);
    else if (this.waiting.push([message, response]) > MAX_WAITING_REQUESTS) this.socket.destroy();
  }

  private readonly next = (): void => {
    this.response = null;
    const first = this.isClosing ? undefined : this.waiting.shift();
    if (first !== undefined) this.begin(...first);
  };

  private begin(message: IncomingMessage, response: ServerResponse): void {
    const { client } = this;
    this.response = response.on('finish', this.next);
    const request = client === null ? TOO_MANY_CLIENTS : readHead(message, this.backend.settings);
    if (client === null || request instanceof Refusal) {
      this.closeAfterResponse();
      return this.refuse(request as Refusal);
    }
    const onProgress = (length: number): void => {
      this.uploadBytes = length;
      client.touch();
    };
    this.bodies.read(message, onProgress, (body) => {
      this.uploadBytes = 0;
      if (this.isClosing) return;
      // Node discards the rest of a refused body. Closing instead would reset the connection and lose the response.
      if (body instanceof Refusal) this.refuse(body);
      else if (client.logIn()) this.run(request, body);
      else this.refuse(NO_USER);
    });
  }

  private run(request: RestRequest, body: string): void {
    const { backend } = this;
    const commands = readCommands(request, body, (bytes) => hasHeap(backend.host, bytes));
    if (commands instanceof Refusal) return this.refuse(commands);
    const limit = backend.limits().argumentBytes;
    if (body.length > limit && commands.some((command) => command.some(({ length }) => length > limit)))
      return this.refuse(new Refusal(`ERR max request size exceeded. Limit: ${limit} bytes per argument`));
    if (request.kind === 'stream') {
      this.closeAfterResponse();
      this.heartbeats = this.every(HEARTBEAT_MS, () => this.queuedBytes() === 0 && this.exchange?.sendHeartbeat());
    }
    this.hasReadOnlyToken = request.isReadOnly;
    this.exchange = new Exchange(request, this);
    this.exchange.start(commands);
  }

  // ── ExchangeOwner ─────────────────────────────────────────────────────────

  describe(command: Command): CommandInfo | null {
    return this.backend.describe(requestOf(command.slice(0, 2)));
  }

  send(requests: string): void {
    if (this.isInWrite) this.backend.host.endOfIteration(() => this.exchange !== null && this.send(requests));
    else this.client?.send(requests);
  }

  respond(status: number, { contentType, charset }: Format, text: string, isLast: boolean): void {
    const { response } = this;
    if (response === null || response.writableEnded) return;
    if (!response.headersSent) {
      const headers = ['Content-Type', contentType, 'Cache-Control', 'no-store'];
      if (isLast) headers.push('Content-Length', String(Buffer.byteLength(text, charset)));
      if (this.isClosing) headers.push('Connection', 'close');
      if (status === 200) headers.push('Upstash-Sync-Token', (++lastSyncToken).toString(16));
      if (status === 401) headers.push('WWW-Authenticate', 'Bearer');
      if (status === 405) headers.push('Allow', METHODS.join(', '));
      response.writeHead(status, headers);
    }
    if (!isLast) return void response.write(Buffer.from(text, charset));
    this.exchange = null;
    response.end(text, charset);
  }

  refuse({ status, text }: Refusal): void {
    this.respond(status, FORMATS.json, JSON.stringify({ error: text }), true);
  }

  closeAfterResponse(): void {
    this.isClosing = true;
  }

  // ── Connection ────────────────────────────────────────────────────────────

  write(bytes: Buffer): void {
    this.isInWrite = true;
    this.exchange?.received(bytes);
    this.isInWrite = false;
  }

  queuedBytes(): number {
    return this.socket.writableLength;
  }

  get unsentBytes(): number {
    // `queuedBytes` counts a write in full until it ends, so a slow reader would look idle.
    return (this.socket as { _handle?: { writeQueueSize?: number } })._handle?.writeQueueSize ?? 0;
  }

  end(): void {
    if (this.client !== null && !this.abortRequest()) this.socket.destroySoon();
  }

  close(): void {
    if (!this.abortRequest()) this.socket.destroy();
  }

  /**
   * Fails the current request, and returns false if its response has begun or there is none. Without a response,
   * @upstash/redis would send the commands again.
   */
  private abortRequest(): boolean {
    this.closeAfterResponse();
    this.exchange = null;
    if (!this.reportsClose || this.response?.headersSent !== false) return false;
    this.refuse(CLOSED);
    return true;
  }
}

function addressOf(host = '?', port = 0): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
