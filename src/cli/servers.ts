/**
 * Decides which server a subcommand connects to. The first of these applies:
 *
 *    an address ─▶ --dir ─▶ the surrounding `sextet exec` ─▶ the project's servers ─▶ the subcommand's own default
 *
 * With sextet.toml, the name of a deployment counts as its --dir. A project whose servers are stopped does not get the
 * default, because another project may be listening there.
 *
 * REDIS_URL is never read, because it may name a production server.
 */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Address, isLoopback } from '../parsers/address.js';
import { fieldOf } from '../parsers/info.js';
import { runningSettings } from '../embed/dev/join.js';
import { findDevDirectory } from '../embed/dev/location.js';
import type { Settings } from '../embed/dev/settings.js';
import { SextetError } from '../embed/error.js';
import { describeSplit } from '../parsers/replication-topology.js';
import { type LocalTarget, openServer, type ReachableNode, withSurvey } from '../admin/survey.js';
import { ClusterDirectory, DEFAULT_DEV_DIR } from '../deploy/directory/cluster-directory.js';
import type { Endpoint } from '../client/access.js';
import { entryOf } from '../admin/entry.js';
import { LOCALHOST } from '../deploy/ports.js';
import { deploymentOn, hasDeployment } from '../deploy/running/deployments.js';
import { discoverNodes, isRunning } from '../deploy/running/discovery.js';
import { unreachableNodes } from '../deploy/faults/in-force.js';
import { presentPrimariesOf, sentinelsByEpoch } from '../admin/local/present-primaries.js';
import { orphansOf } from '../deploy/running/orphans.js';
import { PRIMARY_NAME, serversOf } from '../deploy/up/sentinels.js';
import { addressOfMember } from '../deploy/directory/moved-nodes.js';
import { counted, isCode, UserError } from '../system/user-error.js';
import { currentShell, formatCommand, program } from './up/shell-command.js';
import { DEFAULT_DIR } from '../terminal/common-options.js';
import {
  type ConnectionSettings,
  locationOf,
  NO_SETTINGS,
  parseServer,
  type Server,
  type ServerOptions,
  serverAt,
} from '../terminal/endpoints.js';
import { FILE_NAME } from './deployment/file.js';
import { foldersFrom, isRepository, projectOf } from './deployment/project.js';
import { type Deployment, onlyDirectoryOf, selectionOf } from './deployment/selection.js';
import { straysOf } from './deployment/strays.js';
import { askExec, CONTROL_VARIABLE, execDeploymentsOf } from './exec/control-client.js';
import { GIVEN, UsageError } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';

type DirOptions = Pick<ServerOptions, 'dir' | typeof GIVEN>;

/** Where local nodes listen. Another loopback address may have a different server on the same port. */
const OWN_HOSTS = [LOCALHOST, '::1', 'localhost'];

export interface Preferences {
  /** Selects the cluster if `sextet exec` has started several deployments. */
  readonly prefersCluster?: boolean;
  /** The subcommand's own default. It applies only if the project has no servers. */
  readonly defaultAddress?: Address;
}

/** Returns the named server with any settings that are known for it, or the default if `named` is null. */
export async function resolveServer(
  named: Server | null,
  options: ServerOptions,
  root: string,
  { prefersCluster = false, defaultAddress }: Preferences = {},
): Promise<Server> {
  if (named !== null) return withKnownSettings(named, options);
  const inherited = (prefersCluster && (await execCluster(options))) || (await execServers(options))[0];
  if (inherited !== undefined) return inherited;
  const dir = directoryOf(options, prefersCluster);
  const hasOwn = !hasDefaultDir(options) || selectionOf(options) || existsSync(dir.path) || hasDeployment(dir.path);
  if (defaultAddress !== undefined && !hasOwn) {
    refuseOtherProject(defaultAddress, projectOf(options));
    return withKnownSettings(serverAt([defaultAddress], options), options);
  }
  if (dir.isDevelopment) return developmentServer(dir, options, root);
  return withFlags(await localServer(await localTarget(dir, root), root), options);
}

