/**
 * Watches the application's connections, and reports each peer once.
 *
 * It looks before and after a request is first sent. Django and PHP connect only for the time of a request, so it also
 * looks as often as it can in between. For the rest of the search, it looks now and then.
 */
import { hasProc } from '../../system/processes.js';
import { addressOf } from './peers.js';
import type { Scope } from './scope.js';
import { LsofSockets, type Peer, ProcSockets, type SocketSource } from './sockets.js';

/** The pause after an occasional look, as a multiple of its duration. The looks then take 2% of the time. */
const PAUSE_FACTOR = 50;

export class Observer {
  readonly listeningPorts = new Set<number>();
  readonly source: SocketSource;
  private readonly reported = new Set<string>();
  private isInNewRequest = false;
  private isClosed = false;
  private timer: NodeJS.Timeout | undefined;
  private lastLook = Promise.resolve();

  /** An error of `onPeer` stops the scope. */
  constructor(
    pid: number,
    private readonly scope: Scope,
    private readonly onPeer: (peer: Peer) => void,
  ) {
    this.source = hasProc() ? new ProcSockets(pid) : new LsofSockets(pid);
    scope.defer(() => {
      this.isClosed = true;
      clearTimeout(this.timer);
    });
  }

  async beforeRequest(isNew: boolean): Promise<void> {
    const isDue = isNew || this.isInNewRequest;
    this.isInNewRequest = isNew;
    if (isDue) await this.look();
  }

  /** Looks take turns, so that a request cannot overtake the look that has found a store. */
  look(isQuick = false): Promise<void> {
    this.lastLook = this.lastLook.then(async () => {
      clearTimeout(this.timer);
      const beganAt = performance.now();
      await this.reportPeers(isQuick);
      if (this.isClosed) return;
      const pauseMs = this.isInNewRequest ? 1 : PAUSE_FACTOR * (performance.now() - beganAt);
      this.timer = setTimeout(() => this.look(this.isInNewRequest).catch(this.scope.stop), pauseMs).unref();
    });
    return this.lastLook;
  }

  private async reportPeers(isQuick: boolean): Promise<void> {
    const { listeningPorts, reported } = this;
    const sockets = await this.source.list(isQuick);
    for (const { localPort, peer } of sockets) if (peer === null) listeningPorts.add(localPort);
    for (const { localPort, peer } of sockets) {
      if (peer === null || listeningPorts.has(localPort) || reported.has(addressOf(peer))) continue;
      reported.add(addressOf(peer));
      this.onPeer(peer);
    }
  }
}
