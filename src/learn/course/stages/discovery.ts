/** The commands of stage 10 that redis-cli, ioredis and redis-py send, checked as strictly as those programs read. */
import { type Reply, ReplyError } from '../../../resp/reply-parser.js';
import { emptyBitmap, formatRanges, rangesIn, SLOT_COUNT, setRange } from '../../../slots/slot-set.js';
import { Connection } from '../../../client/connection.js';
import { LOCALHOST } from '../../../deploy/ports.js';
import type { NodeProcess } from '../node-process.js';
import type { Finding, Session } from '../session.js';
import { shorten } from '../trace.js';

const SLOTS_ROW = '[first, last, ["ip", client port, "ID"]]';

/** Not valid UTF-8, and not one line. */
const BINARY_VALUE = Buffer.from('a\xff\r\n b', 'latin1');

/** A reply as JSON, in which a message can show the difference between 7 and "7". */
type Value = string | number | null | { error: string } | Value[];

export async function connectTo(session: Session, { name, port }: NodeProcess): Promise<Connection> {
  const connection = await Connection.reach({ host: LOCALHOST, port }, null).catch((error: Error) =>
    session.connectionLost(`${name}: ${error.message}.`),
  );
  session.cleanups.push(() => connection.close());
  return connection;
}

/** Unlike `NodeProcess.ask`, keeps the type of the reply. Without `open`, uses a connection of its own. */
export async function query(session: Session, node: NodeProcess, command: string, open?: Connection): Promise<Value> {
  const connection = open ?? (await connectTo(session, node));
  const request = shorten(command);
  const addReply = session.trace.addCommand(`client -> ${node.name}: ${request}`);
  const asked = connection.ask(...command.split(' ')).then(
    (reply) => ({ value: toValue(reply) }),
    (error: Error) => session.connectionLost(`${request} failed: ${error.message}.`),
  );
  const { value } = await session.answer(`${request} to ${node.name}`, asked);
  addReply(JSON.stringify(value));
  if (!open) connection.close();
  return value;
}

export async function mustReturn(
  session: Session,
  node: NodeProcess,
  command: string,
  expected: string | number,
  open?: Connection,
): Promise<void> {
  const value = await query(session, node, command, open);
  const found = `${shorten(command)} to ${node.name} got ${show(value)} instead of ${show(expected)}.`;
  session.check(value === expected || found);
}

export async function setBytes(session: Session, node: NodeProcess, key: string): Promise<void> {
  session.expect(
    'A value may have any bytes, such as 255 and a line break.',
    'Read and write a string by its length in bytes, and do not decode it as UTF-8.',
  );
  await askBytes(session, node, 'SET', key, BINARY_VALUE);
  await mustKeepBytes(session, node, key);
}

export async function mustKeepBytes(session: Session, node: NodeProcess, key: string): Promise<void> {
  const reply = await askBytes(session, node, 'GET', key);
  const found = Buffer.isBuffer(reply) ? `the bytes ${reply.toString('hex')}` : show(toValue(reply));
  const expected = `the bytes ${BINARY_VALUE.toString('hex')}`;
  session.check(found === expected || `GET ${key} got ${shorten(found)} instead of ${expected}.`);
}

async function askBytes(session: Session, node: NodeProcess, ...args: [string, string, ...Buffer[]]): Promise<Reply> {
  const request = `${args[0]} ${args[1]}`;
  const asked = (await connectTo(session, node)).ask(...args).then(
    (reply) => ({ reply }),
    (error: Error) => session.connectionLost(`${request} failed: ${error.message}.`),
  );
  return (await session.answer(request, asked)).reply;
}

/** A line may continue after a comma, as `db0:keys=1,expires=0` does. */
export async function hasLine(node: NodeProcess, command: string, line: string): Promise<Finding> {
  const reply = await node.ask(command);
  const found = `${command} to ${node.name} got ${show(reply)}, without the line ${show(`${line}\r\n`)}.`;
  return new RegExp(`(^|\r\n)${line}(,.*)?\r\n`).test(reply) || found;
}

export async function checkEmpty(session: Session, node: NodeProcess): Promise<void> {
  session.expect(
    'A new node has cluster_enabled:1 and no db0 line in INFO. CLUSTER INFO has one known node and the state fail.',
    'redis-cli --cluster create accepts only empty cluster nodes, and ioredis waits while the state is fail.',
  );
  for (const command of ['INFO', 'info cluster']) session.check(await hasLine(node, command, 'cluster_enabled:1'));
  session.check(!(await node.ask('INFO')).includes('db0:') || `INFO of ${node.name} has a db0 line.`);
  for (const line of ['cluster_known_nodes:1', 'cluster_state:fail'])
    session.check(await hasLine(node, 'CLUSTER INFO', line));
}