/** Returns what the user calls the deployment that `resolveServer` has found without an address. */
export function nameOfDeployment(options: ServerOptions, prefersCluster: boolean): string {
  const selection = selectionOf(options);
  if (meansExec(options)) return selection?.names[0] ?? 'exec';
  const { path, displayPath } = directoryOf(options, prefersCluster);
  const deployments = (selection?.deployments ?? []) as readonly Deployment<DirOptions>[];
  return deployments.find((one) => new ClusterDirectory(one.options.dir).path === path)?.name ?? displayPath;
}

/** Returns the ports of that deployment's servers, also of stopped ones, or null if no directory lists them. */
export function portsOfDeployment(options: ServerOptions, prefersCluster: boolean): number[] | null {
  if (meansExec(options)) return null;
  const dir = directoryOf(options, prefersCluster);
  const description = dir.isDevelopment ? null : dir.describe();
  return description && serversOf(description).map(({ port }) => port);
}

/** Finds a node of the one deployment that a command means, by a name such as node-2. */
export async function addressOfNode(name: string, options: ServerOptions, root: string): Promise<Address> {
  const target = meansExec(options) ? null : await localTarget(directoryOf(options), root);
  const nodes =
    target?.description.members.map((member) => ({ name: member.name, ...addressOfMember(member) })) ??
    (await execDeploymentsOf(options))[0]?.nodes ??
    [];
  const node = nodes.find((one) => one.name === name);
  if (node === undefined)
    throw new UserError(
      `No node matches ${JSON.stringify(name)}. Choose from ${nodes.map((one) => one.name).join(', ')}`,
    );
  // Another project's server may have taken the port of a stopped node.
  if (target !== null && (await ownerOf([node], target.dir)) === null) throw new UserError(`${name} is not running`);
  return node;
}

/** After `down --delete`, nothing shows that a folder had servers of its own. */
function refuseOtherProject({ port }: Address, folder: string | undefined): void {
  const other = deploymentOn(port)?.deployment;
  if (other === undefined || folder === undefined) return;
  const parent = dirname(other.dir.path);
  if (foldersFrom(folder).includes(other.folder ?? foldersFrom(parent).find(isRepository) ?? parent)) return;
  throw new UserError(
    `This folder has no servers, and port ${port} belongs to ${other.dir.path}. To use it, add --port ${port}.`,
  );
}

/** Returns the directory of the one deployment that a command means. */
export function directoryOf(options: DirOptions, prefersCluster = false): ClusterDirectory {
  const selection = selectionOf(options);
  if (selection !== undefined) return onlyDirectoryOf(selection, prefersCluster);
  const all = directoriesOf(options).map(({ dir }) => dir);
  const clusters = all.length > 1 && prefersCluster ? all.filter((dir) => !dir.describe()?.standalone) : [];
  const [only, ...others] = clusters.length > 0 ? clusters : all;
  if (others.length === 0) return only!;
  const paths = all.map(({ displayPath }) => displayPath).join(', ');
  throw new UsageError(
    `There is no ${FILE_NAME}, and the project has several deployments. Give one as --dir: ${paths}`,
  );
}

/** Without sextet.toml, returns the data directory. If that has no deployment, returns those of an earlier file. */
export function directoriesOf(options: DirOptions): { readonly name?: string; readonly dir: ClusterDirectory }[] {
  const dir = plainDirectoryOf(options);
  const strays = dir.isDevelopment || hasDeployment(dir.path) ? [] : straysOf(options);
  const running = strays.filter(({ isRunning }) => isRunning);
  return running.length > 0 ? running : [{ dir }];
}

/** Returns the data directory, or the default development directory if the project has only that. */
export function plainDirectoryOf(options: DirOptions): ClusterDirectory {
  const development = developmentDirOf(options);
  const isMeant = hasDefaultDir(options)
    ? !existsSync(options.dir) && !existsSync(join(development.path, '..', DEFAULT_DIR))
    : options.dir === DEFAULT_DEV_DIR;
  return isMeant && development.isDevelopment ? development : new ClusterDirectory(options.dir);
}

