/**
 * Applies sextet.toml to a command line: selects the deployments, and gives each its directory and its options.
 *
 *    a flag ─▶ the deployment's table ─▶ the top of the file ─▶ an environment variable ─▶ the default
 */
import { existsSync } from 'node:fs';
import { basename, isAbsolute, join, relative, resolve } from 'node:path';
import { kindOf, resolveSpec } from '../../deploy/spec.js';
import { KINDS } from '../../deploy/defaults.js';
import { refusedDirective } from '../../embed/directive-check.js';
import { isCommandName, nearest } from '../../embed/names.js';
import { hasDeployment } from '../../deploy/running/deployments.js';
import { canonical } from '../../deploy/running/directory-claim.js';
import type { Origin } from '../../deploy/running/launched.js';
import { serversOf } from '../../deploy/up/sentinels.js';
import { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { portsFrom, withBusPorts } from '../../deploy/ports.js';
import { orNull, UserError } from '../../system/user-error.js';
import { DEFAULT_DIR } from '../../terminal/common-options.js';
import {
  type Arguments,
  flagOf,
  type Flags,
  GIVEN,
  type OptionSpec,
  type OptionTable,
  optionsOf,
  type ParsedOptions,
  type Subcommand,
  UsageError,
} from '../../terminal/subcommand.js';
import { type DeploymentFile, FILE_NAME } from './file.js';
import { DEPLOYMENT_OPTIONS, type DeploymentOptions } from './options.js';
import { specOfTable, withUsualPrimaries } from './edits.js';
import { ALTERNATIVES, keyOf } from './keys.js';
import { withPaths } from './paths.js';
import { PROJECT } from './project.js';

/** The key of the `Selection` in a command's options. It is absent if the command does not use the file. */
export const SELECTION = Symbol('selection');

export interface Selection<Options = unknown> {
  /** The names on the command line. */
  readonly names: readonly string[];
  readonly deployments: readonly Deployment<Options>[];
  /** The directory in which a deployment has its own, unless its table names another. */
  readonly parent: string;
  /** The arguments that may be nodes. */
  readonly references: readonly string[];
  /** The arguments that may have been meant as the name of a deployment. */
  readonly possibleNames: readonly string[];
  readonly takesNames: boolean;
  /** The file's own directories, whatever --dir and SEXTET_DIR say. */
  readonly origin?: Origin;
  /** Set if the file is invalid. Only a command that needs a deployment fails. */
  readonly problem?: UsageError;
}

export interface Deployment<Options> {
  /** Null without the file. */
  readonly name: string | null;
  readonly options: Options;
  readonly isCluster?: boolean;
  readonly source?: Source<Options>;
  /** The options whose values come from the file, because no flag overrides them. */
  readonly optionsFromFile?: readonly string[];
  /** The ports that the other deployments have named. */
  readonly otherPorts?: readonly number[];
  /** Returns the error for a problem with the options, with its line in the file. */
  readonly locate?: (message: string) => UsageError;
}

/** Where the options of a deployment of sextet.toml come from. */
export interface Source<Options> {
  /** The folder of the file. */
  readonly folder: string;
  /** Returns the keys of the table and of the top of the file, with paths as written. Throws if one is invalid. */
  table(): Flags;
  /** Returns a table whose paths are valid in the working directory. */
  resolved(table: Flags): Flags;
  /** The deployment options of the command line and the environment. Their paths start at the file too. */
  readonly flags: Flags;
  /** Returns the options that the command would have with another table. */
  optionsWith(table: Flags): Options;
}

/** The commands that take names among their arguments. In the others, an argument may be a path. */
const TAKES_NAMES = new Set(
  'up down reset status env logs exec node fault cli doctor add-node remove-node rebalance failover lab proxy'.split(
    ' ',
  ),
);
const TAKES_SEVERAL = new Set(['up', 'down', 'reset', 'status', 'env', 'logs', 'exec', 'fault']);

export function selectionOf<Options extends object>(options: Options): Selection<Options> | undefined {
  return (options as { [SELECTION]?: Selection<Options> })[SELECTION];
}

/** Returns the selected deployments. Without the file, the options describe the only one. */
export function deploymentsOf<Options extends object>(options: Options): readonly Deployment<Options>[] {
  const selection = selectionOf(options);
  if (selection?.problem) throw selection.problem;
  return selection?.deployments ?? [{ name: null, options }];
}

/**
 * If `arg` is the name of a deployment, returns the options that select only that one. This is for the commands whose
 * arguments may name two deployments.
 */
export function selecting<Options extends { dir: string; [GIVEN]: ReadonlySet<string> }>(
  arg: string | null,
  options: Options,
): Options | null {
  const selection = selectionOf(options);
  const deployment = selection?.deployments.find(({ name }) => name === arg);
  if (arg === null || deployment === undefined) return null;
  const selected = { ...options, [SELECTION]: { ...selection, names: [arg], deployments: [deployment] } };
  return isInExec(arg, process.env) ? selected : withDir(selected, deployment.options.dir);
}

/** Inside `exec`, a name means the servers that it has started for that deployment. */
function isInExec(name: string, env: NodeJS.ProcessEnv): boolean {
  return env.SEXTET_EXEC_NAMES?.split(' ').includes(name) ?? false;
}

function withDir<Options extends { [GIVEN]: ReadonlySet<string> }>(options: Options, dir: string): Options {
  return { ...options, dir, [GIVEN]: new Set([...options[GIVEN], 'dir']) };
}

/** Runs a check of a deployment's options, and adds the line of the file to its error. */
export function located<T>({ locate }: Deployment<unknown>, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw locate && (error instanceof UsageError || error instanceof UserError) ? locate(error.message) : error;
  }
}

