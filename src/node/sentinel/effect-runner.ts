/** Feeds events to the Sentinel core and performs its effects: connections, saves, lookups and scripts. */
import type { Host, LogLevel } from '../../base/host.js';
import { RespConnection } from '../../resp/connection.js';
import type { Sentinel } from '../../sentinel/sentinel.js';
import type { Effect, Event, Value } from '../../sentinel/step.js';
import type { Config } from '../config/config.js';
import type { ScriptProcess, SentinelSystem } from './system.js';

/** INFO is the largest reply that a sentinel asks for. It grows with the server's replicas and databases. */
const MAX_REPLY_BYTES = 16 * 1024 * 1024;

export interface EffectTarget {
  readonly host: Host;
  readonly config: Pick<Config, 'tlsReplication' | 'bindSourceAddr'>;
  readonly system: SentinelSystem;
  readonly core: Sentinel;
  /** Returns null on success, or the error message. */
  save(): string | null;
  reply(client: number, value: Value): void;
  publish(channel: string, message: string): void;
  log(level: LogLevel, text: string): void;
  setLogLevel(level: string): void;
  exit(code: number): void;
}

export class EffectRunner {
  /** Observes each step before its effects are performed. The simulator checks its invariants here. */
  onStep: ((event: Event, effects: readonly Effect[]) => void) | null = null;
  private readonly connections = new Map<number, RespConnection>();
  private readonly scripts = new Map<number, ScriptProcess>();
  private hasExited = false;

  constructor(private readonly target: EffectTarget) {}

  dispatch(first: Event): void {
    const { core, host } = this.target;
    const events = [first];
    const written = new Set<RespConnection>();
    for (let event = events.shift(); event !== undefined && !this.hasExited; event = events.shift()) {
      const effects = core.step(event, { monotonicMs: host.monotonicMs(), wallMs: host.wallMs() });
      this.onStep?.(event, effects);
      for (const effect of effects) if (!this.hasExited) this.perform(effect, events, written);
      for (const connection of written) connection.flush();
      written.clear();
    }
  }

  /** Closes all connections and ignores further events. */
  stop(): void {
    this.hasExited = true;
    for (const connection of this.connections.values()) connection.close();
    this.connections.clear();
  }

  /** Performs one effect. A result that is known at once is added to `events`. */
  private perform(effect: Effect, events: Event[], written: Set<RespConnection>): void {
    const { target } = this;
    switch (effect.kind) {
      case 'Connect':
        return this.connect(effect);
      case 'Send': {
        const connection = this.connections.get(effect.connection);
        connection?.send(effect.args);
        return void (connection && written.add(connection));
      }
      case 'Close': {
        const connection = this.connections.get(effect.connection);
        this.connections.delete(effect.connection);
        return connection?.close();
      }
      case 'Save':
        return void events.unshift({ kind: 'Saved', error: target.save() });
      case 'Resolve':
        return target.system.resolve(effect.host, (ips) => this.dispatch({ kind: 'Resolved', host: effect.host, ips }));
      case 'RunScript':
        return void events.push({ kind: 'ScriptStarted', job: effect.job, pid: this.runScript(effect) });
      case 'KillScript':
        return this.scripts.get(effect.job)?.kill();
      case 'Reply':
        return target.reply(effect.client, effect.value);
      case 'Publish':
        return target.publish(effect.channel, effect.message);
      case 'Log':
        return target.log(effect.level, effect.text);
      case 'SetLogLevel':
        return target.setLogLevel(effect.level);
      case 'Exit':
        this.stop();
        return target.exit(effect.code);
      default:
        return effect satisfies never;
    }
  }

  private connect({ connection: id, ip, port }: Extract<Effect, { kind: 'Connect' }>): void {
    const { host, config } = this.target;
    const from = config.bindSourceAddr;
    const address = { host: ip, port, isSecure: config.tlsReplication, ...(from === '' ? {} : { from }) };
    // The core matches replies with requests, so no request has a callback and every reply arrives as a push.
    const connection: RespConnection = new RespConnection(host, address, {
      maxReplyBytes: MAX_REPLY_BYTES,
      onConnect: () => this.dispatch({ kind: 'Connected', connection: id, localHost: connection.link.localHost }),
      onPush: (reply) => this.dispatch({ kind: 'Received', connection: id, reply }),
      onClose: ({ reason }) => {
        if (this.connections.delete(id)) this.dispatch({ kind: 'Closed', connection: id, reason });
      },
    });
    this.connections.set(id, connection);
  }

  private runScript({ job, argv }: Extract<Effect, { kind: 'RunScript' }>): number {
    const script = this.target.system.spawn(argv, (code, signal) => {
      this.scripts.delete(job);
      this.dispatch({ kind: 'ScriptExited', job, code, signal });
    });
    this.scripts.set(job, script);
    return script.pid;
  }
}
