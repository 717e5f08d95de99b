/** Connects Search to the cluster: coordinates its commands, answers as a shard and keeps the definitions current. */
import { ERRORS } from '../../../base/errors.js';
import type { Session } from '../../../commands/handler.js';
import { FLAG } from '../../../commands/row.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { ShardScope } from '../../shards/responder.js';
import type { Asker, Asking } from '../../shards/shards.js';
import { isCursorOf } from '../aggregate/cursors.js';
import { fail } from '../arguments.js';
import { ftAggregate } from '../commands/aggregate.js';
import { ftCursor } from '../commands/cursor.js';
import { ftCreate } from '../commands/definitions.js';
import { ftAdd } from '../commands/documents.js';
import { ftDrop } from '../commands/drop.js';
import type { SearchHandler } from '../commands/handler.js';
import { ftInfo } from '../commands/info.js';
import { checkCommand } from '../commands/permissions.js';
import { ftProfile } from '../commands/profile.js';
import { ftSearch } from '../commands/search.js';
import { ftDictChange, ftTagVals } from '../commands/words.js';
import { errorText } from '../error-texts.js';
import { ftHybrid } from '../hybrid/command.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { ftSpellcheck } from '../spelling/spellcheck.js';
import { VERSIONS_DICTIONARY } from '../storage/records.js';
import { QUERY_COMMANDS } from '../usage.js';
import { NO_COMMAND, whenShardsAreReady } from '../waiting-queries.js';
import { CatalogCopy, CHANGES, INTERNAL_SESSION } from './catalog-copy.js';
import { CHANGE_PARTS, changeEverywhere, createEverywhere, dropEverywhere, expireEverywhere } from './changes.js';
import { SEARCH_PARTS, searchEverywhere } from './hits.js';
import { HYBRID_PARTS, hybridEverywhere } from './hybrid.js';
import { answerPart } from './parts.js';
import type { ClusterCommand, Part, PartQuestion, Question } from './questions.js';
import {
  infoEverywhere,
  profileEverywhere,
  REPORT_PARTS,
  spellcheckEverywhere,
  tagValuesEverywhere,
} from './reports.js';
import { AGGREGATE_PARTS, aggregateEverywhere, answerCursor, cursorEverywhere } from './rows.js';
import { pull } from './synchronize.js';
import { isDeleted } from './versions.js';

const WRITERS = new Set(CHANGES.values());

/** The cluster-wide form of each handler. The others read only definitions, which every node has. */
const COMMANDS = new Map<SearchHandler, ClusterCommand>([
  ...[...WRITERS].map((handler) => [handler, changeEverywhere] as const),
  [ftCreate, createEverywhere],
  [ftDrop, dropEverywhere],
  [ftSearch, searchEverywhere],
  [ftAggregate, aggregateEverywhere],
  [ftHybrid, hybridEverywhere],
  [ftInfo, infoEverywhere],
  [ftTagVals, tagValuesEverywhere],
  [ftSpellcheck, spellcheckEverywhere],
  [ftProfile, profileEverywhere],
]);

const PARTS: readonly Part<unknown>[] = [
  ...SEARCH_PARTS,
  ...AGGREGATE_PARTS,
  ...HYBRID_PARTS,
  ...REPORT_PARTS,
  ...CHANGE_PARTS,
];

const PULL_INTERVAL_MS = 1000;
/** A change that is this new is probably on its way as a command, which spares the others a rebuild of the index. */
const FRESH_MS = 500;

export class SearchCluster {
  readonly copy: CatalogCopy;
  private pullCount = 0;
  /** When each background task may start again. */
  private readonly dueAt = { pull: 0, expiry: 0 };

  constructor(private readonly search: Search) {
    this.copy = new CatalogCopy(search);
  }

  /** Runs a client's command in cluster mode. */
  run(
    handler: SearchHandler,
    args: string[],
    request: Request,
    reply: ReplyWriter,
    session: Session,
  ): 'blocked' | 'done' {
    const { search } = this;
    const { shards } = search;
    if (handler === ftDictChange && args[1] === VERSIONS_DICTIONARY) fail('ERR This dictionary is reserved');
    const command =
      handler === ftCursor ? this.forwardingOf(args, session) : shards.isNeeded(session) && COMMANDS.get(handler);
    const { name, flags } = session.node.table.commands[request.command]!;
    if (command) {
      args[0] = name.toUpperCase();
      shards.run(request, reply, session, (cluster) =>
        this.counted(
          name,
          args,
          whenShardsAreReady(search, () => command({ search, cluster, session }, args)),
        ),
      );
      return 'blocked';
    }
    if (session.node.isReplica && (flags & FLAG.WRITE) !== 0) reply.error(ERRORS.READ_ONLY_REPLICA);
    else if (WRITERS.has(handler) || handler === ftAdd) this.copy.record(() => handler(search, args, reply, session));
    else handler(search, args, reply, session);
    return 'done';
  }

  /** Clients send FT.CURSOR to any node, but the cursor is on the one that ran FT.AGGREGATE. */
  private forwardingOf(args: string[], session: Session): ClusterCommand | null {
    const { shards, cursors } = this.search;
    const { myId, view } = shards.cluster!;
    const cursor = Number(args[3]);
    const holder = isCursorOf(cursor, myId) ? myId : view.table.all().find(({ id }) => isCursorOf(cursor, id))?.id;
    const loadsRows = cursors.hasUnread(cursor) && args[1].toUpperCase() === 'READ' && shards.isNeeded(session);
    if (!loadsRows && (holder === undefined || holder === myId)) return null;
    return (coordinator) => cursorEverywhere(coordinator, args, loadsRows ? myId : holder!);
  }

