/** The commands that the proxy implements or refuses. All others are routed by what the cluster says about them. */
import type { Handler } from '../clients/task.js';
import { array, bulk, error, integer } from '../frames.js';
import { clientCommand } from './client.js';
import { auth, echo, hello, ping, quit, reset, select } from './connection.js';
import { onAnyPrimary, pubsubCommand, randomKey, scan, setPassword } from './fan-out.js';
import { info, role } from './info.js';
import { proxyCommand } from './proxy-command.js';
import { scriptCommand } from './scripts.js';
import { subscribe, unsubscribe } from './subscriptions.js';
import { discard, exec, multi, unwatch, watch } from './transactions.js';
import { wait } from './wait.js';

const declaration = (name: string, arity: number): string =>
  array([bulk(name), integer(arity), array([]), ...[0, 0, 0].map(integer)]);

/** A COMMAND reply that declares PROXY, and QUIT, which Redis 6 does not list. */
export const OWN_COMMANDS = array([declaration('proxy', -2), declaration('quit', -1)]);

const NO_CLUSTER = 'This instance has cluster support disabled';
const ONE_NODE = 'is not available through the proxy, because it concerns one node. Connect to that node.';
const UNSUPPORTED = 'debug failover hotkeys module monitor psync replconf replicaof shutdown slaveof sync trimslots';

const REFUSALS = new Map<string, string>([
  ...['cluster', 'clusterscan', 'asking', 'readonly', 'readwrite'].map((name) => [name, NO_CLUSTER] as const),
  ...UNSUPPORTED.split(' ').map((name) => [name, `${name.toUpperCase()} ${ONE_NODE}`] as const),
]);

/** A row for a command also applies to its subcommands. */
const HANDLERS = new Map<string, Handler>(
  Object.entries({
    auth,
    client: clientCommand,
    'config|set': setPassword,
    'acl|setuser': setPassword,
    'acl|load': setPassword,
    discard,
    echo,
    exec,
    hello,
    info,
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
  return handler ?? (refusal === undefined ? null : () => error(`ERR ${refusal}`));
}

function isSupported(name: string): boolean {
  return !REFUSALS.has(name);
}
