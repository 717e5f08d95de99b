/**
 * Runs the lab's commands on live nodes. Each uses a new connection, so that user input cannot affect polling or leave
 * connection state behind. Error replies become a `UserError`, with echoed arguments removed.
 */
import { splitArguments } from '../../base/quoting.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { CliReader } from '../../sim/playback/hand/cli-reader.js';
import { type ClientAddress, Connection, withoutArguments } from '../connection.js';
import { describeAccess } from '../doctor/access.js';
import { ANSWER_MS, type Door } from '../doctor/door.js';
import { fromHere, placeOf } from '../doctor/patient.js';
import { UserError } from '../trouble.js';
import { within } from '../wait.js';
import { enter } from './contact.js';

export async function at<T>(door: Door, work: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await enter(door);
  if (!(connection instanceof Connection)) {
    const [what, remedy] = describeAccess(connection);
    throw new UserError(`${placeOf(door.address)} ${what}: ${remedy}`);
  }
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}

export async function order(connection: Connection, ...words: (string | number | Uint8Array)[]): Promise<Reply> {
  const reply = await connection.ask(...words);
  if (reply instanceof ReplyError) throw new UserError(withoutArguments(reply));
  return reply;
}

/** Sends SHUTDOWN NOSAVE. On success the node closes the connection without a reply. */
export function end(door: Door): Promise<void> {
  return at(door, async (connection) => {
    const refused = await connection.ask('SHUTDOWN', 'NOSAVE').catch(() => null);
    if (refused instanceof ReplyError) throw new UserError(refused.text);
  });
}

/** Splits a command line into arguments as redis-cli does. */
function wordsOf(line: string): Buffer[] {
  const words = splitArguments(Buffer.from(line));
  if (words === null || words.length === 0) throw new UserError('Invalid argument(s)');
  return words;
}

/** Runs a command line on a node and returns the reply formatted as in redis-cli. */
export function type(door: Door, line: string): Promise<string> {
  return at(door, async (connection) => (await say(connection, wordsOf(line), false)).shown);
}

/** Runs a command line and follows redirections. Returns the output of each hop. */
export async function visit(door: Door, line: string): Promise<string[]> {
  const answers: string[] = [];
  let [next, isAsking] = [door, false];
  for (let hops = 0; hops < MOST_HOPS; hops++) {
    const { reply, shown } = await at(next, (connection) => say(connection, wordsOf(line), isAsking));
    const to = reply instanceof ReplyError ? redirection(reply, next.address) : null;
    if (to === null) return [...answers, shown];
    answers.push(`-> Redirected to slot [${to.slot}] located at ${placeOf(to.address)}`);
    [next, isAsking] = [{ ...next, address: to.address }, to.isAsking];
  }
  return [...answers, '(error) Too many redirections'];
}

const MOST_HOPS = 16;

function redirection({ text }: ReplyError, teller: ClientAddress) {
  const [, code, slot, host = '', port] = /^(MOVED|ASK) (\d+) (.*):(\d+)$/.exec(text) ?? [];
  if (code === undefined) return null;
  const address = fromHere({ host: host || teller.host, port: Number(port) }, teller);
  return { address, slot, isAsking: code === 'ASK' };
}

async function say(connection: Connection, words: readonly Buffer[], isAsking: boolean) {
  if (isAsking) await order(connection, 'ASKING');
  const reader = new CliReader();
  const answers: string[] = [];
  reader.asked(words.map(String));
  connection.onBytes = (bytes) => answers.push(...reader.read(bytes));
  const reply = await within(ANSWER_MS, connection.ask(...words));
  return { reply, shown: answers[0] ?? `(no reply within ${ANSWER_MS / 1000} s)` };
}
