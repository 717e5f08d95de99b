/** The 15 commands of a sentinel. Most are the rows of an ordinary server, some with another handler. */
import { ERRORS } from '../../base/errors.js';
import { textsFrom } from '../../commands/arguments.js';
import { CONNECTION_ROWS } from '../../commands/connection/rows.js';
import { CONNECTION_GROUPS } from '../../commands/connection-groups.js';
import type { DocRow } from '../../commands/docs-syntax.js';
import type { ConnectionHandler } from '../../commands/handler.js';
import type { ProfileChange } from '../../commands/profile-rows.js';
import type { Row } from '../../commands/row.js';
import { serverDocs } from '../../commands/server/docs.js';
import { readShutdownOptions } from '../../commands/server/shutdown.js';
import type { CommandGroup } from '../../commands/table.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { HELLO_CHANNEL } from '../../sentinel/hello.js';
import { SUBCOMMANDS } from '../../sentinel/operator/commands.js';
import type { Value } from '../../sentinel/step.js';
import type { SentinelClient } from './server.js';

export type SentinelHandler = ConnectionHandler<SentinelClient>;

const publish: SentinelHandler = (request, reply, _db, { node }) => {
  if (request.text(1) !== HELLO_CHANNEL)
    return reply.error('ERR Only HELLO messages are accepted by Sentinel instances.');
  node.runner.dispatch({ kind: 'Hello', message: request.text(2) });
  reply.integer(1);
};

const info: SentinelHandler = (request, reply, _db, { node }) =>
  reply.bulkText(node.info(textsFrom(request, 1).map((section) => section.toLowerCase())));

const role: SentinelHandler = (_request, reply, _db, { node }) =>
  writeValue(reply, ['sentinel', [...node.core.state.primaries.keys()]]);

const shutdown: SentinelHandler = (request, reply, _db, { node }) => {
  if (request.argc === 2 && request.is(1, 'abort')) reply.error(ERRORS.NO_SHUTDOWN);
  else if (readShutdownOptions(request) === null) reply.error(ERRORS.SYNTAX);
  else node.shutDown();
};

// biome-ignore format: a table
const SERVER_ROWS: readonly Row<SentinelHandler>[] = [
  ['info',     -1, 'loading stale @dangerous',                         '', '1.0.0',  info,     'Reports the state of the sentinel.'],
  ['role',     1,  'noscript loading stale fast @admin @dangerous',    '', '2.8.12', role,     'Returns the names of the monitored primaries.'],
  ['shutdown', -1, 'admin noscript loading stale no_multi allow_busy', '', '1.0.0',  shutdown, 'Stops the sentinel.'],
];

const SHARED = /^(acl|auth|client|command|hello|ping|publish|p?(un)?subscribe)(\||$)(?!no-touch)/;

/** COMMAND LIST leaves out extensions. Which commands the real sentinel lacks depends on the profile. */
const PROFILE_CHANGES: readonly ProfileChange[] = [
  [['valkey-9', 'redis-8'], 'client|setinfo', { flags: '-extension' }],
  [['valkey-9'], 'sentinel|primary sentinel|primaries', { flags: '-extension' }],
  [['valkey-9'], 'sentinel|get-primary-addr-by-name sentinel|is-primary-down-by-addr', { flags: '-extension' }],
  [['valkey-9'], 'client|capa client|import-source', { flags: '+extension' }],
];

let groups: readonly CommandGroup<SentinelHandler>[] | null = null;

export function sentinelGroups(): readonly CommandGroup<SentinelHandler>[] {
  return (groups ??= [...CONNECTION_GROUPS.map(sharedGroup), serverGroup(), sentinelGroup()]);
}

function sharedGroup(group: CommandGroup<ConnectionHandler>): CommandGroup<SentinelHandler> {
  // CLIENT PAUSE, UNBLOCK and TRACKING are typed for a node. They only use `clientControl` and `tracking`.
  const all =
    group.name === 'connection' ? (CONNECTION_ROWS as unknown as readonly Row<SentinelHandler>[]) : group.rows;
  const rows = all
    .filter(([name]) => SHARED.test(name))
    .map(
      (row): Row<SentinelHandler> =>
        row[0] === 'publish' ? [row[0], row[1], row[2], row[3], row[4], publish, row[6]] : row,
    );
  return { ...group, rows };
}

function serverGroup(): CommandGroup<SentinelHandler> {
  return { name: 'server', rows: SERVER_ROWS, docs: serverDocs };
}

function sentinelGroup(): CommandGroup<SentinelHandler> {
  const rows = SUBCOMMANDS.map(([name, arity, since, , , summary]): Row<SentinelHandler> => {
    const run: SentinelHandler = (request, _reply, _db, client) =>
      client.node.runCommand(client, [name, ...textsFrom(request, 2)]);
    const flags = name === 'help' ? 'loading stale' : since === '' ? 'admin extension' : 'admin';
    return [`sentinel|${name}`, arity, flags, '', since || '7.0.0', run, summary];
  });
  const container: Row<SentinelHandler> = [
    'sentinel',
    -2,
    'admin',
    '',
    '2.8.4',
    null,
    'Groups the Sentinel subcommands.',
  ];
  const docs = (): DocRow[] => [
    ['sentinel', 'See each subcommand.', ''],
    ...SUBCOMMANDS.map(([name, , , , syntax]): DocRow => [`sentinel|${name}`, 'O(N) for N instances', syntax]),
  ];
  return { name: 'sentinel', rows: [container, ...rows], docs, changes: PROFILE_CHANGES };
}

export function writeValue(reply: ReplyWriter, value: Value): void {
  if (value === null) return reply.nil();
  if (typeof value === 'string') return reply.bulkText(value);
  if (typeof value === 'number') return reply.integer(value);
  if (typeof value === 'bigint') return reply.bigInteger(value);
  if (!('type' in value)) {
    reply.arrayHeader(value.length);
    for (const element of value) writeValue(reply, element);
  } else if (value.type === 'map') {
    reply.mapHeader(value.fields.length);
    for (const element of value.fields.flat(1)) writeValue(reply, element);
  } else if (value.type === 'null-array') reply.nilArray();
  else if (value.type === 'status') reply.simple(value.text);
  else if (value.type === 'error') reply.error(value.text);
  else reply.verbatim(value.text);
}
