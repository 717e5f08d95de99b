/** The invariants of `sextet sim --durability quorum` (docs/SIMULATOR.md). */
export const INVARIANTS = {
  linearizable: 'D1: each key is linearizable',
  copies: 'D2: a listed copy has every acknowledged write',
  records: 'D3: the records of a shard form one history',
  restarts: 'D4: a restart keeps a complete copy',
  recovers: 'D5: the cluster recovers',
  survives: 'D6: the cluster survives one fault',
} as const;
