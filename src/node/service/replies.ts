/** The commands that a managed service answers in its own way. Their handlers run only for the user's clients. */
import type { Restriction, Service } from '../../base/services/rule.js';
import type { Handler } from '../../commands/handler.js';
import type { Command } from '../../commands/table.js';
import { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Node } from '../node.js';
import { singleShardHandlers } from './single-shard.js';

interface Reporter {
  readonly service: Service;
  /** Returns true if the rule must be enforced. */
  report(rule: Restriction, command: Command): boolean;
}

/**
 * A large cursor is BASE + cursor * STEP + STEP / 2 + 1. That number is odd, whereas a double of this size is even,
 * also after it has been printed. Rounding moves it by less than STEP / 2, so the real cursor can still be recovered.
 */
const CURSOR_BASE = 0x80d4n << 48n;
const CURSOR_STEP = 8192n;
const LARGE_CURSOR = /^\d{19,20}$/;

const NODE_LISTS = ['cluster|nodes', 'cluster|replicas', 'cluster|slaves'];

/** Returns the handlers by the names of their commands. */
export function replacementsOf(node: Node, reporter: Reporter): Map<string, Handler> {
  const { service } = reporter;
  const commandNamed = (name: string): Command<Handler> => node.table.commands.find((each) => each.name === name)!;
  const handlers = new Map<string, Handler>([
    ['info', infoHandler(node, service)],
    ['hello', helloHandler(node, service, commandNamed('hello').run)],
    ...(service.isSingleShard ? singleShardHandlers(node) : []),
  ]);
  for (const rule of service.rules) {
    if (rule.kind === 'named-nodes')
      for (const name of NODE_LISTS) handlers.set(name, withHostnames(commandNamed(name).run, rule.busPort));
    if (rule.kind !== 'ignored' && rule.kind !== 'rounded-cursor') continue;
    for (const command of rule.commands?.map(commandNamed) ?? []) {
      const wrap = rule.kind === 'ignored' ? ignoring : withLargeCursors;
      handlers.set(
        command.name,
        wrap(command.run, () => reporter.report(rule, command)),
      );
    }
  }
  return handlers;
}

/** The engine's version, with a patch number. If the user has chosen another profile, that one's version stays. */
function versionOf({ profile }: Node, { compat, version }: Service): string {
  return profile.name !== compat || profile.version.startsWith(`${version}.`) ? profile.version : `${version}.0`;
}

function infoHandler(node: Node, service: Service): Handler {
  const { profile } = node;
  const fields = new Map([
    ['redis_version', profile.redisVersion],
    [`${profile.server}_version`, versionOf(node, service)],
  ]);
  if (service.rules.some(({ kind }) => kind === 'short-version'))
    for (const [name, version] of fields) fields.set(name, version.split('.', 2).join('.'));
  if (service.isSingleShard)
    fields.set('redis_mode', 'cluster').set('server_mode', 'cluster').set('cluster_enabled', '1');
  for (const rule of service.rules)
    if (rule.kind === 'info') for (const [name, value] of Object.entries(rule.values)) fields.set(name, value);
  const pattern = new RegExp(`^(${[...fields.keys()].join('|')}):.*`, 'gm');
  return (request, reply) => {
    const sections = Array.from({ length: request.argc - 1 }, (_, i) => request.text(i + 1).toLowerCase());
    reply.verbatim(node.server.info(sections).replace(pattern, (_, name) => `${name}:${fields.get(name)}`));
  };
}

function helloHandler(node: Node, service: Service, run: Handler): Handler {
  const version = (value: string): string => bulk('version') + bulk(value);
  const mode = bulk(service.isSingleShard ? 'cluster' : 'standalone');
  const edit = (start: string): string =>
    start.replace(version(node.profile.version), version(versionOf(node, service))).replace(bulk('standalone'), mode);
  return (request, reply, db, session) => {
    const mark = reply.mark();
    run(request, reply, db, session);
    editReply(reply, mark, edit);
  };
}

/** A client that reads the nodes' IP addresses from these replies would fail the check of the certificate. */
function withHostnames(run: Handler, busPort: number): Handler {
  return (request, reply, db, session) => {
    const mark = reply.mark();
    run(request, reply, db, session);
    if (session.node.clusterApi?.preferredEndpoint !== 'hostname') return;
    const text = reply.takeFrom(mark).toString('latin1');
    reply.raw(
      text.replace(/^([$=])\d+\r\n([^\r]*)/gm, (_, type, lines) => {
        const named = lines.replace(/ \S*:(\d+)@\d+,([^\s,]+)\S*/g, ` $2:$1@${busPort}`);
        return `${type}${named.length}\r\n${named}`;
      }),
    );
  };
}

function ignoring(run: Handler, report: () => boolean): Handler {
  return (request, reply, db, session) => (report() ? reply.ok() : run(request, reply, db, session));
}

/** A cursor that the client has rounded restarts the scan. No source shows the cursors that a script gets. */
function withLargeCursors(run: Handler, report: () => boolean): Handler {
  return (request, reply, db, session) => {
    if (session.isScript) return run(request, reply, db, session);
    const args = Array.from({ length: request.argc }, (_, i): string | Uint8Array => request.bytes(i));
    if (request.len[1]! <= 20 && LARGE_CURSOR.test(request.text(1))) {
      const given = BigInt(request.text(1));
      const cursor = given < CURSOR_BASE ? 0n : (given - CURSOR_BASE) / CURSOR_STEP;
      args[1] = given !== largeCursorOf(cursor) && report() ? '0' : String(cursor);
    }
    const mark = reply.mark();
    run(Request.of(...args), reply, db, session);
    editReply(reply, mark, (start) =>
      start.replace(/^\*2\r\n\$\d+\r\n([1-9]\d*)\r\n/, (_, next) => `*2\r\n${bulk(`${largeCursorOf(BigInt(next))}`)}`),
    );
  };
}

function largeCursorOf(cursor: bigint): bigint {
  return CURSOR_BASE + cursor * CURSOR_STEP + CURSOR_STEP / 2n + 1n;
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

/** Changes the first bytes of the reply that starts at `mark`. */
function editReply(reply: ReplyWriter, mark: number, edit: (start: string) => string): void {
  const editedBytes = 256;
  const bytes = reply.takeFrom(mark);
  reply.raw(edit(bytes.toString('latin1', 0, editedBytes)));
  reply.rawBytes(bytes.subarray(editedBytes));
}
