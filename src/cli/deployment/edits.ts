/**
 * Finds what has changed in a table of sextet.toml since `up` last applied it. The comparison is with the record in
 * cluster.json and not with the servers, so that what the user has changed with other commands is no difference.
 */
import { DEFAULT_CLUSTER } from '../../deploy/defaults.js';
import { type DeploymentSpec, kindOf, primaryCountOf, resolveSpec, type Shape } from '../../deploy/spec.js';
import { findLike } from '../../embed/like.js';
import { serversOf } from '../../deploy/up/sentinels.js';
import type {
  Applied,
  ClusterDescription,
  ClusterDirectory,
  Entries,
} from '../../deploy/directory/cluster-directory.js';
import { editedDirectives } from '../../deploy/directory/user-settings.js';
import { unmetOptions } from '../up/running-options.js';
import { flagOf, type Flags, optionsOf } from '../../terminal/subcommand.js';
import { entriesOf, isSecret, overlap, SHAPE_KEYS, withoutKeys } from './keys.js';
import { DEPLOYMENT_OPTIONS, type DeploymentOptions } from './options.js';
import type { Source } from './selection.js';

export interface Edits {
  readonly before: Applied;
  /** The table alone, as it would start in a new directory. */
  readonly spec: DeploymentSpec<DeploymentOptions>;
  readonly entries: Entries;
  /** The keys with another value, without those of the shape. */
  readonly keys: readonly string[];
  readonly hasNewShape: boolean;
  /** The directives that have changed in the user's redis.conf. */
  readonly directives: readonly string[];
  /** True if the ACL file has changed. */
  readonly hasNewUsers: boolean;
}

/** A table's `replicas` must not change its number of primaries, as it would within the six nodes of plain `up`. */
export function withUsualPrimaries(flags: Flags, env: NodeJS.ProcessEnv): Flags {
  const entries = entriesOf(flags);
  const hasSize = ['primaries', 'nodes', 'ports', 'standalone', 'sentinel'].some((key) => key in entries);
  const isSingleShard = findLike(flags.get('--like')?.at(-1) ?? env.SEXTET_LIKE ?? '')?.service?.isSingleShard;
  if (hasSize || isSingleShard || env.SEXTET_NODES) return flags;
  return new Map([...flags, ['--primaries', [`${DEFAULT_CLUSTER.primaries}`]]]);
}

export function specOfTable(table: Flags): Edits['spec'] {
  const flags = table.has('--replicas') ? withUsualPrimaries(table, {}) : table;
  const options = optionsOf(DEPLOYMENT_OPTIONS, { flags, args: [] }, {});
  return resolveSpec(options, kindOf(options) ?? 'cluster');
}

/** Returns null if the directory holds no deployment. */
export function editsIn(dir: ClusterDirectory, source: Source<unknown>): Edits | null {
  const table = source.table();
  const description = dir.describe();
  if (description === null) return null;
  const [spec, entries] = [specOfTable(table), entriesOf(table)];
  const before = description.applied ?? inferred(dir, description, entries, source.resolved(table));
  const keys = [...new Set([...Object.keys(before.file), ...Object.keys(entries)])].filter(
    (key) => before.file[key] !== entries[key] && !SHAPE_KEYS.includes(key) && key !== 'dir',
  );
  const hasNewShape = spec.shape.nodes !== before.shape.nodes || spec.shape.replicas !== before.shape.replicas;
  const directives = keys.includes('conf') ? [] : editedDirectives(dir);
  return { before, spec, entries, keys, hasNewShape, directives, hasNewUsers: dir.hasEditedUsers(description) };
}

const UNKNOWN = '';

/** Without a record, the nodes' files show which keys are in effect. 0.9.0 has recorded the keys without values. */
function inferred(dir: ClusterDirectory, description: ClusterDescription, entries: Entries, table: Flags): Applied {
  const isInEffect = (key: string): boolean => {
    const alone = withoutKeys(table, (other) => other.startsWith('config ') && other !== key);
    const options = optionsOf(DEPLOYMENT_OPTIONS, { flags: alone, args: [] }, {});
    const unmet = unmetOptions(resolveSpec(options, kindOf(options) ?? 'cluster'), dir);
    const keys = unmet.map(({ name }) => flagOf(DEPLOYMENT_OPTIONS[name]).slice(2));
    return !keys.some((own) => own === key.split(' ')[0] || (key === 'like' && overlap(key, own)));
  };
  const earlier = (description.fileKeys ?? []).map((key) => [key.replace(/^modules .*/, 'modules'), UNKNOWN]);
  const same = Object.entries(entries).map(([key, value]) => [key, isInEffect(key) ? value : UNKNOWN]);
  const nodes = serversOf(description).filter(({ isAdded }) => !isAdded).length;
  const shape = { nodes: Math.max(nodes, description.replicas + 1), replicas: description.replicas };
  return { file: Object.fromEntries([...earlier, ...same]), flags: {}, shape };
}

/** Returns one phrase for each difference. */
export function describeEdits({ before, spec, entries, keys, hasNewShape, directives, hasNewUsers }: Edits): string[] {
  const describeKey = (key: string): string => {
    const [name, from, to] = [key.replace(/^config /, ''), before.file[key], entries[key]];
    if (to === undefined) return `${name} was removed`;
    if (isSecret(key)) return `${name} ${from === undefined ? 'was added' : 'has changed'}`;
    return from ? `${name} has changed from ${from} to ${to || '""'}` : `${name} is now ${to || '""'}`;
  };
  return [
    ...(hasNewShape ? describeShapes(before.shape, spec.shape) : []),
    ...keys.map(describeKey),
    ...directives.map((name) => `${name} has changed in the redis.conf`),
    ...(hasNewUsers ? ['the ACL file has changed'] : []),
  ];
}

function describeShapes(from: Shape, to: Shape): string[] {
  const counts = { primaries: primaryCountOf, replicas: ({ replicas }: Shape) => replicas };
  const changed = Object.entries(counts).filter(([, countOf]) => countOf(from) !== countOf(to));
  if (changed.length === 0) return [`nodes has changed from ${from.nodes} to ${to.nodes}`];
  return changed.map(([name, countOf]) => `${name} has changed from ${countOf(from)} to ${countOf(to)}`);
}

/** Returns the flags of earlier starts that are in force and say something else than the table. */
export function describeFlags({ before: { flags }, entries }: Edits): string[] {
  return Object.entries(flags).flatMap(([key, value]) => {
    if (entries[key] === value) return [];
    const hasValue = Object.values(DEPLOYMENT_OPTIONS).some((spec) => spec.flags.startsWith(`--${key} <`));
    if (isSecret(key)) return `--${key}`;
    return key.startsWith('config ') ? `--${key}=${value}` : hasValue ? `--${key} ${value}` : `--${key}`;
  });
}
