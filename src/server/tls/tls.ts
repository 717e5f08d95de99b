/**
 * A server's TLS state: its current credentials, inbound handshakes and outbound connections.
 *
 *
 *   CONFIG SET tls-cert-file new.crt ─▶ configure() ─▶ validated ─▶ used for new connections;
 *                                                                   existing connections are unaffected
 *
 * `node:tls` is loaded lazily, because it slows startup and most servers do not use it.
 */
import type { Socket } from 'node:net';
import type * as tls from 'node:tls';
import type { Config } from '../../node/config/config.js';
import { UNVERIFIED, whyBroken } from '../net/broken.js';
import type { Place } from '../net/bus-links.js';
import { type Credentials, readCredentials, TlsRefusal } from './credentials.js';

/** Whether the peer must present a certificate, as in `tls-auth-clients`. */
export type Asking = 'no' | 'yes' | 'optional';

const UNABLE = 'Unable to update TLS configuration. Check server logs.';

export class Tls {
  private found: Credentials | null = null;
  private clientContext: tls.SecureContext | null = null;

  constructor(
    private readonly config: Config,
    private readonly note: (line: string) => void,
  ) {
    config.onAct('tls', () => (this.isWanted && !this.configure() ? UNABLE : null));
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
    this.note('Failed to configure TLS. Check logs for more info.');
    return false;
  }

  /** Loads the credentials before the TLS port opens. Returns an error for CONFIG SET, or null. */
  prepare(): string | null {
    return this.found !== null || this.configure() ? null : UNABLE;
  }

  private configure(): boolean {
    const { createSecureContext } = nodeTls();
    try {
      const found = readCredentials(this.config, createSecureContext, this.note);
      this.clientContext = createSecureContext(found.client);
      this.found = found;
      return true;
    } catch (error) {
      if (!(error instanceof TlsRefusal)) throw error;
      this.note(error.message);
      return false;
    }
  }

  /**
   * Opens a TLS connection. The peer's certificate must be signed by a configured CA. Its host name is not checked,
   * because nodes are addressed by IP.
   */
  connect(place: Place): tls.TLSSocket {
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
export interface Door {
  asks(): Asking;
  /** Whether another handshake may start, given the number in progress. If not, the connection is closed. */
  admits(underWay: number): boolean;
  /** The handshake timeout. */
  readonly patienceMs: number;
  /** Called after a successful handshake. */
  welcome(socket: tls.TLSSocket): void;
  /** Called with the reason after a failed handshake. */
  failed(reason: string): void;
}

/** Performs the TLS handshake on accepted connections. */
export class TlsGreeter {
  private server: tls.Server | null = null;
  private madeOf: Credentials | null = null;
  private asking: Asking = 'no';
  /** The number of handshakes in progress. */
  private underWay = 0;

  constructor(
    private readonly tls: Pick<Tls, 'credentials'>,
    private readonly door: Door,
  ) {}

  /** The socket must not allow half-open, or Node would keep waiting for the handshake after the peer has closed. */
  greet(socket: Socket): void {
    if (!this.door.admits(this.underWay)) return void socket.destroy();
    this.underWay++;
    this.present().emit('connection', socket);
  }

  /** Returns the tls.Server, recreating it if the credentials or the client authentication mode have changed. */
  private present(): tls.Server {
    const { credentials } = this.tls;
    const asking = this.door.asks();
    if (this.server !== null && credentials === this.madeOf && asking === this.asking) return this.server;
    this.madeOf = credentials;
    this.asking = asking;
    // Node has no mode for optional certificates, so an invalid one is rejected below, after the handshake.
    const request = { requestCert: asking !== 'no', rejectUnauthorized: asking === 'yes' };
    const options = { ...credentials?.server, ...request, handshakeTimeout: this.door.patienceMs };
    this.server = nodeTls().createServer(options, (secure) => {
      this.underWay--;
      if (asking === 'optional' && !secure.authorized && hasCertificate(secure)) this.refuse(secure);
      else this.door.welcome(secure);
    });
    this.server.on('tlsClientError', (error, socket) => {
      this.underWay--;
      socket.destroy(); // a timed-out socket would stay open
      this.door.failed(whyBroken(error, socket));
    });
    return this.server;
  }

  private refuse(socket: tls.TLSSocket): void {
    socket.on('error', () => {});
    socket.destroy();
    this.door.failed(UNVERIFIED);
  }
}

function hasCertificate(socket: tls.TLSSocket): boolean {
  return Object.keys(socket.getPeerCertificate()).length > 0;
}

function nodeTls(): typeof tls {
  return process.getBuiltinModule('node:tls');
}
