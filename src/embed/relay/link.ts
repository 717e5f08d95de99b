/**
 * One connection through a relay.
 *
 *   application ─▶ requests ─▶ (holder) ─send─▶ service
 *   application ◀─deliver─ (holder) ◀─ bytes ◀─ service
 *
 * The protocol is followed even while nothing is held, because a statement may be prepared long before it is a step.
 */
import type { Socket } from 'node:net';
import { warnOnce } from '../like.js';
import { LOGIN_ADVICE, MysqlLogin } from './mysql-login.js';
import { isMysqlGreeting, Mysql, MYSQL_ROLLBACK } from './mysql.js';
import { type DatabaseRouter, isPostgresStartup, Postgres, POSTGRES_ROLLBACK } from './postgres.js';
import { type Protocol, type Request, UnknownProtocol } from './protocol.js';

/** Null stands for the end of the stream. */
export interface Holder {
  onRequest(request: Request | null): void;
  onOutput(bytes: Buffer | null, rows: readonly Buffer[]): void;
}

const TLS_HANDSHAKE = Buffer.from([0x16, 0x03]);

export class Link {
  /** Null until either side has sent something. */
  protocol: Protocol | null = null;
  holder: Holder | null = null;
  private readonly mysqlLogin: MysqlLogin;

  constructor(
    private readonly application: Socket,
    private readonly service: Socket,
    passwords: ReadonlySet<string>,
    private readonly router: DatabaseRouter | null,
  ) {
    this.mysqlLogin = new MysqlLogin(passwords);
    for (const socket of [application, service]) socket.unref().on('error', () => this.destroy());
    application
      .on('data', (bytes: Buffer) => this.guarded(() => this.readRequests(bytes)))
      .on('end', () => this.onRequest(null))
      .on('end', () => this.mysqlLogin.awaitsPassword && warnOnce(LOGIN_ADVICE))
      .on('drain', () => service.resume());
    service
      .on('data', (bytes: Buffer) => this.guarded(() => this.readOutput(bytes)))
      .on('end', () => this.onOutput(null, []))
      .on('drain', () => application.resume());
  }

  get isClosed(): boolean {
    return !this.application.writable;
  }

  private get isInMysqlLogin(): boolean {
    return this.protocol?.name === 'MySQL' && !this.mysqlLogin.isDone;
  }

  send(request: Request | null): void {
    if (request === null) return void this.service.end();
    request.onSent?.();
    if (this.isInMysqlLogin) this.mysqlLogin.noteRequest(request.bytes);
    if (this.service.writable && !this.service.write(request.bytes)) this.application.pause();
  }

  deliver(bytes: Buffer | null): void {
    if (bytes === null) this.application.end();
    else if (this.application.writable && !this.application.write(bytes)) this.service.pause();
  }

  /** Ends the open transaction. The holder must keep the reply from the application. */
  rollBack(): void {
    const bytes = this.protocol!.name === 'Postgres' ? POSTGRES_ROLLBACK : MYSQL_ROLLBACK;
    for (const request of this.protocol!.requestsIn(bytes)) this.send(request);
  }

  destroy(): void {
    this.application.destroy();
    this.service.destroy();
  }

  /** A message that is shorter than its fields ends the connection, as it would at the other side. */
  private guarded(read: () => void): void {
    try {
      read();
    } catch (error) {
      if (Object(error).name !== 'RangeError') throw error;
      this.destroy();
    }
  }

  private readRequests(bytes: Buffer): void {
    if (this.protocol === null && this.router !== null) {
      // No login may pass unread, whether it is encrypted or arrives in pieces.
      if (bytes[0] === TLS_HANDSHAKE[0]) return this.destroy();
      this.protocol = new Postgres(this.router);
    }
    this.protocol ??= isPostgresStartup(bytes)
      ? new Postgres()
      : new UnknownProtocol(TLS_HANDSHAKE.equals(bytes.subarray(0, 2)) ? 'unreadable' : 'unknown');
    for (const request of this.protocol.requestsIn(bytes))
      if (request.answer === undefined) this.onRequest(request);
      else this.deliver(request.answer);
  }

  private readOutput(bytes: Buffer): void {
    this.protocol ??= isMysqlGreeting(bytes) ? new Mysql() : new UnknownProtocol('unknown');
    if (!this.isInMysqlLogin) return this.onOutput(bytes, this.protocol.rowsIn(bytes));
    for (const output of this.mysqlLogin.outputsOf(bytes))
      if (output.to === 'service') this.service.write(output.bytes);
      else this.onOutput(output.bytes, this.protocol.rowsIn(output.bytes));
  }

  private onRequest(request: Request | null): void {
    if (this.holder === null) this.send(request);
    else this.holder.onRequest(request);
  }

  private onOutput(bytes: Buffer | null, rows: readonly Buffer[]): void {
    if (this.holder === null) this.deliver(bytes);
    else this.holder.onOutput(bytes, rows);
  }
}
