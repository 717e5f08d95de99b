/**
 * TLS of one server: its credentials as of now, the connections that come in, those that it opens.
 *
 *   CONFIG SET tls-cert-file new.crt ─▶ configure() ─▶ tried out ─▶ from now on each new connection has it
 *                                                                  those that are open keep what they began with
 *
 * Node's part for TLS is loaded when it is first needed: few servers have it, and all would start later.
 */
import type { Socket } from 'node:net';
import type * as tls from 'node:tls';
import type { Config } from '../../node/config/config.js';
import { UNVERIFIED, whyBroken } from '../net/broken.js';
import type { Place } from '../net/bus-links.js';
import { type Credentials, readCredentials, TlsRefusal } from './credentials.js';

/** Whether the other end has to show a certificate: `tls-auth-clients`. */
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

  /** Reads the credentials at the start. False: the server cannot have what is asked for, and the log says why. */
  begin(): boolean {
    if (!this.isWanted || this.configure()) return true;
    this.note('Failed to configure TLS. Check logs for more info.');
    return false;
  }

  /** Reads the credentials for a port that is about to open: an error for CONFIG SET, or null. */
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
   * Opens a connection. The other end has to have a certificate of an authority that we know; its name does not count,
   * since nodes are found by their addresses.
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

/** A door that wants TLS: what it asks of those who come, and who hears of them. */
export interface Door {
  asks(): Asking;
  /** Whether one more handshake may begin beside those that are under way. Who may not is cut off. */
  admits(underWay: number): boolean;
  /** How long a handshake may take. */
  readonly patienceMs: number;
  /** Gets each connection whose handshake has succeeded. */
  welcome(socket: tls.TLSSocket): void;
  /** Hears why a handshake has failed. */
  failed(reason: string): void;
}

/** Greets connections that came in at a port. */
export class TlsGreeter {
  private server: tls.Server | null = null;
  private madeOf: Credentials | null = null;
  private asking: Asking = 'no';
  /** Connections that are not through with their handshake. */
  private underWay = 0;

  constructor(
    private readonly tls: Pick<Tls, 'credentials'>,
    private readonly door: Door,
  ) {}

  /** The socket must end with its peer: Node waits for the rest of a handshake although nobody is left to send it. */
  greet(socket: Socket): void {
    if (!this.door.admits(this.underWay)) return void socket.destroy();
    this.underWay++;
    this.present().emit('connection', socket);
  }

  /** The part of Node that does it, made anew when credentials or the question have changed. */
  private present(): tls.Server {
    const { credentials } = this.tls;
    const asking = this.door.asks();
    if (this.server !== null && credentials === this.madeOf && asking === this.asking) return this.server;
    this.madeOf = credentials;
    this.asking = asking;
    // Node knows no optional certificates: a missing one is as bad as a wrong one, or neither is looked at.
    const request = { requestCert: asking !== 'no', rejectUnauthorized: asking === 'yes' };
    const options = { ...credentials?.server, ...request, handshakeTimeout: this.door.patienceMs };
    this.server = nodeTls().createServer(options, (secure) => {
      this.underWay--;
      if (asking === 'optional' && !secure.authorized && hasCertificate(secure)) this.refuse(secure);
      else this.door.welcome(secure);
    });
    this.server.on('tlsClientError', (error, socket) => {
      this.underWay--;
      socket.destroy(); // one whose time is up would stay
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
