/** What a node's periodic tasks wait for, so that `advance` knows when the remaining time has no effect on it. */
import type { Node } from '../../node/node.js';
import type { TimeUser } from './virtual-clock.js';

export function timeUserOf(node: Node): TimeUser {
  return {
    pendingMs() {
      const { config, engine } = node;
      const savePoints = config.save.filter(({ changes }) => engine.dirty >= changes).map(({ seconds }) => seconds);
      const seconds = Math.max(
        savePoints.length === 0 ? 0 : Math.min(...savePoints),
        [...node.clients.all.values()].some((client) => client.mayBeIdle) ? config.timeout : 0,
      );
      const pausedMs = (node.checks.pause?.until ?? 0) - node.host.monotonicMs();
      return Math.max(seconds * 1000, Number.isFinite(pausedMs) ? pausedMs : 0);
    },

    /**
     * Keeps `age` and `idle` of CLIENT LIST right, and lets an unused backlog reach `repl-backlog-ttl`. A replication
     * link must not seem to have been silent.
     */
    passedIdly(ms) {
      node.replication.replicas.noneSince -= ms;
      for (const client of node.clients.all.values()) {
        Object.assign(client, { createdAt: client.createdAt - ms });
        if (!client.isReplica && !client.fromPrimary && node.config.timeout === 0) client.lastActiveAt -= ms;
      }
    },
  };
}
