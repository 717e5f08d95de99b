/** What the fixtures of all test runners do after a test: collect the server logs and close the test's client. */
import type { Cluster, Server } from '../public.js';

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

/** Closes a client without sending QUIT, because the test may have killed or paused the server. */
async function endClient(client: unknown): Promise<void> {
  const closable = client as Closable;
  if (closable.isOpen === false) return;
  await (closable.destroy ?? closable.disconnect ?? closable.close).call(closable);
}

export = { followLogs, endClient };
