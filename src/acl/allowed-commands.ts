/**
 * The commands that a selector allows: one flag per command, plus the allowed first arguments of denied commands.
 *
 *   +@all -@dangerous +config|get -select +select|0
 *
 * `+@all` also allows commands that are added in the future, so the output of `describe` always starts with `+@all` or
 * `-@all`. In Redis 7.0 the rest is derived from the flags, so equal permissions have the same description regardless
 * of the rules that created them.
 */
import type { Command } from '../commands/table.js';
import type { Request } from '../resp/request.js';
import { REAL_SUBCOMMANDS } from './absent-commands.js';
import type { CommandCatalog } from './command-catalog.js';
import { hasWhitespace, lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';

const MISUSE = 'An ACL rule allows a command only for one first argument. Redis has deprecated such rules';

export class AllowedCommands {
  /** True after `+@all`, until any command is denied. */
  isAll = false;
  private allowsFutureCommands = false;
  /** Indexed by command ID: 1 if allowed. Null while all commands have the same permission. */
  private bits: Uint8Array | null = null;
  /**
   * The allowed first arguments, by command ID. Each inner map has the lower-case argument as its key and the original
   * spelling as its value.
   */
  private readonly firstArguments = new Map<number, Map<string, string>>();

  /** The rules since the last `+@all` or `-@all`, by name. A rule replaces earlier ones for its command. */
  private given = new Map<string, boolean>();

  constructor(readonly catalog: CommandCatalog) {}

  copy(): AllowedCommands {
    const copy = new AllowedCommands(this.catalog);
    copy.isAll = this.isAll;
    copy.given = new Map(this.given);
    copy.allowsFutureCommands = this.allowsFutureCommands;
    copy.bits = this.bits?.slice() ?? null;
    for (const [id, args] of this.firstArguments) copy.firstArguments.set(id, new Map(args));
    return copy;
  }

  /** The allowed first arguments of all commands. */
  *allowedArguments(): Iterable<string> {
    for (const args of this.firstArguments.values()) yield* args.keys();
  }

  /** Returns true if the command is allowed. `from` is the index of the command name in the request. */
  allows(id: number, request: Request, from: number): boolean {
    if (this.isAll || this.bits?.[id] === 1) return true;
    const args = this.firstArguments.get(id);
    if (args === undefined || from + 1 >= request.argc) return false;
    for (const lower of args.keys()) if (request.is(from + 1, lower)) return true;
    return false;
  }

  allowsNamed(name: string): boolean {
    return this.isAll || this.bits?.[this.catalog.find(name)?.id ?? -1] === 1;
  }

  setAll(allowed: boolean): void {
    this.isAll = this.allowsFutureCommands = allowed;
    this.bits = null;
    this.firstArguments.clear();
    this.given.clear();
  }

  /**
   * Applies one command rule, such as `+get`, `-config|get`, `+@string` or `+select|0`. A file may also name the
   * commands and categories of other profiles. Those rules apply to the commands that exist here, and are kept so that
   * ACL SAVE does not lose them.
   */
  apply(rule: string, isFromFile: boolean): RuleError | null {
    const allowed = rule.startsWith('+');
    const name = lowerCase(rule.slice(1));
    const isForeign = isFromFile && this.catalog.isHidden(name);
    const error = isForeign ? null : this.applyKnown(rule, name, allowed);
    if (error !== null) return error;
    if (isForeign) for (const command of this.catalog.coveredBy(name)) this.set(command, allowed);
    this.given.delete(name);
    if (!name.includes('|'))
      for (const other of this.given.keys()) if (other.startsWith(`${name}|`)) this.given.delete(other);
    this.given.set(name, allowed);
    return null;
  }

  /** Applies the rules again, so that they cover the commands that the catalog has got since. */
  refresh(): void {
    const rules = [...this.given];
    this.setAll(this.allowsFutureCommands);
    for (const [name, allowed] of rules) this.apply(`${allowed ? '+' : '-'}${name}`, true);
  }

  private applyKnown(rule: string, name: string, allowed: boolean): RuleError | null {
    if (name.startsWith('@')) return this.setCategory(name.slice(1), allowed) ? null : RULE_ERRORS.unknown;
    const bar = name.lastIndexOf('|');
    if (allowed && bar >= 0) return this.allowSubcommand(rule.slice(1), name, bar);
    const command = this.catalog.find(name);
    if (command === null) return bar < 0 ? RULE_ERRORS.unknown : this.denyFirstArgument(name, bar);
    this.set(command, allowed);
    return null;
  }

  /** Applies a rule such as `-ft.config|set`, by allowing only the other first arguments. */
  private denyFirstArgument(name: string, bar: number): RuleError | null {
    const command = this.catalog.find(name.slice(0, bar));
    const known = REAL_SUBCOMMANDS.get(name.slice(0, bar)) ?? [];
    const denied = name.slice(bar + 1);
    if (command === null || !known.includes(denied)) return RULE_ERRORS.unknown;
    if (this.isAllowed(command)) {
      this.set(command, false);
      for (const argument of known) this.allowFirstArgument(command, argument);
    }
    this.firstArguments.get(command.id)?.delete(denied);
    return null;
  }

  /** Allows a subcommand, or a command with a specific first argument. */
  private allowSubcommand(written: string, name: string, bar: number): RuleError | null {
    const command = this.catalog.find(name.slice(0, bar));
    if (command === null) return RULE_ERRORS.unknown;
    if (command.container !== null) return RULE_ERRORS.firstArgument;
    if (bar === name.length - 1) return RULE_ERRORS.syntax;
    if (command.subcommands.length === 0) {
      if (hasWhitespace(written)) return RULE_ERRORS.syntax; // ACL SAVE would write an unparsable file
      if (!REAL_SUBCOMMANDS.has(command.name)) this.catalog.warn(`${MISUSE} (offender: +${written})`);
      this.allowFirstArgument(command, written.slice(bar + 1));
      return null;
    }
    const sub = this.catalog.find(name);
    if (sub === null) return RULE_ERRORS.unknown;
    this.set(sub, true);
    return null;
  }

  private allowFirstArgument({ id }: Command, written: string): void {
    const args = this.firstArguments.get(id) ?? new Map<string, string>();
    const lower = lowerCase(written);
    if (!args.has(lower)) this.firstArguments.set(id, args.set(lower, written));
  }

  private setCategory(name: string, allowed: boolean): boolean {
    const members = this.catalog.membersOf(name);
    for (const command of members ?? []) this.set(command, allowed);
    return members !== null;
  }

  private ownBits(): Uint8Array {
    return new Uint8Array(this.catalog.commands.length).fill(this.allowsFutureCommands ? 1 : 0);
  }

  private isAllowed({ id }: Command): boolean {
    return this.bits === null ? this.allowsFutureCommands : this.bits[id] === 1;
  }

  /** Allows or denies a command and all its subcommands. */
  private set(command: Command, allowed: boolean): void {
    const bits = (this.bits ??= this.ownBits());
    const bit = allowed ? 1 : 0;
    bits[command.id] = bit;
    for (const { id } of command.subcommands) bits[id] = bit;
    this.firstArguments.delete(command.id);
    if (!allowed) this.isAll = false;
  }

  // ── description ───────────────────────────────────────────────────────────

  /**
   * Returns ACL rules that recreate these permissions, as they were given if the profile does so.
   */
  describe(): string {
    const { catalog } = this;
    const asGiven = catalog.profile.aclRulesAsGiven;
    const first = asGiven ? `${this.allowsFutureCommands ? '+' : '-'}@all` : this.derive();
    const isUnderived = (name: string): boolean => catalog.isHidden(name) && catalog.coveredBy(name).length === 0;
    const rest = [...this.given].filter(([name]) => asGiven || isUnderived(name));
    return [first, ...rest.map(([name, allowed]) => `${allowed ? '+' : '-'}${name}`)].join(' ');
  }

  /**
   * Derives the rules from the permissions. The best-matching categories come first, followed by individual
   * commands for the remaining differences.
   */
  private derive(): string {
    const adds = !this.allowsFutureCommands;
    const args = [adds ? '-@all' : '+@all'];
    if (this.bits === null && this.firstArguments.size === 0) return args.join();
    const described = new AllowedCommands(this.catalog);
    described.setAll(!adds);
    const rest = this.copy();
    const left = new Set(this.catalog.categories.keys());
    for (let best = rest.bestOf(left, adds); best !== null; best = rest.bestOf(left, adds)) {
      args.push(`${adds ? '+' : '-'}@${best}`);
      described.setCategory(best, adds);
      rest.setCategory(best, !adds);
      left.delete(best);
    }
    return args
      .concat(
        this.catalog.commands.flatMap((command) => (command.isHidden ? [] : this.differences(command, described))),
      )
      .join(' ');
  }

  /**
   * Returns the category with the fewest commands whose permission differs from `allowed`. Only categories in which
   * most commands have that permission are considered. Returns null if there is no such category.
   */
  private bestOf(categories: ReadonlySet<string>, allowed: boolean): string | null {
    let best: string | null = null;
    let [fewestMismatches, mostMatches] = [Infinity, 0];
    for (const name of categories) {
      const members = this.catalog.membersOf(name)!;
      const matches = this.countOf(members, allowed);
      const error = members.length - matches;
      if (matches <= error || error > fewestMismatches || (error === fewestMismatches && matches <= mostMatches))
        continue;
      [best, fewestMismatches, mostMatches] = [name, error, matches];
    }
    return best;
  }

  /** Counts the commands whose permission equals `allowed`. */
  private countOf(commands: readonly Command[], allowed: boolean): number {
    const bit = allowed ? 1 : 0;
    const bits = (this.bits ??= this.ownBits());
    let count = 0;
    for (const { id } of commands) if (bits[id] === bit) count++;
    return count;
  }

  private differences(command: Command, described: AllowedCommands): string[] {
    const isAllowed = this.isAllowed(command);
    const args: string[] = [];
    if (isAllowed !== described.isAllowed(command)) {
      args.push(`${isAllowed ? '+' : '-'}${command.name}`);
      described.set(command, isAllowed);
    }
    if (!isAllowed)
      for (const written of this.firstArguments.get(command.id)?.values() ?? [])
        args.push(`+${command.name}|${written}`);
    return args;
  }
}
