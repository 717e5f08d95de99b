/**
 * The replica side of replication as a state machine: the handshake, timeouts and retries.
 *
 *   none ──Follow──▶ connecting ──Up──▶ ping ──▶ handshake ──▶ psync ──+FULLRESYNC──▶ transfer ──▶ connected
 *                        ▲                        AUTH           └──+CONTINUE──────────────────────────▲
 *                        │                        REPLCONF …                                           │
 *                        └── connect ◀── error or timeout ─────────────────────────────────────────────┘
 *
 * An attempt that fails before the transfer is retried on the next tick (once a second). A later failure is retried
 * immediately, because the primary's backlog keeps moving. A full sync costs the primary a snapshot, so full syncs that
 * keep failing, or keep ending in a write that cannot be applied, are retried with exponential back-off.
 *
 * `step(event, now)` returns an ordered list of effects. The RDB and the replication stream do not pass through here.
 */
import { PROFILES } from '../base/profiles.js';
export type FollowState = 'none' | 'connect' | 'connecting' | 'ping' | 'handshake' | 'psync' | 'transfer' | 'connected';

/** The configuration and replication state that the state machine reads. */
export interface FollowerInfo {
  /** The port to announce to the primary. */
  readonly listeningPort: number;
  /** The address to announce to the primary. If it is '', the primary uses the peer address of the socket. */
  readonly announcedAddress: string;
  readonly user: string;
  readonly password: string;
  readonly timeoutMs: number;
  /** The version that a Valkey replica announces, and its cluster node ID. */
  readonly version?: string | undefined;
  readonly nodeId?: string | undefined;
  /**
   * In cluster mode, the primary's expected node ID. It is checked because another node may have taken over the
   * primary's address.
   */
  readonly primaryId?: string | undefined;
  /** The replication ID and offset to request in PSYNC, or null if a partial resync is not possible. */
  readonly resume: { readonly id: string; readonly offset: number } | null;
}

export type FollowEvent =
  | { kind: 'Follow'; host: string; port: number; isFailover: boolean } // isFailover: send PSYNC … FAILOVER
  | { kind: 'Leave' }
  | { kind: 'Up' }
  | { kind: 'Reply'; line: string } // a raw reply line of the handshake
  | { kind: 'PrimaryVerified' } // the result of VerifyPrimary
  | { kind: 'Received' } // RDB bytes, stream bytes or a keepalive
  | { kind: 'Synced' } // the RDB is loaded
  | { kind: 'SyncFailed' } // the reason has already been logged
  | { kind: 'SyncRefused' } // the cluster core rejected this RDB; retry on the next tick
  | { kind: 'Halted'; offset: number } // a replicated write could not be applied
  | { kind: 'Down'; reason: string; wasLoading?: boolean } // wasLoading: during a diskless load
  | { kind: 'Tick' }; // once a second

export type FollowEffect =
  | { kind: 'Connect'; host: string; port: number }
  | { kind: 'Close' } // not followed by a Down event
  | { kind: 'Send'; requests: readonly (readonly string[])[] }
  | { kind: 'Log'; level: 'notice' | 'warning'; text: string }
  | { kind: 'Transfer'; id: string | null; offset: number } // an RDB follows; id is null if PSYNC is unsupported
  | { kind: 'Resume'; id: string | null } // partial resync, possibly under a new replication ID
  | { kind: 'VerifyPrimary' } // CLUSTER MYID was refused: verify the address over the cluster bus
  | { kind: 'Lost' } // the stream ended; the dataset is unchanged
  | { kind: 'FailoverResult'; accepted: boolean };

const ID_DIGITS = 40;
/**
 * The number of consecutive failures that are retried immediately. One or two failures usually have a transient cause,
 * such as a restart of the primary.
 */
const IMMEDIATE_RETRIES = 2;
const FIRST_BACKOFF_MS = 1000;
const MAX_BACKOFF_MS = 60_000;

