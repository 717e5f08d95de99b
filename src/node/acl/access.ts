/**
 * Authenticates clients and checks their commands against their ACL user. Denials are recorded in the ACL log.
 *
 * The dispatcher skips these checks for unrestricted clients, which is the usual case without ACL users.
 *
 * A command in a transaction is checked when it is queued and again by EXEC, because permissions may change in between.
 * Commands called by scripts are checked too, and a blocked command is checked again when it is served.
 */
import type { Host, LogLevel } from '../../base/host.js';
import { CommandCatalog } from '../../acl/command-catalog.js';
import { type AclCheck, createCheck } from '../../acl/selector.js';
import type { AclContext } from '../../acl/user.js';
import type { Users } from '../../acl/users.js';
import { type Denial, type DeniedResource, describeDenial } from '../../commands/acl/api.js';
import { integerAt } from '../../commands/arguments.js';
import type { AuthApi } from '../../commands/connection/auth-api.js';
import type { ConnectionSession } from '../../commands/handler.js';
import { KeyPositions } from '../../commands/keys.js';
import type { Request } from '../../resp/request.js';
import type { BaseClient } from '../connections/base-client.js';
import { AclLog, type NewDenial } from './acl-log.js';
import { type AclConfig, loadUsers } from './load-users.js';
import type { CommandTable } from '../../commands/table.js';
import type { Config } from '../config/config.js';

const NOT_IN_EXEC: Readonly<Record<DeniedResource, string>> = {
  command: 'no permission to execute the command or subcommand',
  key: 'no permission to touch the specified keys',
  channel: 'no permission to access one of the channels used as arguments',
  database: 'no permission to access the database',
};

const NOT_IN_SCRIPT: Readonly<Record<DeniedResource, string>> = {
  command: "can't run this command or subcommand",
  key: "can't access at least one of the keys mentioned in the command arguments",
  channel: "can't publish to the channel mentioned in the command",
  database: "can't access the database",
};

export interface AccessOwner {
  readonly host: Pick<Host, 'files' | 'wallMs'>;
  readonly config: AclConfig & Pick<Config, 'aclPubsubDefault' | 'acllogMaxLen' | 'onChange'>;
  readonly table: CommandTable<unknown>;
  readonly databaseCount: number;
  readonly clientsApi: { describe(client: BaseClient, request: Request | null): string };
  log(level: LogLevel, text: string): void;
}

export class Access implements AuthApi {
  readonly users: Users;
  readonly aclLog: AclLog;
  readonly aclContext: AclContext;
  /** Errors that prevent the server from starting, or null if there are none. */
  readonly startupErrors: readonly string[] | null;
  readonly startupLog: readonly (readonly [level: LogLevel, text: string])[];
  /** The number of denials by reason, for INFO. */
  readonly denialCounts = new Map<Denial['reason'], number>();
  private readonly keys = new KeyPositions();

  constructor(private readonly node: AccessOwner) {
    const { config, host, table } = node;
    this.aclContext = {
      catalog: new CommandCatalog(
        () => table.commands,
        (text) => node.log('warning', text),
        table.profile,
      ),
      get allChannelsByDefault() {
        return config.aclPubsubDefault === 'allchannels';
      },
    };
    this.aclLog = new AclLog(config);
    const { users, startupErrors, startupLog } = loadUsers(config, host.files, this.aclContext);
    this.users = users;
    this.startupErrors = startupErrors;
    this.startupLog = startupLog;
    config.onChange((names) => {
      if (names.includes('requirepass')) users.default.setPassword(config.requirepass);
    });
  }

  /** Extends the users' rules to the commands of a module that has been switched on. */
  refreshCommands(): void {
    this.aclContext.catalog.refresh();
    for (const { root, others } of this.users.all())
      for (const selector of [root, ...others]) selector.refreshCommands();
  }

  get hasPassword(): boolean {
    return !this.users.default.noPassword;
  }

  /** Whether a new connection must authenticate. */
  get requiresAuth(): boolean {
    return this.users.default.requiresAuth;
  }

  authenticate(session: ConnectionSession, request: Request, name: string, password: string): boolean {
    const user = this.users.find(name);
    const client = session as BaseClient;
    if (user?.checkPassword(password) === true) {
      client.setUser(user, true);
      return true;
    }
    this.logDenial(client, request, {
      reason: 'auth',
      context: contextOf(client),
      object: request.text(0),
      user: name,
    });
    return false;
  }

