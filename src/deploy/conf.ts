/** The directives that a deployment's options stand for, whichever launcher starts its servers and sentinels. */
import { moduleFile } from '../base/modules.js';
import type { Expansion } from '../node/config/like.js';
import { SENTINEL } from './defaults.js';
import { LOCALHOST } from './ports.js';
import { inQuotes, type Setting } from './redis-conf.js';

/** The directives of `like`, `compat` and `modules`. */
export function profileSettings({ compat, olderRelease, service, modules }: Omit<Expansion, 'note'>): Setting[] {
  const values = { compat, 'warn-newer-than': olderRelease, 'managed-service': service };
  return [
    ...Object.entries(values).flatMap(([name, value]): Setting[] => (value === null ? [] : [[name, value]])),
    ...modules.map((module): Setting => ['loadmodule', moduleFile(module)]),
  ];
}

/** The paths are in the syntax of redis.conf. Replication and the cluster bus use TLS too. */
export function tlsSettings(cert: string, key: string, ca: string): Setting[] {
  const files = { 'tls-cert-file': cert, 'tls-key-file': key, 'tls-ca-cert-file': ca };
  return Object.entries({ ...files, 'tls-auth-clients': 'no', 'tls-replication': 'yes', 'tls-cluster': 'yes' });
}

export interface SentinelGroup {
  readonly name?: string | undefined;
  readonly quorum?: number | undefined;
  readonly downAfterMs?: number | undefined;
  /** The ports of the primary and then its replicas. */
  readonly servers: readonly number[];
  readonly sentinels: readonly { readonly port: number; readonly id?: string }[];
}

/** Returns the lines of the sentinel on `port`. They list every instance, because discovery takes ten seconds. */
export function sentinelLines(group: SentinelGroup, port: number): string[] {
  const { name = SENTINEL.name, downAfterMs = SENTINEL.downAfterMs, sentinels } = group;
  const { quorum = Math.floor(sentinels.length / 2) + 1 } = group;
  const [primary, ...replicas] = group.servers;
  const peers = sentinels.filter((one) => one.port !== port);
  return [
    `myid ${sentinels.find((one) => one.port === port)?.id}`,
    `monitor ${name} ${LOCALHOST} ${primary} ${quorum}`,
    `down-after-milliseconds ${name} ${downAfterMs}`,
    `failover-timeout ${name} ${SENTINEL.failoverTimeoutMs}`,
    ...replicas.map((replica) => `known-replica ${name} ${LOCALHOST} ${replica}`),
    ...peers.map((peer) => `known-sentinel ${name} ${LOCALHOST} ${peer.port} ${peer.id}`),
  ].map((line) => `sentinel ${line}`);
}

export function passwordSettings(password: string | null): Setting[] {
  return password === null ? [] : [['requirepass', inQuotes(password)]];
}
