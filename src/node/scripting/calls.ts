/**
 * Executes the commands that a script calls. The checks and their error messages follow Redis' `scriptCall`, in the
 * same order.
 *
 * The commands run on a dedicated client and, as in EXEC, never block and are propagated atomically. After a script's
 * first write, the OOM, disk and replica checks are skipped, because a half-executed script is worse than an extra
 * write.
 */
import { viewOf } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { FLAG } from '../../commands/row.js';
import type { Request } from '../../resp/request.js';
import type { CommandReply } from '../../scripting/redis-library.js';
import { Client, NO_CONNECTION } from '../client.js';
import type { Node } from '../node.js';
import type { Conditions } from './conditions.js';
import type { KeyLocks } from './key-locks.js';
import { checkReadOnlyCall, checkShardCall } from './rest-rules.js';

/** The running script's permissions and state: whether it has written, and which hash slot it uses. */
export interface RunContext {
  readonly caller: Client;
  /** The node whose role and slots apply. It differs from the script's node in a forked debugging session. */
  readonly origin: Node;
  /** Replaced by a snapshot when the script is suspended. */
  conditions: Conditions;
  readonly readsOnly: boolean;
  readonly ignoresMemory: boolean;
  readonly crossesSlots: boolean;
  /** True if memory usage exceeded maxmemory when the script started. */
  readonly wasOutOfMemory: boolean;
  /** Null unless the script has the flag `allow-key-locking`. */
  readonly locks: KeyLocks | null;
  hasWritten: boolean;
  /** The slot of the keys that the script has declared or accessed, or -1 before the first key. */
  slot: number;
}

const STALE = 'ERR Can not execute the command on a stale replica';
const READS_ONLY = 'ERR Write commands are not allowed from read-only scripts.';
const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";
const OTHER_SLOT = 'ERR Script attempted to access keys that do not hash to the same slot';
const CLUSTER_IN_COPY = 'ERR SCRIPT DEBUG YES cannot administer the cluster. Use SCRIPT DEBUG SYNC.';
const NO_MEMORY_FOR_REPLY = 'ERR not enough memory for a command reply';

const NO_LIMIT = (): boolean => true;

export class Calls {
  readonly client: Client;
  /** The command ID of MIGRATE. Scripts cannot call it, because it waits for another server. */
  private readonly migrateId: number;
  private mark = 0;
  private taken: Buffer | null = null;
  /** The last reply. The object is reused for every call. */
  private readonly answer: { buf: Buffer; view: DataView; at: number };
  /** True while a command runs. Stays true if the command throws. */
  isRunning = false;

  constructor(private readonly node: Node) {
    this.answer = { buf: Buffer.alloc(0), view: viewOf(Buffer.alloc(0)), at: 0 };
    this.client = new Client(-1, node, NO_CONNECTION, node.host.monotonicMs());
    this.client.isScript = this.client.inExec = true; // As inside EXEC, blocking commands return immediately.
    this.migrateId = node.table.byName(Buffer.from('migrate'))?.id ?? -1;
  }

  /** Runs a command. Returns its reply, or the error message if the command is rejected. */
  run(request: Request, context: RunContext): CommandReply | string {
    const { node, client } = this;
    const { out, dispatcher, table } = node;
    request.command = table.find(request);
    if (request.command < 0) this.node.dispatcher.resolveHidden(request, this.client);
    const refusal = this.refusalOf(request, context) ?? this.lendCluster(request, context.origin);
    if (refusal !== null) {
      if (request.command >= 0) dispatcher.stats.rejected[request.command]!++;
      dispatcher.countBlockedError(refusal);
      out.lastError = refusal; // Lets a replica detect that a command in a replicated script was rejected.
      return out.reword(refusal);
    }
    if ((table.flags[request.command]! & FLAG.WRITE) !== 0) context.hasWritten = true;
    this.mark = out.mark();
    out.resp = client.resp;
    if (!this.call(request)) return NO_MEMORY_FOR_REPLY;
    if (out.spilledBytes > 0) this.taken = out.takeFrom(this.mark);
    this.answer.buf = this.taken ?? out.buf;
    this.answer.view = this.taken === null ? out.view : viewOf(this.taken);
    this.answer.at = this.taken === null ? out.from + this.mark : 0;
    return this.answer;
  }

  /**
   * Calls the command. Returns false if there was no memory for its reply. The reply goes to Lua, so the caller's
   * output buffer limit does not apply to it.
   */
  private call(request: Request): boolean {
    const { out, dispatcher } = this.node;
    const { maySpill, isOverLimit } = out;
    out.maySpill = NO_LIMIT;
    out.isOverLimit = false;
    this.isRunning = true;
    dispatcher.beginInScript(request);
    dispatcher.call(request, this.client);
    this.isRunning = false;
    const isComplete = !out.isOverLimit;
    out.maySpill = maySpill;
    out.isOverLimit ||= isOverLimit;
    return isComplete;
  }

