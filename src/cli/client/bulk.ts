/** The `--scan` and `--pipe` modes of `sextet cli`. */
import { randomUUID } from 'node:crypto';
import type { ClientSession } from '../../tools/client/client-session.js';
import { formatReply } from '../../tools/client/format-reply.js';
import type { TypedReply } from '../../tools/client/typed-reply.js';
import type { ServerAddress } from '../../tools/net/client-host.js';
import { parseView } from '../../tools/topology.js';
import { UserError } from '../../tools/user-error.js';
import { pause } from '../../tools/wait.js';
import type { CommandRunner } from './command-runner.js';

export interface Scan {
  readonly cursor: string;
  readonly filters: readonly (string | Buffer)[];
  readonly coversCluster: boolean;
}

/** Prints the keys, one per line. redis-cli ignores --csv and --json here. */
export async function runScan(
  { session, options, terminal }: CommandRunner,
  scan: Scan,
  isShim: boolean,
): Promise<number> {
  const format = isShim && options.format !== 'terminal' ? 'raw' : options.format;
  for (const address of await serversOf(session, scan)) {
    session.moveTo(address);
    for await (const { keys, cursor } of pagesOf(session, scan)) {
      terminal.writeBytes(Buffer.concat(keys.map((key) => formatReply(key, format))));
      if (terminal.isStdoutClosed) return 0;
      if (cursor !== '0' && options.intervalMs > 0) await pause(options.intervalMs);
    }
  }
  return 0;
}

/** Yields the replies of SCAN from the session's server. */
export async function* pagesOf(
  session: ClientSession,
  scan: Scan,
): AsyncGenerator<{ keys: readonly TypedReply[]; cursor: string }> {
  let { cursor } = scan;
  do {
    const reply = await session.call(['SCAN', cursor, ...scan.filters]);
    const [next, keys] = reply.items ?? [];
    if (!next || !keys?.items) throw new UserError(`SCAN failed: ${reply.bytes}`);
    cursor = next.bytes.toString();
    yield { keys: keys.items, cursor };
  } while (cursor !== '0');
}

export async function serversOf(session: ClientSession, { coversCluster }: Scan): Promise<ServerAddress[]> {
  if (!coversCluster) return [session.address];
  const reply = await session.call(['CLUSTER', 'NODES']);
  if (reply.type === 'error' && reply.bytes.includes('cluster support disabled')) return [session.address];
  if (reply.type === 'error') throw new UserError(`CLUSTER NODES failed: ${reply.bytes}`);
  const { viewer, lines } = parseView(reply.bytes.toString());
  const owners = [...lines.values()].filter(({ slots }) => slots.length > 0);
  return owners.map(({ id, host, port }) => (id === viewer ? session.address : { host, port }));
}

/**
 * Sends the input to the server unchanged and counts the replies. A final ECHO of a random marker shows when the last
 * reply has arrived, so the input needs no parsing.
 */
export async function runPipe(
  { session, terminal }: CommandRunner,
  input: NodeJS.ReadableStream,
  timeoutS: number,
): Promise<number> {
  const stream = await session.connect();
  const marker = randomUUID();
  const isMarker = ({ bytes }: TypedReply) => bytes.length === marker.length && bytes.toString() === marker;
  const { connection } = stream;
  let timer: NodeJS.Timeout | undefined;
  let hasTimedOut = false;
  const sendAll = async (): Promise<void> => {
    for await (const chunk of input) {
      if (connection.isLost) return;
      await new Promise<void>((resolve) => connection.write(Buffer.from(chunk), resolve));
    }
    connection.write(Buffer.from('\r\n')); // ends an inline command on the last line
    stream.send(['ECHO', marker]);
    terminal.print('All data transferred. Waiting for the last reply...');
    if (timeoutS === 0) return;
    timer = setTimeout(() => {
      hasTimedOut = true;
      connection.close();
    }, timeoutS * 1000).unref();
    connection.onBytes = () => timer?.refresh();
  };
  sendAll().catch((error: Error) => connection.close(error.message));
  let [replies, errors] = [0, 0];
  try {
    for (let reply = await stream.next(); !isMarker(reply); reply = await stream.next()) {
      if (reply.type !== 'push') replies++;
      if (reply.type !== 'error') continue;
      errors++;
      terminal.printError(reply.bytes.toString());
    }
    terminal.print('Last reply received from server.');
  } catch (error) {
    if (!hasTimedOut) throw error;
    errors++; // as in redis-cli, so that a script which reads only the summary sees the failure
    terminal.printError(`No replies for ${timeoutS} seconds. --pipe-timeout sets a longer wait.`);
  } finally {
    clearTimeout(timer);
    terminal.print(`errors: ${errors}, replies: ${replies}`);
  }
  return errors === 0 ? 0 : 1;
}
