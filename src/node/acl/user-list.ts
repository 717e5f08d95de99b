/**
 * Implements the ACL commands that change users, including their effect on connected clients.
 *
 *   SETUSER ─▶ takes effect immediately; clients subscribed to a channel that is now forbidden are closed
 *   DELUSER ─▶ closes the user's connections; the calling client gets its reply first
 *   LOAD    ─▶ as in Redis 7.0, closes the connections of all users except `default`, even if the file redefines them
 */
import { hasWhitespace } from '../../acl/rule-error.js';
import type { User } from '../../acl/user.js';
import { NO_ACL_FILE } from '../../base/errors.js';
import { type Host, type LogLevel, replaceFile } from '../../base/host.js';
import type { AclApi, Denial, DeniedResource, SelectorInfo, UserInfo } from '../../commands/acl/api.js';
import type { ConnectionSession } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { BaseClient } from '../connections/base-client.js';
import { type AclConfig, applyRequirePass, readUsers } from './load-users.js';
import type { CommandTable } from '../../commands/table.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { Access } from './access.js';

const NOT_SAVED = 'There was an error trying to save the ACLs. Please check the server logs for more information';

/** Copies up to this size skip the heap check, because they always fit in the heap reserve. */
const SMALL_COPY_BYTES = 1024 * 1024;
/**
 * The maximum estimated size of a copy of ACL users. This limit keeps descriptions below V8's maximum string length
 * (512 MiB), and the number of rules below the maximum Map size.
 */
const MAX_COPY_BYTES = 1024 * 1024 * 1024;

export interface UserListOwner {
  readonly host: Pick<Host, 'files' | 'process' | 'random' | 'wallMs'>;
  readonly config: AclConfig;
  readonly table: CommandTable<unknown>;
  readonly access: Access;
  readonly clients: { readonly all: ReadonlyMap<number, BaseClient>; updateAccess(): void };
  readonly pubsub: Pick<PubSub, 'subscriptionsOf'>;
  drop(client: BaseClient): void;
  log(level: LogLevel, text: string): void;
}

export class UserList implements AclApi {
  constructor(private readonly node: UserListOwner) {}

  all(): readonly User[] {
    return this.node.access.users.all();
  }

  find(name: string): User | null {
    return this.node.access.users.find(name);
  }

  canCopy(users: readonly UserInfo[]): boolean {
    const bytes = users.reduce((sum, user) => sum + (user as User).copyBytes, 0);
    if (bytes <= SMALL_COPY_BYTES) return true;
    return bytes <= MAX_COPY_BYTES && (this.node.host.process.heap?.canAllocate(bytes) ?? true);
  }

  userOf(session: ConnectionSession): User | null {
    return (session as BaseClient).user;
  }

  set(name: string, rules: readonly string[], session: ConnectionSession): string | null {
    if (hasWhitespace(name)) return "Usernames can't contain spaces or null characters";
    const { users } = this.node.access;
    const draft = users.draft(name, rules);
    if (typeof draft === 'string') return draft;
    const before = users.find(name);
    if (before !== null) this.closeForbiddenSubscribers(before, draft, session);
    users.commit(draft);
    this.node.clients.updateAccess();
    return null;
  }

  private closeForbiddenSubscribers(user: User, draft: User, session: ConnectionSession): void {
    if (!user.hasChannels) return; // as in Redis, even if a client subscribed before AUTH
    const { clients, pubsub } = this.node;
    for (const client of [...clients.all.values()]) {
      if (client.user !== user || !client.isSubscribed) continue;
      if (pubsub.subscriptionsOf(client).every(({ kind, topic }) => draft.allowsChannel(topic, kind === 'pattern')))
        continue;
      if (client === session && this.node.table.profile.newerAcl) client.closeAfterReply();
      else this.node.drop(client);
    }
  }

  remove(names: readonly string[], session: ConnectionSession): number {
    const removed = names.map((name) => this.node.access.users.remove(name)).filter((user) => user !== null);
    this.closeClientsOf(removed, session);
    return removed.length;
  }

  private closeClientsOf(users: readonly User[], session: ConnectionSession): void {
    for (const client of [...this.node.clients.all.values()]) {
      if (client.user === null || !users.includes(client.user)) continue;
      client.setUser(this.node.access.users.default, false);
      if (client === session) client.closeAfterReply();
      else this.node.drop(client);
    }
  }

  load(session: ConnectionSession): string | null {
    const { access, config, host, clients } = this.node;
    if (config.aclfile === '') return NO_ACL_FILE;
    const read = readUsers(config, host.files, access.aclContext);
    if (typeof read === 'string') return read;
    const note = applyRequirePass(config, read);
    if (note !== null) this.node.log('warning', note);
    const previous = access.users.replaceWith(read);
    if (this.node.table.profile.aclLoadKeepsClients) this.moveClientsToNewUsers(session);
    this.closeClientsOf(previous, session);
    clients.updateAccess();
    return null;
  }

  /** Gives each client the reloaded user of its name, unless that user forbids one of the client's subscriptions. */
  private moveClientsToNewUsers(session: ConnectionSession): void {
    const { access, clients, pubsub } = this.node;
    for (const client of [...clients.all.values()]) {
      const user = client.user === null ? null : access.users.find(client.user.name);
      if (user === null) continue;
      if (pubsub.subscriptionsOf(client).every(({ kind, topic }) => user.allowsChannel(topic, kind === 'pattern')))
        client.user = user;
      else if (client === session) client.closeAfterReply();
      else this.node.drop(client);
    }
  }

  save(): string | null {
    const { access, config, host } = this.node;
    if (config.aclfile === '') return NO_ACL_FILE;
    const path = config.aclfile;
    const text = Buffer.from(access.users.text(), 'latin1');
    const error = replaceFile(host.files, path, `${path}.tmp-${host.process.pid}`, text);
    if (error === null) return null;
    this.node.log('warning', `ACL SAVE could not write the file: ${error}`);
    return NOT_SAVED;
  }

  checkPermissions(
    user: UserInfo,
    request: Request,
    from: number,
    session: ConnectionSession,
  ): { lack: DeniedResource; at: number } | null {
    const { access, table } = this.node;
    const check = access.prepareCheck(request, table.findAt(request, from), from, (session as BaseClient).database);
    const lack = (user as User).checkRequest(check);
    return lack === null ? null : { lack, at: check.deniedIndex };
  }

  selectorsAllowing(request: Request, session: ConnectionSession, database?: number): readonly SelectorInfo[] {
    const { access, table } = this.node;
    const { user, database: selected } = session as BaseClient;
    return user!.selectorsAllowing(access.prepareCheck(request, table.findAt(request, 0), 0, database ?? selected));
  }

  denials(): readonly Denial[] {
    return this.node.access.aclLog.all;
  }

  resetLog(): void {
    this.node.access.aclLog.clear();
  }

  random(): number {
    return this.node.host.random();
  }

  wallMs(): number {
    return this.node.host.wallMs();
  }
}
