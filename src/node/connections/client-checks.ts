/** The checks that every server applies before a command: authentication, ACL, protected commands and heap space. */
import { ERRORS } from '../../base/errors.js';
import type { Host } from '../../base/host.js';
import type { ConnectionChecks } from '../../commands/command-checks.js';
import type { IndexName } from '../../commands/heap-use.js';
import { FLAG } from '../../commands/row.js';
import type { CommandTable } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Access } from '../acl/access.js';
import type { Config } from '../config/config.js';
import type { PubSub } from '../pubsub/pubsub.js';
import type { BaseClient } from './base-client.js';
import type { ClientLimits } from './client-limits.js';
import { isLocal } from './clients.js';

export interface ClientChecksOwner<C extends BaseClient> {
  readonly host: Pick<Host, 'monotonicMs' | 'process'>;
  readonly config: Pick<Config, 'latencyTracking' | 'enableDebugCommand' | 'enableModuleCommand'>;
  readonly table: CommandTable<unknown>;
  readonly access: Access;
  readonly pubsub: Pick<PubSub, 'totalTopicCount'>;
  readonly clientLimits: ClientLimits<C>;
}

export class ClientChecks<C extends BaseClient> implements ConnectionChecks<C> {
  constructor(protected readonly node: ClientChecksOwner<C>) {}

  get latencyTracking(): boolean {
    return this.node.config.latencyTracking;
  }

  monotonicMs(): number {
    return this.node.host.monotonicMs();
  }

  checkAcl(request: Request, client: C): string | null {
    const flags = this.node.table.flags[request.command] ?? 0;
    if (!client.authenticated && (flags & FLAG.NO_AUTH) === 0) return ERRORS.NO_AUTH;
    // The dispatcher rejects this command inside MULTI.
    if (client.transaction !== null && (flags & FLAG.NO_MULTI) !== 0) return null;
    return this.node.access.check(request, client);
  }

  checkProtected(name: string, client: C): string | null {
    const top = name.split('|', 1)[0] ?? name;
    const option = top === 'debug' ? 'enable-debug-command' : 'enable-module-command';
    const { enableDebugCommand, enableModuleCommand } = this.node.config;
    const allowed = top === 'debug' ? enableDebugCommand : enableModuleCommand;
    if (allowed === 'yes' || (allowed === 'local' && isLocal(client))) return null;
    return (
      `ERR ${top.toUpperCase()} command not allowed. If the ${option} option is set to "local", you can run it from a ` +
      'local connection, otherwise you need to set this option in the configuration file, and then restart the server.'
    );
  }

  rejectHttp(client: C): void {
    this.node.clientLimits.rejectHttp(client);
  }

  hasHeap(bytes: number): boolean {
    return this.node.host.process.heap?.canAllocate(bytes) ?? true;
  }

  hasMapRoom(index: IndexName | null, entries: number): boolean {
    const { heap } = this.node.host.process;
    return heap === undefined || (index === null ? 0 : this.indexSize(index)) + entries <= heap.maxMapSize;
  }

  protected indexSize(index: IndexName): number {
    if (index === 'users') return this.node.access.users.count;
    return index === 'subscriptions' ? this.node.pubsub.totalTopicCount : 0;
  }
}
