/** Each row puts back a fault that shows only if a seed draws a certain feature, or a pair of them. */

// biome-ignore format: a table
export const FEATURE_MUTATIONS = [
  // invariant and name, file, original, replacement, and the first seed to try
  ['A1-script-ends-half-way', 'node/migration/suspended-exec.ts', 'node.scripting.freezeConditions();', '', 80],
  ['F5-promoted-replica-expires', 'modules/search/search.ts',
    'if (!usage.isTimed) usage.lastAt =', 'if (false) usage.lastAt =', 82],
  ['50-emptied-primary-refused', 'gossip/failover/rescue.ts', 'return facts.heldKeys ?? !facts.knowsHistory;',
    'return false;', 129],
  ['F7-drops-outlive-a-reset', 'modules/search/cluster/versions.ts', "this.write('delete-words', words);", '', 1],
  ['F6-answer-not-withheld', 'modules/shards/responder.ts', "durable === null || response.kind === 'refused'",
    "durable === null || response.kind !== 'lost'", 121],
  ['51-returned-slot-has-two-owners', 'gossip/recent-imports.ts', '+) state.imported.delete(slot);', '+) {}', 4],

  ['E1-eviction-not-replicated', 'keyspace/maintenance/eviction.ts', 'db.propagateDeletion(e, lazily);', '', 2],
  ['U1-script-has-all-keys', 'node/scripting/calls.ts', 'denied = context.caller.isUnrestricted', 'denied = true', 7],
  ['U1-query-has-all-keys', 'modules/shards/shards.ts', 'this.context.keyPermission(request, session, 0) === null',
    'true', 7],
  ['P1-leaderless-not-retried', 'proxy/routing/retry.ts', 'This node is not the leader', 'Never', 157],
];
