/** Builds the reply to a HELP subcommand whose command has more subcommands in some profiles. */
import type { CommandTable } from './table.js';

/** The help of one subcommand. The usage starts with the subcommand's name. */
export type HelpRow = readonly [usage: string, text: string];

/** Inserts the rows of the subcommands that the profile has before the last entry of `lines`, which is HELP itself. */
export function helpLines(table: CommandTable<unknown>, lines: readonly string[], rows: readonly HelpRow[]): string[] {
  const names = new Set(table.visible.map(({ name }) => name));
  const firstWord = (text: string): string => text.slice(0, `${text} `.indexOf(' ')).toLowerCase();
  const shown = rows.filter(([usage]) => names.has(`${firstWord(lines[0]!)}|${firstWord(usage)}`));
  return [...lines.slice(0, -2), ...shown.flatMap(([usage, text]) => [usage, `    ${text}`]), ...lines.slice(-2)];
}
