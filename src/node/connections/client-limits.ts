/**
 * Closes clients that violate the protocol, exceed a buffer limit or stay idle for too long.
 *
 * After a protocol error, the error reply is sent before the connection is closed. A client that exceeds a buffer limit
 * or sends HTTP is closed immediately, and its pending output is discarded.
 *
 * Verbose messages are formatted only if the log level includes them.
 */
import { quote } from '../../base/quoting.js';
import { REDACTED } from '../../base/text.js';
import type { RequestParser } from '../../resp/reader.js';
import type { BaseClient } from './base-client.js';
import type { Host, LogLevel } from '../../base/host.js';
import type { CommandStats } from '../../commands/statistics/command-stats.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Config } from '../config/config.js';
import type { ClientList } from './client-list.js';
import type { Clients } from './clients.js';

/** The number of bytes logged from each end of an invalid request. */
const SAMPLE_BYTES = 64;
/**
 * When system memory is low, a client with more pending output than this is closed even if no output limit is
 * configured.
 */
const HUGE_OUTPUT_BYTES = 128 * 1024 * 1024;
const MIN_FREE_SHARE = 0.05;
/** The minimum interval between warnings about HTTP requests. HTTP clients tend to retry and would flood the log. */
const ATTACK_LOGGED_EVERY_MS = 60_000;

const ATTACK =
  'Closed a connection that sent an HTTP request (POST or Host:). ' +
  'A web page may be trying to run commands on this port, which would be a SECURITY ATTACK.';

/** Maps a protocol error to the text that Redis logs for it, where the two differ. */
const LOGGED_AS: ReadonlyMap<string, string> = new Map([
  ['unbalanced quotes in request', 'unbalanced quotes in inline request'],
  ['invalid multibulk length', 'invalid mbulk count'],
  ['unauthenticated multibulk length', 'unauth mbulk count'],
  ['unauthenticated bulk length', 'unauth bulk length'],
]);

export interface ClientLimitsOwner<C extends BaseClient> {
  readonly host: Pick<Host, 'monotonicMs' | 'process'>;
  readonly config: Pick<Config, 'loglevel' | 'hideUserDataFromLog' | 'profile'>;
  readonly out: ReplyWriter;
  readonly dispatcher: { readonly stats: CommandStats };
  readonly clients: Clients<C>;
  readonly clientsApi: Pick<ClientList, 'describeForLog'>;
  drop(client: C): void;
  log(level: LogLevel, text: string): void;
}

