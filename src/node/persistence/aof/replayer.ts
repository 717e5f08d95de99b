/**
 * Replays AOF commands as a fake client whose replies are discarded.
 *
 * The usual checks and statistics are skipped, because the commands have already been executed once. No command blocks,
 * no key expires, and no notification is sent. A command that this server cannot run fails the load. A command that
 * conflicts with the data is logged as critical and the load continues, as in Redis, because hand-edited files contain
 * such commands.
 */
import { wrongArity } from '../../../base/errors.js';
import { unknownCommandError } from '../../../commands/arguments.js';
import { isAdminOnly } from '../../../commands/row.js';
import type { Request } from '../../../resp/request.js';
import { Client, NO_CONNECTION } from '../../client.js';
import type { Node } from '../../node.js';
import { ApplyGuard } from '../../replication/apply-guard.js';

/**
 * Earlier releases wrote CLUSTER commands to the AOF if they trimmed a slot. The trim has a record of its own. A save
 * in a hand-written AOF would replace a complete file with a part of the data.
 */
const STRAY_COMMAND = /^(cluster\|(?!syncslots)|(save|bgsave|bgrewriteaof)$)/;

export class Replayer {
  readonly guard: ApplyGuard;
  private readonly client: Client;
  private readonly execId: number;

  constructor(private readonly node: Node) {
    this.client = new Client(-1, node, NO_CONNECTION, node.host.monotonicMs());
    this.client.fromPrimary = true;
    this.guard = this.client.applyGuard = new ApplyGuard(node, {
      allowsConflicts: () => true,
      allowsLimits: true,
      onError: (id, error) => this.failed(id, error),
    });
    this.execId = node.table.byName(Buffer.from('exec'))?.id ?? -1;
  }

  /**
   * Replays one command. Returns the error if the command is unknown or has the wrong number of arguments, and null
   * otherwise.
   */
  run(request: Request): string | null {
    const { client, node } = this;
    const id = node.table.findAny(request);
    request.command = id < 0 ? node.table.find(request) : id; // tells an unknown command from an unknown subcommand
    if (id < 0) return unknownCommandError(request, node.profile);
    const arity = node.table.arity[id] ?? 0;
    const { name, flags } = node.table.commands[id]!;
    if (arity > 0 ? request.argc !== arity : request.argc < -arity) return wrongArity(name);
    if (isAdminOnly(flags) && STRAY_COMMAND.test(name))
      node.log('warning', `Skipping the administrative command '${name}' in the append only file.`);
    else if (client.transaction !== null && id !== this.execId) client.transaction.queue(request);
    else this.replay(request);
    return null;
  }

  private replay(request: Request): void {
    const { client, node } = this;
    const { out } = node;
    const mark = out.mark();
    node.replication.noteKeys();
    this.guard.begin();
    client.inExec = true; // prevents blocking
    node.dispatcher.replay(request, client);
    client.inExec = false;
    out.dropFrom(mark);
    this.guard.check(request);
  }

  private failed(id: number, error: string): void {
    const { node } = this;
    const text = error.startsWith('ERR ') ? error.slice('ERR '.length) : `-${error}`;
    const what = `after processing the command '${node.table.commands[id]?.name ?? '<unknown>'}'`;
    const action = 'sending an error to its AOF-loading-client';
    node.log('warning', `== CRITICAL == This server is ${action}: '${text}' ${what}`);
    node.replication.countUnexpectedError();
    if (node.config.propagationErrorBehavior === 'panic') node.fatal(`This server panicked ${action} ${what}`);
  }
}
