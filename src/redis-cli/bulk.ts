/** The `--scan` and `--pipe` modes of `sextet cli`. */
import { randomUUID } from 'node:crypto';
import type { ClientSession } from './session/client-session.js';
import { formatReplies } from './session/format-reply.js';
import type { ReplyStream } from './session/reply-stream.js';
import type { TypedReply } from './session/typed-reply.js';
import type { ServerAddress } from '../client/client-host.js';
import { parseView } from '../parsers/topology.js';
import { UserError } from '../system/user-error.js';
import { pause } from '../system/wait.js';
import type { CommandRunner } from './command-runner.js';

export interface Scan {
  readonly cursor: string | null;
  readonly filters: readonly (string | Buffer)[];
  /** The COUNT of each call, or null for the server's default. */
  readonly count: number | 'large' | null;
  readonly coversCluster: boolean;
}

/** A page of 500 keys takes a server less than a millisecond. Long names make it smaller. */
const LARGE_PAGE = { firstCount: 100, count: 500, minCount: 10, bytes: 256 * 1024 };

/** Prints the keys, one per line. redis-cli ignores --csv and --json here. */
export async function runScan(runner: CommandRunner, scan: Scan, isShim: boolean): Promise<number> {
  const { options, terminal } = runner;
  const format = isShim && options.format !== 'terminal' ? 'raw' : options.format;
  const failure = await visitServers(runner, scan, async (session) => {
    for await (const { keys, cursor } of pagesOf(await session.connect(), scan, options.intervalMs === 0)) {
      terminal.writeBytes(formatReplies(keys, format));
      if (terminal.isStdoutClosed) return false;
      if (cursor !== '0' && options.intervalMs > 0) await pause(options.intervalMs);
    }
    return true;
  });
  if (failure !== null) throw new UserError(failure);
  return 0;
}

/** Yields the replies of SCAN. With `readsAhead`, the server prepares the next page while the caller has this one. */
export async function* pagesOf(
  stream: ReplyStream,
  scan: Scan,
  readsAhead: boolean,
): AsyncGenerator<{ keys: readonly TypedReply[]; cursor: string }> {
  let count = scan.count === 'large' ? LARGE_PAGE.firstCount : scan.count;
  const ask = (cursor: string) =>
    stream.ask([['SCAN', cursor, ...scan.filters, ...(count ? ['COUNT', `${count}`] : [])]]);
  for (let asked = ask(scan.cursor ?? '0'); ; ) {
    const [reply] = await asked;
    const [next, page] = reply?.items ?? [];
    if (!next || !page?.items) throw new UserError(`SCAN failed: ${reply?.bytes}`);
    const [cursor, keys] = [next.bytes.toString(), page.items];
    if (scan.count === 'large') {
      const keyBytes = keys.reduce((sum, { bytes }) => sum + bytes.length, 1) / (keys.length || 1);
      count = Math.max(LARGE_PAGE.minCount, Math.min(LARGE_PAGE.count, Math.floor(LARGE_PAGE.bytes / keyBytes)));
    }
    if (cursor !== '0' && readsAhead) asked = ask(cursor);
    yield { keys, cursor };
    if (cursor === '0') return;
    if (!readsAhead) asked = ask(cursor);
  }
}

/**
 * Calls `visit` for each server that a scan covers, until it returns false. For a deployment, returns the message that
 * names the primaries which have failed.
 */
export async function visitServers(
  { session, deployment }: CommandRunner,
  scan: Scan,
  visit: (session: ClientSession) => Promise<boolean>,
): Promise<string | null> {
  if (scan.cursor !== null) await deployment?.requireOneShard('--cursor', 'a cursor belongs to one of them');
  if (deployment) return deployment.visitPrimaries('The scan', visit);
  for (const address of await serversOf(session, scan)) {
    session.moveTo(address);
    if (!(await visit(session))) break;
  }
  return null;
}

async function serversOf(session: ClientSession, { coversCluster }: Scan): Promise<ServerAddress[]> {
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
  input: AsyncIterable<Buffer>,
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
      await new Promise<void>((resolve) => connection.write(chunk, resolve));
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
    for (let reply = await stream.next(); !isMarker(reply); reply = stream.poll() ?? (await stream.next())) {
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
