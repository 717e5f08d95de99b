/**
 * Decides what each option of `sextet up` means for nodes that are already running. A flag does not reconfigure
 * them, because other processes may be using them, so one that they were not started with is an error.
 */
import { moduleOfPath } from '../../base/modules.js';
import type { Like } from '../../embed/like.js';
import type { ClusterDescription, ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { exposureSettings } from '../../deploy/exposure.js';
import { isSecure, type Setting, valueIn, valuesIn, withSettings } from '../../deploy/redis-conf.js';
import { editedDirectives, resolvedSettings } from '../../deploy/directory/user-settings.js';
import { sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import { COMPAT_OPTION } from '../../terminal/common-options.js';
import type { DeploymentOptions } from '../deployment/options.js';
import { localRestOf } from './local-rest.js';
import { beforeMoves, hostSettings } from '../../deploy/directory/moved-nodes.js';

type OptionName = Exclude<keyof DeploymentOptions & string, 'args'>;

interface Running extends ClusterDescription {
  /** The redis.conf of each server. */
  readonly configs: readonly string[];
  readonly password: string;
  readonly restPort: number | null;
}

/** What it takes to change an option. */
export type Change = 'restart' | 'new directory';

type Rule<Value> =
  | 'applied'
  | readonly [Change, isInEffect: (value: NonNullable<Value>, running: Running, options: DeploymentOptions) => boolean];

/** A rule is consulted only if its option is set. `applied` marks the options that work while the nodes run. */
// biome-ignore format: a table
const RULES: { readonly [Name in OptionName]: Rule<DeploymentOptions[Name]> } = {
  cluster:     ['new directory', (_, { standalone }) => standalone !== true],
  nodes:       ['new directory', (count, running) => sizesOf(running).includes(count)],
  primaries:   ['new directory', (count, running) => sizesOf(running, running.replicas + 1).includes(count)],
  replicas:    ['new directory', (count, { replicas }) => count === replicas],
  standalone:  ['new directory', (_, { standalone }) => standalone === true],
  sentinel:    ['new directory', (_, running) => sentinelsOf(running).length > 0],
  port:        ['restart', (port, { members }) => [0, members[0]?.port].includes(port)],
  ports:       ['restart', (ports, { members }) => ports.every((port, i) => port === members[i]?.port)],
  password:    ['restart', (password, running) => password === running.password],
  tls:         ['restart', (_, { configs }) => configs.every(isSecure)],
  like:        ['restart', isLike], // the options that it has filled in have their own rules
  modules:     ['restart', (names, { configs }) => configs.every((config) => hasModules(config, names))],
  compat:      ['restart', (name, { configs }) => configs.every((config) => profileIn(config) === name)],
  bind:        ['restart', hasExposure('bind')],
  publicHost:  ['restart', hasExposure('cluster-announce-rules')],
  announce:    ['restart', hasExposure('cluster-announce-rules')],
  metricsPort: ['restart', (port, { configs: [first = ''] }) => port === Number(valueIn(first, 'metrics-port'))],
  settings:    ['restart', hasSettings],
  rest:        ['restart', (_, { restPort }) => restPort !== null],
  restPort:    ['restart', (port, { restPort }) => restPort !== null && [0, restPort].includes(port)],
  noRest:      ['restart', (_, { restPort }) => restPort === null],
  proxy:       'applied',
  proxyPort:   'applied',
  noProxy:     'applied',
  durability:  'applied', // `up` has compared it with the directory
  seed:        'applied',
  conf:        'applied', // see `unmetOptions`
};

/** Returns the options that are set, but not in effect on the directory's nodes. */
export function unmetOptions(
  options: DeploymentOptions,
  dir: ClusterDirectory,
): { name: OptionName; change: Change }[] {
  const description = dir.describe();
  if (description === null) return [];
  // A node that `sextet node restart` has moved still has the address options of its start.
  const configs = serversOf(description).map((member) =>
    withSettings(dir.configOf(member) ?? '', hostSettings(member.host, undefined)),
  );
  const restPort = localRestOf(dir)?.port ?? null;
  const running = { ...beforeMoves(description), configs, restPort, password: dir.loginOf(description).password ?? '' };
  const unmet = (Object.keys(RULES) as OptionName[]).flatMap((name) => {
    const [rule, value] = [RULES[name] as Rule<unknown>, options[name]];
    const isUnset = value === null || value === false || (Array.isArray(value) && value.length === 0);
    if (isUnset || rule === 'applied') return [];
    const [change, isInEffect] = rule;
    return isInEffect(value, running, options) ? [] : [{ name, change }];
  });
  // The directory remembers the user's file, so an edit counts without --conf too.
  return editedDirectives(dir, options).length === 0 ? unmet : [...unmet, { name: 'conf', change: 'restart' }];
}

/** The number of servers, or of whole groups of them: now, and before add-node. */
function sizesOf(running: Running, groupSize = 1): number[] {
  const sizes = [running.configs.length, serversOf(running).filter(({ isAdded }) => !isAdded).length];
  return sizes.map((size) => Math.floor(size / groupSize));
}

function hasSettings(given: readonly Setting[], { configs }: Running): boolean {
  const settings = resolvedSettings(given, configs.length);
  const wanted = withSettings('', settings);
  const has = (config: string, name: string): boolean =>
    valuesIn(wanted, name).every((value) => valuesIn(config, name).includes(value));
  return configs.every((config) => settings.every(([name]) => has(config, name)));
}

function hasExposure(directive: string) {
  return (_: unknown, running: Running, options: DeploymentOptions): boolean => {
    const settings = exposureSettings(options).filter(([name]) => name === directive);
    return hasSettings(settings, running);
  };
}

function hasModules(config: string, names: readonly string[]): boolean {
  const loaded = valuesIn(config, 'loadmodule').map((value) => moduleOfPath(value));
  return names.every((name) => loaded.some((module) => module === name));
}

function isLike({ service }: Like, { configs, conf }: Running, { modules, settings }: DeploymentOptions): boolean {
  if (configs.some((config) => valueIn(config, 'managed-service') !== (service?.directive ?? null))) return false;
  if (conf?.hashes.loadmodule !== undefined) return true; // the user's redis.conf adds its own
  const count = (modules?.length ?? 0) + settings.filter(([name]) => name === 'loadmodule').length;
  return configs.every((config) => valuesIn(config, 'loadmodule').length <= count);
}

function profileIn(config: string): string | undefined {
  return valueIn(config, 'compat') ?? COMPAT_OPTION.defaultText;
}
