/**
 * Queries that need an index before its background work has ended. Such a query blocks its client and runs again
 * afterwards, so it neither stalls other clients nor returns a part of its answer.
 *
 *   query ──▶ IndexNotReady ─┬─ on this node: blocked until the index is ready ──▶ run again
 *                            └─ on a shard: the coordinator pauses and asks all shards again
 *
 * `search-max-build-wait` ends both waits. MULTI and scripts cannot wait, so their queries do the work themselves.
 */
import type { Session } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { Asking, WriteReply } from '../shards/shards.js';
import type { InitialScan } from './index/initial-scan.js';
import type { Search } from './search.js';
import { SearchError } from './search-error.js';

const NOT_READY = 'the index is still being built';
const MAX_PAUSE_MS = 200;

export interface RunningCommand {
  readonly args: readonly string[];
  /** Whether the caller handles `IndexNotReady` by running the command again later. */
  readonly mayWait: boolean;
}

export const NO_COMMAND: RunningCommand = { args: [], mayWait: false };

export class IndexNotReady extends SearchError {
  constructor(
    readonly index: string,
    progress: number,
    /** A running scan that the query can do without. It then waits only for expired fields. */
    readonly unneededScan?: InitialScan,
  ) {
    super(`${index}: ${NOT_READY} (${Math.floor(progress * 100)}%). Retry when FT.INFO shows indexing 0.`);
  }
}

interface WaitingQuery {
  readonly index: string;
  readonly unneededScan: InitialScan | undefined;
  readonly run: WriteReply;
}

export class WaitingQueries {
  private readonly queries = new Map<Session, WaitingQuery>();

  constructor(private readonly search: Search) {}

  get size(): number {
    return this.queries.size;
  }

  /** The names of the awaited indexes. */
  indexes(): string[] {
    return [...new Set([...this.queries.values()].map(({ index }) => index))];
  }

  add(request: Request, session: Session, error: IndexNotReady, resume: WriteReply): void {
    const { search } = this;
    const copy = request.copy();
    const run: WriteReply = (reply) => {
      const refusal = session.isUnrestricted ? null : search.context.node.access.check(copy, session);
      return refusal === null ? resume(reply) : reply.error(refusal);
    };
    this.queries.set(session, { index: error.index, unneededScan: error.unneededScan, run });
    session.block(request, {
      timeoutMs: search.limit('search-max-build-wait'),
      keys: null,
      isDelay: true,
      timedOut: (reply) => reply.error((search.backlogOf(error.index) ?? error).message),
      ended: () => void this.queries.delete(session),
    });
    search.context.requestWork();
  }

  /** Runs the queries whose index is ready. Returns false if the time ran out first. */
  serve(isOver: () => boolean): boolean {
    const { context, shards } = this.search;
    const { node } = context;
    if (this.size === 0 || shards.isLoading || node.scripting.busyReply !== null) return true;
    if (node.durable?.state.isServing === false) return true;
    for (const [session, query] of this.queries) {
      if (!this.isReady(query)) continue;
      node.updateTime(context.host.monotonicMs());
      node.blocking.unblockWith(session, query.run);
      if (isOver()) return false;
    }
    return true;
  }

  /** Runs for each query after each slice of work, so it must cost far less than the error of `backlogOf`. */
  private isReady({ index: name, unneededScan }: WaitingQuery): boolean {
    const index = this.search.indexes.get(name);
    if (index === undefined) return true;
    const scan = this.search.scans.get(index);
    return (scan === undefined || scan === unneededScan) && !index.hasExpired(index.fieldExpiry);
  }
}

/** Repeats a cluster-wide command while a shard is not ready. Only the text of a shard's error arrives here. */
export function* whenShardsAreReady<T>(search: Search, command: () => Asking<T>): Asking<T> {
  const { host } = search.context;
  const deadline = host.monotonicMs() + search.limit('search-max-build-wait');
  for (let ms = 10; ; ms = Math.min(2 * ms, MAX_PAUSE_MS)) {
    try {
      return yield* command();
    } catch (error) {
      const isNotReady = error instanceof SearchError && error.message.includes(NOT_READY);
      if (!isNotReady || host.monotonicMs() >= deadline) throw error;
    }
    yield { kind: 'wait', ms };
  }
}
