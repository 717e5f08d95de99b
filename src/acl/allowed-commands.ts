/**
 * The commands that a selector allows: a bit each, and first arguments with which others may be used.
 *
 *   +@all -@dangerous +config|get -select +select|0
 *
 * `+@all` also allows commands that come later, so a description begins with it or with `-@all`. From there on it is
 * worked out anew from the bits: whatever rules made them, equal rights read equally.
 */
import { CATEGORIES } from '../commands/row.js';
import type { Command } from '../commands/table.js';
import type { Request } from '../resp/request.js';
import type { CommandCatalog } from './command-book.js';
import { hasBlank, lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';

const MISUSE =
  'Deprecation warning: Allowing a first arg of an otherwise blocked command is a misuse of ACL and may get disabled ' +
  'in the future';

export class AllowedCommands {
  /** True after `+@all`, until anything is taken away. */
  isAll = false;
  private allowsLater = false;
  /** 1 for each command that is allowed, by its id; null while all are alike. */
  private bits: Uint8Array | null = null;
  /** First arguments by the id of their command: in lower case, and as they were written. */
  private readonly firstArguments = new Map<number, Map<string, string>>();

  constructor(private readonly book: CommandCatalog) {}

  copy(): AllowedCommands {
    const copy = new AllowedCommands(this.book);
    copy.isAll = this.isAll;
    copy.allowsLater = this.allowsLater;
    copy.bits = this.bits?.slice() ?? null;
    for (const [id, words] of this.firstArguments) copy.firstArguments.set(id, new Map(words));
    return copy;
  }

  /** Whether a command may run that begins at this argument of a request. */
  allows(id: number, request: Request, from: number): boolean {
    if (this.isAll || this.bits?.[id] === 1) return true;
    const words = this.firstArguments.get(id);
    if (words === undefined || from + 1 >= request.argc) return false;
    for (const lower of words.keys()) if (request.is(from + 1, lower)) return true;
    return false;
  }

  setAll(allowed: boolean): void {
    this.isAll = this.allowsLater = allowed;
    this.bits = null;
    this.firstArguments.clear();
  }

  /** Applies `+get`, `-config|get`, `+@string` or `+select|0`. */
  apply(rule: string): RuleError | null {
    const allowed = rule.startsWith('+');
    const name = lowerCase(rule.slice(1));
    if (name.startsWith('@')) return this.setCategory(name.slice(1), allowed) ? null : RULE_ERRORS.unknown;
    const bar = name.lastIndexOf('|');
    if (allowed && bar >= 0) return this.allowPart(rule.slice(1), name, bar);
    const command = this.book.find(name);
    if (command === null) return RULE_ERRORS.unknown;
    this.set(command, allowed);
    return null;
  }

  /** Allows a sub-command, or a command with a certain first argument. */
  private allowPart(written: string, name: string, bar: number): RuleError | null {
    const command = this.book.find(name.slice(0, bar));
    if (command === null) return RULE_ERRORS.unknown;
    if (command.container !== null) return RULE_ERRORS.firstArgument;
    if (bar === name.length - 1) return RULE_ERRORS.syntax;
    if (command.subcommands.length === 0) {
      if (hasBlank(written)) return RULE_ERRORS.syntax; // a saved file with it could not be read again
      this.book.warn(`${MISUSE} (offender: +${written})`);
      this.allowFirstArgument(command, written.slice(bar + 1));
      return null;
    }
    const sub = this.book.find(name);
    if (sub === null) return RULE_ERRORS.unknown;
    this.set(sub, true);
    return null;
  }

  private allowFirstArgument({ id }: Command, written: string): void {
    const words = this.firstArguments.get(id) ?? new Map<string, string>();
    const lower = lowerCase(written);
    if (!words.has(lower)) this.firstArguments.set(id, words.set(lower, written));
  }

  private setCategory(name: string, allowed: boolean): boolean {
    const members = this.book.membersOf(name);
    for (const command of members ?? []) this.set(command, allowed);
    return members !== null;
  }

  private ownBits(): Uint8Array {
    return new Uint8Array(this.book.commands.length).fill(this.allowsLater ? 1 : 0);
  }

  private isAllowed({ id }: Command): boolean {
    return this.bits === null ? this.allowsLater : this.bits[id] === 1;
  }

  /** Allows or forbids a command, with all its sub-commands. */
  private set(command: Command, allowed: boolean): void {
    const bits = (this.bits ??= this.ownBits());
    const bit = allowed ? 1 : 0;
    bits[command.id] = bit;
    for (const { id } of command.subcommands) bits[id] = bit;
    this.firstArguments.delete(command.id);
    if (!allowed) this.isAll = false;
  }

  // ── description ───────────────────────────────────────────────────────────

  /** Rules that give the same rights: first the categories that fit best, then what is still missing or too much. */
  describe(): string {
    const adds = !this.allowsLater;
    const words = [adds ? '-@all' : '+@all'];
    if (this.bits === null && this.firstArguments.size === 0) return words.join();
    const said = new AllowedCommands(this.book);
    said.setAll(!adds);
    const rest = this.copy();
    const left = new Set(CATEGORIES.keys());
    for (let best = rest.bestOf(left, adds); best !== null; best = rest.bestOf(left, adds)) {
      words.push(`${adds ? '+' : '-'}@${best}`);
      said.setCategory(best, adds);
      rest.setCategory(best, !adds);
      left.delete(best);
    }
    return words.concat(this.book.commands.flatMap((command) => this.differences(command, said))).join(' ');
  }

  /** The category with the fewest commands that are not meant; null where no category has more right than wrong. */
  private bestOf(categories: ReadonlySet<string>, allowed: boolean): string | null {
    let best: string | null = null;
    let [fewestWrong, mostRight] = [Infinity, 0];
    for (const name of categories) {
      const members = this.book.membersOf(name)!;
      const right = this.countOf(members, allowed);
      const wrong = members.length - right;
      if (right <= wrong || wrong > fewestWrong || (wrong === fewestWrong && right <= mostRight)) continue;
      [best, fewestWrong, mostRight] = [name, wrong, right];
    }
    return best;
  }

  /** How many of these commands are allowed, or are not if that is asked. */
  private countOf(commands: readonly Command[], allowed: boolean): number {
    const bit = allowed ? 1 : 0;
    const bits = (this.bits ??= this.ownBits());
    let count = 0;
    for (const { id } of commands) if (bits[id] === bit) count++;
    return count;
  }

  private differences(command: Command, said: AllowedCommands): string[] {
    const isAllowed = this.isAllowed(command);
    const words: string[] = [];
    if (isAllowed !== said.isAllowed(command)) {
      words.push(`${isAllowed ? '+' : '-'}${command.name}`);
      said.set(command, isAllowed);
    }
    if (!isAllowed)
      for (const written of this.firstArguments.get(command.id)?.values() ?? [])
        words.push(`+${command.name}|${written}`);
    return words;
  }
}
