/** Runs a part of a command on all shards, with one version of its index. */
import type { ShardScope } from '../../shards/responder.js';
import type { Asking } from '../../shards/shards.js';
import { fail } from '../arguments.js';
import { checkIndex } from '../commands/permissions.js';
import { createProfiler } from '../commands/profile.js';
import type { Statistics } from '../execution/scope.js';
import { SETTINGS } from '../schema/settings.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { INTERNAL_SESSION } from './catalog-copy.js';
import type { Coordinator, Part, PartContext, PartQuestion } from './questions.js';
import { findIndex, synchronize } from './synchronize.js';

interface PartAnswer<T> {
  readonly version: string;
  readonly value?: T;
  /** It counts only if the versions agree: a new shard reports an unknown index. */
  readonly error?: string;
  readonly report?: unknown;
}

const MAX_ATTEMPTS = 5;
/** `search-max-timeout` protects a node's heartbeats, so each node keeps its own. */
const SHARED_SETTINGS = SETTINGS.map(([name]) => name).filter((name) => name !== 'search-max-timeout');

export function* collect<T>(
  { search, cluster, session, profile, settings: fixed }: Coordinator,
  part: Part<T>,
  args: string[],
  statistics: Statistics | null = null,
  keys?: readonly string[],
  listsKeys = false,
): Asking<T[]> {
  const settings = Object.fromEntries(SHARED_SETTINGS.map((name) => [name, fixed?.[name] ?? search.setting(name)]));
  const options = { resp: session.resp, profile: profile?.detail ?? null, isNewerProfile: profile?.isNewer, settings };
  const question: PartQuestion = { kind: 'part', part: part.name, args, statistics, keys, listsKeys, ...options };
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const answers = yield* cluster.askAll<PartAnswer<T>>(question, part.access);
    if (answers.every(({ value }) => value.version === answers[0].value.version)) {
      if (profile !== undefined) profile.reports = answers.map(({ node, value }) => [node, value.report]);
      return answers.map(({ value: { value, error } }) => (error === undefined ? (value as T) : fail(error)));
    }
    const refused = findIndex(yield* synchronize(cluster), args[1]);
    if (refused !== undefined) fail(refused.error);
  }
  return fail('TRYAGAIN The definition of the index keeps changing');
}

/** Adds up the inputs of the scorers. */
export function* collectStatistics(
  coordinator: Coordinator,
  part: Part<Statistics>,
  args: string[],
): Asking<Statistics> {
  const total = { documents: 0, totalLength: 0, frequencies: new Map<string, number>() };
  const shares = yield* collect(coordinator, part, args);
  for (const { documents, totalLength, frequencies } of shares) {
    total.documents += documents;
    total.totalLength += totalLength;
    for (const [name, count] of frequencies) total.frequencies.set(name, count + (total.frequencies.get(name) ?? 0));
  }
  if (shares[0].bestScore === undefined) return total;
  // Scores depend on the sums, so the best one takes another round.
  const scored = yield* collect(coordinator, part, args, total);
  return { ...total, bestScore: Math.max(...scored.map(({ bestScore }) => bestScore!)) };
}

export function answerPart<T>(search: Search, part: Part<T>, question: PartQuestion, keys: ShardScope): PartAnswer<T> {
  const { args, resp, statistics, profile } = question;
  const name = search.catalog.resolve(args[1])?.definition.name;
  const version = name === undefined ? '' : `${search.cluster.copy.versions.of(`i:${name}`)} ${name}`;
  const scope: PartContext['scope'] = (options) => ({
    ...search.scopeOf(INTERNAL_SESSION, options),
    ...keys,
    statistics,
  });
  search.borrowedSettings = question.settings;
  const style = { isLimited: profile === 'limited', isNewer: question.isNewerProfile ?? false };
  search.profiler = profile === null ? null : createProfiler(search, style, resp);
  try {
    if (part.needsPrefixes || profile !== null) checkIndex(search, args[1], keys.readable ?? null);
    return {
      version,
      value: part.run({ search, args, resp, scope, keys: question.keys, listsKeys: question.listsKeys }),
      report: search.profiler?.report(),
    };
  } catch (error) {
    if (!(error instanceof SearchError)) throw error;
    return { version, error: error.message };
  } finally {
    search.borrowedSettings = search.profiler = null;
  }
}
