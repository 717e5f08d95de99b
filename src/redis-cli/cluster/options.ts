/** The options of `sextet cli --cluster`. */
import { DEFAULT_MIGRATE, type MigrateOptions } from '../../admin/slot-keys.js';
import { flagOption, integerOption, type ParsedOptions, stringOption, withDefault } from '../../terminal/subcommand.js';

const COUNT = { min: 0, max: 2_000_000_000 };

export const CLUSTER_OPTIONS = {
  cluster: stringOption('--cluster <command>', 'manage a cluster; "--cluster help" lists the commands'),
  clusterYes: flagOption('--cluster-yes', 'create, reshard: do not ask for confirmation'),
  clusterReplicas: withDefault(integerOption('--cluster-replicas <n>', 'create: replicas per primary', COUNT), 0),
  clusterSearchesOwners: flagOption(
    '--cluster-search-multiple-owners',
    "check, fix: look for keys outside their slot's owner",
  ),
  clusterIgnoresUnreachable: flagOption(
    '--cluster-fix-with-unreachable-masters',
    'fix: give up the slots and keys of primaries that are down',
  ),
  clusterFrom: stringOption(
    '--cluster-from <source>',
    'reshard: node IDs, separated by commas, or "all"; import: host:port',
  ),
  clusterFromUser: stringOption('--cluster-from-user <name>', 'import: the user at the source'),
  clusterFromPassword: stringOption('--cluster-from-pass <password>', 'import: the password of the source'),
  clusterFromAskpass: flagOption('--cluster-from-askpass', 'import: read the password of the source from stdin'),
  clusterCopies: flagOption('--cluster-copy', 'import: leave the keys on the source too'),
  clusterTo: stringOption('--cluster-to <id>', 'reshard: the target node'),
  clusterSlots: integerOption('--cluster-slots <n>', 'reshard: the number of slots to move', COUNT),
  clusterWeights: {
    flags: '--cluster-weight <id=weight>',
    description: 'rebalance: the relative shares of one or more primaries',
    defaultText: '1',
    parse: (values: readonly string[]) => values,
  },
  clusterUsesEmpty: flagOption('--cluster-use-empty-masters', 'rebalance: include primaries without slots'),
  clusterThreshold: withDefault(
    stringOption('--cluster-threshold <percent>', 'rebalance: the imbalance to tolerate'),
    '2',
  ),
  clusterSimulates: flagOption('--cluster-simulate', 'rebalance: only print the moves'),
  verbose: flagOption('--verbose', "rebalance: print each primary's surplus of slots"),
  clusterTimeoutMs: integerOption('--cluster-timeout <ms>', 'fix, reshard, rebalance: the timeout of MIGRATE', {
    ...COUNT,
    defaultText: String(DEFAULT_MIGRATE.timeoutMs),
  }),
  clusterPipeline: integerOption('--cluster-pipeline <n>', 'fix, reshard, rebalance: the most keys in one MIGRATE', {
    ...COUNT,
    min: 1,
    defaultText: String(DEFAULT_MIGRATE.batchSize),
  }),
  clusterReplaces: flagOption(
    '--cluster-replace',
    'fix, reshard, rebalance, import: overwrite keys that the target has',
  ),
  clusterAsReplica: flagOption('--cluster-slave', 'add-node: add a replica'),
  clusterPrimaryId: stringOption('--cluster-master-id <id>', "add-node: the replica's primary", {
    defaultText: 'one with the fewest replicas',
  }),
  clusterOnlyPrimaries: flagOption('--cluster-only-masters', 'call: skip the replicas'),
  clusterOnlyReplicas: flagOption('--cluster-only-replicas', 'call: skip the primaries'),
};

export type ClusterOptions = ParsedOptions<typeof CLUSTER_OPTIONS>;

/** The spellings of valkey-cli. */
export const CLUSTER_ALIASES: ReadonlyMap<string, string> = new Map([
  ['--cluster-fix-with-unreachable-primaries', '--cluster-fix-with-unreachable-masters'],
  ['--cluster-use-empty-primaries', '--cluster-use-empty-masters'],
  ['--cluster-replica', '--cluster-slave'],
  ['--cluster-primary-id', '--cluster-master-id'],
  ['--cluster-primaries-id', '--cluster-master-id'],
  ['--cluster-only-primaries', '--cluster-only-masters'],
]);

/** The keys are passed as the arguments of a function, and the stack limits their number. */
const MAX_BATCH_SIZE = 10_000;

/** Returns null if no option concerns MIGRATE. */
export function migrateOptionsOf({
  clusterPipeline,
  clusterTimeoutMs,
  clusterReplaces,
}: ClusterOptions): MigrateOptions | null {
  if ((clusterPipeline ?? clusterTimeoutMs) === null && !clusterReplaces) return null;
  return {
    batchSize: Math.min(clusterPipeline ?? DEFAULT_MIGRATE.batchSize, MAX_BATCH_SIZE),
    timeoutMs: clusterTimeoutMs ?? DEFAULT_MIGRATE.timeoutMs,
    replaces: clusterReplaces,
  };
}
