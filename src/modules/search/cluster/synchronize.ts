/** Brings the copies of the definitions up to date. */
import type { Asker, Asking } from '../../shards/shards.js';
import { fail } from '../arguments.js';
import type { ItemState } from './catalog-copy.js';
import type { Question } from './questions.js';
import type { VersionMap, Versions } from './versions.js';

/** An item that some shard cannot create. `holder` is a node that has it. */
export interface RefusedItem extends ItemState {
  readonly holder: string;
  readonly error: string;
}

/** Gives every shard the newest version of every item, except those returned. Fails unless all shards can write. */
export function* synchronize(cluster: Asker<Question>): Asking<RefusedItem[]> {
  const digests = yield* cluster.askAll<string>({ kind: 'digest' }, 'writes');
  if (digests.every(({ value }) => value === digests[0].value)) return [];
  const copies = yield* cluster.askAll<VersionMap>({ kind: 'versions' });
  const states = new Map<string, ItemState>();
  const holders = new Map<string, string>();
  for (const { node, value: versions } of copies) {
    const items = [...versions].flatMap(([item, version]) => {
      const all = copies.map(({ value }) => value.get(item) ?? '');
      const isAhead = all.every((other) => other <= version) && all.some((other) => other < version);
      return isAhead && !states.has(item) ? [item] : [];
    });
    if (items.length === 0) continue;
    for (const item of items) holders.set(item, node);
    for (const state of yield* cluster.ask<ItemState[]>(node, { kind: 'states', items })) states.set(state.item, state);
  }
  const errors = yield* cluster.askAll<Map<string, string>>({ kind: 'adopt', states: [...states.values()] }, 'writes');
  return errors.flatMap(({ value }) =>
    [...value].map(([item, error]) => ({ ...states.get(item)!, holder: holders.get(item)!, error })),
  );
}

export function findIndex(refused: readonly RefusedItem[], name: string): RefusedItem | undefined {
  return refused.find(({ item }) => item === `i:${name}`);
}

/** Fetches what one other primary has newer. This works also while the cluster is down. */
export function* pull(cluster: Asker<Question>, versions: Versions, from: string, myId: string): Asking<void> {
  const theirs = yield* cluster.ask<VersionMap>(from, { kind: 'compare', digest: versions.digest });
  const items = [...theirs].filter(([item, version]) => version > versions.of(item)).map(([item]) => item);
  if (items.length === 0) return;
  const states = yield* cluster.ask<ItemState[]>(from, { kind: 'states', items });
  const [error] = (yield* cluster.ask<Map<string, string>>(myId, { kind: 'adopt', states }, 'writes')).values();
  if (error !== undefined) fail(error);
}
