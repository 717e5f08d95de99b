/** Decides what `sextet up` starts a deployment with, from its options and from what its directory holds. */
import { join } from 'node:path';
import { passwordSettings, profileSettings } from '../../deploy/conf.js';
import { DEFAULT_PORTS } from '../../deploy/defaults.js';
import { exposureSettings } from '../../deploy/exposure.js';
import { portsFrom } from '../../deploy/ports.js';
import { NO_MODULES, NO_RELEASE, NO_SERVICE, type Setting } from '../../deploy/redis-conf.js';
import { type DeploymentSpec, sentinelCountOf, wantsProxy, wantsRest } from '../../deploy/spec.js';
import { sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import { requireRoomForCertificates } from '../../deploy/tls/local.js';
import { PROXY_FILES, requireFree } from '../../deploy/directory/own-files.js';
import type { StartOptions } from '../../deploy/up/cluster.js';
import {
  type Applied,
  type ClusterDescription,
  ClusterDirectory,
  DEFAULT_DEV_DIR,
  type Entries,
  isUsersNode,
  type Member,
} from '../../deploy/directory/cluster-directory.js';
import type { Layout } from '../../deploy/up/port-plan.js';
import { orNull, UserError } from '../../system/user-error.js';
import { checkRestOptions } from '../up/local-rest.js';
import { checkSeed } from './options.js';
import { directoryOf } from '../servers.js';
import type { UpOptions } from '../up/up.js';
import { type Edits, editsIn, specOfTable } from './edits.js';
import { entriesOf, overlap, PORT_KEYS, type Removal, SHAPE_KEYS, withoutKeys, withRemoval } from './keys.js';
import { specIn } from './layout.js';
import { serviceIn } from '../../terminal/like-option.js';
import type { Deployment } from './selection.js';
import { DEFAULT_DIR } from '../../terminal/common-options.js';
import { beforeMoves } from '../../deploy/directory/moved-nodes.js';

/** A deployment on its way through `up`. */
export interface Job {
  readonly name: string | null;
  readonly options: DeploymentSpec<UpOptions> & Removal;
  readonly dir: ClusterDirectory;
  readonly layout: Layout & Pick<StartOptions, 'avoidPorts' | 'optionsFromFile' | 'replacesLikes'>;
  /** Null without sextet.toml, and for a new directory. */
  readonly edits: Edits | null;
  /** The record for cluster.json after this start. */
  readonly applied: Applied | undefined;
}

export function labelOf({ name }: Pick<Job, 'name'>): string {
  return name === null ? '' : `[${name}] `;
}

export function labelled(job: Job): (error: unknown) => never {
  return (error) => {
    if (error instanceof UserError) error.message = labelOf(job) + error.message;
    throw error;
  };
}

/**
 * Checks the options against each other and against the directory. `earlier` has the deployments before this one.
 * While a deployment `isRunning`, the flags of its start override the table until the table's key changes.
 */
export function jobOf(
  deployment: Deployment<UpOptions>,
  earlier: readonly Deployment<UpOptions>[],
  isRunning: boolean,
): Job {
  const { name, otherPorts = [], optionsFromFile = [] } = deployment;
  const dir = new ClusterDirectory(deployment.options.dir);
  const { given, edits, applied } = withTable(deployment, dir, isRunning);
  const outdated = [...(edits?.keys ?? []), ...(edits?.hasNewUsers && !applied?.flags.password ? ['password'] : [])];
  const options = withRemoval(specIn(dir, given, name), outdated, applied?.flags ?? {});
  checkMovedDirectory(deployment, dir);
  if (options.dir === DEFAULT_DEV_DIR) directoryOf(options).refuseIfDevelopment(); // it may be in a parent folder
  if (options.like === null && !options.resets.includes('managed-service')) checkProxy(options, dir);
  checkDurability(options, dir);
  checkRestOptions(options, dir);
  if (wantsProxy(options)) requireFree(dir.path, PROXY_FILES);
  if (options.tls) requireRoomForCertificates(dir.path);
  checkSeed(options);
  // The first table gets a default port that several want, whichever starts sooner.
  const defaults = earlier
    .filter(({ options }) => (options.port ?? options.ports) === null && dir.describe() === null)
    .map(({ isCluster }) => (isCluster ? DEFAULT_PORTS.cluster : DEFAULT_PORTS.standalone));
  const mode = { standalone: options.kind !== 'cluster', hasSentinels: options.kind === 'sentinel' };
  const fromFile = optionsFromFile.includes('--port') ? [...optionsFromFile, '--ports'] : optionsFromFile;
  const layout = { ...options.shape, ...mode, avoidPorts: [...otherPorts, ...defaults], optionsFromFile: fromFile };
  return { name, options, dir, layout: { ...layout, replacesLikes: setsLike(deployment, edits) }, edits, applied };
}

/** True if a flag or an edit sets the profile or the modules. An unchanged table leaves a node its own `like`. */
function setsLike({ options, source }: Deployment<UpOptions>, edits: Edits | null): boolean {
  const given = [
    ...(['like', 'compat', 'modules'] as const).filter((key) => options[key] !== null),
    ...options.settings.map(([name]) => `config ${name}`),
  ];
  const edited = [...(edits?.keys ?? []), ...(edits?.directives ?? []).map((name) => `config ${name}`)];
  return [...(source ? Object.keys(entriesOf(source.flags)) : given), ...edited].some((key) => overlap(key, 'like'));
}

function withTable(
  { options, source }: Deployment<UpOptions>,
  dir: ClusterDirectory,
  isRunning: boolean,
): Pick<Job, 'edits' | 'applied'> & { readonly given: UpOptions } {
  if (source === undefined) return { given: options, edits: null, applied: undefined };
  const [table, flags] = [source.table(), entriesOf(source.flags)];
  const [edits, description] = [editsIn(dir, source), dir.describe()];
  const record = { file: entriesOf(table), flags, shape: specOfTable(table).shape };
  if (edits === null || description === null) return { given: options, edits, applied: record };
  const touches = (keys: readonly string[]) => (key: string) => keys.some((other) => overlap(key, other));
  const stated = Object.keys(edits.entries).filter((key) => !SHAPE_KEYS.includes(key));
  const isReplaced = touches([...Object.keys(flags), ...edits.keys, ...(isRunning ? [] : stated)]);
  const held: Entries = Object.fromEntries(Object.entries(edits.before.flags).filter(([key]) => !isReplaced(key)));
  // The nodes exist, so the table's numbers and ports no longer describe them one by one.
  const isDropped = touches([...Object.keys(held), ...SHAPE_KEYS, ...PORT_KEYS]);
  const given = source.optionsWith(withoutKeys(table, isDropped));
  const applied = { ...edits.before, ...record, flags: { ...held, ...flags } };
  const isMoving = edits.keys.some(touches(PORT_KEYS));
  const keepsFreePorts = isRunning && !isMoving && !description.namedPorts?.nodes;
  if (Object.keys(applied.flags).some(touches(PORT_KEYS)) && (given.port ?? given.ports) === null)
    return { given, edits, applied };
  const hasOwnPorts = source.flags.has('--port') || source.flags.has('--ports');
  const isStated = (edits.spec.port ?? edits.spec.ports) !== null;
  const { port, ports } = hasOwnPorts || !isStated ? given : tablePorts(beforeMoves(description), edits.spec, isMoving);
  return { given: { ...given, port: port === 0 && keepsFreePorts ? null : port, ports }, edits, applied };
}

/** Gives the table's ports to the table's nodes. Unless the ports have been edited, a node that has one keeps it. */
function tablePorts(
  description: ClusterDescription,
  { kind, port, namedPorts }: Edits['spec'],
  isMoving: boolean,
): Pick<UpOptions, 'port' | 'ports'> {
  if (namedPorts.length === 0) return { port, ports: null };
  const taken = new Set(namedPorts);
  const assign = (members: readonly Member[], named: readonly number[]): number[] => {
    const own = members.filter((member) => !isUsersNode(description, member));
    const staying = isMoving ? [] : own.filter((member) => named.includes(member.port));
    const unused = named.filter((one) => !staying.some((member) => member.port === one));
    return members.map((member) => {
      if (staying.includes(member)) return member.port;
      const next = own.includes(member) ? unused.shift() : undefined;
      let other = member.port;
      while (taken.has(other)) other++;
      taken.add(next ?? other);
      return next ?? other;
    });
  };
  const count = namedPorts.length - sentinelCountOf(kind);
  const ports = [
    ...assign(serversOf(description), namedPorts.slice(0, count)),
    ...assign(sentinelsOf(description), namedPorts.slice(count)),
  ];
  return port && String(ports) === String(portsFrom(port, ports.length))
    ? { port, ports: null }
    : { port: null, ports };
}

/** A new `dir` would start empty, beside the data that the table has had so far. */
function checkMovedDirectory({ name, source }: Deployment<UpOptions>, dir: ClusterDirectory): void {
  if (name === null || !source?.table().has('--dir') || dir.describe() !== null) return;
  const usual = new ClusterDirectory(join(source.folder, DEFAULT_DIR, name));
  if (orNull(() => usual.describe()) === null) return;
  throw new UserError(
    `the table has a new dir, but the data is in ${usual.displayPath}. Run "sextet down", and move that directory ` +
      `to ${dir.displayPath} or delete it`,
  );
}

/** `resolveSpec` knows only the service of the options, and a directory keeps that of an earlier start. */
function checkProxy(options: Job['options'], dir: ClusterDirectory): void {
  const service = serviceIn(dir);
  const needsProxy = wantsProxy(options) || (options.kind === 'cluster' && wantsRest(options));
  if (needsProxy && service?.isSingleShard)
    throw new UserError(`${dir.displayPath} imitates ${service.title}, which has no proxy. Connect to its first port.`);
}

function checkDurability({ durability }: Job['options'], dir: ClusterDirectory): void {
  if (durability === null || dir.describe() === null) return;
  const actual = dir.isDurable ? 'quorum' : 'async';
  if (durability === actual) return;
  throw new UserError(
    `${dir.displayPath} was created with --durability ${actual}, and cannot change its mode. ` +
      'Omit --durability, or use another --dir and move the data with "sextet copy".',
  );
}

/** Returns the redis.conf directives given by the options. --config overrides those that make the nodes reachable. */
export function settingsOf(spec: Job['options']): readonly Setting[] {
  // The directory may have the directives of another image.
  const unset = [
    ...(spec.compat === null ? [] : [NO_RELEASE]),
    ...(spec.like === null ? [] : [NO_SERVICE, NO_MODULES]),
  ];
  const own = [...spec.settings, ...passwordSettings(spec.password)];
  return [...exposureSettings(spec), ...unset, ...profileSettings(spec), ...own];
}
