/**
 * The areas of `npm run test:area`, which runs what the gate and a release check of one area.
 *
 * `parts` selects rows of `parts.mjs` by name or prefix. `e2e` selects the files of `vitest-rest-e2e` by the start of
 * their path below `test/e2e/`. The other Vitest files are left to `npm run check`. `units` are those of
 * `official-spawned`, for an area that does not need all of it.
 */
import { selectParts } from '../scripts/part-runner.mjs';
import { PARTS } from './parts.mjs';

const words = (text = '') => text.match(/\S+/g) ?? [];
const area = (about, parts, e2e, units) => ({ about, parts: words(parts), e2e: words(e2e), units: words(units) });

export const AREAS = {
  commands: area(
    'commands, scripts and the keyspace, under Redis 7.0',
    'official-external diff compaction limits allocations',
    'caching/ clients/ streams/ encoding process/long-values',
  ),
  profiles: area('the profiles of Valkey 9 and Redis 8, and ElastiCache', 'profile formats cluster-modern managed'),
  server: area(
    'the process, connections, configuration and TLS',
    'official-spawned matched-lines containers',
    'certificates connections file-modes log permissions process/ runtime-features',
  ),
  persistence: area(
    'RDB and AOF files',
    'rdb aof formats',
    'compression restart saving',
    'unit/dump unit/aofrw integration/rdb integration/aof integration/aof-multi-part',
  ),
  replication: area(
    'primaries and replicas',
    'replication formats',
    'backlog-lesson',
    `unit/wait integration/failover integration/psync2 ${['', '-2', '-3', '-4', '-buffer', '-psync'].map((suffix) => `integration/replication${suffix}`).join(' ')}`,
  ),
  cluster: area(
    'the cluster protocol and `durability quorum`',
    'cluster official-runtest-cluster linearizability found-seeds hunt',
    'deploy/durability',
  ),
  sentinel: area('Sentinel', 'sentinel official-sentinel', 'deploy/sentinel'),
  modules: area('the modules and Search', 'modules search'),
  proxy: area('the proxy and the REST endpoint', 'proxy upstash', 'proxy deploy/rest'),
  up: area('`sextet up` and the other commands of `sextet`', 'up', 'cli/ deploy/ admin/'),
  copy: area('`sextet copy`, `backup` and `restore`', 'copy', 'copy/'),
  client: area("redis-cli, and sextet's own client and shims", 'cli cluster-cli drop-in', 'redis-cli/'),
  api: area(
    'the API for tests and the pytest plugin',
    'api-calls pytest-plugin python-lint runners patched examples',
    'embed/ cli/exec',
  ),
  races: area('`explore()` and `sextet race`', 'explore relay verdicts', 'explore/'),
  teaching: area(
    'the lab, the exercises and the course project',
    'browser project python-lint vitest-rest-slow',
    'learn/',
  ),
  package: area(
    'the build, the manual and the release',
    'guides platform release site words vitest-rest-slow',
    'package/ readme',
  ),
};

/** The row of `PARTS` with this name, whose commands get more arguments. */
function narrowed(name, args) {
  const part = PARTS.find((row) => row.name === name);
  return { ...part, release: part.release.map((command) => `${command} ${args}`) };
}

/** Returns the rows of `PARTS` for these areas. */
export function partsOfAreas(names) {
  const all = (field) => [...new Set(names.flatMap((name) => AREAS[name][field]))];
  const parts = selectParts(PARTS, all('parts'));
  const files = all('e2e').map((start) => `test/e2e/${start}`);
  if (files.length > 0) parts.push(narrowed('vitest-rest-e2e', files.join(' ')));
  if (all('units').length > 0 && !all('parts').includes('official-spawned'))
    parts.push(narrowed('official-spawned', `--unit ${all('units').join(',')}`));
  return parts;
}
