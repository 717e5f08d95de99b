/**
 * The areas of `npm run test:area`, which runs what the gate and a release check of one area.
 *
 * `sources` are the starts of the paths that an area covers; `npm run check` names the areas of a change by them.
 * `parts` selects rows of `parts.mjs` by name or prefix, and a runner's directory counts among the sources. `slow`
 * and `e2e` select files of `release-only.txt` by the start of their path, below `test/` and `test/e2e/`. The other
 * Vitest files are left to `npm run check`. `units` are those of `official-spawned`, for an area that does not need all
 * of it. `minutes` is the duration on two 2 GHz cores, estimated from the times that a release prints for its parts.
 */
import { selectParts } from '../scripts/part-runner.mjs';
import { PARTS } from './parts.mjs';

const words = (text = '') => text.match(/\S+/g) ?? [];
const area = ({ about, minutes, ...lists }) => ({
  about,
  minutes,
  ...Object.fromEntries(['sources', 'parts', 'slow', 'e2e', 'units'].map((name) => [name, words(lists[name])])),
});

export const AREAS = {
  commands: area({
    about: 'commands, scripts and the keyspace, under Redis 7.0',
    minutes: 12,
    sources: `src/base/ src/resp/ src/keyspace/ src/commands/ src/scripting/ src/node/scripting/
      src/node/blocking/ src/node/pubsub/ src/node/memory`,
    parts: 'official-external diff compaction limits allocations packages vitest-long',
    slow: 'commands/ keyspace/ scripting/',
    e2e: 'caching/ clients/ streams/ encoding process/long-values',
  }),
  profiles: area({
    about: 'the profiles of Valkey 9 and Redis 8, and ElastiCache',
    minutes: 25,
    sources: 'src/base/profile src/base/services/ src/commands/profile src/node/service/ src/node/config/profile',
    parts: 'profile formats cluster-modern managed mutations-profiles',
  }),
  server: area({
    about: 'the process, connections, configuration and TLS',
    minutes: 15,
    sources: 'src/server/ src/node/ src/acl/ bin/sextet-server',
    parts: 'official-spawned matched-lines containers official-tls harness-recovery metrics',
    slow: 'node/config/',
    e2e: 'certificates connections file-modes log permissions process/ runtime-features',
  }),
  persistence: area({
    about: 'RDB and AOF files',
    minutes: 4,
    sources: 'src/persistence/ src/node/persistence/ src/datafiles/ src/cli/datafiles/',
    parts: 'rdb aof formats',
    slow: 'node/persistence/',
    e2e: 'compression restart saving',
    units: 'unit/dump unit/aofrw integration/rdb integration/aof integration/aof-multi-part',
  }),
  replication: area({
    about: 'primaries and replicas',
    minutes: 7,
    sources: 'src/replication/ src/node/replication/',
    parts: 'replication formats',
    e2e: 'learn/backlog-lesson',
    units: `unit/wait integration/failover integration/psync2 integration/replication
      integration/replication-2 integration/replication-3 integration/replication-4
      integration/replication-buffer integration/replication-psync`,
  }),
  cluster: area({
    about: 'the cluster protocol and `durability quorum`',
    minutes: 45,
    sources: `src/gossip/ src/slots/ src/node/cluster/ src/node/durable/ src/node/migration/
      src/commands/cluster/ src/sim/ src/cli/sim/`,
    parts: 'cluster official-runtest-cluster linearizability found-seeds hunt official-cluster-mode soak mutations-sim',
    slow: 'sim/ node/cluster/ node/durable/',
    e2e: 'deploy/durability',
  }),
  sentinel: area({
    about: 'Sentinel',
    minutes: 3,
    sources: `src/sentinel/ src/node/sentinel/ src/server/sentinel/ src/embed/sentinel/ src/cli/sentinel/
      src/sim/sentinel/`,
    parts: 'sentinel official-sentinel',
    e2e: 'deploy/sentinel',
  }),
  modules: area({
    about: 'the modules and Search',
    minutes: 3,
    sources: 'src/modules/',
    parts: 'modules search',
    slow: 'modules/',
  }),
  proxy: area({
    about: 'the proxy and the REST endpoint',
    minutes: 2,
    sources: 'src/proxy/ src/rest/ src/server/proxy/ src/server/rest/ src/cli/proxy/',
    parts: 'proxy upstash',
    e2e: 'proxy deploy/rest',
  }),
  admin: area({
    about: 'the commands that change or diagnose a cluster',
    minutes: 15,
    sources: 'src/admin/ src/cli/admin/',
    parts: 'cluster-mistakes cluster-changes cluster-cli',
    slow: 'admin/',
    e2e: 'admin/',
  }),
  deploy: area({
    about: '`sextet up` and the other commands of `sextet`',
    minutes: 16,
    sources: 'src/deploy/ src/system/ src/terminal/ src/faults/ src/server/faults/ src/cli/',
    parts: 'up',
    e2e: 'cli/ deploy/ faults/',
  }),
  copy: area({
    about: '`sextet copy`, `backup` and `restore`',
    minutes: 3,
    sources: 'src/copy/ src/cli/copy/ src/client/',
    parts: 'copy',
    slow: 'copy/',
    e2e: 'copy/',
  }),
  'redis-cli': area({
    about: "redis-cli, and sextet's own client and shims",
    minutes: 8,
    sources: 'src/redis-cli/ src/client/ src/parsers/ src/cli/redis-cli.ts src/cli/shims.ts src/deploy/shims.ts',
    parts: 'cli cluster-cli drop-in tutorials',
    e2e: 'redis-cli/',
  }),
  embed: area({
    about: 'the API for tests and the pytest plugin',
    minutes: 10,
    sources: 'src/embed/ src/package/ src/cli/exec/ python/ examples/',
    parts: 'api-calls pytest-plugin python-lint runners patched examples',
    slow: 'embed/',
    e2e: 'embed/ cli/exec',
  }),
  explore: area({
    about: '`explore()` and `sextet race`',
    minutes: 7,
    sources: 'src/explore/ src/embed/relay/ src/embed/check/ src/cli/race/',
    parts: 'explore relay verdicts leaks races check-advice',
    slow: 'explore/',
    e2e: 'explore/',
  }),
  learn: area({
    about: 'the lab, the exercises and the course project',
    minutes: 25,
    sources: 'src/learn/ src/cli/learn/ project/ docs/learn/',
    parts: 'browser project python-lint',
    slow: 'learn/',
    e2e: 'learn/',
  }),
  package: area({
    about: 'the build, other runtimes and the release',
    minutes: 15,
    sources: 'scripts/build scripts/release/ bin/ package.json',
    parts: 'platform release words',
    slow: 'lint/release',
    e2e: 'package/',
  }),
  manual: area({
    about: "the manual's examples and the site",
    minutes: 4,
    sources: 'docs/ site/ README.md',
    parts: 'guides site',
    e2e: 'readme',
  }),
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
  const slow = all('slow').map((start) => `test/${start}`);
  if (slow.length > 0) parts.push(narrowed('vitest-rest-slow', slow.join(' ')));
  const files = all('e2e').map((start) => `test/e2e/${start}`);
  if (files.length > 0) parts.push(narrowed('vitest-rest-e2e', files.join(' ')));
  if (all('units').length > 0 && !all('parts').includes('official-spawned'))
    parts.push(narrowed('official-spawned', `--unit ${all('units').join(',')}`));
  return parts;
}

/** The directories of an area's runners, such as `test/conformance/rdb/`. */
function runnerDirectoriesOf(name) {
  const commands = partsOfAreas([name]).flatMap(({ ci, release }) => [...ci, ...release]);
  return commands.join(' ').match(/test\/(conformance|integration|release)\/[\w-]+\//g) ?? [];
}

/** Returns the names of the areas that cover these paths. Of the sources that match a path, the longest decides. */
export function areasOf(paths) {
  const rows = Object.entries(AREAS).flatMap(([name, { sources }]) =>
    [...sources, ...runnerDirectoriesOf(name)].map((start) => ({ name, start })),
  );
  const touched = paths.flatMap((path) => {
    const matches = rows.filter(({ start }) => path.startsWith(start));
    const longest = Math.max(...matches.map(({ start }) => start.length));
    return matches.filter(({ start }) => start.length === longest).map(({ name }) => name);
  });
  return Object.keys(AREAS).filter((name) => touched.includes(name));
}