/** A `checkArgs` for the commands whose only arguments are names. */
export function noDeploymentArgs(args: readonly string[]): void {
  if (args.length > 0)
    throw new UsageError(
      `too many arguments: only a deployment of ${FILE_NAME} can be named, and there is no such file`,
    );
}

/** Separates the names of deployments from the other arguments. `exec` has no names unless `--` follows them. */
export function isNameAt(command: Subcommand, names: readonly string[], words: readonly string[], i: number): boolean {
  const word = words[i] ?? '';
  if (!TAKES_NAMES.has(command.name)) return false;
  if (command.name === 'exec' && !words.includes('--', i)) return false;
  // In `cli cluster info`, the first word is part of the command. It still selects the deployment.
  if (names.includes(word)) return !(command.name === 'cli' && isCommandName(`${word}|${words[i + 1]}`.toLowerCase()));
  const isOnlyName = ['up', 'down', 'reset', 'env'].includes(command.name);
  const mayBeTypo = command.name === 'exec' ? words[i + 1] === '--' : ['status', 'logs'].includes(command.name);
  const meant = nearest(word.toLowerCase(), names);
  if (!isOnlyName && !(mayBeTypo && meant !== null)) return false;
  throw unknownName(word, names);
}

function unknownName(word: string, names: readonly string[]): UsageError {
  const meant = nearest(word.toLowerCase(), names);
  const advice = meant === null ? `Its deployments are ${names.join(', ')}` : `Did you mean ${meant}?`;
  return new UsageError(`${FILE_NAME} has no deployment "${word}". ${advice}`);
}

function possibleNamesIn({ name, passesThrough }: Subcommand, { args }: Arguments): readonly string[] {
  if (!TAKES_NAMES.has(name)) return [];
  if (passesThrough) return args.slice(0, 1).filter((word) => !isCommandName(word.toLowerCase()));
  return name === 'node' ? args.slice(1) : args; // skips the action
}