export async function checkClientSession(session: Session, node: NodeProcess): Promise<void> {
  session.expect(
    'An unknown command gets an error that starts with "ERR unknown command", and the connection stays open.',
    'Clients try HELLO and CLIENT when they connect. redis-py continues without HELLO only after this error.',
  );
  const connection = await connectTo(session, node);
  // A server that has HELLO refuses version 4 too, so the reply is never in RESP3.
  const hello = await node.ask('HELLO 4', 'redis-py');
  session.check(/^(-ERR unknown command( |$)|-NOPROTO)/.test(hello) || `HELLO got ${show(hello)}.`);
  await query(session, node, 'CLIENT SETINFO LIB-NAME grader', connection);
  await node.mustReply('PING', 'PONG', 'redis-py');

  session.expect('COMMAND describes get and set.', 'redis-py finds the key of a command with this table.');
  const table = await query(session, node, 'COMMAND', connection);
  const rows = Array.isArray(table) ? table : [table];
  for (const row of rows) session.check(isCommandRow(row) || `${show(row)} is not a row of COMMAND.`);
  for (const name of ['get', 'set']) {
    const row = rows.filter(isCommandRow).find(([first]) => first === name);
    const found = `COMMAND has no row "${name}" with the integers 1, 1, 1 as its key positions.`;
    session.check(row?.slice(3, 6).every((position) => position === 1) || found);
  }

  session.expect(
    'COMMAND DOCS gets an error, unless you implement it.',
    'redis-cli sends it before its prompt, and crashes if it gets the table of COMMAND.',
  );
  const docs = await query(session, node, 'COMMAND DOCS', connection);
  session.check(!(Array.isArray(docs) && docs.some(isCommandRow)) || `COMMAND DOCS got ${show(docs)}.`);

  session.expect('QUIT gets OK, and the node closes the connection.', 'quit() of ioredis waits for both.');
  await mustReturn(session, node, 'QUIT', 'OK', connection);
  await session.eventually(() => connection.isLost || 'The connection is still open.');
}

/** Compares CLUSTER SLOTS on `node` with the slots of `members`. */
export async function mapsSlots(
  session: Session,
  node: NodeProcess,
  members: readonly NodeProcess[],
): Promise<Finding> {
  const reply = await query(session, node, 'cluster SLOTS');
  const listed = new Map(members.map((member) => [member, emptyBitmap()]));
  const memberAt = (entry: Value) =>
    members.find(({ port, id }) => Array.isArray(entry) && show(entry.slice(0, 3)) === show([LOCALHOST, port, id]));
  for (const row of Array.isArray(reply) ? reply : [reply]) {
    const [first, last, ...entries] = Array.isArray(row) ? row : [];
    const [owner, ...replicas] = entries.map(memberAt);
    if (!isSlot(first) || !isSlot(last) || owner === undefined || replicas.includes(undefined))
      return `CLUSTER SLOTS on ${node.name} has ${show(row)} instead of ${SLOTS_ROW} with a running node.`;
    setRange(listed.get(owner)!, { from: first, to: last });
  }
  for (const [{ name, slots }, bitmap] of listed) {
    const [found, expected] = [bitmap, slots].map((each) => shorten(formatRanges(rangesIn(each))) || 'no slots');
    if (found !== expected) return `CLUSTER SLOTS on ${node.name} gives ${name} ${found} instead of ${expected}.`;
  }
  return true;
}

function isSlot(value: Value | undefined): value is number {
  return typeof value === 'number' && value >= 0 && value < SLOT_COUNT;
}

function isCommandRow(row: Value): row is Value[] {
  if (!Array.isArray(row) || (row.length !== 7 && row.length < 10)) return false;
  return typeof row[1] === 'number' && Array.isArray(row[2]) && Array.isArray(row[6]);
}

function toValue(reply: Reply): Value {
  if (reply instanceof ReplyError) return { error: reply.text };
  if (Array.isArray(reply)) return reply.map(toValue);
  return reply === null || typeof reply === 'number' ? reply : String(reply);
}

function show(value: Value): string {
  return shorten(JSON.stringify(value));
}
