/**
 * A managed service's certificate has a host name and no IP address, and its nodes announce that name. A client that
 * resolves the name before it connects, as ioredis does by default, therefore rejects the certificate.
 *
 * sextet imitates this with generated certificates, unless `cluster-announce-rules` gives clients other addresses.
 */

/** The only name that resolves without DNS on every system. `*.localhost` does not. */
export const HOST_NAME = 'localhost';

export const NAMED_NODES: readonly (readonly [name: string, value: string])[] = [
  ['cluster-announce-hostname', HOST_NAME],
  ['cluster-preferred-endpoint-type', 'hostname'],
];
