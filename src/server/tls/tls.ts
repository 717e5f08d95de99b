/**
 * A server's TLS state: its current credentials, inbound handshakes and outbound connections.
 *
 *   CONFIG SET tls-cert-file new.crt ─▶ configure() ─▶ validated ─▶ used for new connections;
 *                                                                   existing connections are unaffected
 *
 * `node:tls` is loaded lazily, because it slows startup and most servers do not use it.
 */
import { statSync } from 'node:fs';
import type { Socket } from 'node:net';
import type * as tls from 'node:tls';
import { MAX_TIMER_MS } from '../../base/host.js';
import { decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';
import { UNVERIFIED, describeSocketError } from '../net/socket-errors.js';
import type { LinkTarget } from '../net/bus-links.js';
import { type Credentials, readCredentials, TlsConfigError } from './credentials.js';
import { loadBuiltin } from '../builtin.js';

/** Whether the peer must present a certificate, as in `tls-auth-clients`. */
export type ClientAuth = 'no' | 'yes' | 'optional';

const UNABLE = 'Unable to update TLS configuration. Check server logs.';

export class Tls {
  private found: Credentials | null = null;
  private clientContext: tls.SecureContext | null = null;
  private reloadTimer: NodeJS.Timeout | undefined;
  private loadedVersions = '';

  constructor(
    private readonly config: Config,
    private readonly note: (line: string) => void,
  ) {
    config.onAct('tls', () => (this.isWanted && !this.configure() ? UNABLE : null));
    config.onChange((names) => {
      if (names.includes('tls-auto-reload-interval')) this.scheduleReloads();
    });
    this.scheduleReloads();
  }

  stopReloads(): void {
    clearInterval(this.reloadTimer);
  }

  private scheduleReloads(): void {
    this.stopReloads();
    const intervalMs = Math.min(this.config.tlsAutoReloadInterval * 1000, MAX_TIMER_MS);
    if (intervalMs > 0) this.reloadTimer = setInterval(() => this.reloadIfChanged(), intervalMs).unref();
  }

  /** Loads the credentials again if one of their files has changed. Invalid files leave the old credentials in use. */
  private reloadIfChanged(): void {
    if (this.found === null || this.fileVersions() === this.loadedVersions) return;
    this.note(this.configure() ? 'TLS materials reloaded successfully' : 'Failed to reload the TLS materials');
  }

  private fileVersions(): string {
    const { tlsCertFile, tlsKeyFile, tlsClientCertFile, tlsClientKeyFile, tlsCaCertFile, tlsCaCertDir } = this.config;
    const versionOf = (path: string): string => {
      try {
        const { ino, mtimeMs, size } = statSync(decodeText(path));
        return `${ino} ${mtimeMs} ${size}`;
      } catch {
        return ''; // not configured, or unreadable, which `configure` reports
      }
    };
    return [tlsCertFile, tlsKeyFile, tlsClientCertFile, tlsClientKeyFile, tlsCaCertFile, tlsCaCertDir]
      .map(versionOf)
      .join();
  }

  get credentials(): Credentials | null {
    return this.found;
  }

  private get isWanted(): boolean {
    const { tlsPort, tlsCluster, tlsReplication } = this.config;
    return tlsPort !== 0 || tlsCluster || tlsReplication;
  }

  /** Loads the credentials at startup if TLS is enabled. On failure, logs the reason and returns false. */
  begin(): boolean {
    if (!this.isWanted || this.configure()) return true;
    this.note("Can't start with these TLS settings.");
    return false;
  }

  /**
   * Ensures that credentials are loaded before the TLS port opens. Returns null, or the error message for CONFIG SET.
   */
  prepare(): string | null {
    return this.found !== null || this.configure() ? null : UNABLE;
  }

  private configure(): boolean {
    const { createSecureContext } = nodeTls();
    this.loadedVersions = this.fileVersions();
    try {
      const found = readCredentials(this.config, createSecureContext, this.note);
      this.clientContext = createSecureContext(found.client);
      this.found = found;
      return true;
    } catch (error) {
      if (!(error instanceof TlsConfigError)) throw error;
      this.note(error.message);
      return false;
    }
  }

  /**
   * Opens a TLS connection. The peer's certificate must be signed by a configured CA. Its host name is not checked,
   * because nodes are addressed by IP.
   */
  connect(place: LinkTarget): tls.TLSSocket {
    const socket = nodeTls().connect({
      ...place,
      ...(this.clientContext === null ? {} : { secureContext: this.clientContext }),
      rejectUnauthorized: true,
      checkServerIdentity: () => undefined,
    });
    return socket.setNoDelay(true);
  }
}

/** The handshake policy and callbacks of a TLS listener. */
export interface HandshakeOptions {
  clientAuth(): ClientAuth;
  /**
   * Returns true if another handshake may start while `inProgress` are running. If this returns false, the new
   * connection is closed.
   */
  admits(inProgress: number): boolean;
  /** The handshake timeout. */
  readonly timeoutMs: number;
  /** Called after a successful handshake. */
  onSecure(socket: tls.TLSSocket): void;
  /** Called after a failed handshake. `hasNamedHost` is true if the peer has asked for a host name (SNI). */
  failed(reason: string, hasNamedHost: boolean): void;
}

/** Performs the TLS handshake on accepted connections. */
export class TlsAcceptor {
  private server: tls.Server | null = null;
  private madeOf: Credentials | null = null;
  private clientAuth: ClientAuth = 'no';
  /** The number of handshakes in progress. */
  private inProgress = 0;

  constructor(
    private readonly tls: Pick<Tls, 'credentials'>,
    private readonly policy: HandshakeOptions,
  ) {}

  /**
   * Starts the handshake on an accepted socket. The socket must have `allowHalfOpen` disabled; otherwise Node would
   * keep waiting for the handshake after the peer has closed the connection.
   */
  accept(socket: Socket): void {
    if (!this.policy.admits(this.inProgress)) return void socket.destroy();
    this.inProgress++;
    this.currentServer().emit('connection', socket);
  }

  /** Returns the tls.Server, recreating it if the credentials or the client authentication mode have changed. */
  private currentServer(): tls.Server {
    const { credentials } = this.tls;
    const clientAuth = this.policy.clientAuth();
    if (this.server !== null && credentials === this.madeOf && clientAuth === this.clientAuth) return this.server;
    this.madeOf = credentials;
    this.clientAuth = clientAuth;
    // Node has no mode for optional client certificates, so an invalid certificate is rejected after the handshake.
    const request = { requestCert: clientAuth !== 'no', rejectUnauthorized: clientAuth === 'yes' };
    const options = { ...credentials?.server, ...request, handshakeTimeout: this.policy.timeoutMs };
    this.server = nodeTls().createServer(options, (secure) => {
      this.inProgress--;
      if (clientAuth === 'optional' && !secure.authorized && hasCertificate(secure)) this.refuse(secure);
      else this.policy.onSecure(secure);
    });
    this.server.on('tlsClientError', (error, socket) => {
      this.inProgress--;
      socket.destroy(); // Node does not close the socket after a timeout
      this.policy.failed(describeSocketError(error, socket), Boolean(socket.servername));
    });
    return this.server;
  }

  private refuse(socket: tls.TLSSocket): void {
    socket.on('error', () => {});
    socket.destroy();
    this.policy.failed(UNVERIFIED, Boolean(socket.servername));
  }
}

function hasCertificate(socket: tls.TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate()).length > 0;
}

function nodeTls(): typeof tls {
  return loadBuiltin('node:tls');
}
