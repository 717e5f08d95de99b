/**
 * Checks for inaccessible servers and inconsistent passwords. A wrong or missing `masterauth` is easy to overlook: all
 * slots are served and every node replies, until a primary fails and no replica can take over.
 */
import { formatAddress, isLoopback } from '../../parsers/address.js';
import { field, replicasOf, primaryAddressOf } from '../../parsers/info.js';
import { describeAccess, SET_PASSWORD } from '../../client/access-advice.js';
import { selfOf, type ServerReport } from './server-report.js';
import {
  type Finding,
  forEach,
  hint,
  isClustered,
  isFailing,
  type Rule,
  some,
  type ClusterReport,
  wrong,
} from './finding.js';

/**
 * Reports servers that are unreachable or deny access. Unreachable nodes that the cluster has flagged as failing are
 * skipped, because `members.ts` reports them.
 */
export const inaccessibleServers: Rule = ({ servers, topology }) =>
  servers.flatMap(({ address, access }): Finding[] => {
    const at = [formatAddress(address)];
    if (access.kind === 'open') return [];
    const isKnown = topology.unqueried.some((line) => formatAddress(line) === at[0] && isFailing(line));
    if (access.kind === 'unreachable' && isKnown) return [];
    return [{ ...wrong(...describeAccess(access)), at }];
  });

/** A field of each INFO section that the rules read. */
const INFO_SECTIONS = { memory: 'used_memory', persistence: 'aof_enabled', replication: 'role' };

/** The other rules are silent about what a server does not report, which must not look like good health. */
export const uncheckedParts: Rule = forEach((server) => {
  const missing = [
    ...Object.entries(INFO_SECTIONS).flatMap(([section, name]) => (server.info.has(name) ? [] : [`INFO ${section}`])),
    ...(server.settings.size === 0 ? ['CONFIG GET'] : []),
    ...(isClustered(server) && server.view === null ? ['CLUSTER NODES'] : []),
    ...(isClustered(server) && server.cluster.size === 0 ? ['CLUSTER INFO'] : []),
  ];
  if (missing.length === 0) return null;
  return hint(
    `was checked only in part, because it does not answer ${missing.join(', ')}`,
    'if possible, connect to the server itself, as a user with +info +config|get +cluster',
  );
});

export const busPort: Rule = forEach((server) => {
  if (server.isBusReachable !== false) return null;
  const port = selfOf(server)?.busPort;
  return wrong(
    `its cluster bus port ${port} is unreachable from this host`,
    `open port ${port} in firewalls and container port mappings; otherwise nodes cannot join or are marked as failed`,
  );
});

/** Reports `requirepass` without `masterauth`, a mistake that goes unnoticed until the first failover. */
export const passwordWithoutMasterauth: Rule = forEach((server, report) => {
  const { settings, info } = server;
  const isReplicated = replicasOf(info).length > 0 || field(info, 'role') === 'slave';
  if (field(settings, 'requirepass') === '' || field(settings, 'masterauth') !== '') return null;
  if (!isClustered(server) && !isReplicated && report.servers.length === 1) return null;
  return wrong(
    'has requirepass but no masterauth, so it cannot sync as a replica and failover will not work',
    'run CONFIG SET masterauth <the same password>, then CONFIG REWRITE',
  );
});

/**
 * Reports a `masterauth` that does not match the password of a server that is, or could become, this server's primary.
 * In a cluster, that can be any other node.
 */
export const passwordsThatDiffer: Rule = (report) => {
  const sentAt = report.open.filter(({ settings }) => settings.has('requirepass'));
  const findings: Finding[] = [];
  for (const server of sentAt) {
    const given = field(server.settings, 'masterauth');
    const location = primaryAddressOf(server);
    const others = sentAt.filter((other) => other !== server && canBePrimaryOf(other, server, location));
    const locked = others.filter(({ settings }) => ![given, ''].includes(field(settings, 'requirepass')));
    if (given === '' || locked.length === 0) continue;
    const where = some(locked.map(({ address }) => formatAddress(address)));
    const what = `its masterauth does not match the requirepass of ${where}`;
    findings.push({ ...wrong(what, SET_PASSWORD), at: [formatAddress(server.address)] });
  }
  return findings;
};

function canBePrimaryOf(
  other: ServerReport,
  server: ServerReport,
  location: ReturnType<typeof primaryAddressOf>,
): boolean {
  if (isClustered(server)) return isClustered(other);
  return location !== null && formatAddress(location) === formatAddress(other.address);
}

/** Reports servers that need no password although the user supplied one. */
export const passwordNotRequired: Rule = ({ open }) => {
  const unlocked = open.filter(({ isUnlocked }) => isUnlocked);
  if (unlocked.length === 0) return [];
  const at = unlocked.map(({ address }) => formatAddress(address));
  const all = unlocked.length === open.length;
  const remedy = all ? 'omit --password' : SET_PASSWORD;
  const what = all ? 'requires no password, but one was given' : 'requires no password, unlike the other servers';
  return [{ ...(all ? hint(what, remedy) : wrong(what, remedy)), at }];
};

/**
 * Reports nodes that announce a loopback address. Remote clients that follow a redirect to such a node end up
 * connecting to localhost.
 */
export const announcedAsLoopback: Rule = (report) => {
  const isRemote = report.open.some((server) => !isLoopback(server.address.host)) || hasRemote(report);
  if (!isRemote) return [];
  return forEach((server) => {
    const self = selfOf(server);
    if (self === null || !isLoopback(self.host)) return null;
    return wrong(
      `announces the address ${self.host}, which clients and nodes on other hosts cannot reach`,
      'run CONFIG SET cluster-announce-ip <a reachable address> and CONFIG REWRITE, or CLUSTER MEET it at that address',
    );
  })(report);
};

function hasRemote({ topology }: ClusterReport): boolean {
  const hosts = [...topology.members.values(), ...topology.unqueried].map(({ host }) => host);
  return hosts.some((host) => host !== '' && !isLoopback(host));
}
