/**
 * INFO and ROLE, as one standalone server would answer them. INFO is the text of the first primary, with the totals of
 * all primaries for sizes and counters, and the proxy's own values for its process and its clients.
 */
import { SEXTET_VERSION } from '../../base/version.js';
import { count, parseInfoSections, parsePairs } from '../../parsers/info.js';
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, callAll, type Handler, replyOf, send, type Task } from '../clients/task.js';
import { array, bulk, decode, integer, isError, textOf, verbatim } from '../frames.js';
import type { ClusterProxy } from '../proxy.js';
import { combine } from '../routing/combine.js';
import { sendToNodes, workingNodes } from './fan-out.js';

type Fields = Record<string, string | number>;
type Statistics = ReturnType<typeof statisticsOf>;

const SUMMED = new Set(
  [
    'used_memory used_memory_rss used_memory_peak used_memory_dataset used_memory_overhead maxmemory',
    'expired_keys evicted_keys keyspace_hits keyspace_misses instantaneous_ops_per_sec total_error_replies',
    'rdb_changes_since_last_save used_cpu_sys used_cpu_user',
  ].flatMap((names) => names.split(' ')),
);
/** Fields such as `db0:keys=1,expires=0`. A node omits them while they are zero. */
const COMPOUND = /^(db\d+|cmdstat_.*|errorstat_.*)$/;

export function statisticsOf(proxy: ClusterProxy) {
  const clients = [...proxy.clients.values()];
  return {
    connected_clients: clients.length,
    blocked_clients: clients.filter(({ unblock }) => unblock !== null).length,
    tracking_clients: clients.filter(({ tracking }) => tracking !== null).length,
    total_connections_received: proxy.connectionCount,
    total_commands_processed: proxy.commandCount,
    rejected_connections: proxy.rejectedCount,
    evicted_clients: proxy.limits.evicted,
    proxy_links: proxy.links.open.size,
    proxy_redirects: proxy.forwarder.redirects,
    proxy_retries: proxy.forwarder.retries,
    proxy_unknown_outcomes: proxy.forwarder.unknownOutcomes,
    proxy_memory_rss: proxy.host.process.rssBytes(),
  };
}

/** Returns the totals of all workers. */
export function* collectStatistics(client: ProxyClient): Task<Statistics> {
  return totalsOf(yield* askWorkers(client, { kind: 'statistics' }));
}

/** Reports the proxy's own state in the format of INFO, for the metrics port. It does not wait for any node. */
export function describeProxy(proxy: ClusterProxy, done: (info: string) => void): void {
  proxy.askAll({ kind: 'statistics' }, (answers) => {
    const statistics = totalsOf(answers);
    const { primaries } = proxy.map;
    const answering = primaries.filter((node) => !proxy.discovery.silent.has(node.address));
    const fields = {
      redis_mode: 'proxy',
      ...processFields(proxy),
      ...statistics,
      maxclients: proxy.settings.maxclients,
      used_memory_rss: statistics.proxy_memory_rss,
      proxy_threads: proxy.workers.count,
      proxy_primaries: primaries.length,
      proxy_reachable_primaries: answering.filter((node) => node.isUsable && node.isReachable).length,
    };
    done(formatSections([['Proxy', fields]]));
  });
}

function totalsOf(answers: readonly string[]): Statistics {
  const [totals, ...others] = answers.filter((text) => text !== '').map((text) => JSON.parse(text) as Statistics);
  for (const other of others)
    for (const name of Object.keys(totals) as (keyof Statistics)[]) totals[name] += other[name];
  return totals;
}

export function processFields({ host, settings, nowMs, startedAt }: ClusterProxy): Fields {
  const seconds = Math.floor((nowMs - startedAt) / 1000);
  return {
    process_id: host.process.pid,
    tcp_port: settings.port || settings['tls-port'],
    uptime_in_seconds: seconds,
    uptime_in_days: Math.floor(seconds / 86_400),
    config_file: host.process.configFile,
  };
}

export function formatSections(sections: Iterable<readonly [string, Fields]>): string {
  const lines = (fields: Fields): string[] => Object.entries(fields).map(([name, value]) => `${name}:${value}\r\n`);
  return [...sections].map(([title, fields]) => `# ${title}\r\n${lines(fields).join('')}`).join('\r\n');
}

