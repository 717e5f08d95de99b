/**
 * `sextet down`: stops the nodes of a cluster directory, regardless of which process started them.
 * A `sextet up` that runs these nodes in the foreground exits when they have stopped.
 */
import { lstatSync, readdirSync, realpathSync, rmdirSync } from 'node:fs';
import { basename } from 'node:path';
import { stopIfIdle } from '../embed/dev/join.js';
import { ClusterDirectory } from '../deploy/directory/cluster-directory.js';
import { hasDeployment } from '../deploy/running/deployments.js';
import { deleteDeployment, stopDeployment } from '../deploy/running/down.js';
import { describeKilled } from '../deploy/running/stop.js';
import { counted, UserError } from '../system/user-error.js';
import { currentShell, formatCommand } from './up/shell-command.js';
import { DEFAULT_DIR, DIR_OPTION, NO_COLOR_OPTION } from '../terminal/common-options.js';
import { FILE_NAME } from './deployment/file.js';
import { noDeploymentArgs, selectionOf } from './deployment/selection.js';
import { straysOf } from './deployment/strays.js';
import { stopLocalProxy } from './proxy/local.js';
import { mentionDevelopment, mentionStrays, plainDirectoryOf } from './servers.js';
import { flagOption, GIVEN, type ParsedOptions, type Subcommand } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';

const OPTIONS = {
  deletes: flagOption('--delete', 'also delete the data, the logs and the settings'),
  dir: DIR_OPTION,
  noColor: NO_COLOR_OPTION,
};

type DownOptions = ParsedOptions<typeof OPTIONS>;

export const downCommand: Subcommand<typeof OPTIONS> = {
  name: 'down',
  args: '[deployment...]',
  checkArgs: noDeploymentArgs,
  summary: 'stop a local cluster, and keep or delete its data',
  description:
    'Stop all nodes of a local cluster, or of the deployments of sextet.toml. It is no error if nothing is running.',
  options: OPTIONS,
  examples: ['down', 'down --delete', 'down --dir my-data'],
  run: runDown,
};

async function runDown(options: DownOptions, terminal: Terminal, root: string): Promise<number> {
  const selection = selectionOf(options);
  if (selection?.problem && options.args.length > 0) throw selection.problem;
  // One deployment that cannot stop must not keep the others running.
  const failed = (error: unknown): number => {
    if (!(error instanceof UserError)) throw error;
    terminal.printError(`sextet: ${error.message}`);
    return 1;
  };
  // A --dir that holds a deployment means only that one.
  const isOne = selection === undefined && options[GIVEN].has('dir') && hasDeployment(options.dir);
  const strays = isOne ? [] : straysOf(options);
  const codes = [0];
  if (selection === undefined) codes.push(await stopPlain(options, strays.length > 0, terminal, root).catch(failed));
  for (const { name, options: own } of selection?.deployments ?? [])
    codes.push(await stop(new ClusterDirectory(own.dir), `[${name}] `, options.deletes, terminal).catch(failed));
  // Their data may be all that is left of a table that was renamed by mistake.
  for (const { dir } of strays) {
    codes.push(await stop(dir, '', false, terminal).catch(failed));
    if (selection?.problem || !hasDeployment(dir.path) || !(selection || options.deletes)) continue;
    const command = formatCommand(currentShell(root), 'down --delete', dir.path, true);
    const reason = selection ? `${FILE_NAME} has no table for` : `There is no ${FILE_NAME} for`;
    terminal.printError(`${reason} ${dir.displayPath}. "${command}" deletes it.`);
  }
  if (selection === undefined) return Math.max(...codes);
  if (selection.problem) throw selection.problem;
  if (options.deletes && basename(selection.parent) === DEFAULT_DIR && isEmpty(selection.parent))
    rmdirSync(selection.parent);
  return Math.max(...codes);
}

async function stopPlain(options: DownOptions, hasStrays: boolean, terminal: Terminal, root: string): Promise<number> {
  const dir = plainDirectoryOf(options);
  if (dir.isDevelopment && options.deletes)
    throw new UserError(`${dir.displayPath} belongs to a development server. --delete is only for the data of "up".`);
  if (dir.isDevelopment) return stopDevelopment(dir, terminal);
  mentionDevelopment('down', options, terminal, root);
  if (options[GIVEN].has('dir') && hasDeployment(dir.path)) mentionStrays(options, terminal, root);
  return hasStrays && !hasDeployment(dir.path) ? 0 : stop(dir, '', options.deletes, terminal);
}

/** False for a symbolic link, which is the user's. */
function isEmpty(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true && readdirSync(path).length === 0;
}

async function stop(dir: ClusterDirectory, label: string, deletes: boolean, terminal: Terminal): Promise<number> {
  const print = (text: string): void => terminal.print(label + text);
  const { displayPath } = dir;
  if (await stopLocalProxy(dir)) print('Stopped the proxy.');
  const { isFound, stopped, orphans, killed, notes, kept } = await terminal.withProgress(async (progress) =>
    deletes ? deleteDeployment(dir, progress) : { ...(await stopDeployment(dir, progress)), kept: [] },
  );
  if (!isFound) dir.describe(); // throws if it is corrupt, in which case nodes may be running
  const nodes = `Stopped ${counted(stopped, 'node', 'nodes')}.`;
  if (orphans > 0) print(`Stopped ${counted(orphans, 'node', 'nodes')} whose directory was removed.`);
  if (deletes && isFound) {
    const what = kept.length === 0 ? displayPath : `the cluster in ${displayPath}, and kept ${kept.join(', ')}`;
    print(`${stopped > 0 ? `${nodes} ` : ''}Deleted ${what}.`);
  } else if (stopped > 0) print(killed.length === 0 ? `${nodes} The data is kept in ${displayPath}.` : nodes);
  else if (isFound) print(`No nodes are running in ${displayPath}.`);
  else if (orphans === 0)
    print(`No cluster found in ${displayPath}, so nothing was ${deletes ? 'deleted' : 'stopped'}.`);
  for (const text of [...notes, ...killed.map(describeKilled)]) terminal.printError(label + text);
  return killed.length === 0 ? 0 : 1;
}

async function stopDevelopment({ path, displayPath }: ClusterDirectory, terminal: Terminal): Promise<number> {
  const outcome = await stopIfIdle(realpathSync.native(path));
  const subject = `The development server in ${displayPath}`;
  if (outcome === 'no-reply') throw new UserError(`${subject} does not respond. Its log shows its process ID.`);
  if (outcome === 'in-use') {
    throw new UserError(
      `${subject} is in use. Stop your application and any "sextet exec --dir". The server then stops by itself.`,
    );
  }
  terminal.print(`${subject} ${outcome === 'stopped' ? 'has stopped' : 'is not running'}. Its data is kept.`);
  return 0;
}
