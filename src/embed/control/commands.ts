/**
 * The SEXTET command group. Only a server with the `control` option has it.
 *
 *   SEXTET ADVANCE 1000 ─▶ the client blocks ─▶ the action runs outside the command ─▶ reply
 *
 * An action may pause or stop the node that received it. The reply is therefore sent directly, and the client's socket
 * outlives the node until then.
 */
import { byteString } from '../../base/text.js';
import type { DocRow } from '../../commands/docs-syntax.js';
import type { Handler } from '../../commands/handler.js';
import type { Row } from '../../commands/row.js';
import type { CommandGroup } from '../../commands/table.js';
import type { Client } from '../../node/client.js';
import type { Node } from '../../node/node.js';
import { ReplyWriter } from '../../resp/writer.js';
import { realImmediate } from '../../server/real-timers.js';
import { ACTIONS, type ControlResult } from './actions.js';
import { usageOf } from '../../faults/words.js';

export type RunControl = (name: string, args: readonly Buffer[]) => Promise<ControlResult>;

/** What the commands need from the instance of their node. */
export interface ControlHost {
  readonly node: Node;
  readonly isStopped: boolean;
  /** The clients that wait for a reply. Stopping the node must leave their sockets open. */
  readonly controllers: Set<Client>;
}

const FLAGS = 'noscript loading stale no_multi allow_busy extension @admin @dangerous';

export function controlGroup(host: ControlHost, run: RunControl): CommandGroup {
  const handlerOf =
    (name: string): Handler =>
    (request, _reply, _db, session) => {
      const args = Array.from({ length: request.argc - 2 }, (_, i) => Buffer.from(request.bytes(i + 2)));
      const client = session as Client;
      const timedOut = (reply: ReplyWriter): void => reply.error('UNBLOCKED the action continues without this client');
      session.block(request, { timeoutMs: 0, keys: null, survivesRoleChange: true, isDelay: true, timedOut });
      host.controllers.add(client);
      // The server may be closed before the action begins, and RESTART must not bring it back.
      const act = (): Promise<ControlResult> =>
        host.isStopped ? Promise.reject(new Error('The server has stopped')) : run(name, args);
      realImmediate(() =>
        act().then(
          (result) => respond(host, client, (reply) => writeResult(reply, result)),
          ({ message }: Error) => respond(host, client, (reply) => reply.error(errorReply(message))),
        ),
      );
    };
  const rows: Row[] = [
    ['sextet', -2, 'extension', '', '7.0.0', null, 'A container for the clock and fault controls of a test server.'],
    ['sextet|help', 2, FLAGS, '', '7.0.0', help, 'Lists the subcommands.'],
    ...ACTIONS.map(
      ([name, arity, , summary]): Row => [`sextet|${name}`, arity, FLAGS, '', '7.0.0', handlerOf(name), summary],
    ),
  ];
  const syntaxOf = (name: string): string => ACTIONS.find((row) => `sextet|${row[0]}` === name)?.[2] ?? '';
  return { name: 'server', rows, docs: () => rows.map(([name]): DocRow => [name, 'O(1)', syntaxOf(name)]) };
}

const help: Handler = (_request, reply) =>
  reply.lines([
    'SEXTET <subcommand> [<arg> ...]. A node is host:port, a port, a node ID or a name. Subcommands are:',
    ...ACTIONS.flatMap(([name, , syntax, summary]) => [usageOf(name, syntax), `    ${summary}`]),
  ]);

function errorReply(message: string): string {
  return byteString(`ERR ${message.split(/[\r\n]/)[0]?.replace(/^ERR /, '')}`);
}

function writeResult(reply: ReplyWriter, result: ControlResult): void {
  if (result === undefined) reply.ok();
  else if (typeof result === 'number') reply.integer(result);
  else if (typeof result === 'string') reply.bulkText(result);
  else {
    reply.arrayHeader(result.length);
    for (const text of result) reply.bulkText(text);
  }
}

function respond(host: ControlHost, client: Client, write: (reply: ReplyWriter) => void): void {
  host.controllers.delete(client);
  if (!host.isStopped) {
    host.node.blocking.unblockWith(client, write);
    host.node.replyQueue.sendAll();
    return;
  }
  const reply = new ReplyWriter();
  reply.resp = client.resp;
  write(reply);
  client.link.write(reply.buf.subarray(0, reply.pos));
  client.link.end();
}
