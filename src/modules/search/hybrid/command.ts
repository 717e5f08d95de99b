/** FT.HYBRID. One server finishes a query like the coordinator of a cluster with one shard. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import type { WriteReply } from '../../shards/shards.js';
import type { AggregateResult } from '../aggregate/pipeline.js';
import { writeFields } from '../aggregate/reply.js';
import { createPipeline } from '../commands/aggregate-plan.js';
import { openCursor } from '../commands/cursor.js';
import type { Budget } from '../execution/scope.js';
import { type ReplyValue, record, simple, writeDouble, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { type CandidateTable, findCandidates } from './candidates.js';
import { FusedRows } from './fused-rows.js';
import { fuse, type Match } from './fusion.js';
import { type HybridPlan, parseHybrid } from './plan.js';

/** Clients expect a positive time, also from a clock that is coarse or stands still. */
const MIN_REPORTED_MS = 0.001;

export function ftHybrid(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const query = new HybridQuery(search, args, session);
  const scope = search.scopeOf(session, query.plan.query);
  query.finish([findCandidates(search, search.open(args[1]), query.plan, scope)], scope.budget)(reply);
}

export class HybridQuery {
  readonly plan: HybridPlan;
  private readonly startedAt: number;

  constructor(
    private readonly search: Search,
    args: readonly string[],
    private readonly session: Session,
  ) {
    this.startedAt = search.context.host.monotonicMs();
    this.plan = parseHybrid(search, args);
  }

  finish(tables: readonly CandidateTable[], budget: Budget): WriteReply {
    const { search, plan } = this;
    const [{ definition, metric, columns }] = tables;
    const candidates = tables.flatMap((table) => table.candidates);
    const warnings = [...new Set(tables.flatMap((table) => table.warnings))].sort().map(simple);
    search.usage.expansionWarnings += Math.min(1, warnings.length);
    const { all, text, vector } = fuse(plan, metric, candidates, budget);
    search.profiler?.stage('Hybrid Merger', all.length);
    const runSteps = (matches: Match[]): AggregateResult => {
      const source = new FusedRows(plan, matches, (column) => columns.indexOf(column));
      return createPipeline(search, definition, plan, source, budget).run();
    };
    if (plan.cursor !== null) {
      const results = [text, vector].map(runSteps);
      return (reply) => this.writeCursors(reply, definition.name, results, warnings);
    }
    const result = runSteps(all);
    return (reply) => writeHybridRows(reply, result, warnings, search.context.host.monotonicMs() - this.startedAt);
  }

  private writeCursors(
    reply: ReplyWriter,
    index: string,
    results: readonly AggregateResult[],
    warnings: ReplyValue,
  ): void {
    const { search, plan, session } = this;
    const ids: number[] = [];
    try {
      for (const result of results) ids.push(openCursor(search, index, plan, result, session).id);
    } catch (error) {
      for (const id of ids) search.cursors.delete(id);
      throw error;
    }
    writeValue(reply, record({ SEARCH: ids[0], VSIM: ids[1], warnings }));
  }
}

export function writeHybridRows(reply: ReplyWriter, result: AggregateResult, warnings: ReplyValue, ms: number): void {
  reply.mapHeader(4);
  reply.raw(`+total_results\r\n:${result.progress.at(-1)}\r\n+results\r\n`);
  reply.arrayHeader(result.rows.length);
  for (const row of result.rows) writeFields(reply, row, false);
  reply.simple('warnings');
  writeValue(reply, warnings);
  reply.simple('execution_time');
  writeDouble(reply, Math.max(MIN_REPORTED_MS, ms));
}
