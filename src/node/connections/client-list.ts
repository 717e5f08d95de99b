/**
 * Formats and filters clients for CLIENT LIST, CLIENT INFO and CLIENT KILL.
 *
 * The memory fields differ from Redis, because clients share the read and write buffers and an idle client has no
 * buffers of its own. For the calling client, `qbuf` and `argv-mem` include the current request.
 */
import { REDACTED } from '../../base/text.js';
import type { ClientFilter, ClientKind, ClientsApi } from '../../commands/connection/client-api.js';
import type { ConnectionSession } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { BaseClient } from './base-client.js';
import type { Host } from '../../base/host.js';
import type { CommandTable } from '../../commands/table.js';
import type { Access } from '../acl/access.js';
import type { PubSub } from '../pubsub/pubsub.js';

/** The user name that Redis reports for a client without an ACL user, such as the primary's connection. */
const NO_USER = '(superuser)';

type Field = readonly [name: string, value: string | number];
type AddedFields = Readonly<Record<'afterFlags' | 'afterMulti' | 'afterOutput' | 'last', readonly Field[]>>;

const NO_FIELDS: AddedFields = { afterFlags: [], afterMulti: [], afterOutput: [], last: [] };

export interface ClientListOwner {
  readonly host: Pick<Host, 'monotonicMs'>;
  readonly config: { readonly hideUserDataFromLog: boolean };
  readonly table: CommandTable<unknown>;
  readonly clients: { readonly all: ReadonlyMap<number, BaseClient> };
  readonly requestHandler: { readonly currentReadBytes: number; readonly commandsInRead: number };
  readonly access: Pick<Access, 'users'>;
  readonly pubsub: Pick<PubSub, 'countOf'>;
  drop(client: BaseClient): void;
}

export class ClientList implements ClientsApi {
  constructor(private readonly node: ClientListOwner) {}

  lineOf(session: ConnectionSession, request: Request): string {
    return this.describe(session as BaseClient, request);
  }

  *lines(filter: ClientFilter, session: ConnectionSession, request: Request): Iterable<string> {
    for (const client of this.node.clients.all.values())
      if (this.matches(filter, client)) yield `${this.describe(client, client === session ? request : null)}\n`;
  }

  matches(filter: ClientFilter, session: ConnectionSession): boolean {
    const client = session as BaseClient;
    const { id, link, name, libraryName, libraryVersion, database } = client;
    const now = this.node.host.monotonicMs();
    const host = link.remote.slice(0, link.remote.lastIndexOf(':'));
    return filter({
      id,
      kind: kindOf(client),
      address: link.remote,
      localAddress: link.local,
      ip: link.kind === 'unix' ? null : host.startsWith('[') ? host.slice(1, -1) : host,
      user: client.user?.name ?? null,
      name,
      libraryName,
      libraryVersion,
      database,
      flags: flagsOf(client),
      capa: client.takesRedirects ? 'r' : '',
      ageSeconds: Math.floor((now - client.createdAt) / 1000),
      idleSeconds: Math.floor((now - client.lastActiveAt) / 1000),
    });
  }

  closeOthers(filter: ClientFilter, session: ConnectionSession): number {
    let count = 0;
    for (const client of [...this.node.clients.all.values()]) {
      if (client === session || !this.matches(filter, client)) continue;
      this.node.drop(client);
      count++;
    }
    return count;
  }

  hasUser(name: string): boolean {
    return this.node.access.users.find(name) !== null;
  }

