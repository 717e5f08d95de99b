/** The proxy's Host. It adds Unix sockets as entry points, and TLS to nodes that do not ask for a certificate. */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { SecureContext } from 'node:tls';
import type { LinkEvents, StreamAddress } from '../../base/host.js';
import { decodeText } from '../../base/text.js';
import { asFileError } from '../file-error.js';
import { SocketLink } from '../net/bus-links.js';
import { RealHost } from '../real-host.js';
import { loadBuiltin } from '../builtin.js';

export class ProxyHost extends RealHost {
  private anonymousContext: SecureContext | null = null;

  /** Uses TLS without a client certificate. Returns null, or the reason why the CA cannot be used. */
  trustOnly(caFile: string): string | null {
    if (caFile === '') return '--tls-cluster needs --tls-ca-cert-file to verify the nodes';
    try {
      const ca = readFileSync(decodeText(caFile));
      this.anonymousContext = loadBuiltin('node:tls').createSecureContext({ ca });
      return null;
    } catch (error) {
      return `Cannot read ${decodeText(caFile)}: ${asFileError(error).message}`;
    }
  }

  override connect(address: StreamAddress, events: LinkEvents): SocketLink {
    const [host, secureContext] = [decodeText(address.host), this.anonymousContext];
    if (address.port === 0) return new SocketLink(connect({ path: host }), events);
    if (address.isSecure !== true || secureContext === null) return this.openLink(address, events);
    // As between nodes, the certificate is verified but the host name is not, because nodes are addressed by IP.
    const options = { host, port: address.port, secureContext, checkServerIdentity: () => undefined };
    return new SocketLink(loadBuiltin('node:tls').connect(options).setNoDelay(true), events);
  }
}
