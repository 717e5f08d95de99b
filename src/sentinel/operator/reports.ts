/** The replies that describe instances, and the Sentinel section of INFO. */
import { type Instance, isConnected, NEVER, type Peer, type Primary, type Replica, type Server } from '../model.js';
import { DEFAULT_PRIORITY } from '../server-info.js';
import type { State } from '../state.js';
import type { Value } from '../step.js';

/** A field with the value null is left out. */
type Field = readonly [name: string, value: string | number | bigint | null];

export function mapOf(fields: readonly Field[]): Value {
  return { type: 'map', fields: fields.flatMap(([name, value]) => (value === null ? [] : [[name, String(value)]])) };
}

function age({ now }: State, at: number): number {
  return at === NEVER ? 0 : Math.floor(now - at);
}

/** Corresponds to Redis' `addReplySentinelRedisInstance`. */
export function describeInstance(state: State, instance: Instance): Value {
  const { link, address, primary, downAt } = instance;
  const own = instance.kind === 'master' ? instance : null;
  const objectivelyDownAt = own?.objectivelyDownAt ?? null;
  return mapOf([
    ['name', state.nameOf(instance)],
    ['ip', state.hostOf(address)],
    ['port', address.port],
    ['runid', instance.runId],
    ['flags', flagsOf(instance)],
    ['link-pending-commands', link.command?.pending.length ?? 0],
    ['link-refcount', link.refcount],
    ['failover-state', own?.failover?.state ?? null],
    ['last-ping-sent', age(state, link.unansweredPingAt ?? NEVER)],
    ['last-ok-ping-reply', age(state, link.lastValidReplyAt)],
    ['last-ping-reply', age(state, link.lastReplyAt)],
    ['s-down-time', downAt === null ? null : age(state, downAt)],
    ['o-down-time', objectivelyDownAt === null ? null : age(state, objectivelyDownAt)],
    ['down-after-milliseconds', primary.options['down-after-milliseconds']],
    ...(instance.kind === 'sentinel' ? peerFields(state, instance) : serverFields(state, instance)),
  ]);
}

function flagsOf(instance: Instance): string {
  const { failover, objectivelyDownAt } = instance.primary;
  const isPrimary = instance.kind === 'master';
  const reconfiguration = instance.kind === 'slave' ? instance.reconfiguration : 'none';
  const flags = [
    instance.downAt !== null && 's_down',
    isPrimary && objectivelyDownAt !== null && 'o_down',
    instance.kind,
    !isConnected(instance) && 'disconnected',
    instance.kind === 'sentinel' && instance.seesPrimaryDown && 'master_down',
    isPrimary && failover !== null && 'failover_in_progress',
    failover?.promoted === instance && 'promoted',
    reconfiguration !== 'none' && `reconf_${reconfiguration}`,
    isPrimary && (failover?.mode === 'manual' || failover?.mode === 'forced') && 'force_failover',
    instance.isScriptKillSent && 'script_kill_sent',
  ];
  return flags.filter((flag) => flag !== false).join(',');
}

function serverFields(state: State, server: Server): Field[] {
  return [
    ['info-refresh', age(state, server.infoAt)],
    ['role-reported', server.reportedRole],
    ['role-reported-time', age(state, server.roleReportedAt)],
    ...(server.kind === 'master' ? primaryFields(server) : replicaFields(server)),
  ];
}

function primaryFields({ configEpoch, replicas, peers, quorum, options }: Primary): Field[] {
  return [
    ['config-epoch', configEpoch],
    ['num-slaves', replicas.length],
    ['num-other-sentinels', peers.length],
    ['quorum', quorum],
    ['failover-timeout', options['failover-timeout']],
    ['parallel-syncs', options['parallel-syncs']],
    ['notification-script', options['notification-script'] || null],
    ['client-reconfig-script', options['client-reconfig-script'] || null],
  ];
}

function replicaFields({ info, replication }: Replica): Field[] {
  return [
    ['master-link-down-time', info?.linkDownMs ?? 0],
    ['master-link-status', replication?.isLinkUp ? 'ok' : 'err'],
    ['master-host', replication?.primaryHost ?? '?'],
    ['master-port', replication?.primaryPort ?? 0],
    ['slave-priority', replication?.priority ?? DEFAULT_PRIORITY],
    ['slave-repl-offset', replication?.offset ?? 0],
    ['replica-announced', replication?.isAnnounced === false ? 0 : 1],
  ];
}

function peerFields(state: State, peer: Peer): Field[] {
  return [
    ['last-hello-message', age(state, peer.helloReceivedAt)],
    ['voted-leader', peer.leader ?? '?'],
    ['voted-leader-epoch', peer.leaderEpoch],
  ];
}

export function infoCache(state: State, names: readonly string[]): Value {
  return [...new Set(names)].flatMap((name): Value[] => {
    const primary = state.primaries.get(name);
    if (primary === undefined) return [];
    return [name, [primary, ...primary.replicas].map((server) => [age(state, server.infoAt), server.infoText])];
  });
}

export function pendingScripts({ scripts, now }: State): Value {
  return scripts.jobs.map((job): Value => {
    const isRunning = job.state !== 'scheduled';
    const timeMs = Math.floor(Math.max(0, isRunning ? now - job.startAt : job.startAt - now));
    const fields: [string, Value][] = [
      ['argv', job.argv],
      ['flags', isRunning ? 'running' : 'scheduled'],
      ['pid', String(job.pid)],
      [isRunning ? 'run-time' : 'run-delay', String(timeMs)],
      ['retry-num', String(job.attempts)],
    ];
    return { type: 'map', fields };
  });
}

export function infoFields(state: State): (readonly [name: string, value: string | number])[] {
  const { primaries, tilt, scripts, simulatedFailures } = state;
  const failureFlags =
    (simulatedFailures.has('crash-after-election') ? 1 : 0) + (simulatedFailures.has('crash-after-promotion') ? 2 : 0);
  const summary = ({ name, address, replicas, peers, downAt, objectivelyDownAt }: Primary): string => {
    const status = objectivelyDownAt !== null ? 'odown' : downAt !== null ? 'sdown' : 'ok';
    const counts = `slaves=${replicas.length},sentinels=${peers.length + 1}`;
    return `name=${name},status=${status},address=${state.hostOf(address)}:${address.port},${counts}`;
  };
  return [
    ['sentinel_masters', primaries.size],
    ['sentinel_tilt', tilt === null ? 0 : 1],
    ['sentinel_tilt_since_seconds', tilt === null ? -1 : Math.floor(age(state, tilt.since) / 1000)],
    ['sentinel_running_scripts', scripts.runningCount],
    ['sentinel_scripts_queue_length', scripts.jobs.length],
    ['sentinel_simulate_failure_flags', failureFlags],
    ...[...primaries.values()].map((primary, i) => [`master${i}`, summary(primary)] as const),
  ];
}
