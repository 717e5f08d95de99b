/** A replica with a single replication link, on which the test plays the primary. */
import type { ByteLink, LinkEvents, StreamAddress } from '../../src/base/host.js';
import type { Node } from '../../src/node/node.js';
import { nodeOn, TestHost } from './test-node.js';

/** A host with one outbound link, whose remote end is the test. */
export class OneLinkHost extends TestHost {
  events: LinkEvents | null = null;
  sent = '';
  /** True while the replica has paused reading. */
  isPaused = false;
  private deferred: (() => void)[] = [];
  /** If true, an event-loop iteration ends only when the test calls `endIteration`. */
  hasManualIterations = false;

  override connect(_address: StreamAddress, events: LinkEvents): ByteLink {
    this.events = events;
    return {
      write: (bytes) => void (this.sent += Buffer.from(bytes).toString('latin1')),
      queuedBytes: () => 0,
      close: () => {},
      pauseReading: () => (this.isPaused = true),
      resumeReading: () => (this.isPaused = false),
      remoteHost: '10.0.0.1',
      remotePort: 6379,
      localHost: '10.0.0.2',
      localPort: 40_000,
    };
  }

  override endOfIteration(run: () => void): void {
    if (this.hasManualIterations) this.deferred.push(run);
    else super.endOfIteration(run);
  }

  endIteration(): void {
    for (const run of this.deferred.splice(0)) run();
  }

  receive(text: string): void {
    this.events?.onBytes(Buffer.from(text, 'latin1'));
  }
}

/** Creates a replica that has connected to its primary and waits for the first reply. */
export function connectedReplica(...conf: readonly string[]): { host: OneLinkHost; node: Node } {
  const host = new OneLinkHost();
  const node = nodeOn(host, ['replicaof 10.0.0.1 6379', 'save ""', ...conf]);
  node.start();
  host.advance(2000);
  host.events?.onUp();
  return { host, node };
}
