/**
 * Compares the values that should match on all servers: versions, clocks, functions and directives. A difference
 * usually means an unfinished upgrade, or a CONFIG SET that was not run on every node.
 */
import { formatAddress } from '../../parsers/address.js';
import { field } from '../../parsers/info.js';
import { selfOf, type ServerReport } from './server-report.js';
import { type Finding, hint, isClustered, type Rule, some, type ClusterReport, wrong } from './finding.js';

/** The smallest clock skew to report. With skewed clocks, a key expires earlier on one node than on another. */
const CLOCK_MS = 1000;

// biome-ignore format: a table
const SHARED_DIRECTIVES: readonly (readonly [directive: string, why: string])[] = [
  ['cluster-node-timeout',          'nodes detect failures at different times'],
  ['cluster-require-full-coverage', 'some nodes serve requests while others reject them'],
  ['cluster-allow-reads-when-down', 'some nodes serve reads while others reject them'],
  ['maxmemory',                     'a failover may lower the memory limit'],
  ['maxmemory-policy',              'a failover changes which keys are evicted'],
  ['appendonly',                    'a failover changes how writes are persisted'],
];

/** Valkey reports a fixed `redis_version` of 7.2.4. */
function versionOf({ info }: ServerReport): string {
  if (info.has('valkey_version')) return `Valkey ${field(info, 'valkey_version')}`;
  return info.has('redis_version') ? `Redis ${field(info, 'redis_version')}` : '';
}

export const versions: Rule = (report) => [
  ...differing(report, versionOf, (list) =>
    hint(
      `servers run different versions: ${list}`,
      'this is expected during an upgrade; until it is complete, use only features of the oldest version',
    ),
  ),
  ...differing(
    report,
    (server) => field(server.info, 'sextet_version'),
    (list) => hint(`nodes run different sextet versions: ${list}`, 'this is expected during an upgrade'),
  ),
];

export const directives: Rule = (report) => {
  if (!report.open.some(isClustered) && report.open.length < 2) return [];
  return SHARED_DIRECTIVES.flatMap(([directive, why]) =>
    differing(
      report,
      ({ settings }) => field(settings, directive),
      (list) =>
        hint(
          `${directive} differs: ${list}; ${why}`,
          `run CONFIG SET ${directive} with the same value everywhere, then CONFIG REWRITE`,
        ),
    ),
  );
};

/** Replication copies libraries within a shard, but nothing copies them between shards. */
export const libraries: Rule = (report) => {
  const primaries = report.open.filter((server) => server.libraries && selfOf(server)?.role === 'primary');
  const names = new Set(primaries.flatMap((server) => [...(server.libraries?.keys() ?? [])]));
  return [...names].flatMap((name) => {
    const codes: string[] = [];
    const editionOn = (server: ServerReport): string => {
      const code = server.libraries?.get(name)?.toString('latin1');
      // A primary gets the libraries that it lacks together with its first slots.
      if (code === undefined) return selfOf(server)?.slots.length ? 'missing' : '';
      if (!codes.includes(code)) codes.push(code);
      return `variant ${codes.indexOf(code) + 1}`;
    };
    return differing({ ...report, open: primaries }, editionOn, (list) =>
      wrong(
        `the function library ${JSON.stringify(name)} differs: ${list}; the result of FCALL depends on the key's slot`,
        'run FUNCTION LOAD REPLACE with its current code on each primary',
      ),
    );
  });
};

/** Reports a value that differs between servers. Servers without the value are ignored. */
function differing(
  report: ClusterReport,
  read: (server: ServerReport) => string,
  describe: (list: string) => Omit<Finding, 'at'>,
): Finding[] {
  const addresses = new Map<string, string[]>();
  for (const server of report.open) {
    const value = read(server);
    if (value !== '') addresses.set(value, [...(addresses.get(value) ?? []), formatAddress(server.address)]);
  }
  if (addresses.size < 2) return [];
  return [{ ...describe([...addresses].map(([value, where]) => `${value} (${some(where)})`).join(', ')), at: [] }];
}

/** Reports clock skew between servers, allowing an error of half the round-trip time for each clock reading. */
export const clocks: Rule = (report) => {
  const readings = report.open.flatMap(({ address, clock }) =>
    clock ? [{ location: formatAddress(address), ...clock }] : [],
  );
  readings.sort((a, b) => a.aheadMs - b.aheadMs);
  const [slowest, fastest] = [readings[0], readings.at(-1)];
  if (!slowest || !fastest) return [];
  const apartMs = fastest.aheadMs - slowest.aheadMs - fastest.errorMs - slowest.errorMs;
  if (apartMs < CLOCK_MS) return [];
  const seconds = (apartMs / 1000).toFixed(1);
  const what = `its clock is ${seconds} s ahead of the clock of ${slowest.location}, so keys expire at different times`;
  return [{ ...wrong(what, 'synchronize both hosts with NTP (chrony, timesyncd)'), at: [fastest.location] }];
};
