/**
 * The commands of `sextet cli --cluster`. This folder has redis-cli's arguments, questions, status lines and exit
 * codes, which scripts depend on. The work is done by src/admin.
 */
import { backup } from './backup.js';
import { call, setNodeTimeout } from './broadcast.js';
import { printCheck, printInfo } from './check.js';
import { addressOf, type Cluster, Context, Refusal, type Settings } from './context.js';
import { fix } from './fix.js';
import { runImport } from './import.js';
import { addNode, create, deleteNode } from './members.js';
import { CLUSTER_OPTIONS } from './options.js';
import { rebalance, reshard } from './slots.js';

/** Resolves to true on success. */
type Run = (context: Context, args: readonly Buffer[]) => Promise<boolean>;
type Row = readonly [name: string, args: string, min: number, max: number, about: string, run: Run];
type Work = (context: Context, cluster: Cluster, args: readonly Buffer[]) => Promise<boolean>;

/** For a command that takes only an address, as one argument or as a host and a port. */
function onCluster(work: Work): Run {
  return (context, args) => context.withCluster(addressOf(args.join(':')), (cluster) => work(context, cluster, []));
}

function withArgs(work: Work): Run {
  return (context, [entry, ...args]) =>
    context.withCluster(addressOf(entry), (cluster) => work(context, cluster, args));
}

const check: Work = async (context, cluster) => (await printInfo(context, cluster)) && printCheck(context, cluster);
const runCreate: Run = (context, args) => create(context, args.map(addressOf));
const runAdd: Run = (context, [node, entry]) => addNode(context, addressOf(node), addressOf(entry));
const runDelete: Run = (context, [entry, id]) => deleteNode(context, addressOf(entry), String(id));
const runImportInto: Run = (context, args) => runImport(context, addressOf(args.join(':')));
const ANY = Number.POSITIVE_INFINITY;

// biome-ignore format: a table
const COMMANDS: readonly Row[] = [
  ['create',      'NODE...',         1, ANY, 'form a cluster from empty nodes',    runCreate],
  ['check',       'NODE',            1, 2,   'verify the slots',                   onCluster(check)],
  ['info',        'NODE',            1, 2,   'count keys, slots and replicas',     onCluster(printInfo)],
  ['fix',         'NODE',            1, 2,   'repair open and unassigned slots',   onCluster(fix)],
  ['reshard',     'NODE',            1, 2,   'move slots to one primary',          onCluster(reshard)],
  ['rebalance',   'NODE',            1, 2,   'even out the slots',                 onCluster(rebalance)],
  ['add-node',    'NEW-NODE NODE',   2, 2,   'add an empty node',                  runAdd],
  ['del-node',    'NODE ID',         2, 2,   'remove a node that has no slots',    runDelete],
  ['call',        'NODE COMMAND...', 2, ANY, 'run a command on every node',        withArgs(call)],
  ['set-timeout', 'NODE MS',         2, 2,   'set and save cluster-node-timeout',  withArgs(setNodeTimeout)],
  ['import',      'NODE',            1, 2,   'move in the keys of a server',       runImportInto],
  ['backup',      'NODE DIRECTORY',  2, 2,   'save the RDB file of each primary',  withArgs(backup)],
  ['help',        '',                0, ANY, 'show this list',                     printHelp],
];

/** redis-cli exits with 1 after this help. */
async function printHelp({ terminal }: Context): Promise<boolean> {
  const commands = COMMANDS.map(([name, args, , , about]) => [`${name} ${args}`, about]);
  const options = Object.values(CLUSTER_OPTIONS).map(({ flags, description }) => [flags, description]);
  terminal.print('Usage: --cluster COMMAND [options]\nNODE is the host:port of any node, and ID is a node ID.\n');
  terminal.print(`${terminal.table(['COMMAND', ''], commands)}\n\n${terminal.table(['OPTION', ''], options.slice(1))}`);
  return false;
}

export async function runClusterCommand(args: readonly Buffer[], settings: Settings): Promise<number> {
  const context = new Context(settings);
  try {
    const command = COMMANDS.find((row) => row[0] === settings.options.cluster);
    if (command === undefined)
      throw new Refusal('Unknown --cluster subcommand. "--cluster help" lists them.', 'stderr');
    const [name, usage, min, max, , run] = command;
    if (args.length < min || args.length > max)
      throw new Refusal(
        `[ERR] Wrong number of arguments. Use --cluster ${name} ${usage}, where NODE is host:port.`,
        'stderr',
      );
    return (await run(context, args)) ? 0 : 1;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    if (error.stream === 'stdout') context.print(error.message);
    else context.terminal.printError(error.message);
    return 1;
  } finally {
    context.close();
  }
}
