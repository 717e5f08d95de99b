/**
 * Looks up commands and categories by the names used in ACL rules: `get`, `config|get`, `@dangerous`.
 *
 * These names are not affected by rename-command, so a rule means the same on every server.
 */
import { DEFAULT_PROFILE, type Profile } from '../base/profiles.js';
import { CATEGORIES } from '../commands/row.js';
import type { Command } from '../commands/table.js';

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
  private categories: ReadonlyMap<string, readonly Command[]> | null = null;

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

  /** Looks up a command by its lower-case name. */
  find(name: string): Command | null {
    this.names ??= new Map(this.commands.filter(({ isHidden }) => !isHidden).map((command) => [command.name, command]));
    return this.names.get(name) ?? null;
  }

  /** Returns true if `name` is a command that only other profiles have. */
  isHidden(name: string): boolean {
    return this.find(name) === null && this.commands.some((command) => command.name === name);
  }

  /** Returns the commands in a category, or null if the category is unknown. */
  membersOf(category: string): readonly Command[] | null {
    this.categories ??= new Map(
      [...CATEGORIES].map(([name, bit]) => [
        name,
        this.commands.filter(({ categories, isHidden }) => (categories & bit) !== 0 && !isHidden),
      ]),
    );
    return this.categories.get(category) ?? null;
  }
}