/** Returns the options of the command line with their `Selection`. `file` is an error if the file is invalid. */
export function select<Table extends OptionTable>(
  command: Subcommand<Table>,
  folder: string,
  file: DeploymentFile | UsageError | null,
  line: Arguments,
  env: NodeJS.ProcessEnv,
): ParsedOptions<Table> {
  const given = line.flags.get('--dir')?.at(-1);
  const inherited = env.SEXTET_DIR || pathFrom(folder, DEFAULT_DIR);
  const isDefault = given === undefined && !env.SEXTET_DIR && command.name !== 'exec';
  const options = { ...optionsOf(command.options, line, env), ...(isDefault && { dir: inherited, [PROJECT]: folder }) };
  if (file === null) return options;
  if (command.name === 'exec' && given !== undefined) {
    if (line.names.length === 0) return options;
    throw new UsageError('--dir selects a development server, and cannot be combined with a deployment');
  }
  const isOwnCluster = given !== undefined && (hasDeployment(given) || new ClusterDirectory(given).isDevelopment);
  const common = {
    references: command.passesThrough ? [] : line.args,
    possibleNames: possibleNamesIn(command, line),
    takesNames: TAKES_NAMES.has(command.name),
  };
  if (file instanceof UsageError) {
    const selection = { ...common, names: [], deployments: [], parent: given ?? inherited, problem: file };
    return isOwnCluster && command.name !== 'up' ? options : { ...options, [SELECTION]: selection };
  }
  const { names, parent, dirOf } = placesOf(file, namesIn(command, file, line), given, inherited);
  if (isOwnCluster && names.length === 0) return options;
  const deployments = deploymentsIn(command, file, { ...line, names }, dirOf, env);
  const selected = { ...options, [SELECTION]: { ...common, names, deployments, parent, origin: originOf(file) } };
  if (isStart(command) || names.every((name) => isInExec(name, env))) return selected;
  return withDir(selected, dirOf(names[0] ?? ''));
}

function originOf(file: DeploymentFile): Origin {
  const { dirOf } = placesOf(file, [], undefined, pathFrom(file.folder, DEFAULT_DIR));
  const names = file.names.map((name) => [canonical(resolve(dirOf(name))), name]);
  return { folder: file.folder, names: Object.fromEntries(names) };
}

/** Returns a path that starts at `folder` as one that is valid in the working directory. */
function pathFrom(folder: string, path: string): string {
  return isAbsolute(path) || folder === process.cwd() ? path : resolve(folder, path);
}

export function isStart({ options }: Subcommand): boolean {
  return 'conf' in options;
}

function namesIn(command: Subcommand, file: DeploymentFile, { names, args: [first = ''] }: Arguments): string[] {
  if (command.name === 'cli' && names.length === 0 && file.names.includes(first)) return [first];
  if (names.length > 1 && !TAKES_SEVERAL.has(command.name))
    throw new UsageError(`expected one deployment, got ${names.join(' and ')}`);
  return [...names];
}

/** `given` is the value of --dir. It is the parent of all directories, unless it is that of one deployment. */
function placesOf(file: DeploymentFile, names: readonly string[], given: string | undefined, inherited: string) {
  const dirIn = (name: string | null): string | undefined => {
    const value = file.valueOf(name, 'dir');
    return typeof value === 'string' ? pathFrom(file.folder, value) : undefined;
  };
  const parent = dirIn(null) ?? inherited;
  const homeOf = (name: string): string => dirIn(name) ?? join(parent, name);
  if (given === undefined) return { names, parent, dirOf: homeOf };
  const owner =
    file.names.find((name) => resolve(homeOf(name)) === resolve(given)) ??
    file.names.find((name) => name === basename(given));
  if (owner === undefined || names.some((name) => name !== owner))
    return { names, parent: given, dirOf: (name: string) => join(given, name) };
  return { names: [owner], parent, dirOf: (name: string) => (name === owner ? given : homeOf(name)) };
}

