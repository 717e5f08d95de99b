/**
 * Checks replication: primaries without replicas, and replicas that cannot sync, lag, or share a host with their
 * primary. These problems go unnoticed until the first failure.
 */
import { isDurable } from '../../parsers/durability.js';
import { formatAddress, isLoopback } from '../../parsers/address.js';
import { count, field, replicasOf, primaryAddressOf } from '../../parsers/info.js';
import { missingDataOf } from '../decisions.js';
import { addressedLineOf } from '../../parsers/topology.js';
import type { ServerReport } from './server-report.js';
import {
  type ClusterReport,
  forEach,
  hint,
  isFailing,
  mib,
  primariesOf,
  primaryOf,
  type Rule,
  shownAt,
  some,
  wrong,
} from './finding.js';
import { hasFixedShape } from './members.js';

/** A replica is reported if its last ACK is older than this. A healthy replica sends REPLCONF ACK every second. */
const LATE_ACK_S = 10;
/**
 * Replication lag of up to this many bytes is considered transient and is not reported, even if it exceeds the backlog
 * size.
 */
const FAR_BYTES = 1024 * 1024;
const SET_MASTERAUTH =
  'its masterauth is wrong: run CONFIG SET masterauth <the requirepass of its primary>, then CONFIG REWRITE';

// biome-ignore format: a table
const LINK_REMEDIES: readonly (readonly [part: string, remedy: string])[] = [
  ['NOAUTH',       'on the replica, run CONFIG SET masterauth <the requirepass of its primary>, then CONFIG REWRITE'],
  ['WRONGPASS',    SET_MASTERAUTH],
  ['invalid pass', SET_MASTERAUTH],
  ['NOPERM',       'grant the masteruser +psync +replconf +ping on the primary'],
  ['without any',  'its primary has no password: clear masterauth on the replica, or set requirepass on the primary'],
];
const LOOK_AT_LINK =
  'check that its primary is running and reachable, and accepts its masteruser and masterauth; the replica logs each attempt';

/**
 * Reports replicas whose link to the primary is down. sextet gives the reason in the INFO field `master_link_error`.
 * Redis has no such field, but `access.ts` separately checks for password mismatches, which are a common cause.
 */
export const linkDown: Rule = forEach((server, report) => {
  const { info } = server;
  const location = primaryAddressOf(server);
  if (location === null || field(info, 'master_link_status') !== 'down') return null;
  const primary = formatAddress(location);
  const command = field(info, 'slave_halted_command');
  if (command !== '') {
    const where = `stopped replicating from its primary ${primary} at offset ${field(info, 'slave_halted_offset')}`;
    return wrong(
      `${where} and will not fail over: it cannot apply '${command}' (${field(info, 'slave_halted_error')})`,
      'stop using that command on the primary, or run the same server version on the replica as on the primary; the replica retries a full sync automatically',
    );
  }
  if (field(info, 'master_sync_in_progress') === '1') {
    const percent = field(info, 'master_sync_perc');
    return hint(
      `is doing a full sync from its primary ${primary}${percent ? ` (${percent} %)` : ''}`,
      'wait for the sync to finish',
    );
  }
  const error = field(info, 'master_link_error');
  const since = count(info, 'master_link_down_since_seconds');
  const span = since > 0 ? ` (link down for ${since} s)` : '';
  const remedy = LINK_REMEDIES.find(([part]) => error.includes(part))?.[1] ?? LOOK_AT_LINK;
  const risk = lacksData(server, report)
    ? '; it has none of the data, so promoting it would delete all keys of the shard'
    : '';
  return wrong(`cannot replicate from its primary ${primary}${span}${error ? `: ${error}` : ''}${risk}`, remedy);
});

function lacksData(replica: ServerReport, report: ClusterReport): boolean {
  const primary = primaryOf(replica, report);
  return (
    primary !== undefined &&
    missingDataOf(replica.info, primary.access.kind === 'open' ? primary.info : null) === 'never-synchronized'
  );
}

/**
 * Reports replicas that lag by more than the size of the primary's backlog. Such a replica needs a full sync if it
 * disconnects.
 */
export const farBehind: Rule = forEach((server, report) => {
  const primary = primaryOf(server, report);
  if (!primary || field(server.info, 'master_link_status') !== 'up') return null;
  const behind = count(primary.info, 'master_repl_offset') - count(server.info, 'slave_repl_offset');
  const backlogBytes = count(primary.info, 'repl_backlog_size');
  if (behind <= Math.max(backlogBytes, FAR_BYTES)) return null;
  return wrong(
    `is ${mib(behind)} behind its primary ${formatAddress(primary.address)}, whose backlog is ${mib(backlogBytes)}: a disconnect would force a full sync`,
    'check its CPU, disk and network, or raise repl-backlog-size on the primary',
  );
});

export const lateAcks: Rule = forEach(({ info }) => {
  const late = replicasOf(info).filter(({ state, lag }) => state === 'online' && lag > LATE_ACK_S);
  if (late.length === 0) return null;
  const names = late.map((one) => `${formatAddress(one)} (${one.lag} s)`);
  return wrong(
    `has received no recent ACK from its replica ${names.join(', ')}`,
    'check the replica for a slow disk, swapping, or a long-running command or script',
  );
});