  /** Logs a client in as the first enabled user among the names in its certificate (`tls-auth-clients-user`). */
  authenticateByCertificate(client: BaseClient, names: readonly string[]): void {
    const user = names.map((name) => this.users.find(name)).find((found) => found?.enabled);
    if (user) client.setUser(user, true);
    else if (names.length > 0)
      this.logDenial(client, null, { reason: 'tls-cert', context: 'toplevel', object: '', user: names[0]! });
  }

  // ── permissions ───────────────────────────────────────────────────────────

  /** Returns a NOPERM error, or null if the client's user may run the request. */
  check(request: Request, client: BaseClient): string | null {
    const denied = this.findDenial(request, client, contextOf(client));
    if (denied === null) return null;
    if (this.node.table.profile.newerAcl) return `NOPERM ${this.describe(request, client, denied)}`;
    if (denied !== 'command')
      return `NOPERM this user has no permissions to access one of the ${denied}s used as arguments`;
    const { name } = this.node.table.commands[request.command]!;
    return `NOPERM this user has no permissions to run the '${name}' command`;
  }

  /** Checks a queued command again in EXEC. Returns an error message, or null if the command may run. */
  checkQueued(request: Request, client: BaseClient): string | null {
    const denied = this.findDenial(request, client, 'multi');
    if (denied === null) return null;
    return (
      'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. ' +
      `This command is no longer allowed for the following reason: ${NOT_IN_EXEC[denied]}`
    );
  }

  /** Checks a command called by a script, which runs with its caller's permissions. Returns an error or null. */
  checkInScript(request: Request, caller: BaseClient, database: number): string | null {
    const denied = this.findDenial(request, caller, 'lua', database);
    if (denied !== null && this.node.table.profile.newerAcl)
      return `ERR ACL failure in script: ${this.describe(request, caller, denied)}`;
    return denied === null ? null : `ERR The user executing the script ${NOT_IN_SCRIPT[denied]}`;
  }

  private describe(request: Request, { user }: BaseClient, denied: DeniedResource): string {
    return describeDenial(user?.name ?? '', denied, this.node.table.commands[request.command]!.shownName, false);
  }

  /** Returns true if the client may run the request. Does not record denials in the ACL log. */
  mayRun(request: Request, id: number, { user }: BaseClient, database: number): boolean {
    return user === null || user.checkRequest(this.prepareCheck(request, id, 0, database)) === null;
  }

  readsAllKeys(request: Request, { user, database }: BaseClient): boolean {
    return user === null || user.readsAllKeysWith(this.prepareCheck(request, request.command, 0, database));
  }

  prepareCheck(request: Request, id: number, from: number, database: number): AclCheck {
    return createCheck(this.node.table.commands[id]!, request, from, this.keys, database, this.node.databaseCount);
  }

  private findDenial(
    request: Request,
    client: BaseClient,
    context: Denial['context'],
    database = client.transaction?.database ?? client.database,
  ): DeniedResource | null {
    const { user } = client;
    if (user === null) return null;
    const aclCheck = this.prepareCheck(request, request.command, 0, database);
    const reason = user.checkRequest(aclCheck);
    if (reason === null && client.transaction !== null && aclCheck.command.name === 'select')
      client.transaction.database = integerAt(request, 1);
    if (reason === null) return null;
    const object =
      reason === 'command' || aclCheck.deniedIndex === 0
        ? aclCheck.command.shownName
        : request.text(aclCheck.deniedIndex);
    this.logDenial(client, request, { reason, context, object, user: user.name });
    return reason;
  }

  private logDenial(client: BaseClient, request: Request | null, what: Omit<NewDenial, 'at' | 'client'>): void {
    this.denialCounts.set(what.reason, (this.denialCounts.get(what.reason) ?? 0) + 1);
    const { host, clientsApi } = this.node;
    this.aclLog.add({ ...what, at: host.wallMs(), client: clientsApi.describe(client, request) });
  }
}

function contextOf(client: BaseClient): Denial['context'] {
  return client.transaction !== null || client.inExec ? 'multi' : 'toplevel';
}
