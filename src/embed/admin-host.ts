/**
 * The `ClientHost` through which the administration code reaches the nodes of an embedded cluster, for one operation.
 *
 * It knows which nodes are killed or paused, so no timeout has to find that out. A reply can also wait for the nodes'
 * clock, as those of WAIT and of a paused write do. A virtual clock is therefore advanced while nothing else happens.
 */
import { realTimeout } from '../server/real-timers.js';
import { SILENCE_MS } from '../admin/survey.js';
import { type ClientHost, REAL_HOST, type Transport, type TransportEvents } from '../client/client-host.js';
import { pause } from '../system/wait.js';
import type { TestClusterNode } from './cluster-node.js';
import { nodeFinder } from './cluster-report.js';
import type { Instance } from './server.js';

export interface AdministeredCluster {
  readonly nodes: readonly TestClusterNode[];
  nowMs(): number;
  /** Advances the nodes' clock. Null if that is the real one. */
  readonly elapse: ((ms: number) => Promise<void>) | null;
}

interface Link {
  readonly node: TestClusterNode;
  readonly instance: Instance | null;
  readonly events: TransportEvents;
}

/** The real interval at which the nodes and the replies are checked. */
const WATCH_INTERVAL_MS = 4;
/**
 * Each step of a virtual clock delivers the packets that are on their way, and anything else waits for a cron tick.
 * Polls at shorter intervals than these would only cost CPU time.
 */
const SHORT_SLEEP_MS = 10;
const TICK_MS = 100;
/** The steps of a wait for a reply. The first ones only deliver packets, so that a busy machine expires no key. */
const STEPS_MS = [0, 0, 1, 2, 4, 8, 16, 32, 64, TICK_MS];

const REFUSED: Transport = { write() {}, pauseReading() {}, resumeReading() {}, close() {}, unref() {} };

export async function withAdminHost<T>(
  cluster: AdministeredCluster,
  work: (host: ClientHost) => Promise<T>,
): Promise<T> {
  const nodeAt = await nodeFinder(cluster.nodes);
  const links = new Set<Link>();
  let idleChecks = 0;
  let sleepers = 0;
  let isDone = false;

  const dial: ClientHost['dial'] = (address, _tls, events) => {
    const node = 'port' in address ? nodeAt(address) : undefined;
    if (!node?.isActive) {
      void Promise.resolve().then(() => events.onDown(downError(node)));
      return REFUSED;
    }
    const link = { node, instance: node.instance, events };
    const onBytes = (bytes: Buffer): void => {
      idleChecks = 0;
      events.onBytes(bytes);
    };
    const transport = node.dialAsAdmin({ ...events, onBytes });
    links.add(link);
    const close = (): void => {
      links.delete(link);
      transport.close();
    };
    return { ...transport, close };
  };

  const elapse = async (ms: number): Promise<void> => {
    sleepers++;
    const sleep = cluster.elapse?.(ms > SHORT_SLEEP_MS ? Math.max(ms, TICK_MS) : SHORT_SLEEP_MS) ?? pause(ms);
    await sleep.finally(() => sleepers--);
    idleChecks = 0;
  };

  const check = async (): Promise<void> => {
    for (const { node, instance, events } of links)
      if (node.instance !== instance || !node.isActive) events.onDown(downError(node));
    if (sleepers === 0 && idleChecks++ > 0)
      await cluster.elapse?.(STEPS_MS[Math.min(idleChecks - 2, STEPS_MS.length - 1)] ?? 0);
    if (!isDone) timer = realTimeout(WATCH_INTERVAL_MS, check);
  };
  let timer = realTimeout(WATCH_INTERVAL_MS, check);

  // A node that is up and does not reply within a few seconds is on a busy machine.
  const after: ClientHost['after'] = (ms, run) => REAL_HOST.after(Math.max(ms, SILENCE_MS), run);
  try {
    return await work({ ...REAL_HOST, monotonicMs: () => cluster.nowMs(), after, dial, elapse });
  } finally {
    isDone = true;
    timer.cancel();
  }
}

export function downError(node: TestClusterNode | undefined): Error {
  return new Error(node?.isRunning && !node.isActive ? `it is ${node.downState[0]}` : 'it has stopped');
}
