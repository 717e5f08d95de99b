/** The state of one sentinel, and the effects of the step that is running. */
import type { LogLevel } from '../base/host.js';
import { formatAddress } from '../parsers/address.js';
import type { Address, Connection, Instance, Primary } from './model.js';
import { ScriptQueue } from './scripts.js';
import { DEFAULT_GLOBALS, DEFAULT_PERIODS } from './settings.js';
import type { Effect, Environment } from './step.js';

export interface NameEntry {
  /** The result of the last successful lookup, or ''. */
  ip: string;
  startedAt: number;
  /** When the last lookup ended, or null before the first one has ended. */
  checkedAt: number | null;
  isFailing: boolean;
  isPending: boolean;
  waiting: (() => void)[];
}

export class State {
  myId = '';
  currentEpoch = 0n;
  readonly primaries = new Map<string, Primary>();
  readonly globals = { ...DEFAULT_GLOBALS };
  readonly periods = { ...DEFAULT_PERIODS };
  readonly connections = new Map<number, Connection>();
  lastConnectionId = 0;
  /** The DNS cache, by host name in lower case. */
  readonly names = new Map<string, NameEntry>();
  readonly scripts = new ScriptQueue(this);
  tilt: { readonly since: number; readonly stalledMs: number } | null = null;
  tiltEndedAt = Number.NEGATIVE_INFINITY;
  readonly simulatedFailures = new Set<'crash-after-election' | 'crash-after-promotion'>();
  /** The last failed save, or null if the file is up to date. */
  saveFailure: { readonly at: number; readonly error: string } | null = null;
  /** The callbacks that wait for the `Saved` event, or null if no save is in progress. */
  afterSave: ((isSaved: boolean) => void)[] | null = null;
  wallMs = 0;
  effects: Effect[] = [];

  constructor(
    readonly environment: Environment,
    public now: number,
  ) {}

  log(level: LogLevel, text: string): void {
    this.effects.push({ kind: 'Log', level, text });
  }

  /** Requests a rewrite of the file. All requests of one step share one rewrite. */
  save(then?: (isSaved: boolean) => void): void {
    if (this.afterSave === null) this.effects.push({ kind: 'Save' });
    this.afterSave ??= [];
    if (then !== undefined) this.afterSave.push(then);
  }

  /** Reports an event about an instance. Corresponds to Redis' `sentinelEvent` with the `%@` format. */
  emit(level: LogLevel, type: string, instance: Instance, detail = ''): void {
    const subject = this.describe(instance);
    this.emitText(level, type, detail === '' ? subject : `${subject} ${detail}`, instance.primary);
  }

  /** Logs and publishes an event. A warning also runs the primary's notification script. */
  emitText(level: LogLevel, type: string, message: string, primary?: Primary): void {
    this.log(level, `${type} ${message}`);
    if (level !== 'debug') this.effects.push({ kind: 'Publish', channel: type, message });
    const script = primary?.options['notification-script'] ?? '';
    if (level === 'warning' && script !== '') this.scripts.add([script, type, message]);
  }

  /** Returns the host that clients and other instances are told. */
  hostOf({ host, ip }: Address): string {
    return this.globals['announce-hostnames'] || ip === '' ? host : ip;
  }

  /** Formats an address as `host:port`. */
  endpointOf(address: Address): string {
    return formatAddress({ host: this.hostOf(address), port: address.port });
  }

  nameOf(instance: Instance): string {
    if (instance.kind === 'master') return instance.name;
    return instance.kind === 'sentinel' ? instance.runId : this.endpointOf(instance.address);
  }

  private describe(instance: Instance): string {
    const locate = (each: Instance): string => `${this.nameOf(each)} ${this.hostOf(each.address)} ${each.address.port}`;
    const text = `${instance.kind} ${locate(instance)}`;
    return instance.kind === 'master' ? text : `${text} @ ${locate(instance.primary)}`;
  }
}
