/**
 * A command table with every row, and a helper that runs COMMAND against it.
 *
 * A row without a handler gets a no-op handler, so that COMMAND describes it too.
 */
import type { Handler, Session } from '../../src/commands/handler.js';
import type { Row } from '../../src/commands/row.js';
import { type Command, CommandTable } from '../../src/commands/table.js';
import type { Database } from '../../src/keyspace/database.js';
import { ALL_GROUPS } from '../../src/modules/builtin.js';
import { Request } from '../../src/resp/request.js';
import { ReplyWriter } from '../../src/resp/writer.js';
import { printRawReply, readRawReply } from './raw-reply.js';

const idle: Handler = () => {};

function withHandler([name, arity, flags, keys, since, run, summary]: Row): Row {
  return [name, arity, flags, keys, since, run ?? idle, summary];
}

export const ALL = new CommandTable(ALL_GROUPS.map((group) => ({ ...group, rows: group.rows.map(withHandler) })));

export function commandNamed(name: string): Command {
  const command = ALL.byName(Buffer.from(name));
  if (command === null) throw new Error(`no command '${name}'`);
  return command;
}

/** COMMAND reads only the table, so the session needs nothing else. */
const session = { node: { table: ALL } } as Session;
const noDatabase = {} as Database;

/** Runs a space-separated command and returns its reply in the format of raw-reply.ts. */
export function replyTo(line: string): string {
  const request = Request.of(...line.split(' '));
  const command = ALL.commands[ALL.find(request)];
  if (command === undefined) throw new Error(`no command for '${line}'`);
  const reply = new ReplyWriter();
  command.run(request, reply, noDatabase, session);
  return printRawReply(readRawReply(reply.buf.subarray(0, reply.pos)));
}
