/**
 * Checks the result of each command from the replication stream or an AOF, and records the first write that could not
 * be applied.
 *
 * Inside a transaction, EXEC runs this check after each queued command and stops at the first failure. Otherwise a
 * failed SELECT would make the remaining commands change the wrong database. Earlier commands are not rolled back.
 */
import { classifyApplyError } from '../../replication/apply-error.js';
import type { Request } from '../../resp/request.js';
import type { Node } from '../node.js';

const MAX_NAME_LENGTH = 64;
const MAX_ERROR_LENGTH = 200;

/** Describes a write that could not be applied. Both strings are truncated and sanitized for display in INFO. */
export interface UnappliedWrite {
  readonly command: string;
  readonly error: string;
}

export interface ApplyPolicy {
  /** Returns true if errors caused by differing data are tolerated, as they are on a writable replica. */
  allowsConflicts(): boolean;
  /** True for an AOF. Earlier releases wrote the items that they had refused into it, and such a file must open. */
  readonly allowsLimits?: boolean;
  /** Called for every error, including those that are tolerated. */
  onError(commandId: number, error: string): void;
}

export class ApplyGuard {
  unapplied: UnappliedWrite | null = null;
  private dirty = 0;

  constructor(
    private readonly node: Node,
    private readonly policy: ApplyPolicy,
  ) {}

  /** Call before a command runs. */
  begin(): void {
    // Errors are detected through `lastError`. `errorCount` is unsuitable, because it also counts errors sent to
    // blocked clients that this command unblocks.
    this.node.out.lastError = '';
    this.dirty = this.node.engine.dirty;
  }

  /**
   * Call after a command has run. Returns false if a write has failed, in which case the caller must stop applying
   * commands.
   */
  check(request: Request): boolean {
    const error = this.node.out.lastError;
    if (error !== '') this.failed(request, error);
    this.begin();
    return this.unapplied === null;
  }

  private failed(request: Request, error: string): void {
    const { table, engine } = this.node;
    const name = table.commands[request.command]?.name ?? request.text(0).toLowerCase();
    const kind = classifyApplyError({ name, error, changedData: engine.dirty > this.dirty });
    this.policy.onError(request.command, error);
    if (kind === 'harmless' || (kind === 'conflict' && this.policy.allowsConflicts())) return;
    if (kind === 'limit' && this.policy.allowsLimits) return;
    this.unapplied ??= unappliedWrite(name, error);
  }
}

export function unappliedWrite(command: string, error: string): UnappliedWrite {
  const [withoutArguments = ''] = error.split(', with args beginning with:');
  return { command: printable(command, MAX_NAME_LENGTH), error: printable(withoutArguments, MAX_ERROR_LENGTH) };
}

function printable(text: string, maxLength: number): string {
  return text.slice(0, maxLength).replace(/[^ -~]/g, '?');
}