export class Follower {
  state: FollowState = 'none';
  host = '';
  port = 0;
  /**
   * The reason why the link is down: an error reply from the primary or a local error message. Empty if there is no
   * error. The value is kept until the next connection attempt succeeds or fails.
   */
  lastError = '';
  /** True if `lastError` was set during the current attempt. */
  private hasRecordedError = false;
  /**
   * The monotonic time at which data last arrived from the primary, or at which the last connection attempt started.
   */
  lastIoAt = 0;
  /** The earliest monotonic time for the next connection attempt. */
  retryAt = 0;
  /** The connection attempts since the link was last up, and since the primary was set. */
  readonly attempts = { current: 0, total: 0 };
  /** Consecutive failed full syncs. */
  private failedSyncs = 0;
  /** The number of full syncs in a row whose connection was lost. */
  private lostTransfers = 0;
  /**
   * Valkey drops a full sync if a hash has field TTLs and the replica has not announced Valkey 9. sextet reads that
   * format in every profile, so after repeated losses it announces the version even if its profile would not.
   */
  private announcesVersion = false;
  /**
   * The number of consecutive times that replication stopped on a write that could not be applied. Reset after
   * MAX_BACKOFF_MS without such a failure.
   */
  private halts = 0;
  private syncedAt = 0;
  private isFailover = false;
  private pendingReplies: string[] = [];
  private effects: FollowEffect[] = [];

  constructor(private readonly info: () => FollowerInfo) {}

  step(event: FollowEvent, now: number): FollowEffect[] {
    this.effects = [];
    this.handle(event, now);
    return this.effects;
  }

  private handle(event: FollowEvent, now: number): void {
    switch (event.kind) {
      case 'Follow':
        return this.follow(event.host, event.port, event.isFailover, now);
      case 'Leave':
        return this.leave();
      case 'Up':
        return this.sendPing(now);
      case 'Reply':
        this.lastIoAt = now;
        return this.onReply(event.line, now);
      case 'PrimaryVerified':
        if (this.state === 'handshake' && this.pendingReplies[0] === 'bus') this.sendPsync();
        return;
      case 'Received':
        this.lastIoAt = now;
        return;
      case 'Synced':
        return this.synced(now);
      case 'SyncFailed':
        return this.failTransfer(now);
      case 'SyncRefused':
        return this.retryOnNextTick();
      case 'Halted':
        return this.halt(event.offset, now);
      case 'Down':
        return this.down(event.reason, event.wasLoading === true, now);
      case 'Tick':
        return this.tick(now);
      default:
        return event satisfies never;
    }
  }

  // ── changing the primary ──────────────────────────────────────────────────

  private follow(host: string, port: number, isFailover: boolean, now: number): void {
    this.leave();
    this.host = host;
    this.port = port;
    this.isFailover = isFailover;
    this.log('notice', `Connecting to MASTER ${host}:${port}`);
    this.connect(now);
  }

  private leave(): void {
    if (this.state === 'connected') this.endStream();
    if (this.state !== 'none' && this.state !== 'connect') this.emit({ kind: 'Close' });
    this.state = 'none';
    this.lastError = '';
    this.isFailover = false;
    this.failedSyncs = this.lostTransfers = this.halts = this.retryAt = 0;
    this.attempts.current = this.attempts.total = 0;
    this.announcesVersion = false;
  }

  private connect(now: number): void {
    this.state = 'connecting';
    this.attempts.current++;
    this.attempts.total++;
    this.hasRecordedError = false;
    this.lastIoAt = now;
    this.emit({ kind: 'Connect', host: this.host, port: this.port });
    this.log('notice', 'MASTER <-> REPLICA sync started');
  }

  // ── handshake ─────────────────────────────────────────────────────────────

  private sendPing(now: number): void {
    if (this.state !== 'connecting') return;
    this.lastIoAt = now;
    this.state = 'ping';
    this.log('notice', 'Connected to the primary; starting the handshake.');
    this.send(['PING']);
  }

