/** Decides whether a request breaks a rule of a managed service. The caller has matched the rule's `commands`. */
import type { Restriction } from '../../base/services/rule.js';
import { integerAt } from '../../commands/arguments.js';
import { KeyPositions } from '../../commands/keys.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import { keySlot } from '../../slots/key-slot.js';
import type { Client } from '../client.js';
import { findRoutedArguments } from '../diagnosis/cluster-compatibility.js';
import type { Node } from '../node.js';
import type { RunContext } from '../scripting/calls.js';

const NO_SLOT = -1;
const NOTIFICATION_CHANNEL = /^__key(space|event)@\d+__:/;

export class Conditions {
  private readonly positions = new KeyPositions();
  /** The slot of a client's first watched key. It is valid while the client watches any key. */
  private readonly watchedSlots = new WeakMap<Client, number>();
  private readonly scriptSlots = new WeakMap<RunContext, number>();

  constructor(private readonly node: Pick<Node, 'table' | 'scripting'>) {}

  holdsForRequest(rule: Restriction, command: Command, request: Request, client: Client): boolean {
    if (rule.kind === 'unknown-command') return true;
    // The dispatcher refuses these requests, and the conditions below rely on their arguments.
    const { arity } = command;
    if (request.command < 0 || (arity > 0 ? request.argc !== arity : request.argc < -arity)) return false;
    switch (rule.kind) {
      case 'in-transaction':
        return client.transaction !== null;
      case 'while-watching':
        return client.watchCount > 0;
      case 'watch-slot':
        return command.name === 'exec' ? this.leavesWatchedSlot(client) : this.watchesOtherSlot(request, client);
      case 'cross-slot':
        return this.spansSlots(command.name === 'exec' ? queuedBy(client) : [request]);
      case 'other-database':
        return integerAt(request, 1) > 0;
      case 'no-keys':
        return integerAt(request, 2) === 0;
      case 'argument-count':
        return request.argc - 1 > rule.max;
      case 'name-bytes':
        return this.hasLongerName(command, request, rule.max);
      case 'script-bytes':
        return request.len[command.container === null ? 1 : 2]! > rule.max;
      case 'notification-channel':
        return someArgument(request, (text) => NOTIFICATION_CHANNEL.test(text));
      case 'argument':
        return someArgument(request, (text) => rule.words.includes(text.toLowerCase()));
      default:
        return false;
    }
  }

  /** No source says that the limits of a request apply to the commands of a script. */
  holdsInScript(rule: Restriction, request: Request, context: RunContext): boolean {
    switch (rule.kind) {
      case 'unknown-command':
      case 'in-script':
        return true;
      case 'script-slot':
        return this.spansSlots([request], this.slotOfScript(context));
      case 'script-channel':
        return isOutside(this.slotOfScript(context), request, 1);
      default:
        return false;
    }
  }

  private slotOfScript(context: RunContext): number {
    if (!this.scriptSlots.has(context)) {
      const script = this.node.scripting.runningRequest!;
      findRoutedArguments(this.node.table.commands[script.command]!, script, this.positions);
      this.scriptSlots.set(context, this.positions.count === 0 ? NO_SLOT : slotAt(script, this.positions.at[0]!));
    }
    return this.scriptSlots.get(context)!;
  }

  private watchesOtherSlot(request: Request, client: Client): boolean {
    if (client.transaction !== null) return false;
    if (client.watchCount > 0) return isOutside(this.watchedSlots.get(client) ?? NO_SLOT, request, 1);
    this.watchedSlots.set(client, slotAt(request, 1));
    return false;
  }

  private leavesWatchedSlot(client: Client): boolean {
    return client.watchCount > 0 && this.spansSlots(queuedBy(client), this.watchedSlots.get(client));
  }

  /** True unless all keys of the requests share one slot, which must be `required` if that is given. */
  private spansSlots(requests: readonly Request[], required = NO_SLOT): boolean {
    const { positions } = this;
    let slot = required;
    for (const request of requests) {
      findRoutedArguments(this.node.table.commands[request.command]!, request, positions);
      for (let k = 0; k < positions.count; k++) {
        const own = slotAt(request, positions.at[k]!);
        if (slot !== NO_SLOT && own !== slot) return true;
        slot = own;
      }
    }
    return false;
  }

  private hasLongerName(command: Command, request: Request, max: number): boolean {
    if (request.totalBytes() <= max) return false;
    if (command.name === 'publish') return request.len[1]! > max;
    if (command.name === 'subscribe') return someArgument(request, (text) => text.length > max);
    const { positions } = this;
    findRoutedArguments(command, request, positions);
    return positions.at.subarray(0, positions.count).some((i) => request.len[i]! > max);
  }
}

/** EXEC runs nothing of a transaction in which a command was refused. */
function queuedBy({ transaction }: Client): readonly Request[] {
  return transaction === null || transaction.hasErrors ? [] : transaction.queued;
}

function slotAt({ buf, off, len }: Request, i: number): number {
  return keySlot(buf, off[i]!, len[i]!);
}

function isOutside(slot: number, request: Request, i: number): boolean {
  return slot !== NO_SLOT && slotAt(request, i) !== slot;
}

/** Long arguments are cut, because one of 512 MiB does not fit in a string. */
function someArgument(request: Request, isTrue: (text: string) => boolean): boolean {
  for (let i = 1; i < request.argc; i++) if (isTrue(request.bytes(i).toString('latin1', 0, 65_536))) return true;
  return false;
}
