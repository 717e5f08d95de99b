/**
 * Deals with clients that break the rules: by what they send, by what they do not read, by doing nothing.
 *
 *   no protocol at all ▸ the error, and the end behind it
 *   too much asked, too much unread, HTTP ▸ the end at once: what waits to be sent is dropped
 *
 * The lines of the log are those of Redis. Lines of the level `verbose` are only made if the log shows them.
 */
import { quote } from '../../base/quoting.js';
import type { RequestParser } from '../../resp/reader.js';
import type { BaseClient } from './base-client.js';
import type { Host, LogLevel } from '../../base/host.js';
import type { CommandStats } from '../../commands/statistics/command-stats.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Config } from '../config/config.js';
import type { ClientList } from './client-list.js';
import type { Clients } from './clients.js';

/** Bytes that are logged of a broken request, from each of its ends. */
const SAMPLE = 64;
/** Size of one client's replies from which on they are refused if the machine is full, even without a limit. */
const MUCH = 128 * 1024 * 1024;
const LEAST_FREE = 0.05;
/** A client that sends HTTP does so again and again. */
const ATTACK_LOGGED_EVERY_MS = 60_000;

const ATTACK =
  'Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. This is ' +
  'likely due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. ' +
  'Connection aborted.';

/** The words of the log where they are not those of the reply. */
const LOGGED_AS: ReadonlyMap<string, string> = new Map([
  ['unbalanced quotes in request', 'unbalanced quotes in inline request'],
  ['invalid multibulk length', 'invalid mbulk count'],
  ['unauthenticated multibulk length', 'unauth mbulk count'],
  ['unauthenticated bulk length', 'unauth bulk length'],
]);

export interface ClientLimitsOwner<C extends BaseClient> {
  readonly host: Pick<Host, 'monotonicMs' | 'process'>;
  readonly config: Pick<Config, 'loglevel'>;
  readonly out: ReplyWriter;
  readonly dispatcher: { readonly stats: CommandStats };
  readonly clients: Clients<C>;
  readonly clientsApi: Pick<ClientList, 'describe'>;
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
    const sample = sampleOf(parser);
    node.log('verbose', `Protocol error (${reason}) from client: ${this.lineOf(client)}. ${sample}`);
  }

  queryBufferExceeded(client: C, parser: RequestParser): void {
    const bytes = quote(parser.unparsed(SAMPLE));
    const line = `Closing client that reached max query buffer length: ${this.lineOf(client)}`;
    this.node.log('warning', `${line} (qbuf initial bytes: ${bytes})`);
    this.node.drop(client);
  }

  /** True if the machine has so little memory left that the system would soon end a process, most likely this one. */
  private get isMachineFull(): boolean {
    const { host } = this.node;
    return host.process.freeMemoryBytes() < host.process.totalMemoryBytes() * LEAST_FREE;
  }

  mayTake(bytes: number): boolean {
    return this.node.host.process.canAllocate?.(bytes) ?? true;
  }

  noMemory(client: C, what: string): void {
    if (client.gone) return;
    this.node.log('warning', `Closing client: there is no memory for ${what}: ${this.lineOf(client)}`);
    this.node.drop(client);
  }

  /**
   * Tells whether a client may have this many bytes to be sent. If they are too many, its connection is closed, and the
   * answer is false.
   */
  mayHold(client: C, bytes: number): boolean {
    if (client.gone) return false;
    if (bytes > MUCH && this.isMachineFull) {
      this.noMemory(client, 'its replies');
      return false;
    }
    if (!this.node.clients.exceedsLimit(client, bytes, this.node.host.monotonicMs())) return true;
    const line = `Client ${this.lineOf(client)} scheduled to be closed ASAP for overcoming of output buffer limits.`;
    this.node.log('warning', line);
    this.node.drop(client);
    return false;
  }

  /**
   * Ends a client that sends HTTP: a browser may have been tricked into it. Nothing is answered, not even earlier
   * requests.
   */
  httpSpoken(client: C): void {
    const now = this.node.host.monotonicMs();
    if (now - this.attackLoggedAt > ATTACK_LOGGED_EVERY_MS) {
      this.attackLoggedAt = now;
      this.node.log('warning', ATTACK);
    }
    this.node.drop(client);
  }

  welcomed(client: C): void {
    if (!this.isVerbose) return;
    const { link } = client;
    const text = link.kind === 'unix' ? `connection to ${link.remote.slice(0, -2)}` : link.remote.replace(/[[\]]/g, '');
    this.node.log('verbose', `Accepted ${text}`);
  }

  left(client: C): void {
    if (this.isVerbose && !client.gone) this.node.log('verbose', `Client closed connection ${this.lineOf(client)}`);
  }

  /** Once a second: closes clients that were silent for too long, or have had a long backlog for too long. */
  makeRounds(nowMs: number): void {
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
    return this.node.clientsApi.describe(client, null);
  }

  private get isVerbose(): boolean {
    const { loglevel } = this.node.config;
    return loglevel === 'verbose' || loglevel === 'debug';
  }
}

/** Logged sample of the broken request, with a dot for each byte that does not print. */
function sampleOf(parser: RequestParser): string {
  const bytes = parser.unparsed(Number.POSITIVE_INFINITY);
  const text = (part: Buffer): string => part.toString('latin1').replace(/[^\x20-\x7e]/g, '.');
  if (bytes.length < SAMPLE * 2) return `Query buffer during protocol error: '${text(bytes)}'`;
  const more = `(... more ${bytes.length - SAMPLE * 2} bytes ...)`;
  const [head, tail] = [bytes.subarray(0, SAMPLE), bytes.subarray(-SAMPLE)];
  return `Query buffer during protocol error: '${text(head)}' ${more} '${text(tail)}'`;
}
