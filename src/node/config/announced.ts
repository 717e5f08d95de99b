/**
 * The address and ports that a cluster node announces. They must fit into bus packets and nodes.conf.
 *
 * CONFIG SET rejects a value that does not fit. An invalid `cluster-announce-ip` in the configuration file does not
 * prevent startup, because earlier releases accepted it. The node logs a warning and announces no address.
 */
import { IP_FIELD_SIZE } from '../../gossip/bus/packet-layout.js';
import type { Profile } from '../../base/profiles.js';
import { isAddressText, isAnnouncedIp } from '../../gossip/bus/malformed.js';
import { clusterRulesOf } from '../../gossip/rules.js';
import type { ConfigFields } from './fields.js';

/** The default bus port is the client port plus this offset. */
const BUS_PORT_OFFSET = 10_000;
const PORT_MAX = 65_535;

/** Returns the main client port announced to the cluster: the TLS port if `tls-cluster` is enabled. */
export function mainPortOf({ tlsCluster, tlsPort, port }: ConfigFields): number {
  return tlsCluster ? tlsPort : port;
}

/** Returns the port that the cluster bus listens on when the node starts with this configuration. */
export function busPortOf(config: ConfigFields): number {
  return config.clusterPort || mainPortOf(config) + BUS_PORT_OFFSET;
}

type Announcing = Pick<ConfigFields, 'clusterAnnounceIp'> & { readonly profile: Profile };

/** Returns true if `cluster-announce-ip` can be stored in a bus packet and in nodes.conf, and parsed back unchanged. */
export function isAnnounceable({ clusterAnnounceIp: ip, profile }: Announcing): boolean {
  return (
    ip.length <= IP_FIELD_SIZE && (clusterRulesOf(profile).looseAnnouncedIp ? isAnnouncedIp(ip) : isAddressText(ip))
  );
}

/** Validates a directive that CONFIG SET has changed. Returns an error message, or null if the value is valid. */
export function checkAnnounced(name: string, config: ConfigFields & Announcing): string | null {
  if (name === 'cluster-announce-ip') return checkAnnounceIp(config);
  const setsBusPort = config.clusterEnabled && ['port', 'tls-port', 'tls-cluster'].includes(name);
  if (!setsBusPort || busPortOf(config) <= PORT_MAX) return null;
  return `the port must be ${PORT_MAX - BUS_PORT_OFFSET} or less in cluster mode, unless cluster-port is set`;
}

/**
 * Validates `cluster-announce-ip` and returns an error message or null. The messages match Valkey or Redis 8.8.
 * Redis also rejects `_` and IPv6 zone IDs, but sextet accepts them for compatibility with its earlier releases.
 */
export function checkAnnounceIp({ clusterAnnounceIp: ip, profile }: Announcing): string | null {
  if (clusterRulesOf(profile).looseAnnouncedIp) {
    if (ip.length >= IP_FIELD_SIZE) return 'cluster-announce-ip is too long';
    return isAnnouncedIp(ip) ? null : 'cluster-announce-ip contains invalid character';
  }
  if (ip.length >= IP_FIELD_SIZE)
    return `Hostnames for cluster-announce-ip must be less than ${IP_FIELD_SIZE} characters`;
  return isAddressText(ip) ? null : 'Hostnames may only contain alphanumeric characters, hyphens or dots';
}