export class ClientLimits<C extends BaseClient> {
  private attackLoggedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly node: ClientLimitsOwner<C>) {}

  protocolError(client: C, parser: RequestParser): void {
    const { node } = this;
    const text = `ERR Protocol error: ${parser.error}`;
    if (client.replies === 'on') node.out.error(text);
    else node.out.errorCount++;
    node.dispatcher.stats.recordError(text);
    if (!this.isVerbose) return;
    const reason = parser.error.startsWith('expected')
      ? 'expected $ but got something else'
      : (LOGGED_AS.get(parser.error) ?? parser.error);
    const title = node.config.profile.valkeyRequests ? 'Query buffer' : 'Unparsed input';
    const sample = `${title}: ${node.config.hideUserDataFromLog ? REDACTED : sampleOf(parser)}`;
    node.log('verbose', `Protocol error (${reason}) from client: ${this.lineOf(client)}. ${sample}`);
  }

  /** The number of clients closed for their query buffer and for their output buffer. */
  readonly disconnections = { query: 0, output: 0 };

  queryBufferExceeded(client: C, parser: RequestParser): void {
    this.disconnections.query++;
    const bytes = this.node.config.hideUserDataFromLog ? REDACTED : quote(parser.unparsed(SAMPLE_BYTES));
    const line = `Disconnecting a client whose input exceeds client-query-buffer-limit: ${this.lineOf(client)}`;
    this.node.log('warning', `${line} (the input starts with ${bytes})`);
    this.node.drop(client);
  }

  /** True if free memory is so low that the OOM killer would soon end a process, most likely this one. */
  private get isSystemMemoryLow(): boolean {
    const { host } = this.node;
    return host.process.freeMemoryBytes() < host.process.totalMemoryBytes() * MIN_FREE_SHARE;
  }

  canAllocate(bytes: number): boolean {
    return this.node.host.process.canAllocate?.(bytes) ?? true;
  }

  outOfMemory(client: C, what: string): void {
    if (client.gone) return;
    this.node.log('warning', `Closing client: there is no memory for ${what}: ${this.lineOf(client)}`);
    this.node.drop(client);
  }

  /**
   * Checks a client's pending output against its limits. If a limit is exceeded, closes the client and returns false.
   */
  checkOutput(client: C, bytes: number): boolean {
    if (client.gone) return false;
    if (bytes > HUGE_OUTPUT_BYTES && this.isSystemMemoryLow) {
      this.outOfMemory(client, 'its replies');
      return false;
    }
    if (!this.node.clients.exceedsLimit(client, bytes, this.node.host.monotonicMs())) return true;
    this.disconnections.output++;
    const line = `Client ${this.lineOf(client)} scheduled to be closed ASAP for overcoming of output buffer limits.`;
    this.node.log('warning', line);
    this.node.drop(client);
    return false;
  }

  /**
   * Closes a client that sent HTTP, which may be a cross-protocol attack through a browser. Replies to its earlier
   * requests are discarded too.
   */
  rejectHttp(client: C): void {
    const now = this.node.host.monotonicMs();
    if (now - this.attackLoggedAt > ATTACK_LOGGED_EVERY_MS) {
      this.attackLoggedAt = now;
      this.node.log('warning', ATTACK);
    }
    this.node.drop(client);
  }

  logAccepted(client: C): void {
    if (!this.isVerbose) return;
    const { link } = client;
    const text = link.kind === 'unix' ? `connection to ${link.remote.slice(0, -2)}` : link.remote.replace(/[[\]]/g, '');
    this.node.log('verbose', `Accepted ${text}`);
  }

  logClosed(client: C): void {
    if (this.isVerbose && !client.gone) this.node.log('verbose', `Client closed connection ${this.lineOf(client)}`);
  }

  /** Closes idle clients and those that exceeded the soft output limit for too long. Called once per second. */
  checkTimeouts(nowMs: number): void {
    const { clients } = this.node;
    for (const client of [...clients.idle(nowMs)]) {
      this.node.log('verbose', 'Closing idle client');
      this.node.drop(client);
    }
    for (const client of clients.all.values()) {
      if (client.softLimitAt === 0 || !clients.exceedsLimit(client, client.link.queuedBytes(), nowMs)) continue;
      this.node.log('warning', `Client ${this.lineOf(client)} closed for overcoming of output buffer limits.`);
      this.node.drop(client);
    }
  }

  private lineOf(client: C): string {
    return this.node.clientsApi.describeForLog(client);
  }

  private get isVerbose(): boolean {
    const { loglevel } = this.node.config;
    return loglevel === 'verbose' || loglevel === 'debug';
  }
}

/** Formats the invalid request for the log, with a dot for each unprintable byte. */
function sampleOf(parser: RequestParser): string {
  const bytes = parser.unparsed(Number.POSITIVE_INFINITY);
  const text = (part: Buffer): string => part.toString('latin1').replace(/[^\x20-\x7e]/g, '.');
  if (bytes.length < SAMPLE_BYTES * 2) return `'${text(bytes)}'`;
  const more = `(... more ${bytes.length - SAMPLE_BYTES * 2} bytes ...)`;
  const [head, tail] = [bytes.subarray(0, SAMPLE_BYTES), bytes.subarray(-SAMPLE_BYTES)];
  return `'${text(head)}' ${more} '${text(tail)}'`;
}
