/**
 * Adapts the core's log lines, which are written as in Redis 7.0, to the newer profiles.
 *
 * Redis 7.2 and later follow a node's ID with its `cluster-announce-human-nodename`. Valkey uses the node's address if
 * it has no name, and writes "primary" for "master".
 */

import type { ClusterState } from '../cluster-state.js';

export function adaptLogLine(state: ClusterState, text: string): string {
  const { wording } = state;
  return wording.terms(text).replace(/\b[0-9a-f]{40}\b/g, (id) => {
    const node = id === state.me.id ? null : state.table.get(id);
    const name = node?.details.nodename ?? (node ? wording.defaultName?.(node.address) : undefined);
    return name === undefined ? id : `${id} (${name})`;
  });
}
