/** The invariants of Search in a cluster. They read the nodes directly. */
import { HITS } from '../../modules/search/cluster/hits.js';
import { answerPart } from '../../modules/search/cluster/parts.js';
import type { PartQuestion } from '../../modules/search/cluster/questions.js';
import type { Search } from '../../modules/search/search.js';
import type { Node } from '../../node/node.js';
import { slotOfKey } from '../../proxy/routing/keys.js';
import { ownersOf } from '../cluster/workload.js';
import { hasKey } from '../invariants/read-directly.js';
import { keepsOldData } from '../invariants/steady-state.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation } from '../simulation/simulation.js';

export const INVARIANTS = {
  /** A node's index gives the same hits and scores as one that is rebuilt from its keys. */
  rebuilt: 'F1: an index equals one that is rebuilt from the keys',
  /** A query fails, or it returns no document twice and omits none that clients could read while it ran. */
  once: 'F2: a query counts each document once, or fails',
  /** After the faults, all nodes have the same definitions, and none has an index whose drop was acknowledged. */
  definitions: 'F3: definitions converge, and a dropped index does not return',
  /** After the faults, queries succeed. */
  live: 'F4: queries succeed after the faults',
  /** A new primary starts a new idle period for a TEMPORARY index, unless its expiry has begun. */
  temporary: 'F5: a new primary starts a new idle period for a TEMPORARY index',
  /** In a durable cluster, every listed copy has deleted the documents of an acknowledged FT.DROPINDEX with DD. */
  deleted: 'F6: documents that FT.DROPINDEX has deleted do not return',
  /** An index that no client drops stays. */
  standing: 'F7: an index that no client drops stays',
} as const;

export const INDEX = 'docs';
/** Created once, before the faults. */
export const STANDING_INDEX = 'standing';
const REBUILT = 'rebuilt';
const QUERIES = ['*', 'red|green', '@g:{blue}', '@n:[2 6]'];

export const searchOf = (node: Node): Search => node.engine.moduleInstance('search') as Search;

/** An operator may flush or reset any other node, which deletes its definitions. */
export function ownsSlots({ membership }: Node): boolean {
  return membership !== null && membership.cluster.slots.countOf(membership.cluster.myId) > 0;
}

/** Whether a client finds the key through every node that claims its slot. Faults may lose keys. */
export function isReadable(sim: Simulation, key: string): boolean {
  const slot = slotOfKey(key);
  const has = (node?: Node | null): boolean => node != null && hasKey(node, key);
  const targetOf = (owner: Node | null): Node | null | undefined => {
    const target = sim.machineOf(owner?.membership?.cluster.moves.migratingTo(slot) ?? '')?.node;
    // A target that has become the owner's replica redirects clients, although it has the keys until it syncs.
    return target?.clusterApi?.shardPrimaryId === owner?.clusterApi?.myId ? null : target;
  };
  const owners = ownersOf(sim, slot);
  return owners.length > 0 && owners.every(({ node }) => has(node) || has(targetOf(node)));
}

/** The second index exists only during the check, and is not propagated. */
export function checkRebuilt(sim: Simulation, machine: Machine): void {
  const { instance, node } = machine;
  if (instance === null || node === null) return;
  machine.deliver(instance, () => {
    const search = searchOf(node);
    const entry = search.catalog.indexes.get(INDEX);
    if (
      entry === undefined ||
      node.scripting.busyReply !== null ||
      node.loading.progress !== null ||
      node.replication.loading !== null
    )
      return;
    search.catalog.apply({
      kind: 'create',
      definition: { ...entry.definition, name: REBUILT },
      synonyms: entry.synonyms,
    });
    const query = QUERIES.find((text) => localHits(search, INDEX, text) !== localHits(search, REBUILT, text));
    search.catalog.apply({ kind: 'drop', index: REBUILT });
    if (query !== undefined) sim.violate(INVARIANTS.rebuilt, `${machine.name} has other hits for ${query}`);
  });
}

function localHits(search: Search, index: string, query: string): string {
  const args = ['FT.SEARCH', index, query, ...'NOCONTENT WITHSCORES SCORER BM25STD LIMIT 0 1000'.split(' ')];
  const question: PartQuestion = {
    kind: 'part',
    part: 'hits',
    args,
    resp: 2,
    statistics: null,
    listsKeys: false,
    profile: null,
    settings: {},
  };
  // Unlike a shard's answer, this call finishes an index that is still being built instead of waiting for it.
  const answer = answerPart(search, HITS, question, { hasSlot: null, mayRead: null });
  return JSON.stringify(answer, ['error', 'value', 'total', 'hits', 'key', 'score']);
}

/** Returns how the nodes' definitions are wrong, or null. */
export function describeDivergence(sim: Simulation, dropped: readonly string[]): string | null {
  const views = new Map<string, string>();
  for (const machine of sim.running) {
    const { name, node } = machine;
    // Its definitions are as old as its keys.
    if (keepsOldData(sim, node) && sim.allowances.use('replica-keeps-data', machine)) continue;
    const { catalog, cluster } = searchOf(node);
    const returned = dropped.find((index) => catalog.indexes.has(index));
    if (returned !== undefined) return `${name} has the dropped index ${returned}`;
    const { versions } = cluster.copy;
    views.set(
      [...versions.all.keys()]
        .sort()
        .flatMap((item) => versions.commandsOf(item))
        .join('; '),
      name,
    );
  }
  return views.size > 1 ? [...views].map(([view, name]) => `${name} has ${view}`).join('\n') : null;
}