function deploymentsIn<Table extends OptionTable>(
  command: Subcommand<Table>,
  file: DeploymentFile,
  line: Arguments,
  dirOf: (name: string) => string,
  env: NodeJS.ProcessEnv,
): Deployment<ParsedOptions<Table>>[] {
  const selected = file.names.filter((name) => line.names.length === 0 || line.names.includes(name));
  const kind = KINDS.find((each) => isStart(command) && line.flags.has(`--${each}`));
  if (kind !== undefined && selected.length > 1)
    throw new UsageError(`--${kind} would apply to every deployment of ${FILE_NAME}. Name one: ${selected.join(', ')}`);
  const all = file.names.map((name) => {
    const table = (): Flags => override(file.flagsOf(null), file.flagsOf(name));
    const inFile: Flags = isStart(command) ? table() : new Map();
    const given = selected.includes(name) ? line.flags : new Map();
    const sharesFiles = (): boolean => command.name === 'exec' || isOneServer(override(table(), given), dirOf(name));
    const resolved = (stated: Flags): Flags => withPaths(stated, (path) => pathFrom(file.folder, path), sharesFiles);
    const fromFile = (path: string): string => (file.folder === process.cwd() ? path : relative(file.folder, path));
    const recorded = withPaths(deploymentFlagsOf(given, inFile, env), fromFile, sharesFiles);
    const optionsWith = (stated: Flags): ParsedOptions<Table> => {
      const flags = override(resolved(stated), given);
      if (command.name === 'exec') flags.delete('--dir');
      else flags.set('--dir', [dirOf(name)]);
      const complete = stated.has('--replicas') ? withUsualPrimaries(flags, env) : flags;
      return optionsOf(command.options, { ...line, flags: complete }, env);
    };
    const says = (key: string): boolean => (file.valueOf(name, key) ?? file.valueOf(null, key)) === true;
    return {
      name,
      source: { folder: file.folder, table, resolved, flags: recorded, optionsWith },
      optionsFromFile: [...inFile.keys()].filter((flag) => !line.flags.has(flag)),
      options: optionsWith(inFile),
      isCluster: !says('standalone') && !says('sentinel'),
      locate: (message: string) => file.locate(name, message),
    };
  });
  const ports = isStart(command)
    ? checkAll(all as Deployment<unknown>[] as Deployment<DeploymentOptions>[], dirOf)
    : [];
  return all
    .map((deployment, i) => ({ ...deployment, otherPorts: ports.filter((_, j) => j !== i).flat() }))
    .filter(({ name }) => selected.includes(name));
}

function isOneServer(flags: Flags, dir: string): boolean {
  const { members = [] } = orNull(() => new ClusterDirectory(dir).describe()) ?? {};
  try {
    return specOfTable(flags).shape.nodes === 1 && serversOf({ members }).length <= 1;
  } catch (error) {
    if (error instanceof UsageError || error instanceof UserError) return false; // `checkAll` reports it with its line
    throw error;
  }
}

/** Returns the deployment options among `given`, and the variables that neither those nor the table override. */
function deploymentFlagsOf(given: Flags, table: Flags, env: NodeJS.ProcessEnv): Flags {
  const isStated = (flag: string): boolean => given.has(flag) || table.has(flag);
  return new Map(
    Object.values<OptionSpec<unknown>>(DEPLOYMENT_OPTIONS).flatMap((spec) => {
      const flag = flagOf(spec);
      const variable = [flag, ...(spec.envDisabledBy ?? [])].some(isStated) ? undefined : env[spec.env ?? ''];
      const values = given.get(flag) ?? (variable && spec.parse([variable]) !== false ? [variable] : null);
      return values ? [[flag, values] as const] : [];
    }),
  );
}

function override(weaker: Flags, stronger: Flags): Map<string, readonly string[]> {
  const isSet = (key: string): boolean => stronger.has(`--${key}`) && stronger.get(`--${key}`)?.[0] !== 'false';
  const replaced = ALTERNATIVES.flatMap((ways) =>
    ways.some((way) => way.some(isSet)) ? ways.filter((way) => !way.some(isSet)).flat() : [],
  );
  const flags = new Map([...[...weaker].filter(([flag]) => !replaced.includes(flag.slice(2))), ...stronger]);
  const directives = stronger.get('--config');
  if (directives === undefined) return flags;
  // Some directives add up if they are repeated, so an overridden one has to go.
  const nameOf = (text: string): string => keyOf('--config', text);
  const kept = weaker.get('--config')?.filter((text) => !directives.map(nameOf).includes(nameOf(text))) ?? [];
  return flags.set('--config', [...kept, ...directives]);
}

