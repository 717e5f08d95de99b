/** PROXY: the administration commands of redis-cluster-proxy, and PROXY EXPLAIN. */
import { wrongSubcommand } from '../../base/errors.js';
import type { LogLevel } from '../../base/host.js';
import { SEXTET_VERSION } from '../../base/version.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, type Task, waitFor } from '../clients/task.js';
import { array, bulk, bulks, error, type Frame, integer, map, nil, OK, requestOf, verbatim } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { slotOf } from '../routing/keys.js';
import { crossSlotRoute, describeRoute, route } from '../routing/route.js';
import { formatEntryPoint } from '../routing/topology.js';
import { applySetting, findSetting, SECRET_SETTINGS, SETTINGS, type Settings } from '../settings.js';
import { checkPermission } from './connection.js';
import { collectStatistics, formatSections, humanBytes, processFields } from './info.js';

/** The log levels of redis-cluster-proxy, as levels of the Host's log. */
export const LOG_LEVELS: Readonly<Record<Settings['log-level'], LogLevel>> = {
  debug: 'debug',
  info: 'verbose',
  success: 'notice',
  warning: 'warning',
  error: 'warning',
};

const HELP = [
  'PROXY <subcommand> [<arg> ...]. Subcommands are:',
  'INFO [<section>] -- Return information about the proxy.',
  'CONFIG GET <name> | SET <name> <value> -- Read or change a setting.',
  "MULTIPLEXING STATUS | OFF -- Show whether this client's links are shared, or make them private.",
  'COMMAND [UNSUPPORTED | CROSSSLOTS-UNSUPPORTED] -- List commands: name, arity, first key, last key, step, supported.',
  'CLUSTER [INFO | STATUS | CONNECTION | NODES | UPDATE] -- Show or refresh the view of the cluster.',
  'EXPLAIN <command> [<arg> ...] -- Say where a command would run, and why.',
  "CLIENT ID | THREAD -- Return this client's thread and ID.",
  'LOG [<level>] <message> -- Write a line to the log.',
  'DEBUG LINKS -- List the links of this thread.',
  'SHUTDOWN [ASAP] -- Stop the proxy.',
];

const status = (text: string): string => `+${text}\r\n`;

export function* proxyCommand(
  client: ProxyClient,
  args: readonly string[],
  isSupported: (name: string) => boolean,
): Task {
  const { proxy } = client;
  const [subcommand, option = ''] = args.slice(1, 3).map((arg) => arg.toLowerCase());
  if (['config', 'log', 'debug', 'shutdown'].includes(subcommand)) {
    // These are allowed to the users who may run CONFIG SET. The node rejects the made-up parameter.
    const refusal = yield* checkPermission(
      client,
      ['CONFIG', 'SET', 'proxy-permission-check', ''],
      /^ERR Un\w+ (opt|CONF)/,
    );
    if (refusal !== null) return refusal;
  }
  if (subcommand === 'info') return yield* proxyInfo(client, option);
  if (subcommand === 'config') return yield* config(client, option, args.slice(3));
  if (subcommand === 'cluster') return yield* cluster(client, option || 'info');
  if (subcommand === 'command') return listCommands(proxy.catalog.all, option, isSupported);
  if (subcommand === 'explain' && args.length > 2) return explain(client, args.slice(2));
  if (subcommand === 'log' && args.length > 2) return log(client, args.slice(2));
  switch (`${subcommand} ${option}`.trimEnd()) {
    case 'help':
      return array(HELP.map(status));
    case 'multiplexing status':
      return bulk(client.isMultiplexed ? 'on' : 'off');
    case 'multiplexing off':
      client.links = client.privateLinks;
      return OK;
    case 'client id':
      return bulk(`${proxy.workers.index}:${client.id}`);
    case 'client thread':
      return integer(proxy.workers.index);
    case 'debug links':
      return bulks([...proxy.links.open].map((it) => `${it.node.address} ${it.state} pending=${it.pendingCount}`));
    case 'shutdown':
    case 'shutdown asap':
      proxy.host.log.log('warning', `Client ${client.socket.remote} requested a shutdown`);
      (proxy.options.shutDown ?? (() => proxy.stop()))();
      return '';
    default:
      return error(wrongSubcommand('PROXY', args[1]));
  }
}

function* proxyInfo(client: ProxyClient, section: string): Task {
  const { proxy } = client;
  const { settings, host } = proxy;
  const statistics = yield* collectStatistics(client);
  const sections = Object.entries({
    Proxy: {
      proxy_version: SEXTET_VERSION,
      os: host.process.os,
      threads: proxy.workers.count,
      ...processFields(proxy),
      acl_user: settings['auth-user'] || 'default',
    },
    Memory: {
      used_memory: statistics.proxy_memory_rss,
      used_memory_human: humanBytes(statistics.proxy_memory_rss),
      total_system_memory: host.process.totalMemoryBytes(),
    },
    Clients: { connected_clients: statistics.connected_clients, max_clients: settings.maxclients },
    Cluster: {
      address: proxy.options.entryPoints.map(formatEntryPoint).join(','),
      entry_node: proxy.discovery.entryPoint,
    },
  });
  const isWanted = (title: string): boolean => ['', 'all', 'default', title.toLowerCase()].includes(section);
  return verbatim(client.resp, formatSections(sections.filter(([title]) => isWanted(title))));
}

