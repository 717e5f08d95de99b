/** CLIENT PAUSE and CLIENT TRACKING on a sentinel. */
import type { Host, Timer } from '../../base/host.js';
import type { ClientControlApi } from '../../commands/connection/client-api.js';
import type { TrackingOptions } from '../../commands/connection/tracking-api.js';
import { FLAG } from '../../commands/row.js';
import type { BaseClient } from '../connections/base-client.js';

export class ClientPause<C extends BaseClient> implements ClientControlApi {
  readonly postponed = new Set<C>();
  private current: { readonly kind: 'all' | 'writes'; readonly untilMs: number; readonly timer: Timer } | null = null;

  constructor(
    private readonly host: Pick<Host, 'monotonicMs' | 'every' | 'endOfIteration'>,
    private readonly resume: (client: C) => void,
  ) {}

  /** A second pause can only make the first one longer or stricter. */
  pause(kind: 'all' | 'writes', ms: number): void {
    const { host, current } = this;
    const untilMs = Math.max(host.monotonicMs() + ms, current?.untilMs ?? 0);
    current?.timer.cancel();
    const timer = host.every(10, () => host.monotonicMs() >= untilMs && this.unpause());
    this.current = { kind: current?.kind === 'all' ? 'all' : kind, untilMs, timer };
  }

  unpause(): void {
    this.current?.timer.cancel();
    this.current = null;
    const clients = [...this.postponed];
    this.postponed.clear();
    this.host.endOfIteration(() => {
      for (const client of clients) this.resume(client);
    });
  }

  /** No command of a sentinel blocks in a way that CLIENT UNBLOCK ends. */
  unblock(): boolean {
    return false;
  }

  /** Postpones the client's command, which has these flags, if the pause covers it. */
  postpones(client: C, flags: number): boolean {
    const { current } = this;
    if (current === null || this.host.monotonicMs() >= current.untilMs) return false;
    if (current.kind === 'writes' && (flags & FLAG.MAY_REPLICATE) === 0) return false;
    client.waiting = client.postponed = true;
    this.postponed.add(client);
    return true;
  }
}

/** A sentinel has no keys to invalidate, so tracking consists of the options that CLIENT TRACKINGINFO reports. */
export class KeylessTracking {
  constructor(readonly isConnected: (id: number) => boolean) {}

  begin(client: BaseClient, options: TrackingOptions): void {
    const prefixes = [...(client.tracking?.prefixes ?? []), ...options.prefixes];
    if (options.broadcast && prefixes.length === 0) prefixes.push('');
    client.tracking = { ...options, prefixes, cachingSet: false, isRedirectBroken: false };
  }

  end(client: BaseClient): void {
    client.tracking = null;
  }
}
