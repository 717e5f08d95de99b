/**
 * The optional HTTP port of a node, a sentinel or a proxy. Everything that it serves is derived from INFO output.
 *
 *    /metrics   Prometheus metrics
 *    /livez     200 while the event loop runs
 *    /readyz    200 if the server can serve clients, otherwise 503 with the reason
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { listenOn } from '../net/listeners.js';
import type { ListenerDeps } from '../net/open-ports.js';
import { type InfoFields, metricsOf, parseInfo } from './prometheus.js';

export interface MetricsConfig {
  /** 0 disables the port. */
  readonly metricsPort: number;
  /** Addresses in the syntax of `bind`, separated by spaces. */
  readonly metricsBind: string;
}

/** Returns the server's state in the format of INFO. */
export type InfoSource = () => string | Promise<string>;

/** The port has no authentication, so its clients get few of the process's file descriptors, and not for long. */
const MAX_CONNECTIONS = 16;
const IDLE_TIMEOUT_MS = 10_000;
const BACKLOG = 128;

// biome-ignore format: a table
const NOT_READY: readonly (readonly [field: string, value: string, reason: string])[] = [
  ['loading',                   '1',    'the dataset is being loaded'],
  ['cluster_state',             'fail', 'the cluster is down'],
  ['master_link_status',        'down', 'the link to the primary is down'],
  ['sentinel_tilt',             '1',    'the sentinel is in TILT mode'],
  ['proxy_reachable_primaries', '0',    'the proxy cannot reach any primary'],
];

export function whyNotReady(fields: InfoFields): string | null {
  return NOT_READY.find(([field, value]) => fields.get(field) === value)?.[2] ?? null;
}

/** Opens the port if one is configured. On failure, logs the reason and returns false. */
export async function openMetricsPort(
  { metricsPort, metricsBind }: MetricsConfig,
  source: InfoSource,
  deps: Pick<ListenerDeps, 'note' | 'opened'>,
): Promise<boolean> {
  if (metricsPort === 0) return true;
  const { createServer } = process.getBuiltinModule('node:http'); // importing it would slow down every start
  const make = (): Server => {
    const limits = { requestTimeout: IDLE_TIMEOUT_MS, headersTimeout: IDLE_TIMEOUT_MS };
    const server = createServer(limits, (request, response) => void respond(request, response, source));
    server.maxConnections = MAX_CONNECTIONS;
    deps.opened(server.setTimeout(IDLE_TIMEOUT_MS));
    return server;
  };
  const listening = await listenOn(metricsBind.trim().split(/\s+/), metricsPort, BACKLOG, make, deps.note);
  if (!listening.ok) deps.note(listening.line);
  return listening.ok;
}

async function respond(
  { method, url = '' }: IncomingMessage,
  response: ServerResponse,
  source: InfoSource,
): Promise<void> {
  const [status, text] =
    method === 'GET' || method === 'HEAD' ? await pageAt(url.split('?')[0], source) : [405, 'Use GET\n'];
  // One request per connection keeps a client from queueing responses that it never reads.
  const headers = {
    'Content-Type': 'text/plain; version=0.0.4; charset=utf-8',
    Connection: 'close',
    Allow: 'GET, HEAD',
  };
  response.writeHead(status, headers).end(text);
}

async function pageAt(path: string | undefined, source: InfoSource): Promise<[status: number, text: string]> {
  if (path === '/livez') return [200, 'ok\n'];
  if (path !== '/metrics' && path !== '/readyz') return [404, 'The paths are /metrics, /livez and /readyz\n'];
  // INFO is a byte string, and error codes and names in it come from clients. Invalid UTF-8 is replaced.
  const info = Buffer.from(await source(), 'latin1').toString();
  if (path === '/metrics') return [200, metricsOf(info)];
  const reason = whyNotReady(parseInfo(info));
  return reason === null ? [200, 'ok\n'] : [503, `not ready: ${reason}\n`];
}