  private onReply(line: string, now: number): void {
    if (line === '') return; // keepalive
    if (this.state === 'ping') return this.onPingReply(line);
    if (this.state === 'handshake') return this.onHandshakeReply(line);
    if (this.state === 'psync') this.onPsyncReply(line, now);
  }

  /** Handles the reply to PING. An authentication error is acceptable here, because AUTH is sent next. */
  private onPingReply(line: string): void {
    const mayContinue = line.startsWith('+') || AUTH_REQUIRED_REPLIES.some((start) => line.startsWith(start));
    if (!mayContinue) return this.failHandshake(`The primary refused PING: '${line}'`, line);
    this.log('notice', 'The primary answered PING.');
    const info = this.info();
    if (line.startsWith('-NOAUTH') && info.password === '') {
      this.recordError("NOAUTH: the primary asks for a password, and 'masterauth' is not set");
      this.log('warning', "Cannot sync: the primary requires a password, but 'masterauth' is not set.");
    }
    this.sendHandshake(info);
  }

  private sendHandshake(info: FollowerInfo): void {
    const { user, password, listeningPort, announcedAddress } = info;
    const requests: string[][] = [];
    this.pendingReplies = [];
    const enqueue = (what: string, ...request: string[]): void => {
      this.pendingReplies.push(what);
      requests.push(request);
    };
    if (password !== '') enqueue('AUTH', 'AUTH', ...(user === '' ? [] : [user]), password);
    enqueue('listening-port', 'REPLCONF', 'listening-port', String(listeningPort));
    if (announcedAddress !== '') enqueue('ip-address', 'REPLCONF', 'ip-address', announcedAddress);
    enqueue('capa', 'REPLCONF', 'capa', 'eof', 'capa', 'psync2');
    const version = info.version ?? (this.announcesVersion ? PROFILES['valkey-9'].version : undefined);
    if (version !== undefined) enqueue('VERSION', 'REPLCONF', 'version', version);
    if (info.version !== undefined && info.nodeId !== undefined)
      enqueue('SET-CLUSTER-NODE-ID', 'REPLCONF', 'SET-CLUSTER-NODE-ID', info.nodeId);
    if (info.primaryId !== undefined) enqueue('MYID', 'CLUSTER', 'MYID');
    this.state = 'handshake';
    this.send(...requests);
  }

  private onHandshakeReply(line: string): void {
    const what = this.pendingReplies.shift();
    if (what === 'MYID') return this.onNodeIdReply(line);
    if (line.startsWith('-') && what === 'AUTH') return this.failHandshake(`Unable to AUTH to MASTER: ${line}`, line);
    if (line.startsWith('-')) this.log('notice', `Continuing although the primary refused REPLCONF ${what}: ${line}`);
    if (this.pendingReplies.length === 0) this.sendPsync();
  }

  /**
   * Handles the reply to CLUSTER MYID. The command fails if the replication user lacks permission or CLUSTER is
   * renamed, so an error falls back to verifying the primary over the cluster bus.
   */
  private onNodeIdReply(line: string): void {
    const { primaryId } = this.info();
    if (primaryId === undefined || line === `+${primaryId}`) return this.sendPsync();
    if (line.startsWith('-') && !line.includes('cluster support disabled')) {
      this.pendingReplies = ['bus'];
      return this.emit({ kind: 'VerifyPrimary' });
    }
    const found = line.startsWith('+') ? `node ${line.slice(1)}` : 'a server without cluster mode';
    const reason = `${this.host}:${this.port} is ${found}, not the primary ${primaryId}`;
    this.failHandshake(`Refusing to sync: ${reason}`, reason);
  }

  private sendPsync(): void {
    const { resume } = this.info();
    this.state = 'psync';
    if (resume === null) {
      this.log('notice', 'Asking for a full sync, with no history to resume');
      return this.send(['PSYNC', '?', '-1']);
    }
    const next = String(resume.offset + 1);
    this.log('notice', `Asking to resume the stream at ${resume.id}:${next}.`);
    this.send(['PSYNC', resume.id, next, ...(this.isFailover ? ['FAILOVER'] : [])]);
  }