  answer(question: Question, scope: ShardScope): unknown {
    const { search, copy } = this;
    switch (question.kind) {
      case 'part':
        return this.answerPart(question, scope);
      case 'digest':
        return copy.versions.digest;
      case 'versions':
        return copy.versions.all;
      case 'compare': {
        const isFresh = search.context.host.monotonicMs() - copy.changedAt < FRESH_MS;
        return isFresh || question.digest === copy.versions.digest ? new Map() : copy.versions.all;
      }
      case 'states':
        return copy.statesOf(question.items);
      case 'adopt':
        return copy.adopt(question.states);
      case 'change':
        // The coordinator has checked only its own copy, which may lack the index.
        checkCommand(search, question.args[0], question.args, scope.readable ?? null);
        return copy.change(question.args);
      case 'repeat':
        return copy.repeat(question.change);
      case 'cursor':
        return answerCursor(search, question);
    }
  }

  private answerPart(question: PartQuestion, scope: ShardScope): unknown {
    const { search } = this;
    search.command = { args: question.args, mayWait: true };
    try {
      return answerPart(search, PARTS.find(({ name }) => name === question.part)!, question, scope);
    } finally {
      search.command = NO_COMMAND;
    }
  }

  /** Counts a query in INFO when its shards have answered. */
  private *counted<T>(name: string, args: readonly string[], command: Asking<T>): Asking<T> {
    const { context, usage } = this.search;
    if (!QUERY_COMMANDS.has(name)) return yield* command;
    const startedAt = context.host.monotonicMs();
    try {
      const result = yield* command;
      usage.answered(name, context.host.monotonicMs() - startedAt);
      return result;
    } catch (error) {
      if (error instanceof SearchError) usage.failed(errorText(context.engine.profile, error.message, args));
      throw error;
    }
  }

  /**
   * FLUSHALL on a shard deletes the definitions of the cluster. Otherwise the shards would restore them to each other
   * while a client flushes one after the other. A load, or a flush of a node without slots, stays local.
   */
  willFlush(): void {
    const { shards, context } = this.search;
    const { cluster } = shards;
    if (cluster === null) return;
    const deletes = shards.isInClientCommand && cluster.slots.countOf(cluster.myId) > 0;
    this.copy.versions.willClear(deletes);
    if (deletes) context.requestWork();
  }

  /**
   * Versions are comparable only within one cluster. The deletions that a node has recorded elsewhere would drop this
   * cluster's items of the same name. A node without slots and keys has no use for its definitions either, and they
   * could replace the cluster's, or delete its keys as a TEMPORARY index.
   */
  joined(): boolean {
    const { shards, context } = this.search;
    const { slots, myId } = shards.cluster!;
    if (slots.countOf(myId) === 0 && context.engine.size === 0) return this.forgetAll();
    const hadDeletions = this.copy.versions.forget(isDeleted);
    context.engine.changes?.endDeletions();
    return hadDeletions;
  }

  /** Deletes this node's definitions and their versions, so that no other node takes that for a deletion. */
  forgetAll(): boolean {
    const { context } = this.search;
    const count = this.copy.deleteAll();
    if (count > 0)
      context.log('notice', `Deleted ${count} search definitions from outside this node's current cluster`);
    const hadVersions = this.copy.versions.forget(() => true);
    context.engine.changes?.endDeletions();
    return count > 0 || hadVersions;
  }

  storeFlushed(): void {
    if (!this.search.shards.mayWrite) return;
    this.copy.versions.storeFlushed();
    this.search.context.engine.changes?.endDeletions();
  }

  tick(): void {
    const { search } = this;
    const { shards } = search;
    if (!shards.mayWrite) return;
    const { myId } = shards.cluster!;
    this.storeFlushed();
    const neighbors = shards.neighbors();
    if (neighbors.length > 0)
      this.startIfDue('pull', (cluster) =>
        pull(cluster, this.copy.versions, neighbors[this.pullCount++ % neighbors.length], myId),
      );
    if (shards.ownerOf(0) !== myId) return;
    for (const index of search.indexes.values()) {
      const { temporaryMs } = index.definition;
      if (temporaryMs !== null && search.idleMs(index) >= temporaryMs)
        this.startIfDue('expiry', (cluster) => expireEverywhere({ search, cluster, session: INTERNAL_SESSION }, index));
    }
  }

  /** Whether this node is checking or dropping a TEMPORARY index that has been idle here for its time. */
  get isExpiring(): boolean {
    return this.dueAt.expiry === Number.POSITIVE_INFINITY;
  }

  private startIfDue(task: 'pull' | 'expiry', work: (cluster: Asker<Question>) => Asking<void>): void {
    const { shards, context } = this.search;
    if (context.host.monotonicMs() < this.dueAt[task]) return;
    this.dueAt[task] = Number.POSITIVE_INFINITY;
    shards.runInBackground(work, (error) => {
      this.dueAt[task] = context.host.monotonicMs() + (task === 'pull' || error !== null ? PULL_INTERVAL_MS : 0);
      if (error !== null)
        context.log('verbose', `The ${task} of search definitions is postponed: ${JSON.stringify(error)}`);
    });
  }
}
