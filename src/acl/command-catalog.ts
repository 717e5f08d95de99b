/**
 * Looks up commands and categories by the names used in ACL rules: `get`, `config|get`, `@dangerous`.
 *
 * These names are not affected by rename-command, so a rule means the same on every server.
 */
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import { CATEGORIES, categoriesOf, MODULE_CATEGORIES } from '../commands/row.js';
import type { Command } from '../commands/table.js';
import { isAbsentCommand } from './absent-commands.js';

/**
 * Describes a command's channel arguments: only the first argument is a channel, all arguments are channel names, or
 * all arguments are patterns.
 */
export type ChannelArguments = 'first' | 'names' | 'patterns';

const CHANNELS: ReadonlyMap<string, ChannelArguments> = new Map([
  ['publish', 'first'],
  ['spublish', 'first'],
  ['subscribe', 'names'],
  ['ssubscribe', 'names'],
  ['psubscribe', 'patterns'],
]);

export const channelsOf = (command: Command): ChannelArguments | null => CHANNELS.get(command.name) ?? null;

export class CommandCatalog {
  private list: readonly Command[] | null = null;
  private names: ReadonlyMap<string, Command> | null = null;
  private members: ReadonlyMap<string, readonly Command[]> | null = null;

  /**
   * `read` returns the commands. It is called lazily, because most configurations use only `+@all` and never look up a
   * command. `warn` writes to the log.
   */
  constructor(
    private readonly read: () => readonly Command[],
    readonly warn: (text: string) => void,
    readonly profile: Profile = DEFAULT_PROFILE,
  ) {}

  /** All commands, indexed by ID. */
  get commands(): readonly Command[] {
    return (this.list ??= this.read());
  }

  /** Call this when the server has got more commands. */
  refresh(): void {
    this.list = this.names = this.members = null;
  }

  /** Looks up a command by its lower-case name. */
  find(name: string): Command | null {
    this.names ??= new Map(this.commands.filter(({ isHidden }) => !isHidden).map((command) => [command.name, command]));
    return this.names.get(name) ?? null;
  }

  /** Returns true if `name` is a command or `@category` that only other profiles, modules or servers have. */
  isHidden(name: string): boolean {
    if (isAbsentCommand(name)) return true;
    if (name.startsWith('@')) return CATEGORIES.has(name.slice(1)) && !this.categories.has(name.slice(1));
    const [first] = name.split('|');
    const isNamed = (command: Command): boolean =>
      command.name === name || (command.name === first && command.module !== null && command.isHidden);
    return this.find(name) === null && this.commands.some(isNamed);
  }

  /** The commands of each category that the server has. */
  get categories(): ReadonlyMap<string, readonly Command[]> {
    if (this.members !== null) return this.members;
    const visible = this.commands.filter(({ isHidden }) => !isHidden);
    const membersOf = (bit: number): Command[] => visible.filter(({ categories }) => (categories & bit) !== 0);
    const known = [...categoriesOf(this.profile, visible)];
    return (this.members = new Map(known.map(([name, bit]) => [name, membersOf(bit)])));
  }

  /** Returns the commands in a category, or null if the category is unknown. */
  membersOf(category: string): readonly Command[] | null {
    return this.categories.get(category) ?? null;
  }

  /** The commands that a hidden name stands for here: Redis 7.0 has no `@json`, but can have the JSON commands. */
  coveredBy(hidden: string): readonly Command[] {
    const prefix = hidden.startsWith('@') ? MODULE_CATEGORIES.get(hidden.slice(1)) : undefined;
    return prefix === undefined
      ? []
      : this.commands.filter(({ name, isHidden }) => !isHidden && name.startsWith(prefix));
  }
}