function* config(client: ProxyClient, action: string, [written = '', ...values]: readonly string[]): Task {
  const { settings } = client.proxy;
  const name = findSetting(written);
  if (!(action === 'get' && values.length === 0) && !(action === 'set' && values.length === 1))
    return error('ERR Use PROXY CONFIG GET <name> or PROXY CONFIG SET <name> <value>');
  if (name === null || SECRET_SETTINGS.includes(name)) return error('ERR Invalid config option');
  const value = settings[name];
  if (action === 'get') return array([bulk(name), typeof value === 'string' ? bulk(value) : integer(Number(value))]);
  if (!SETTINGS[name].isMutable) return error(`ERR ${name} cannot be changed while the proxy is running`);
  const problem = applySetting({ ...settings }, name, values[0]);
  if (problem !== null) return error(`ERR ${problem}`);
  yield* askWorkers(client, { kind: 'set', name, value: values[0] });
  return OK;
}

function* cluster(client: ProxyClient, what: string): Task {
  const { discovery, map: clusterMap } = client.proxy;
  if (what === 'update') {
    for (const { description } of clusterMap.nodes.filter((node) => node.isUsable))
      if (yield* waitFor<boolean>((done) => discovery.refresh(description, done))) return OK;
    return error('CLUSTERDOWN No node of the cluster can be reached');
  }
  const describe = (node: BackendNode): string =>
    map(client.resp, {
      name: bulk(node.description.id),
      ip: bulk(node.description.host),
      port: integer(node.description.port),
      slots: integer(node.description.slots.reduce((sum, { from, to }) => sum + to - from + 1, 0)),
      replicas: integer(node.replicas.length),
      connected: integer(Number(node.isUsable && node.isReachable)),
    });
  const fields = {
    status: bulk(discovery.status),
    connection: bulk(client.isMultiplexed ? 'shared' : 'private'),
    nodes: array(clusterMap.primaries.map(describe)),
  };
  if (what === 'info') return map(client.resp, fields);
  return new Map(Object.entries(fields)).get(what) ?? error('ERR Invalid PROXY CLUSTER subcommand. Try PROXY HELP.');
}

function listCommands(specs: readonly CommandSpec[], filter: string, isSupported: (name: string) => boolean): Frame {
  const hasSeveralKeys = ({ keySpecs }: CommandSpec): boolean =>
    keySpecs.length > 1 || keySpecs.some(({ lastKey, countAt }) => lastKey !== 0 || countAt >= 0);
  const isListed = new Map<string, (spec: CommandSpec) => boolean>([
    ['', () => true],
    ['unsupported', ({ name }) => !isSupported(name)],
    [
      'crossslots-unsupported',
      (spec) => hasSeveralKeys(spec) && crossSlotRoute(spec) === null && !/subscribe$/.test(spec.name),
    ],
  ]).get(filter);
  if (isListed === undefined) return error('ERR Invalid PROXY COMMAND filter. Try PROXY HELP.');
  const row = ({ name, arity, keyRange }: CommandSpec): string =>
    array([bulk(name), ...[arity, ...keyRange, Number(isSupported(name))].map(integer)]);
  return array(specs.filter(isListed).map(row));
}

function explain({ proxy, resp }: ProxyClient, args: readonly string[]): Frame {
  const request = requestOf(args);
  const spec = proxy.catalog.find(request);
  if (spec === null) return error(`ERR unknown command '${args[0].slice(0, 128)}'`);
  const slot = slotOf(spec, request);
  const decision = route(spec, request, slot, proxy.settings['enable-cross-slot']);
  const owner = slot < 0 ? null : proxy.map.owners[slot];
  return map(resp, {
    route: bulk(decision.to),
    slot: slot < 0 ? nil(resp) : integer(slot),
    node: owner === null ? nil(resp) : bulk(owner.address),
    reason: bulk(describeRoute(decision, spec.name)),
  });
}

function log({ proxy }: ProxyClient, args: readonly string[]): Frame {
  const level = args.length === 1 ? 'debug' : SETTINGS['log-level'].parse(args[0]);
  if (level === undefined || args.length > 2) return error(`ERR The level must be ${SETTINGS['log-level'].expected}`);
  proxy.host.log.log(LOG_LEVELS[level], args[args.length - 1]);
  return OK;
}