  private onPsyncReply(line: string, now: number): void {
    if (line.startsWith('+FULLRESYNC')) return this.beginTransfer(line, now);
    if (line.startsWith('+CONTINUE')) return this.resume(line, now);
    const isFailover = this.endFailover(false);
    this.recordError(withoutDash(line));
    if (line.startsWith('-NOMASTERLINK') || line.startsWith('-LOADING')) {
      this.log('notice', `The primary is not ready to sync yet: ${line}`);
      return this.retryOnNextTick();
    }
    if (line.startsWith('-ERR')) this.log('notice', `The primary refused PSYNC: ${line}`);
    else this.log('warning', `Cannot interpret the answer to PSYNC: ${line}`);
    if (isFailover) return this.retryOnNextTick();
    this.log('notice', 'Retrying with SYNC...');
    this.send(['SYNC']);
    this.state = 'transfer';
    this.lastIoAt = now;
    this.emit({ kind: 'Transfer', id: null, offset: 0 });
  }

  private beginTransfer(line: string, now: number): void {
    const [, id = '', digits = ''] = line.split(' ');
    const offset = Number(digits);
    this.endFailover(true);
    const isValid = id.length === ID_DIGITS && digits !== '' && Number.isSafeInteger(offset) && offset >= 0;
    if (isValid) this.log('notice', `Full resync from master: ${id}:${offset}`);
    else this.log('warning', 'The +FULLRESYNC line lacks a valid replication ID.');
    this.state = 'transfer';
    this.lastIoAt = now;
    this.emit({ kind: 'Transfer', id: isValid ? id : null, offset: isValid ? offset : 0 });
  }

  private resume(line: string, now: number): void {
    const id = line.slice('+CONTINUE '.length).trim();
    this.endFailover(true);
    this.log('notice', 'Successful partial resynchronization with master.');
    this.failedSyncs = 0;
    this.state = 'connected';
    this.lastError = '';
    this.lastIoAt = now;
    this.emit({ kind: 'Resume', id: id.length === ID_DIGITS ? id : null });
    this.log('notice', 'The replication stream continues without a full sync.');
  }

  private endFailover(accepted: boolean): boolean {
    const { isFailover } = this;
    if (isFailover) this.emit({ kind: 'FailoverResult', accepted });
    this.isFailover = false;
    return isFailover;
  }

  // ── transfer ──────────────────────────────────────────────────────────────

  private synced(now: number): void {
    if (this.state !== 'transfer') return;
    this.failedSyncs = this.lostTransfers = 0;
    this.syncedAt = now;
    this.state = 'connected';
    this.lastError = '';
    this.lastIoAt = now;
  }

  private failTransfer(now: number): void {
    if (this.state !== 'transfer') return;
    this.emit({ kind: 'Close' });
    this.retry(++this.failedSyncs, now);
  }

  private halt(offset: number, now: number): void {
    if (this.state !== 'connected') return;
    if (now - this.syncedAt >= MAX_BACKOFF_MS) this.halts = 0;
    this.log('warning', `Replication stopped at offset ${offset}: ${HALTED}`);
    this.emit({ kind: 'Close' });
    this.emit({ kind: 'Lost' });
    this.lastError = 'a write of the primary could not be applied';
    this.retry(++this.halts, now);
  }

  private retry(failures: number, now: number): void {
    if (failures <= IMMEDIATE_RETRIES) {
      this.log('notice', `Reconnecting to MASTER ${this.host}:${this.port} (retry)`);
      return this.connect(now);
    }
    const delayMs = Math.min(FIRST_BACKOFF_MS * 2 ** (failures - IMMEDIATE_RETRIES - 1), MAX_BACKOFF_MS);
    this.log('warning', `Replication failed ${failures} times in a row. Next full sync in ${delayMs / 1000} s.`);
    this.state = 'connect';
    this.retryAt = now + delayMs;
  }

  // ── failures ──────────────────────────────────────────────────────────────

