/**
 * The optional HTTP port of a node, a sentinel or a proxy. Everything that it serves is derived from INFO output.
 *
 *    /metrics   Prometheus metrics
 *    /livez     200 while the event loop runs
 *    /readyz    200 if the server can serve clients, otherwise 503 with the reason
 */
import { type Fields, parseInfo } from '../../parsers/info.js';
import type { Server } from 'node:net';
import { listenOn } from '../net/listeners.js';
import type { ListenerDeps } from '../net/open-ports.js';
import { createHttpServer, type Page, type PageSource } from './http.js';
import { metricsOf } from './prometheus.js';

export interface MetricsConfig {
  /** 0 disables the port. */
  readonly metricsPort: number;
  /** Addresses in the syntax of `bind`, separated by spaces. */
  readonly metricsBind: string;
}

/** Returns the server's state in the format of INFO. */
export type InfoSource = () => string | Promise<string>;

/** A page takes about a millisecond of the server's thread, so each is built at most this often, after a burst. */
const BUILD_INTERVAL_MS = 50;
const BUILD_BURST = 20;
const BACKLOG = 128;

// biome-ignore format: a table
const NOT_READY: readonly (readonly [field: string, value: string, reason: string])[] = [
  ['loading',                   '1',    'the dataset is being loaded'],
  ['cluster_state',             'fail', 'the cluster is down'],
  ['master_link_status',        'down', 'the link to the primary is down'],
  ['sentinel_tilt',             '1',    'the sentinel is in TILT mode'],
  ['proxy_reachable_primaries', '0',    'the proxy cannot reach any primary'],
];

export function whyNotReady(fields: Fields): string | null {
  return NOT_READY.find(([field, value]) => fields.get(field) === value)?.[2] ?? null;
}

/** Opens the port if one is configured. On failure, logs the reason and returns false. */
export async function openMetricsPort(
  { metricsPort, metricsBind }: MetricsConfig,
  source: InfoSource,
  deps: Pick<ListenerDeps, 'note' | 'opened'>,
): Promise<boolean> {
  if (metricsPort === 0) return true;
  const pageAt = pagesOf(source);
  const make = (): Server => {
    const server = createHttpServer(pageAt);
    deps.opened(server);
    return server;
  };
  const listening = await listenOn(metricsBind.trim().split(/\s+/), metricsPort, BACKLOG, make, deps.note);
  if (!listening.ok) deps.note(listening.line);
  return listening.ok;
}

export function pagesOf(source: InfoSource, nowMs = (): number => performance.now()): PageSource {
  // INFO is a byte string, and error codes and names in it come from clients. Invalid UTF-8 is replaced.
  const info = async (): Promise<string> => Buffer.from(await source(), 'latin1').toString();
  const pages = new Map<string, () => Promise<Page>>([
    ['/livez', async () => [200, 'ok\n']],
    ['/readyz', rateLimited(async () => readinessOf(await info()), nowMs)],
    ['/metrics', rateLimited(async () => [200, metricsOf(await info())], nowMs)],
  ]);
  return async (path) => pages.get(path)?.() ?? [404, 'The paths are /metrics, /livez and /readyz\n'];
}

function readinessOf(info: string): Page {
  const reason = whyNotReady(parseInfo(info));
  return reason === null ? [200, 'ok\n'] : [503, `not ready: ${reason}\n`];
}

/** Requests above the rate get the latest page again. They do not wait, because a probe may be among them. */
function rateLimited(build: () => Promise<Page>, nowMs: () => number): () => Promise<Page> {
  let latest: Promise<Page> | null = null;
  let paidUntil = Number.NEGATIVE_INFINITY;
  return () => {
    const now = nowMs();
    if (latest !== null && paidUntil - now >= BUILD_BURST * BUILD_INTERVAL_MS) return latest;
    paidUntil = Math.max(paidUntil, now) + BUILD_INTERVAL_MS;
    return (latest = build());
  };
}