function developmentDirOf(options: DirOptions): ClusterDirectory {
  const own = new ClusterDirectory(join(projectOf(options) ?? '.', DEFAULT_DEV_DIR));
  return own.isDevelopment ? own : new ClusterDirectory(findDevDirectory());
}

function hasDefaultDir(options: DirOptions): boolean {
  return !options[GIVEN].has('dir') && (projectOf(options) !== undefined || options.dir === DEFAULT_DIR);
}

/** Returns the development directory if a subcommand that is given `named` uses it, otherwise null. */
export function developmentOf(named: Server | null, options: ServerOptions): ClusterDirectory | null {
  const dir = named === null && !meansExec(options) && !selectionOf(options) ? plainDirectoryOf(options) : null;
  return dir?.isDevelopment ? dir : null;
}

/** For the subcommands that need several nodes. Advice to start the server or to name a node would lead nowhere. */
export function refuseDevelopment(named: Server | null, options: ServerOptions, root: string): void {
  const dir = developmentOf(named, options);
  if (dir === null) return;
  throw new UserError(
    `${dir.displayPath} belongs to a development server, which is always a single node. ` +
      `Run "${program(currentShell(root))} up" to create a cluster in a directory of its own.`,
  );
}

/** In a project with both directories, names the one that the subcommand does not use. */
export function mentionDevelopment(command: string, options: DirOptions, terminal: Terminal, root: string): void {
  if (!hasDefaultDir(options) || selectionOf(options) || plainDirectoryOf(options).isDevelopment) return;
  const { isDevelopment, path } = developmentDirOf(options);
  if (isDevelopment)
    terminal.printError(`For the development server, run "${formatCommand(currentShell(root), command, path)}".`);
}

/** Names the running deployments whose table was removed or renamed. They still hold their ports. */
export function mentionStrays(
  options: DirOptions,
  terminal: Terminal,
  root: string,
  shown: readonly ClusterDirectory[] = [],
): void {
  for (const { dir, isRunning } of selectionOf(options)?.problem ? [] : straysOf(options)) {
    if (!isRunning || shown.some(({ path }) => path === dir.path)) continue;
    const down = formatCommand(currentShell(root), 'down', dir.path, true);
    terminal.printError(`${dir.displayPath} is running, but has no table in ${FILE_NAME}. "${down}" stops it.`);
  }
}

/** The settings file alone is not enough, because another server may have taken the port of a stopped one. */
export async function runningDevelopment(dir: ClusterDirectory, root: string): Promise<Settings> {
  const path = dir.isDevelopment ? realpathSync.native(dir.path) : dir.path; // it may be deleted during --watch
  const running = await runningSettings(path).catch((error) => {
    throw error instanceof SextetError ? new UserError(error.message) : error;
  });
  if (running === null) {
    const exec = formatCommand(currentShell(root), 'exec', dir.path);
    throw new UserError(
      `The development server in ${dir.displayPath} is not running. Start your application, or put "${exec} --" before this command.`,
    );
  }
  return running;
}

export async function developmentServer(dir: ClusterDirectory, options: ServerOptions, root: string): Promise<Server> {
  const { port, password = null } = await runningDevelopment(dir, root);
  return withFlags(serverAt([{ host: LOCALHOST, port }], { ...NO_SETTINGS, password }), options);
}

export function endpointOf(server: Server): Promise<Endpoint> {
  return entryOf(locationOf(server));
}

/** True if the command means deployments of the surrounding `sextet exec`. */
export function meansExec(options: ServerOptions): boolean {
  return chosenAmong(startUrls(), options).length > 0;
}

/** Returns the deployments of the surrounding `sextet exec`, unless --dir asks for a data directory. */
export async function execServers(options: ServerOptions): Promise<Server[]> {
  if (!meansExec(options)) return [];
  return chosenAmong(await inheritedServers(), options).map((server) => withFlags(server, options));
}

