/** FT.HYBRID in a cluster. Ranks depend on all documents, so only the coordinator fuses. */
import type { Asking, WriteReply } from '../../shards/shards.js';
import type { Statistics } from '../execution/scope.js';
import { type CandidateTable, findCandidates } from '../hybrid/candidates.js';
import { HybridQuery } from '../hybrid/command.js';
import { parseHybrid } from '../hybrid/plan.js';
import { textQuery } from '../hybrid/queries.js';
import { statisticsOf } from './hits.js';
import { collect, collectStatistics } from './parts.js';
import type { Coordinator, Part } from './questions.js';

export function* hybridEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  const { search, session } = coordinator;
  const query = new HybridQuery(search, args, session);
  const statistics = yield* collectStatistics(coordinator, STATISTICS, args);
  const tables = yield* collect(coordinator, CANDIDATES, args, statistics);
  return query.finish(tables, search.scopeOf(session, query.plan.query).budget);
}

const STATISTICS: Part<Statistics> = {
  name: 'hybrid-statistics',
  run: (context) => statisticsOf(context, textQuery(parseHybrid(context.search, context.args))),
};

const CANDIDATES: Part<CandidateTable> = {
  name: 'hybrid-candidates',
  run({ search, args, scope }) {
    const plan = parseHybrid(search, args);
    return findCandidates(search, search.open(args[1]), plan, scope(plan.query));
  },
};

export const HYBRID_PARTS = [STATISTICS, CANDIDATES];