export const tooFewForWrites: Rule = forEach(({ info, settings }) => {
  const needed = count(settings, 'min-replicas-to-write');
  const good = field(info, 'min_slaves_good_slaves');
  if (field(info, 'role') !== 'master' || needed === 0 || good === '' || Number(good) >= needed) return null;
  return wrong(
    `rejects writes (NOREPLICAS): ${good} of ${needed} required replicas are up to date`,
    'restore the replicas, or lower min-replicas-to-write with CONFIG SET',
  );
});

/**
 * Reports primaries without a replica. A cluster with no replicas at all may be intentional, so it only gets a hint.
 */
export const withoutReplica: Rule = (report) => {
  const serving = primariesOf(report).filter(({ slots }) => slots.length > 0);
  const all = [...report.topology.members.values(), ...report.topology.unqueried];
  const healthy = all.filter(({ role, flags }) => role === 'replica' && !flags.includes('fail'));
  const bare = serving.filter(({ id }) => !healthy.some(({ primaryId }) => primaryId === id));
  if (bare.length === 0) return [];
  const at = bare.map((line) => shownAt(line, report));
  // A primary that was replaced in a failover has no slots, and becomes a replica when it is back.
  const stopped = all
    .filter(isFailing)
    .filter(({ role, slots, primaryId }) =>
      role === 'primary' ? slots.length === 0 : bare.some(({ id }) => id === primaryId),
    )
    .map((line) => shownAt(line, report));
  const remedy =
    (stopped.length === 0 ? '' : `restart ${some(stopped)} first; if that is not possible or not enough, `) +
    'run "sextet add-node --replica" for a local cluster, or else "sextet add-node <new-host:port> --url <existing-host:port> --replica"';
  return healthy.length === 0
    ? [{ ...hint('no primary has a replica, so the slots of a failed primary become unavailable', remedy), at: [] }]
    : [{ ...wrong('has no replica to take over its slots if it fails', remedy), at }];
};

/** The flag in CLUSTER NODES is also there if CONFIG is denied. A replica's own line is the most recent. */
export const withoutCandidate: Rule = (report) => {
  if (hasFixedShape(report)) return [];
  const all = [...report.topology.members.values(), ...report.topology.unqueried];
  return primariesOf(report).flatMap((primary) => {
    const replicas = all.filter(({ primaryId, flags }) => primaryId === primary.id && !flags.includes('fail'));
    const isBarred = replicas.length > 0 && replicas.every(({ flags }) => flags.includes('nofailover'));
    if (!isBarred || primary.slots.length === 0) return [];
    const names = some(replicas.map((line) => shownAt(line, report)));
    const finding = wrong(
      `will not be replaced if it fails, because each of its working replicas has cluster-replica-no-failover yes: ${names}`,
      'on one of those replicas, run CONFIG SET cluster-replica-no-failover no, then CONFIG REWRITE',
    );
    return [{ ...finding, at: [shownAt(primary, report)] }];
  });
};

/**
 * Reports a replica on the same host as its primary, unless the primary has another replica elsewhere. A single-host
 * cluster gets at most a hint.
 */
export const sameHost: Rule = (report) => {
  const views = report.open.flatMap(({ view }) => view ?? []);
  const lines = [...report.topology.members.values()].map((own) => ({
    ...own,
    host: (addressedLineOf(views, own.id) ?? own).host,
  }));
  const hosts = new Set(lines.map(({ host }) => host).filter((host) => host !== ''));
  // Several loopback addresses are still one machine.
  if ([...hosts].every(isLoopback)) return [];
  if (hosts.size === 1) {
    const [host = ''] = hosts;
    const isMeantSo = lines.length === 1;
    const remedy = 'spread the nodes over at least three hosts, so that a majority survives a host failure';
    return isMeantSo ? [] : [{ ...hint(`all nodes are on ${host}, a single point of failure`, remedy), at: [] }];
  }
  return forEach((server) => {
    const self = lines.find(({ id }) => id === server.view?.viewer);
    const primary = lines.find(({ id }) => id === self?.primaryId);
    if (!self || !primary || primary.host !== self.host) return null;
    if (lines.some(({ host, primaryId }) => primaryId === primary.id && host !== self.host)) return null;
    return wrong(
      `is on the same host as its primary ${shownAt(primary, report)}, which has no replica on another host`,
      'use CLUSTER REPLICATE to swap primaries with a replica on another host',
    );
  })(report);
};

/**
 * Warns about a primary without persistence. Such a primary restarts empty, and its replicas then lose their data in
 * the full sync.
 */
export const noPersistence: Rule = forEach((server: ServerReport) => {
  const { settings, info } = server;
  const isPersistent =
    !settings.has('save') || field(settings, 'save') !== '' || field(settings, 'appendonly') === 'yes';
  if (isPersistent || isDurable(info) || field(info, 'role') !== 'master' || replicasOf(info).length === 0) return null;
  return hint(
    'has no persistence (no save, no appendonly): after a quick restart it is empty and its replicas lose their data too',
    'run CONFIG SET appendonly yes or save "3600 1", then CONFIG REWRITE; or disable automatic restarts',
  );
});
