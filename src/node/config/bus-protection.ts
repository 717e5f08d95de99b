/**
 * `cluster-bus-port-protected-mode`. The bus protocol has no login, so only `tls-cluster`, which requires a certificate
 * of every peer, keeps other hosts from joining. The first clause of each message is the one that Redis' tests match.
 */
import type { ConfigFields } from './fields.js';

const NAME = 'cluster-bus-port-protected-mode';

/** Returns why the configuration is refused, or null. `changed` is the directive that CONFIG SET has changed. */
export function busProtectionConflict(config: ConfigFields, changed?: string): string | null {
  if (!config.clusterEnabled || !config.clusterBusPortProtectedMode || config.tlsCluster) return null;
  if (changed === NAME) return `can't enable ${NAME} while tls-cluster is disabled. Set 'tls-cluster yes' first`;
  if (changed === 'tls-cluster') return `can't disable tls-cluster while ${NAME} is enabled. Set '${NAME} no' first`;
  if (changed !== undefined) return null;
  return (
    `${NAME} is enabled but tls-cluster is disabled. ` +
    `Set 'tls-cluster yes', or '${NAME} no' if only trusted hosts can reach the bus port`
  );
}
