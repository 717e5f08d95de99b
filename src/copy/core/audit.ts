/**
 * Decides when a follower without a replication stream must scan for changes that have no keyspace event.
 *
 * INFO tells that such a change may have happened, but not to which key. An audit then compares the keys of that scope
 * on both sides. It reads every one of them, so audits get only a small share of the source's time.
 */
import { count, type Fields, field, parsePairs } from '../../parsers/info.js';

/** `deleted` finds the keys that the source no longer has. `values` includes `streams` and `modules`. */
export type AuditScope = 'values' | 'streams' | 'modules' | 'deleted' | 'functions';

const CHANGES = 'rdb_changes_since_last_save';
const ALL_SCOPES: readonly AuditScope[] = ['values', 'deleted', 'functions'];

/**
 * The commands that can change data without an event, by their names in INFO commandstats. Some of them are mostly
 * reads, and count only if the server's change counter has moved as well. JSON has events; other modules may not.
 */
// biome-ignore format: a table
const SILENT_COMMANDS: readonly { names: RegExp; scopes: readonly AuditScope[]; mayRead: boolean }[] = [
  { names: /^(swapdb|debug|pfdebug)$/,                                  scopes: ALL_SCOPES,    mayRead: false },
  { names: /^(flushall|flushdb|sflush|cluster\|flushslot)$/,            scopes: ['deleted'],   mayRead: false },
  { names: /^function\|(load|delete|flush|restore)$/,                   scopes: ['functions'], mayRead: false },
  { names: /^ft\._?(create|alter|drop|alias|synupdate|dict(add|del))/i, scopes: ['functions'], mayRead: false },
  { names: /^ft\.sug(add|del)$/i,                                       scopes: ['modules'],   mayRead: false },
  { names: /^x(readgroup|ack|ackdel|nack|claim|autoclaim|cfgset|idmprecord)$/, scopes: ['streams'], mayRead: true },
  { names: /^((?!json\.|ft\.).*\..*|vadd|vrem|vsetattr)$/,              scopes: ['modules'],   mayRead: true },
];

/** What one node of the source has done so far. Every event that it had sent before is in `events`. */
export interface Activity {
  readonly address: string;
  /** The change counter, or null if INFO has none. A save resets it, and changes `lastSave`. */
  readonly changes: number | null;
  readonly lastSave: string;
  /** The calls for each row of SILENT_COMMANDS, or null if INFO has no command statistics. */
  readonly silentCalls: readonly number[] | null;
  /** True if CONFIG GET has confirmed `notify-keyspace-events`. */
  readonly hasSetting: boolean;
  /** A replica loads a full sync without events. */
  readonly isReplica: boolean;
  readonly events: number;
}

/** `info` has the default sections and `commandstats`. */
export function activityOf(address: string, info: Fields, hasSetting: boolean, events: number): Activity {
  const stats = [...info].filter(([name]) => name.startsWith('cmdstat_'));
  const callsOf = (names: RegExp): number =>
    stats
      .filter(([name]) => names.test(name.slice('cmdstat_'.length).toLowerCase()))
      .reduce((sum, [, value]) => sum + count(parsePairs(value), 'calls'), 0);
  return {
    address,
    changes: info.has(CHANGES) ? count(info, CHANGES) : null,
    lastSave: `${field(info, 'rdb_saves')} ${field(info, 'rdb_last_save_time')}`,
    silentCalls: stats.length === 0 ? null : SILENT_COMMANDS.map(({ names }) => callsOf(names)),
    hasSetting,
    isReplica: field(info, 'role') === 'slave',
    events,
  };
}

/** Returns the scopes in which a command without an event has run between two observations. */
export function silentScopesOf(before: Activity, now: Activity): AuditScope[] {
  const hasChanged = hasChangedSince(before, now);
  return SILENT_COMMANDS.filter(
    ({ mayRead }, i) => before.silentCalls?.[i] !== now.silentCalls?.[i] && (hasChanged || !mayRead),
  ).flatMap(({ scopes }) => scopes);
}

/** Returns false only if the data has certainly not changed. */
function hasChangedSince(before: Activity, now: Activity): boolean {
  return now.changes === null || now.changes !== before.changes || now.lastSave !== before.lastSave;
}

/** True if the node is known to send events. It may still leave out some classes, unless it has the setting. */
export function sendsEvents({ hasSetting, events }: Activity): boolean {
  return hasSetting || events > 0;
}

export function describeSilentSource(address: string): string {
  return (
    `The source ${address} changes without keyspace events, so it cannot be followed. ` +
    'Set notify-keyspace-events to EA there, or allow PSYNC.'
  );
}

/** The pause after an audit: a least time, and a multiple of the audit's duration. */
const AFTER_EVIDENCE = { leastMs: 1000, factor: 10 };
const AS_PRECAUTION = { leastMs: 10_000, factor: 100 };

export class AuditSchedule {
  /** The scopes with evidence of a silent change, and whether a node that cannot be checked has changed. */
  private readonly suspected = new Set<AuditScope>();
  private isInDoubt = false;
  private last: { endedAt: number; tookMs: number };
  private latest: readonly Activity[];

  /** `first` must have been observed after the subscriptions began, and before the keys were copied. */
  constructor(
    private readonly first: readonly Activity[],
    now: number,
  ) {
    this.latest = first;
    this.last = { endedAt: now, tookMs: 0 };
  }

  /** The nodes from which no event is known to come. */
  get unconfirmed(): string[] {
    return this.latest.filter((one) => !sendsEvents(one)).map(({ address }) => address);
  }

  observe(activities: readonly Activity[]): void {
    for (const [i, now] of activities.entries()) {
      const before = this.latest[i] ?? now;
      for (const scope of silentScopesOf(before, now)) this.suspected.add(scope);
      if (!hasChangedSince(before, now)) continue;
      if (!sendsEvents(now)) for (const scope of ALL_SCOPES) this.suspected.add(scope);
      this.isInDoubt ||= !now.hasSetting || now.silentCalls === null || now.isReplica;
    }
    this.latest = activities;
  }

  /** Returns the scopes to audit now, and forgets them. An urgent audit does not wait for the end of the pause. */
  take(now: number, isUrgent: boolean): AuditScope[] {
    const { endedAt, tookMs } = this.last;
    const isOver = ({ leastMs, factor }: typeof AFTER_EVIDENCE): boolean =>
      isUrgent || now - endedAt >= Math.max(leastMs, factor * tookMs);
    const isFull = this.isInDoubt && isOver(AS_PRECAUTION);
    if (!isFull && !isOver(AFTER_EVIDENCE)) return [];
    const scopes = isFull ? [...ALL_SCOPES] : [...this.suspected];
    this.suspected.clear();
    this.isInDoubt &&= !scopes.includes('values');
    return scopes;
  }

  finished(now: number, tookMs: number): void {
    this.last = { endedAt: now, tookMs };
  }

  /**
   * Returns a node that sends no events, or null. `differing` are the nodes on which an audit has found another value
   * of a type that has events. The latest observation must be later than that audit, or an event could be on its way.
   */
  silentNodeAmong(differing: readonly string[]): string | null {
    const isSilent = (now: Activity, i: number): boolean => {
      const first = this.first[i] ?? now;
      const isExplained = silentScopesOf(first, now).includes('values');
      return differing.includes(now.address) && !sendsEvents(now) && hasChangedSince(first, now) && !isExplained;
    };
    return this.latest.find(isSilent)?.address ?? null;
  }
}
