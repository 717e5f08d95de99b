/** The cells that `profiles.mjs` mutates, and the tests that must catch them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { ROOT } from './exchange.mjs';

/**
 * Path prefixes under test/, cheapest first. A listed file must not take its expected values from the profile table,
 * and its tests must build their own fixtures, because each runs several times.
 */
export const TESTS = [
  'node/profiles/replies',
  'node/profiles/probes',
  'commands/propagation',
  'server/banner',
  'embed/help',
  'node/profiles/',
  'node/pubsub/cluster',
  'commands/data-types',
  'modules/json/fpha',
  'commands/streams/newer-profiles',
  'acl/modules',
  'modules/search/search-8',
  'modules/search/error-texts',
  'modules/search/definitions',
  'modules/search/aggregate',
  'modules/search/hybrid',
  'modules/search/profile',
  'modules/search/vector-queries',
  'modules/search/options',
  'modules/search/arguments',
  'modules/timeseries/timeseries',
  'modules/loading',
  'node/field-ttls',
  'node/replication/limits',
  'sentinel/commands',
  'scripting/time',
  'gossip/failover/valkey',
  'node/cluster/modern',
  'sim/shard-failovers',
];

const CLUSTER_COLUMN = 'valkey-cluster';

/** Turns each cell into a getter, so that it can be set back without loading the modules again. */
export const INSTRUMENTATION = [
  [
    'profile-getters',
    'base/profiles.ts',
    'value: values[index],',
    "get: ((cell) => () => values[index > 0 && isCellSetBack(cell) ? 0 : index])(row + ' ' + PROFILE_NAMES[index]),",
  ],
  [
    'cluster-rule-getters',
    'gossip/rules.ts',
    'valkey: column(1)',
    `valkey: Object.defineProperties({}, Object.fromEntries(Object.entries(DIFFERENCES).map(([row, values]) => {
      const cell = row + ' ${CLUSTER_COLUMN}';
      return [row, { enumerable: true, get: () => values[isCellSetBack(cell) ? 0 : 1] }];
    })))`,
  ],
];

/** Imports a source file that has only type imports. */
async function importSource(file) {
  const { code } = await transform(readFileSync(join(ROOT, 'src', file), 'utf8'), { loader: 'ts' });
  return import(`data:text/javascript,${encodeURIComponent(code)}`);
}

/** Returns `[row, column]` for each cell of the profile table and of the cluster rules that differs from Redis 7.0. */
export async function differingCells() {
  const { PROFILES, DEFAULT_PROFILE } = await importSource('base/profiles.ts');
  const { clusterRulesOf } = await importSource('gossip/rules.ts');
  const cells = Object.entries(DEFAULT_PROFILE).flatMap(([row, old]) =>
    Object.values(PROFILES).flatMap((profile) => (Object.is(profile[row], old) ? [] : [[row, profile.name]])),
  );
  return [...cells, ...Object.keys(clusterRulesOf(DEFAULT_PROFILE)).map((rule) => [rule, CLUSTER_COLUMN])];
}
