/** Builds the reply to a HELP subcommand, whose subcommands and last line depend on the profile. */
import type { ConnectionSession } from './handler.js';
import type { ReplyWriter } from '../resp/writer.js';
import type { CommandTable } from './table.js';

/** The help of one subcommand. The usage starts with the subcommand's name. */
export type HelpRow = readonly [usage: string, text: string];

/** Appends the rows of the subcommands that the profile has, and the entry of HELP itself. */
export function helpLines(
  table: CommandTable<unknown>,
  lines: readonly string[],
  rows: readonly HelpRow[] = [],
): string[] {
  const names = new Set(table.visible.map(({ name }) => name));
  const firstWord = (text: string): string => text.slice(0, `${text} `.indexOf(' ')).toLowerCase();
  const shown = rows.filter(([usage]) => names.has(`${firstWord(lines[0]!)}|${firstWord(usage)}`));
  return [
    ...lines,
    ...shown.flatMap(([usage, text]) => [usage, `    ${text}`]),
    'HELP',
    `    ${table.profile.helpVerb} this help.`,
  ];
}

export function helpHandler(lines: readonly string[]) {
  return (_request: unknown, reply: ReplyWriter, _db: unknown, { node }: ConnectionSession): void =>
    reply.lines(helpLines(node.table, lines));
}
