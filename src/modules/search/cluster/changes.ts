/**
 * Changes a definition in the whole cluster.
 *
 *   synchronize all ──▶ run on the owner of slot 0 ──▶ repeat on all ──▶ reply
 *
 * The first step fails, without a change, if a shard is unavailable. The second orders concurrent commands. Should two
 * nodes both act as that owner, the higher version wins everywhere.
 */
import type { Asking, WriteReply } from '../../shards/shards.js';
import { checkArity, fail } from '../arguments.js';
import { checkMayDeleteAll } from '../commands/definitions.js';
import { checkPermission, deleteAndPropagate, deletesDocuments, KEEP } from '../commands/drop.js';
import { isConditional } from '../commands/handler.js';
import { IndexView } from '../execution/index-view.js';
import type { SearchIndex } from '../index/search-index.js';
import { parseCreate } from '../schema/create.js';
import { SearchError } from '../search-error.js';
import type { Change } from './catalog-copy.js';
import { collect } from './parts.js';
import type { Coordinator, Part, PartContext } from './questions.js';
import { findIndex, synchronize } from './synchronize.js';

const UNKNOWN_INDEX = 'Unknown Index name';

export function* changeEverywhere({ search, cluster }: Coordinator, args: string[]): Asking<WriteReply> {
  // The owner of slot 0 may be a node that cannot create the index.
  const holder = findIndex(yield* synchronize(cluster), args[1])?.holder;
  const leader = holder ?? search.shards.ownerOf(0) ?? fail('CLUSTERDOWN Hash slot 0 is not served');
  const change = yield* cluster.ask<Change>(leader, { kind: 'change', args }, 'writes');
  try {
    const repeated = yield* cluster.askAll<boolean>({ kind: 'repeat', change }, 'writes');
    const refused = repeated.every(({ value }) => value) ? [] : yield* synchronize(cluster);
    for (const { item, error } of refused) if (change.after.has(item)) fail(error);
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    fail(`${error.message}. The change was made on other shards, and spreads when the cluster has recovered.`);
  }
  return (reply) => reply.raw(change.reply);
}

export function createEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  checkArity(args, 5);
  if (!coordinator.session.isUnrestricted && parseCreate(args).temporaryMs !== null)
    checkMayDeleteAll(coordinator.session);
  return changeEverywhere(coordinator, args);
}

/** The documents go first, so that the command can be repeated after a failure. */
export function* dropEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  checkArity(args, 2, 3);
  const refused = findIndex(yield* synchronize(coordinator.cluster), args[1]);
  if (refused !== undefined) {
    // A shard without the index cannot find its documents.
    if (deletesDocuments(args, parseCreate([...refused.commands[0]])))
      fail(`${refused.error}. The index can be dropped only with KEEPDOCS.`);
    return yield* changeEverywhere(coordinator, ['FT.DROPINDEX', args[1], KEEP]);
  }
  const [target] = yield* collect(coordinator, DROP_TARGET, args);
  if (target === null) return (reply) => reply.ok();
  const { name, deletes } = target;
  if (deletes && coordinator.session.isUnrestricted) yield* deleteDocuments(coordinator, ['all', name]);
  else if (deletes) {
    const keys = (yield* collect(coordinator, LIST_DOCUMENTS, ['', name])).flat();
    checkPermission(coordinator.session, keys);
    yield* deleteDocuments(coordinator, ['listed', name, ...keys]);
  }
  return yield* changeEverywhere(coordinator, [isConditional(args) ? 'FT._DROPINDEXIFX' : 'FT.DROPINDEX', name, KEEP]);
}

function* deleteDocuments(coordinator: Coordinator, args: string[]): Asking<void> {
  for (let hasMore = true; hasMore; ) hasMore = (yield* collect(coordinator, DELETE_DOCUMENTS, args)).includes(true);
}

/** Drops a TEMPORARY index if no shard has used it for its time. A write uses it on one shard only. */
export function* expireEverywhere(coordinator: Coordinator, index: SearchIndex): Asking<void> {
  const { search } = coordinator;
  const { name, temporaryMs } = index.definition;
  const idleMs = yield* idleTimeOf(coordinator, index);
  if (idleMs < temporaryMs!) index.usage.lastAt = search.context.wallMs() - idleMs;
  else if (search.indexes.get(name) === index) yield* dropEverywhere(coordinator, ['FT.DROPINDEX', name]);
}

/** While a shard cannot answer, queries fail before they reach the index. That time does not count as idle. */
function* idleTimeOf(coordinator: Coordinator, index: SearchIndex): Asking<number> {
  try {
    return Math.min(...(yield* collect(coordinator, IDLE_TIME, ['', index.definition.name])));
  } catch (error) {
    if (error instanceof SearchError) index.usage.isTimed = false;
    throw error;
  }
}

const DROP_TARGET: Part<{ name: string; deletes: boolean } | null> = {
  name: 'drop-target',
  needsPrefixes: true,
  run({ search, args }) {
    if (isConditional(args) && search.catalog.resolve(args[1]) === undefined) return null;
    const { definition } = search.open(args[1], UNKNOWN_INDEX);
    return { name: definition.name, deletes: deletesDocuments(args, definition) };
  },
};

/** Includes the documents that the user may not read, which make the command fail. */
function viewOf({ search, args, scope }: PartContext): IndexView {
  return new IndexView(search, search.open(args[1], UNKNOWN_INDEX), { ...scope({ timeoutMs: 0 }), mayRead: null });
}

const STRING_BYTES = 32;
const DELETION_SLICE_MS = 250;

const LIST_DOCUMENTS: Part<string[]> = {
  name: 'list-documents',
  run(context) {
    const view = viewOf(context);
    const { documents } = view.index;
    const keys: string[] = [];
    documents.each((doc) => {
      if (!view.shows(doc)) return;
      const key = documents.key(doc);
      view.budget.allocate(key.length + STRING_BYTES);
      keys.push(key);
    });
    return keys;
  },
};

/** Returns true if it stopped early, so that heartbeats continue. */
const DELETE_DOCUMENTS: Part<boolean> = {
  name: 'delete-documents',
  access: 'writes',
  run(context) {
    const { search, args } = context;
    const view = viewOf(context);
    const { index } = view;
    const listed = args[0] === 'all' ? null : new Set(args.slice(2));
    const { budget } = context.scope({ timeoutMs: DELETION_SLICE_MS });
    let hasMore = false;
    index.documents.each((doc) => {
      if (hasMore || !view.shows(doc)) return;
      const key = index.documents.key(doc);
      hasMore = (listed?.has(key) ?? true) && deleteAndPropagate(search, index, key) && budget.isOver();
    });
    // The DELs span slots, so they must not form a transaction.
    search.context.engine.changes?.endDeletions();
    return hasMore;
  },
};

const IDLE_TIME: Part<number> = {
  name: 'idle-time',
  run: ({ search, args }) => Math.max(0, search.idleMs(search.indexes.get(args[1]) ?? fail(UNKNOWN_INDEX))),
};

export const CHANGE_PARTS = [DROP_TARGET, LIST_DOCUMENTS, DELETE_DOCUMENTS, IDLE_TIME];