  /** Records why this connection attempt failed. Only the first error is kept, because later errors result from it. */
  recordError(reason: string): void {
    if (this.hasRecordedError) return;
    this.lastError = reason;
    this.hasRecordedError = true;
  }

  private down(reason: string, wasLoading: boolean, now: number): void {
    switch (this.state) {
      case 'none':
      case 'connect':
        return;
      case 'connecting':
        this.log('warning', `Cannot connect to the primary: ${reason}`);
        this.recordError(reason);
        this.state = 'connect';
        return;
      case 'transfer':
        this.log(
          'warning',
          `The link to the primary broke during the full sync: ${reason === '' ? 'connection lost' : reason}`,
        );
        this.recordError('the connection was lost during the full sync; see the log of the primary');
        if (++this.lostTransfers > IMMEDIATE_RETRIES) this.announcesVersion = true;
        // Do not back off after an interrupted diskless load. Redis' test 'diskless loading short read' interrupts 100
        // loads in a row and expects an immediate retry each time.
        return this.retry(wasLoading ? 0 : ++this.failedSyncs, now);
      case 'connected':
        return this.reconnect(now);
      default:
        if (reason !== '') this.log('warning', `Reading from the primary failed: ${reason}`);
        this.log('warning', 'The link to the primary closed during the handshake');
        this.endFailover(false);
        this.state = 'connect';
    }
  }

  private reconnect(now: number): void {
    this.endStream();
    this.log('notice', `Reconnecting to MASTER ${this.host}:${this.port}`);
    this.connect(now);
  }

  /** Ends the stream. The replication ID and offset, if any, are kept for a partial resync. */
  private endStream(): void {
    this.attempts.current = 0;
    this.log('warning', 'Connection with master lost.');
    this.emit({ kind: 'Lost' });
    if (this.info().resume !== null) this.log('notice', 'Keeping the replication offset for the next connection.');
  }

  private tick(now: number): void {
    if (this.state === 'connect') {
      if (now < this.retryAt) return;
      this.log('notice', `Connecting to MASTER ${this.host}:${this.port}`);
      return this.connect(now);
    }
    if (this.state === 'none' || now - this.lastIoAt <= this.info().timeoutMs) return;
    this.emit({ kind: 'Close' });
    if (this.state === 'connected') {
      this.log('warning', 'MASTER timeout: the link was silent for longer than repl-timeout.');
      return this.reconnect(now);
    }
    this.log('warning', this.state === 'transfer' ? TRANSFER_TIMEOUT : 'Timeout connecting to the MASTER...');
    this.recordError('timed out waiting for the primary');
    this.log('notice', `Reconnecting to MASTER ${this.host}:${this.port} (retry)`);
    this.connect(now);
  }

  private failHandshake(text: string, line: string): void {
    this.recordError(withoutDash(line));
    this.log('warning', text);
    this.retryOnNextTick();
  }

  /** Closes the link. The next tick reconnects. */
  private retryOnNextTick(): void {
    this.emit({ kind: 'Close' });
    this.state = 'connect';
  }

  private send(...requests: readonly string[][]): void {
    this.emit({ kind: 'Send', requests });
  }

  private log(level: 'notice' | 'warning', text: string): void {
    this.emit({ kind: 'Log', level, text });
  }

  private emit(effect: FollowEffect): void {
    this.effects.push(effect);
  }
}

/** Replies that mean authentication is required. Old servers have no specific error code for this. */
const AUTH_REQUIRED_REPLIES = ['-NOAUTH', '-NOPERM', '-ERR operation not permitted'];

const HALTED =
  'the command above could not be applied. This replica acknowledges nothing more and is not eligible for automatic ' +
  'failover until a full sync succeeds.';

const TRANSFER_TIMEOUT =
  "The primary's snapshot stalled for longer than repl-timeout. Raise it if the primary or the network is slow.";

function withoutDash(line: string): string {
  return line.startsWith('-') ? line.slice(1) : line;
}
