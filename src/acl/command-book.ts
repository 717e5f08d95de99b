/**
 * The commands as rules name them: `get`, `config|get`, `@dangerous`.
 *
 * These names stay, whatever rename-command does: a rule means the same on all servers.
 */
import { CATEGORIES } from '../commands/row.js';
import type { Command } from '../commands/table.js';

/** Arguments that are channels: the second word alone, or all from there on, as names or as patterns. */
export type ChannelPlaces = 'first' | 'names' | 'patterns';

const CHANNELS: ReadonlyMap<string, ChannelPlaces> = new Map([
  ['publish', 'first'],
  ['spublish', 'first'],
  ['subscribe', 'names'],
  ['ssubscribe', 'names'],
  ['psubscribe', 'patterns'],
]);

export const channelsOf = (command: Command): ChannelPlaces | null => CHANNELS.get(command.name) ?? null;

export class CommandCatalog {
  private list: readonly Command[] | null = null;
  private names: ReadonlyMap<string, Command> | null = null;
  private categories: ReadonlyMap<string, readonly Command[]> | null = null;

  /**
   * `read` is called when a rule first names a command: most configurations have but `+@all`. `warn` is for the log.
   */
  constructor(
    private readonly read: () => readonly Command[],
    readonly warn: (text: string) => void,
  ) {}

  /** The place of a command here is its id. */
  get commands(): readonly Command[] {
    return (this.list ??= this.read());
  }

  /** The command of a name in lower case. */
  find(name: string): Command | null {
    this.names ??= new Map(this.commands.map((command) => [command.name, command]));
    return this.names.get(name) ?? null;
  }

  /** The commands of a category; null if there is none of that name. */
  membersOf(category: string): readonly Command[] | null {
    this.categories ??= new Map(
      [...CATEGORIES].map(([name, bit]) => [name, this.commands.filter(({ categories }) => (categories & bit) !== 0)]),
    );
    return this.categories.get(category) ?? null;
  }
}