function chosenAmong<T>(deployments: readonly T[], options: ServerOptions): T[] {
  if (deployments.length === 0 || options[GIVEN].has('dir')) return [];
  const [wanted, names] = [selectionOf(options)?.names ?? [], process.env.SEXTET_EXEC_NAMES?.split(' ') ?? []];
  return deployments.filter((_, i) => wanted.length === 0 || wanted.includes(names[i] ?? ''));
}

export async function execCluster(options: ServerOptions): Promise<Server | undefined> {
  for (const server of (await execServers(options)).filter(({ sentinel }) => sentinel === null)) {
    const opened = await openServer(await endpointOf(server));
    if (typeof opened === 'string') continue;
    opened.connection.close();
    if (fieldOf(opened.info, 'cluster_enabled') === '1') return server;
  }
  return undefined;
}

function startUrls(): string[] {
  return process.env.SEXTET_EXEC_URLS?.split(' ').filter(Boolean) ?? [];
}

async function inheritedServers(): Promise<Server[]> {
  const ca = process.env.SEXTET_EXEC_CA;
  // A development server has no control socket, and a sandbox may deny it.
  const present = process.env[CONTROL_VARIABLE] ? await askExec('urls', {}).catch(ignoreUnavailable) : null;
  const parse = (url: string): Server =>
    parseServer(url, { ...NO_SETTINGS, cacert: (/^rediss/.test(url) && ca) || null });
  return (present ?? startUrls()).map(parse);
}

/** Only flags override the settings of a default server. Variables such as SEXTET_PASSWORD are meant for others. */
function withFlags(server: Server, options: ServerOptions): Server {
  const flags = Object.fromEntries(Object.entries(options).filter(([name]) => options[GIVEN].has(name)));
  return { ...server, settings: completed({ ...NO_SETTINGS, ...flags }, server.settings) };
}

/** A user and a password belong together, as do a certificate and its key. */
function completed(given: ConnectionSettings, known: ConnectionSettings): ConnectionSettings {
  const { user, password } = (given.user ?? given.password) === null ? known : given;
  const { cert, key } = (given.cert ?? given.key) === null ? known : given;
  return { ...given, user, password, cert, key, cacert: given.cacert ?? known.cacert, tls: given.tls || known.tls };
}

/** Adds the password and certificates of the data directory or of `sextet exec`, if all addresses are their nodes. */
export async function withKnownSettings(server: Server, options: ServerOptions): Promise<Server> {
  const { addresses, settings, sentinel } = server;
  const isOnOwnHosts = addresses.every(({ host }) => OWN_HOSTS.includes(host));
  const known = (isOnOwnHosts ? await execSettingsOf(addresses) : null) ?? (await localSettingsOf(addresses, options));
  if (known === null) return server;
  const { user, password } = completed({ ...settings, ...sentinel?.login }, known);
  return {
    ...server,
    settings: completed(settings, known),
    sentinel: sentinel && { ...sentinel, login: { user, password } },
  };
}

async function execSettingsOf(addresses: readonly Address[]): Promise<ConnectionSettings | null> {
  const areAmong = (nodes: readonly { port: number }[]): boolean =>
    addresses.every(({ port }) => nodes.some((node) => node.port === port));
  for (const server of (await inheritedServers()).filter(
    ({ settings }) => settings.tls || settings.password !== null,
  )) {
    if (areAmong(server.addresses)) return server.settings;
    const members = await endpointOf(server)
      .then((entry) => withSurvey(entry, ({ nodes }) => nodes.map(({ member }) => member)))
      .catch(ignoreUnavailable);
    if (areAmong(members ?? [])) return server.settings;
  }
  return null;
}

function localSettingsOf(addresses: readonly Address[], options: ServerOptions): Promise<ConnectionSettings | null> {
  // Another server may have the port of a moved node on any other host, and must not get the password.
  const hasAll = ({ description: { members } }: LocalTarget): boolean =>
    addresses.every(({ host, port }) =>
      members.some((member) => member.port === port && (member.host ? [member.host] : OWN_HOSTS).includes(host)),
    );
  return findOwner(addresses, options).then(
    (owner) => (owner && hasAll(owner) ? settingsOf(owner) : null),
    ignoreUnavailable,
  );
}