export function* info(client: ProxyClient, command: readonly string[]): Task {
  const { proxy } = client;
  // Clients send INFO when they connect, so it must not wait for a shard that is failing over.
  const nodes = proxy.map.primaries.filter((node) => node.isUsable && node.isReachable);
  const requests = nodes.map((node) => ({ command, node }));
  const replies = (yield* callAll(client, requests)).filter(({ failure }) => failure === null).map(replyOf);
  if (replies.length === 0) replies.push(yield* send(client, { command, isRepeatable: true }));
  if (replies.every(isError)) return replies[0];
  const sections = mergeSections(replies.filter((reply) => !isError(reply)).map((reply) => textOf(decode(reply))));
  const statistics = yield* collectStatistics(client);
  const modes = { redis_mode: 'standalone', server_mode: 'standalone', cluster_enabled: 0 };
  const own: Fields = { ...processFields(proxy), ...statistics, ...modes, maxclients: proxy.settings.maxclients };
  for (const fields of sections.values())
    for (const name of Object.keys(fields)) if (Object.hasOwn(own, name)) fields[name] = own[name];
  if (sections.has('Replication')) sections.set('Replication', { role: 'master', connected_slaves: 0 });
  if (command.length === 1 || command.slice(1).some((name) => /^(proxy|default|all|everything)$/i.test(name)))
    sections.set('Proxy', {
      proxy_version: SEXTET_VERSION,
      proxy_threads: proxy.workers.count,
      proxy_primaries: proxy.map.primaries.length,
      proxy_reachable_primaries: nodes.length,
      ...Object.fromEntries(Object.entries(statistics).filter(([name]) => name.startsWith('proxy_'))),
    });
  return verbatim(client.resp, formatSections(sections));
}

function mergeSections(texts: readonly string[]): Map<string, Fields> {
  const sections = new Map<string, Fields>();
  for (const [index, text] of texts.entries()) {
    for (const { title, fields: own } of parseInfoSections(text)) {
      const fields = sections.get(title) ?? {};
      sections.set(title, fields);
      for (const [name, value] of own) {
        const earlier = Object.hasOwn(fields, name) ? String(fields[name]) : null;
        if (COMPOUND.test(name)) fields[name] = earlier === null ? value : addCompound(earlier, value);
        else if (index === 0) fields[name] = name === 'module' ? allModulesIn(text) : value;
        else if (SUMMED.has(name)) fields[name] = Number((Number(earlier) + Number(value)).toFixed(6));
      }
    }
  }
  const memory = sections.get('Memory') ?? {};
  for (const name of Object.keys(memory))
    if (SUMMED.has(name) && `${name}_human` in memory) memory[`${name}_human`] = humanBytes(Number(memory[name]));
  return sections;
}

/** INFO repeats the name `module`, so the later lines become part of the first one's value. */
function allModulesIn(text: string): string {
  return (text.match(/(?<=^module:).*/gm) ?? []).join('\r\nmodule:');
}

function addCompound(first: string, second: string): string {
  const [a, b] = [parsePairs(first), parsePairs(second)];
  const total = (name: string): number => count(a, name) + count(b, name);
  const valueFor = (name: string): string | number => {
    if (name === 'usec_per_call') return (total('usec') / (total('calls') || 1)).toFixed(2);
    if (name !== 'avg_ttl') return total(name);
    const weighted = [a, b].map((db) => count(db, 'avg_ttl') * count(db, 'expires'));
    return Math.round((weighted[0] + weighted[1]) / (total('expires') || 1));
  };
  return [...a.keys()].map((name) => `${name}=${valueFor(name)}`).join(',');
}

export function humanBytes(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${'BKMGT'[power]}`;
}

/** CONFIG RESETSTAT. INFO reports the counters of the proxy as well as those of the nodes. */
export function* resetStatistics(client: ProxyClient, command: readonly string[]): Task {
  const replies = yield* sendToNodes(client, workingNodes(client), { command, isRepeatable: true }, true);
  if (!replies.some(isError)) yield* askWorkers(client, { kind: 'reset-statistics' });
  return combine('all_succeeded', replies);
}

export const role: Handler = () => array([bulk('master'), integer(0), array([])]);
