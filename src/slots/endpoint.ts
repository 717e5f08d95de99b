/**
 * Chooses the endpoint that clients are given for a node in MOVED, ASK, CLUSTER SLOTS and CLUSTER SHARDS.
 *
 * `cluster-preferred-endpoint-type` selects the IP address, the hostname or an unknown endpoint. With an unknown
 * endpoint the client reuses the host that it is connected to, with the new port. This suits nodes behind a load
 * balancer whose address they do not know.
 */

export type EndpointType = 'ip' | 'hostname' | 'unknown-endpoint';

export interface Endpoint {
  host: string;
  port: number;
}

/**
 * What the cluster knows about a node's addresses. `port` is of the kind that the bus uses; `plainPort` is the other.
 */
export interface NodeAddresses {
  readonly address: { readonly ip: string; readonly port: number; readonly plainPort: number };
  readonly hostname: string;
  /** Valkey's `cluster-announce-client-*` directives. */
  readonly details?: {
    readonly clientIpv4?: string;
    readonly clientIpv6?: string;
    readonly clientPort?: number;
    readonly clientTlsPort?: number;
  };
}

/** How a client is connected to the node that answers it. */
export interface ClientView {
  readonly isSecure: boolean;
  readonly isIpv6: boolean;
}

/** The addresses of a node as one client must see them. A port that the node does not have is 0. */
export interface ClientAddresses {
  readonly ip: string;
  readonly hostname: string;
  readonly tcpPort: number;
  readonly tlsPort: number;
  /** The port that matches the client's connection, or the other one if the node has only that. */
  readonly port: number;
}

/** Chooses the addresses that a client is given for a node. Every reply that names a node uses this function. */
export function addressesFor(node: NodeAddresses, client: ClientView, clusterUsesTls: boolean): ClientAddresses {
  const { address, hostname, details = {} } = node;
  const tcpPort = details.clientPort ?? (clusterUsesTls ? address.plainPort : address.port);
  const tlsPort = details.clientTlsPort ?? (clusterUsesTls ? address.port : address.plainPort);
  const ip = (client.isIpv6 ? details.clientIpv6 : details.clientIpv4) ?? address.ip;
  return { ip, hostname, tcpPort, tlsPort, port: client.isSecure ? tlsPort || tcpPort : tcpPort || tlsPort };
}

/**
 * Returns the host that clients should use for a node. The result is '' for `unknown-endpoint`, and '?' if a hostname
 * is preferred but the node has none.
 */
export function preferredHost(addresses: ClientAddresses, preferred: EndpointType): string {
  switch (preferred) {
    case 'ip':
      return addresses.ip;
    case 'hostname':
      return addresses.hostname || '?';
    case 'unknown-endpoint':
      return '';
  }
}
