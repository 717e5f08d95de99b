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

/** The addresses of a node. `plainPort` is 0 if `port` is already the non-TLS port. */
export interface NodeAddresses {
  readonly address: { readonly ip: string; readonly port: number; readonly plainPort: number };
  readonly hostname: string;
}

/**
 * Returns the host that clients should use for a node. The result is '' for `unknown-endpoint`, and '?' if a hostname
 * is preferred but the node has none.
 */
export function preferredHost(node: NodeAddresses, preferred: EndpointType): string {
  switch (preferred) {
    case 'ip':
      return node.address.ip;
    case 'hostname':
      return node.hostname || '?';
    case 'unknown-endpoint':
      return '';
  }
}

/** Returns the port that a client should connect to. In a TLS cluster, a non-TLS client gets the non-TLS port. */
export function clientPort(node: NodeAddresses, transport: 'plain' | 'tls'): number {
  const { port, plainPort } = node.address;
  return transport === 'plain' && plainPort !== 0 ? plainPort : port;
}
