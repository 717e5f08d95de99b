/** What the fixtures of all test runners do after a test: collect logs and findings, and close the client. */
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import type { Cluster, Server } from '../../embed/public.js';
import bundle = require('./bundle.cjs');

/** The maximum number of lines shown from the end of each log. */
const MAX_LOG_LINES = 20;

/** The methods that node-redis, ioredis and other clients offer to close a connection. */
interface Closable {
  readonly isOpen?: boolean;
  destroy?(): unknown;
  disconnect?(): unknown;
  close(): unknown;
}

/** Returns a function that formats the lines logged since this call. It returns '' if there are none. */
function followLogs(instance: Server | Cluster): () => string {
  const servers: readonly Server[] = 'nodes' in instance ? instance.nodes : [instance];
  const marks = servers.map((server) => ({ server, from: server.log.length }));
  const newLines = ({ server: { log, url }, from }: (typeof marks)[number]): string[] => {
    const lines = log.slice(from <= log.length ? from : 0).slice(-MAX_LOG_LINES); // a long log drops its oldest lines
    return lines.length === 0 ? [] : [`log of ${url.replace(/\/\/.*@/, '//')}:`, ...lines.map((line) => `  ${line}`)];
  };
  return () => marks.flatMap(newLines).join('\n');
}

/** Returns the error with which `checkCluster` fails the test, or null. A report with only notes is printed. */
function takeClusterError(instance: Server | Cluster | null): Error | null {
  const verdict = (instance as Partial<EmbeddedServer> | null)?.takeClusterVerdict?.();
  if (verdict?.hasErrors) return new bundle.SextetError('CLUSTER_CHECK_FAILED', verdict.text);
  if (verdict) console.warn(verdict.text);
  return null;
}

/** Closes a client without sending QUIT, because the test may have killed or paused the server. */
async function endClient(client: unknown): Promise<void> {
  const closable = client as Closable;
  if (closable.isOpen === false) return;
  await (closable.destroy ?? closable.disconnect ?? closable.close).call(closable);
}

export = { followLogs, takeClusterError, endClient };