  /** Discards the reply after Lua has read it, so that it is not sent to the client. */
  done(): void {
    if (this.taken === null) this.node.out.dropFrom(this.mark);
    this.taken = null;
  }

  /**
   * The copy of a node for SCRIPT DEBUG YES has not joined the cluster. A command that changes nothing gets the
   * original's view of it. Returns an error message or null.
   */
  private lendCluster(request: Request, origin: Node): string | null {
    const { node } = this;
    if (origin === node || origin.clusterApi === null) return null;
    const mayChange = (node.table.flags[request.command]! & (FLAG.ADMIN | FLAG.WRITE)) !== 0;
    node.clusterApi = mayChange ? null : origin.clusterApi;
    return mayChange && request.is(0, 'cluster') ? CLUSTER_IN_COPY : null;
  }

  private refusalOf(request: Request, context: RunContext): string | null {
    const { table } = this.node;
    const id = request.command;
    if (id < 0) return ERRORS.SCRIPT_UNKNOWN;
    const arity = table.arity[id]!;
    if (arity > 0 ? request.argc !== arity : request.argc < -arity) return ERRORS.SCRIPT_ARITY;
    const flags = table.flags[id]!;
    const isMeantForClients = (flags & FLAG.NOSCRIPT) !== 0 && !this.node.server.debug.ignoresNoScript;
    if (isMeantForClients || id === this.migrateId) return ERRORS.NOT_FROM_SCRIPT;
    const broken = this.node.service?.checkInScript(request, context) ?? null;
    if (broken !== null) return broken;
    if (context.conditions.isStale && (flags & FLAG.STALE) === 0) return STALE;
    const denied = context.caller.isUnrestricted
      ? null
      : this.node.access.checkInScript(request, context.caller, this.client.database);
    if (denied !== null) return denied;
    // Read-only scripts may run during CLIENT PAUSE WRITE, so they must not propagate anything.
    if (context.readsOnly && (flags & (FLAG.WRITE | FLAG.MAY_REPLICATE)) !== 0) return READS_ONLY;
    if ((flags & FLAG.WRITE) !== 0) {
      const why = context.hasWritten ? null : this.writeRefusal(context);
      if (why !== null) return why;
    }
    if (this.isFullFor(flags, context)) return OUT_OF_MEMORY;
    return this.restRefusal(request, context) ?? this.slotRefusal(request, context);
  }

  private restRefusal(request: Request, { locks, readsOnly, caller, conditions }: RunContext): string | null {
    const { table, config } = this.node;
    const { redirector } = conditions;
    const command = table.commands[request.command]!;
    const refusal = locks?.check(command, request) ?? null;
    if (refusal !== null || caller.fromPrimary) return refusal;
    // A cluster node cannot tell which requests of the proxy came through REST.
    if (redirector !== null) return config.luaKeyLocking ? checkShardCall(command, request, redirector) : null;
    if (!readsOnly || caller.link.requiresToken !== true) return null;
    return checkReadOnlyCall(command, request, caller.link.hasReadOnlyToken === true);
  }

  private writeRefusal({ caller, conditions }: RunContext): string | null {
    if (caller.fromPrimary) return null;
    if (conditions.isReadOnlyReplica) return ERRORS.READ_ONLY_REPLICA;
    return conditions.diskError ?? (conditions.hasGoodReplicas ? null : ERRORS.NO_REPLICAS);
  }

  private isFullFor(flags: number, { ignoresMemory, wasOutOfMemory, hasWritten, caller }: RunContext): boolean {
    return wasOutOfMemory && !ignoresMemory && !hasWritten && !caller.fromPrimary && (flags & FLAG.DENYOOM) !== 0;
  }

  private slotRefusal(request: Request, context: RunContext): string | null {
    const { redirector } = context.conditions;
    const { caller } = context;
    if (redirector === null || caller.fromPrimary) return null;
    this.client.readOnly = caller.readOnly;
    this.client.asking = caller.asking;
    const redirect = redirector.redirect(request, request.command, this.client);
    if (redirect !== null) return scriptErrorOf(redirect);
    const slot = context.crossesSlots ? -1 : redirector.slotOf(request, request.command);
    if (slot < 0) return null;
    if (context.slot >= 0 && context.slot !== slot) return OTHER_SLOT;
    context.slot = slot;
    return null;
  }
}

/** Converts a cluster redirect to a script error, because a script cannot be redirected. */
function scriptErrorOf(redirect: string): string {
  if (!redirect.startsWith('CLUSTERDOWN The cluster'))
    return 'ERR Script attempted to access a non local key in a cluster node';
  if (redirect.includes('read commands'))
    return 'ERR Script attempted to execute a write command while the cluster is down and readonly';
  return 'ERR Script attempted to execute a command while the cluster is down';
}
