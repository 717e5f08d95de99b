/**
 * The slow log: the most recent slow commands, each with its client and truncated arguments.
 *
 *   SET key <300 bytes>            ▸  SET key <128 bytes>... (172 more bytes)
 *   SADD key m1 … m60              ▸  SADD key m1 … m29 ... (31 more arguments)
 *
 * Only execution time counts, not the time spent queued or sending the reply.
 */
import Denque from 'denque';
import { FLAG } from '../../commands/row.js';
import type { SlowEntry, SlowLogApi } from '../../commands/server/slowlog.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';
import { hiddenArguments, type IsSecret, REDACTED } from './redaction.js';

/** The approximate heap overhead per object. Counted once for each slow log entry and once for each argument Buffer. */
const OBJECT_BYTES = 120;

export class SlowLog implements SlowLogApi {
  readonly name = 'slow log';
  /** The value of `slowlog-log-slower-than`, in µs. A negative value disables the slow log. */
  slowerThan = -1;
  /** The limits on an entry's arguments: their number and the length of each. */
  maxArguments = 32;
  maxBytes = 128;
  private maxLength = 0;
  private nextId = 0;
  /** Ordered from oldest to newest. */
  private readonly entries = new Denque<SlowEntry>();

  constructor(
    private readonly isSecret: IsSecret,
    private readonly wallMs: () => number,
  ) {}

  /** Applies slowlog-max-len, dropping the oldest entries. */
  limitTo(maxLength: number): void {
    this.maxLength = maxLength;
    while (this.entries.length > maxLength) this.entries.shift();
  }

  /**
   * Adds an entry if `micros` reaches the threshold, and returns true in that case. The logs of large requests and
   * replies pass a size instead.
   */
  recordCommand(command: Command, request: Request, client: Client, micros: number): boolean {
    if (this.slowerThan < 0 || micros < this.slowerThan || (command.flags & FLAG.SKIP_SLOWLOG) !== 0) return false;
    const { profile, scripting } = client.node as Node;
    if (this.maxLength === 0 && profile.newerSlowlog) return true; // takes no ID
    const scriptAddress = client.isScript ? profile.scriptSlowlogAddress : null;
    const sender = client.isScript && scriptAddress === null ? (scripting.caller ?? client) : client;
    this.entries.push({
      id: this.nextId++,
      at: Math.floor(this.wallMs() / 1000),
      micros,
      args: shortened(request, hiddenArguments(command.name, request, this.isSecret, profile.newerSlowlog), this),
      address: scriptAddress ?? sender.link.remote,
      clientName: sender.name,
    });
    this.limitTo(this.maxLength);
    return true;
  }

  get length(): number {
    return this.entries.length;
  }

  get heapBytes(): number {
    const all = this.entries.toArray();
    return all.reduce((sum, { args, clientName }) => sum + (1 + args.length) * OBJECT_BYTES + clientName.length, 0);
  }

  latest(count: number): readonly SlowEntry[] {
    const found: SlowEntry[] = [];
    for (let i = this.entries.length - 1; i >= 0 && found.length < count; i--) {
      const entry = this.entries.peekAt(i);
      if (entry !== undefined) found.push(entry);
    }
    return found;
  }

  clear(): void {
    this.entries.clear();
  }
}

function shortened(request: Request, hidden: readonly number[], { maxArguments, maxBytes }: SlowLog): Buffer[] {
  const { argc } = request;
  const kept = argc > maxArguments ? maxArguments - 1 : argc;
  const args: Buffer[] = [];
  for (let i = 0; i < kept; i++)
    args.push(hidden.includes(i) ? Buffer.from(REDACTED) : shortArgument(request, i, maxBytes));
  if (kept < argc) args.push(Buffer.from(`... (${argc - kept} more arguments)`));
  return args;
}

function shortArgument(request: Request, i: number, maxBytes: number): Buffer {
  const length = request.len[i] ?? 0;
  if (length <= maxBytes) return request.bytes(i);
  const at = request.off[i] ?? 0;
  const more = Buffer.from(`... (${length - maxBytes} more bytes)`);
  return Buffer.concat([request.buf.subarray(at, at + maxBytes), more]);
}
