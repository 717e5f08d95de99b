/**
 * Runs single commands of the lab on live nodes. Each uses a new connection, so that user input cannot affect polling.
 * A failure is thrown as a `UserError`.
 */
import { splitArguments } from '../../base/quoting.js';
import { type Address, formatAddress, resolveClusterPeer, resolveUnknownHost } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';
import { ReplyError } from '../../resp/reply-reader.js';
import { CliParser, type CliReply, formatReply, isPrintedRaw } from '../playback/actions/cli-reader.js';
import { Connection } from '../../client/connection.js';
import { describeAccess } from '../../client/access-advice.js';
import { connect, type Endpoint, REPLY_TIMEOUT_MS } from '../../client/access.js';
import { UserError } from '../../system/user-error.js';
import { within } from '../../system/wait.js';
import { namesOf, redactReply } from './secrets.js';

/** The page cannot show more, and the parser reads an incomplete reply again with each chunk. */
const MAX_REPLY_BYTES = 2 * 1024 * 1024;
const MAX_REDIRECTS = 16;

/** The commands whose effect ends with their connection. */
const STATEFUL = new Set([
  ...'multi watch readonly readwrite asking select auth subscribe psubscribe ssubscribe monitor'.split(' '),
  ...'setname setinfo reply tracking caching no-evict no-touch'.split(' ').map((word) => `client ${word}`),
]);

export async function open(endpoint: Endpoint): Promise<Connection> {
  const connection = await connect(endpoint);
  if (connection instanceof Connection) return connection;
  const [what, remedy] = describeAccess(connection);
  throw new UserError(`Could not connect: ${formatAddress(endpoint.address)} ${what}: ${remedy}`);
}

async function withConnection<T>(endpoint: Endpoint, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await open(endpoint);
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}

/** Sends SHUTDOWN NOSAVE. On success the node closes the connection without a reply. */
export function shutDownNode(endpoint: Endpoint): Promise<void> {
  return withConnection(endpoint, async (connection) => {
    const refused = await connection.ask('SHUTDOWN', 'NOSAVE').catch(() => null);
    if (refused instanceof ReplyError) throw new UserError(refused.text);
  });
}

/** Splits a command line into arguments as redis-cli does. */
export function argsOf(line: string): Buffer[] {
  const args = splitArguments(Buffer.from(line));
  if (args === null || args.length === 0) throw new UserError('Invalid argument(s)');
  if (['sync', 'psync'].includes(namesOf(args)[0]))
    throw new UserError('The lab cannot show a replication stream. Use redis-cli for this command.');
  return args;
}

/** What the user types is bound by the rules of a managed service. */
export function asUser(endpoint: Endpoint): Endpoint {
  return { ...endpoint, key: { ...endpoint.key, hasService: false } };
}

/** Returns the next complete replies of a detached connection. */
export async function readReplies(connection: Connection, parser: CliParser): Promise<CliReply[]> {
  for (;;) {
    if (parser.pendingBytes > MAX_REPLY_BYTES)
      throw new UserError(`the reply is longer than ${MAX_REPLY_BYTES / 1024 / 1024} MB, which the lab cannot show`);
    const replies = parser.read(await connection.read());
    if (replies.length > 0) return replies;
  }
}

/**
 * Runs a command line and follows MOVED and ASK redirections. Passes a line for each redirection to `show`, and then
 * the final reply.
 */
export async function runWithRedirects(endpoint: Endpoint, line: string, show: (text: string) => void): Promise<void> {
  const args = argsOf(line);
  const [command, subcommand] = namesOf(args);
  if (STATEFUL.has(command) || STATEFUL.has(subcommand))
    throw new UserError(`${command.toUpperCase()} needs a connection that stays open. Enter it in this console.`);
  let [next, isAsking] = [asUser(endpoint), false];
  for (let hops = 0; hops < MAX_REDIRECTS; hops++) {
    const reply = await withConnection(next, (one) => within(REPLY_TIMEOUT_MS, send(one, args, isAsking)));
    if (reply === null) return show(`(no reply within ${REPLY_TIMEOUT_MS / 1000} s)`);
    const to = reply.type === '-' ? redirection(String(reply.bytes), next.address) : null;
    if (to === null) return show(formatReply(redactReply(args, reply), isPrintedRaw(args.map(String))));
    show(`-> Redirected to slot [${to.slot}] located at ${formatAddress(to.address)}`);
    [next, isAsking] = [{ ...next, address: to.address }, to.isAsking];
  }
  show('(error) Too many redirections');
}

function redirection(text: string, sender: Address) {
  const redirect = parseRedirect(text);
  if (redirect === null) return null;
  const address = resolveClusterPeer(resolveUnknownHost(redirect.to, sender.host), sender);
  return { address, slot: redirect.slot, isAsking: redirect.kind === 'ASK' };
}

async function send(connection: Connection, args: readonly Buffer[], isAsking: boolean): Promise<CliReply> {
  if (isAsking) await connection.call('ASKING');
  connection.detach();
  connection.send(args);
  return (await readReplies(connection, new CliParser()))[0]!;
}