/** Checks every table before anything starts. Returns the ports that each has named, and its usual bus ports. */
function checkAll(all: readonly Deployment<DeploymentOptions>[], dirOf: (name: string) => string): number[][] {
  const owners = new Map<number | string, string>();
  return all.map((deployment) =>
    located(deployment, () => {
      const { options } = deployment;
      const name = deployment.name ?? '';
      const claim = (thing: number | string, flag: string, text: string): void => {
        const owner = owners.get(thing);
        if (owner !== undefined) throw new UsageError(`${flag} needs ${text}, which [${owner}] already uses`);
        owners.set(thing, name);
      };
      if (kindOf(options) === null && /^(standalone|sentinel)$/i.test(name))
        throw new UsageError(`would be a cluster. Add "${name.toLowerCase()} = true", or "cluster = true"`);
      const { kind, shape, namedPorts: clients, compat } = resolveSpec(options, kindOf(options) ?? 'cluster');
      // The check loads the server's code, which a start without directives does not need.
      const refused = options.settings.length === 0 ? null : refusedDirective(options.settings, compat);
      if (refused !== null) throw new UsageError(`--config ${refused.name}: ${refused.reason}`);
      if (options.conf !== null && !existsSync(options.conf))
        throw new UsageError(`--conf names ${options.conf}, which does not exist`);
      // The file systems of macOS and Windows ignore case.
      claim(canonical(resolve(dirOf(name))).toLowerCase(), '--dir', `the directory ${dirOf(name)}`);
      const byFlag = {
        [options.ports ? '--ports' : '--port']: clients,
        '--proxy-port': options.proxyPort ? [options.proxyPort] : [],
        '--rest-port': options.restPort ? [options.restPort] : [],
        '--metrics-port': options.metricsPort ? portsFrom(options.metricsPort, shape.nodes) : [],
      };
      for (const [flag, ports] of Object.entries(byFlag)) for (const port of ports) claim(port, flag, `port ${port}`);
      return [...Object.values(byFlag).flat(), ...withBusPorts(clients, kind === 'cluster')];
    }),
  );
}

/** Returns the directory of the one deployment that a command means. */
export function onlyDirectoryOf(selection: Selection<{ dir: string }>, prefersCluster: boolean): ClusterDirectory {
  if (selection.problem) throw selection.problem;
  const hasNode = ({ options }: Deployment<{ dir: string }>): boolean =>
    new ClusterDirectory(options.dir)
      .describe()
      ?.members.some(({ name, port }) =>
        selection.references.some((each) => each === name || each.split(':').at(-1) === `${port}`),
      ) ?? false;
  let fitting = selection.deployments;
  for (const fits of [hasNode, ({ isCluster }: Deployment<unknown>) => prefersCluster && isCluster])
    if (fitting.length > 1 && fitting.some(fits)) fitting = fitting.filter(fits);
  const [only, ...others] = fitting;
  if (only !== undefined && others.length === 0) return new ClusterDirectory(only.options.dir);
  const names = selection.deployments.map(({ name }) => name ?? '');
  const typo = selection.possibleNames.find((word) => nearest(word.toLowerCase(), names) !== null);
  if (typo !== undefined) throw unknownName(typo, names);
  const port = selection.possibleNames.find((word) => /^\d+$/.test(word) && selection.references.includes(word));
  if (port !== undefined && !selection.deployments.some(hasNode))
    throw new UsageError(
      `No deployment of ${FILE_NAME} has a node on port ${port}. Its deployments are ${names.join(', ')}`,
    );
  throw new UsageError(
    `${FILE_NAME} has several deployments that fit: ${fitting.map(({ name }) => name).join(', ')}. ` +
      `Give ${selection.takesNames ? 'the name of one' : `the directory of one, as in --dir ${only?.options.dir}`}`,
  );
}
