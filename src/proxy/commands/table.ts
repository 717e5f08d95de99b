/** The commands that the proxy implements or refuses. All others are routed by what the cluster says about them. */
import { ERRORS } from '../../base/errors.js';
import type { Handler } from '../clients/task.js';
import { array, bulk, error, integer } from '../frames.js';
import { clientCommand } from './client.js';
import { auth, echo, hello, ping, quit, reset, select } from './connection.js';
import { onAnyPrimary, pubsubCommand, randomKey } from './fan-out.js';
import { info, resetStatistics, role } from './info.js';
import { proxyCommand } from './proxy-command.js';
import { aclLog, commandLog, latencyGraph, latencyHistogram, latencyHistory, latencyLatest } from './reports.js';
import { memoryStats } from './reports.js';
import { changeRights, configSet, deleteUsers } from './rights.js';
import { scan } from './scan.js';
import { scriptCommand } from './scripts.js';
import { subscribe, unsubscribe } from './subscriptions.js';
import { discard, exec, multi, unwatch, watch } from './transactions.js';
import { wait } from './wait.js';

const declaration = (name: string, arity: number): string =>
  array([bulk(name), integer(arity), array([]), ...[0, 0, 0].map(integer)]);

/** A COMMAND reply that declares PROXY, and QUIT, which Redis 6 does not list. */
export const OWN_COMMANDS = array([declaration('proxy', -2), declaration('quit', -1)]);

const ONE_NODE = 'is not available through the proxy, because it concerns one node. Connect to that node.';
const UNSUPPORTED = 'debug failover hotkeys module monitor psync replconf replicaof shutdown slaveof sync trimslots';

const REFUSALS = new Map<string, string>([
  ...['cluster', 'clusterscan', 'asking', 'readonly', 'readwrite'].map(
    (name) => [name, ERRORS.CLUSTER_DISABLED] as const,
  ),
  ...UNSUPPORTED.split(' ').map((name) => [name, `ERR ${name.toUpperCase()} ${ONE_NODE}`] as const),
]);

/** A row for a command also applies to its subcommands. */
const HANDLERS = new Map<string, Handler>(
  Object.entries({
    'acl|deluser': deleteUsers,
    'acl|load': changeRights,
    'acl|log': aclLog,
    'acl|setuser': changeRights,
    auth,
    client: clientCommand,
    'commandlog|get': commandLog,
    'config|resetstat': resetStatistics,
    'config|set': configSet,
    discard,
    echo,
    exec,
    hello,
    info,
    'latency|graph': latencyGraph,
    'latency|histogram': latencyHistogram,
    'latency|history': latencyHistory,
    'latency|latest': latencyLatest,
    'memory|stats': memoryStats,
    'module|list': onAnyPrimary,
    multi,
    ping,
    proxy: (client, args) => proxyCommand(client, args, isSupported),
    psubscribe: subscribe,
    pubsub: pubsubCommand,
    punsubscribe: unsubscribe,
    quit,
    randomkey: randomKey,
    reset,
    role,
    scan,
    script: scriptCommand,
    select,
    'slowlog|get': commandLog,
    ssubscribe: subscribe,
    subscribe,
    sunsubscribe: unsubscribe,
    unsubscribe,
    unwatch,
    wait,
    waitaof: wait,
    watch,
  } satisfies Record<string, Handler>),
);

/** `name` is a command or a subcommand, such as `client|list`. */
export function findHandler(name: string): Handler | null {
  const [command] = name.split('|');
  const refusal = REFUSALS.get(command);
  const handler = HANDLERS.get(name) ?? HANDLERS.get(command);
  return handler ?? (refusal === undefined ? null : () => error(refusal));
}

function isSupported(name: string): boolean {
  return !REFUSALS.has(name);
}