/** A deployment that is down, corrupt or another user's must not block a command that names its own server. */
function ignoreUnavailable(error: unknown): null {
  if (error instanceof UserError || isCode(error, 'EACCES')) return null;
  throw error;
}

/** Like `ownerOf`, among the data directories that the options stand for. */
export async function findOwner(addresses: readonly Address[], options: DirOptions): Promise<LocalTarget | null> {
  for (const { dir } of selectionOf(options)?.deployments.map((each) => each.options) ?? [options]) {
    const owner = await ownerOf(addresses, new ClusterDirectory(dir));
    if (owner !== null) return owner;
  }
  return null;
}

/** Returns the data directory if its nodes are running at these addresses. */
export async function ownerOf(addresses: readonly Address[], dir: ClusterDirectory): Promise<LocalTarget | null> {
  const description = addresses.every(({ host }) => isLoopback(host)) ? dir.describe() : null;
  const members = addresses.flatMap(({ port }) => description?.members.find((member) => member.port === port) ?? []);
  if (description === null || members.length < addresses.length) return null;
  const found = await discoverNodes(dir, { ...description, members });
  for (const { connection } of found) connection?.close();
  return found.some(isRunning) ? { dir, description } : null;
}

function settingsOf({ dir, description }: LocalTarget): ConnectionSettings {
  const { password, tlsFiles } = dir.accessOf(description);
  return { ...NO_SETTINGS, ...tlsFiles, password, tls: tlsFiles !== null };
}

/** Lists only nodes whose identity was verified, because another server may have taken the port of a stopped node. */
async function localServer(target: LocalTarget, root: string): Promise<Server> {
  const { dir, description } = target;
  const settings = settingsOf(target);
  const sentinels = serverAt(await sentinelsByEpoch(target), settings);
  if (await ownerOf(sentinels.addresses, dir))
    return { ...sentinels, sentinel: { group: PRIMARY_NAME, login: { user: null, password: settings.password } } };
  const primaries = await requirePrimaries(target, root, ', or give the address of a server');
  const [split] = description.standalone ? describeSplit(primaries.map((one) => ({ ...one, ...one.member }))) : [];
  if (split) throw new UserError(`${split} Until then, name a server with --port.`);
  return serverAt(
    primaries.map(({ host, member }) => ({ host, port: member.port })),
    settings,
  );
}

/** Returns at least one primary, in the order of `presentPrimariesOf`. */
export async function requirePrimaries(target: LocalTarget, root: string, orElse = ''): Promise<ReachableNode[]> {
  const { dir, description } = target;
  const primaries = await presentPrimariesOf(target);
  if (primaries.length > 0) return primaries;
  const command = (name: string): string => formatCommand(currentShell(root), name, dir.path);
  throw new UserError(
    unreachableNodes(dir, description.members).length > 0
      ? `No primary is reachable in ${dir.displayPath}. Run "${command('fault heal')}"${orElse}.`
      : `No primary is running in ${dir.displayPath}. Run "${command('up')}"${orElse}.`,
  );
}

export async function localTarget(dir: ClusterDirectory, root: string): Promise<LocalTarget> {
  const description = dir.describe();
  if (description) return { dir, description };
  const command = (name: string) => formatCommand(currentShell(root), name, dir.path);
  const orphans = await orphansOf(dir.path);
  if (orphans.length === 0) {
    throw new UserError(
      `No cluster found in ${dir.displayPath}. Run "${command('up')}" to create one, or use --dir to specify another directory.`,
    );
  }
  throw new UserError(describeRemoved(dir, orphans.length, root));
}

export function describeRemoved(dir: ClusterDirectory, count: number, root: string): string {
  const [nodes, down] = [counted(count, 'node is', 'nodes are'), formatCommand(currentShell(root), 'down', dir.path)];
  return `${dir.displayPath} was removed, but ${nodes} still running. Run "${down}" to clean up.`;
}