  /** Returns a client's CLIENT LIST line. `request` is the request that the client is currently running, if any. */
  describe(client: BaseClient, request: Request | null, isRedacted = false): string {
    const { node } = this;
    const now = node.host.monotonicMs();
    const { link } = client;
    const transaction = client.transaction ?? client.runningTransaction;
    const outputBytes = client.outputBytes + client.streamBytes;
    const queryBytes =
      request === null || !node.table.profile.qbufHasRequest ? client.queryBytes : node.requestHandler.currentReadBytes;
    const argumentBytes = request === null ? 0 : request.totalBytes();
    const added = this.addedFields(client, request !== null);
    const fields: readonly Field[] = [
      ['id', client.id],
      ['addr', link.remote],
      ['laddr', link.local],
      ['fd', link.descriptor],
      ['name', isRedacted ? REDACTED : client.name],
      ['age', Math.floor((now - client.createdAt) / 1000)],
      ['idle', Math.floor((now - client.lastActiveAt) / 1000)],
      ['flags', flagsOf(client)],
      ...added.afterFlags,
      ['db', client.database],
      ['sub', node.pubsub.countOf('channel', client)],
      ['psub', node.pubsub.countOf('pattern', client)],
      ['ssub', node.pubsub.countOf('shard', client)],
      ['multi', transaction === null ? -1 : transaction.queued.length],
      ...added.afterMulti,
      ['qbuf', queryBytes],
      ['qbuf-free', Math.max(0, client.inputCapacity - queryBytes)],
      ['argv-mem', request === null ? (client.parser?.partialArgumentBytes ?? 0) : argumentBytes],
      ['multi-mem', transaction?.bytes ?? 0],
      ['rbs', 0],
      ['rbp', 0],
      ['obl', 0],
      ['oll', outputBytes > 0 ? 1 : 0],
      ['omem', outputBytes],
      ...added.afterOutput,
      ['tot-mem', client.totalBytes + argumentBytes],
      ['events', client.outputBytes > 0 ? 'rw' : 'r'],
      ['cmd', node.table.commands[client.lastCommand]?.name ?? 'NULL'],
      ['user', isRedacted ? REDACTED : (client.user?.name ?? NO_USER)],
      ['redir', client.tracking?.redirect ?? -1],
      ['resp', client.resp],
      ['lib-name', client.libraryName],
      ['lib-ver', client.libraryVersion],
      ...added.last,
    ];
    return fields.map(([name, value]) => `${name}=${value}`).join(' ');
  }

  /** Returns a client's line for the log, without its name and user under `hide-user-data-from-log`. */
  describeForLog(client: BaseClient): string {
    return this.describe(client, null, this.node.config.hideUserDataFromLog);
  }

  /** Returns the fields that the profile adds, by position. */
  private addedFields(client: BaseClient, isCurrent: boolean): AddedFields {
    const { clientFields } = this.node.table.profile;
    if (clientFields === 'none') return NO_FIELDS;
    const commands = client.commandCount + (isCurrent ? this.node.requestHandler.commandsInRead : 0);
    const totals: Field[] = [
      ['tot-net-in', client.receivedBytes],
      ['tot-net-out', client.sentBytes],
      ['tot-cmds', commands],
    ];
    const afterMulti: Field[] = [['watch', client.watchCount]];
    if (clientFields === 'valkey')
      return { afterFlags: [['capa', client.takesRedirects ? 'r' : '']], afterMulti, afterOutput: [], last: totals };
    const reads: Field[] = [
      ['read-events', client.readCount],
      ['avg-pipeline-len-sum', commands + Number(isCurrent)],
      ['avg-pipeline-len-cnt', client.readCount],
    ];
    const afterOutput: Field[] = [
      ['omem-shared', client.streamBytes],
      ['omem-unshared', client.outputBytes],
    ];
    return { afterFlags: [], afterMulti, afterOutput, last: [['io-thread', 0], ...totals, ...reads] };
  }
}

/** Returns the client's type for the TYPE filter. A monitor counts as a normal client. */
function kindOf(client: BaseClient): ClientKind {
  if (client.fromPrimary) return 'master';
  if (client.isReplica) return 'replica';
  return client.isSubscribed ? 'pubsub' : 'normal';
}

function flagsOf(client: BaseClient): string {
  const flags =
    (client.monitor ? 'O' : client.isReplica ? 'S' : '') +
    (client.fromPrimary ? 'M' : '') +
    (client.isSubscribed ? 'P' : '') +
    ((client.transaction ?? client.runningTransaction) === null ? '' : 'x') +
    (client.waiting ? 'b' : '') +
    (client.tracking === null ? '' : 't') +
    (client.tracking?.isRedirectBroken === true ? 'R' : '') +
    (client.tracking?.broadcast === true ? 'B' : '') +
    (client.isWatchDirty ? 'd' : '') +
    (client.closing ? 'c' : '') +
    (client.link.kind === 'unix' ? 'U' : '') +
    (client.readOnly ? 'r' : '') +
    (client.noEvict ? 'e' : '') +
    (client.noTouch ? 'T' : '') +
    (client.isImportSource ? 'I' : '') +
    (client.migration?.flag ?? '');
  return flags === '' ? 'N' : flags;
}
