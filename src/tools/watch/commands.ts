/**
 * Runs the lab's commands on live nodes. Each command uses a new connection, so that user input cannot affect polling
 * or leave connection state behind. An error reply is thrown as a `UserError`, without any arguments that the server
 * echoed.
 */
import { splitArguments } from '../../base/quoting.js';
import { type Address, formatAddress, resolveClusterPeer, resolveUnknownHost } from '../../client/address.js';
import { parseRedirect } from '../../client/redirect.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { CliReader } from '../../sim/playback/actions/cli-reader.js';
import { Connection } from '../net/connection.js';
import { describeAccess } from '../doctor/access.js';
import { connect, type Endpoint, REPLY_TIMEOUT_MS } from '../net/access.js';
import { withoutArguments } from '../net/errors.js';
import { UserError } from '../user-error.js';
import { within } from '../wait.js';

async function withConnection<T>(endpoint: Endpoint, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await connect(endpoint);
  if (!(connection instanceof Connection)) {
    const [what, remedy] = describeAccess(connection);
    throw new UserError(`${formatAddress(endpoint.address)} ${what}: ${remedy}`);
  }
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}

async function call(connection: Connection, ...args: (string | number | Uint8Array)[]): Promise<Reply> {
  const reply = await connection.ask(...args);
  if (reply instanceof ReplyError) throw new UserError(withoutArguments(reply));
  return reply;
}

/** Sends SHUTDOWN NOSAVE. On success the node closes the connection without a reply. */
export function shutDownNode(endpoint: Endpoint): Promise<void> {
  return withConnection(endpoint, async (connection) => {
    const refused = await connection.ask('SHUTDOWN', 'NOSAVE').catch(() => null);
    if (refused instanceof ReplyError) throw new UserError(refused.text);
  });
}

/** Splits a command line into arguments as redis-cli does. */
function argsOf(line: string): Buffer[] {
  const args = splitArguments(Buffer.from(line));
  if (args === null || args.length === 0) throw new UserError('Invalid argument(s)');
  return args;
}

/** What the user types is bound by the rules of a managed service. */
function asUser(endpoint: Endpoint): Endpoint {
  return { ...endpoint, key: { ...endpoint.key, hasService: false } };
}

/** Runs a command line on a node and returns the reply formatted as in redis-cli. */
export function runLine(endpoint: Endpoint, line: string): Promise<string> {
  return withConnection(asUser(endpoint), async (connection) => (await send(connection, argsOf(line), false)).shown);
}

/**
 * Runs a command line and follows MOVED and ASK redirections. Returns a line for each redirection, followed by the
 * final reply.
 */
export async function runWithRedirects(endpoint: Endpoint, line: string): Promise<string[]> {
  const replies: string[] = [];
  let [next, isAsking] = [asUser(endpoint), false];
  for (let hops = 0; hops < MAX_REDIRECTS; hops++) {
    const { reply, shown } = await withConnection(next, (connection) => send(connection, argsOf(line), isAsking));
    const to = reply instanceof ReplyError ? redirection(reply, next.address) : null;
    if (to === null) return [...replies, shown];
    replies.push(`-> Redirected to slot [${to.slot}] located at ${formatAddress(to.address)}`);
    [next, isAsking] = [{ ...next, address: to.address }, to.isAsking];
  }
  return [...replies, '(error) Too many redirections'];
}

const MAX_REDIRECTS = 16;

function redirection({ text }: ReplyError, sender: Address) {
  const redirect = parseRedirect(text);
  if (redirect === null) return null;
  const address = resolveClusterPeer(resolveUnknownHost(redirect.to, sender.host), sender);
  return { address, slot: redirect.slot, isAsking: redirect.kind === 'ASK' };
}

async function send(connection: Connection, args: readonly Buffer[], isAsking: boolean) {
  if (isAsking) await call(connection, 'ASKING');
  const reader = new CliReader();
  const replies: string[] = [];
  reader.expectReply(args.map(String));
  connection.onBytes = (bytes) => replies.push(...reader.read(bytes));
  const reply = await within(REPLY_TIMEOUT_MS, connection.ask(...args));
  return { reply, shown: replies[0] ?? `(no reply within ${REPLY_TIMEOUT_MS / 1000} s)` };
}
