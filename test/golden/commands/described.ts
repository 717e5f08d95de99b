/**
 * Replies to COMMAND INFO and COMMAND DOCS as golden lines: without the sub-commands of containers, which have lines of
 * their own, and without the wording of summaries and histories (`?`).
 */
import { FLAG } from '../../../src/commands/row.js';
import { type RawReply, printRawReply } from '../../commands/raw-reply.js';
import { ALL } from '../../commands/full-table.js';

/** What both servers have, in the order of the golden files: containers before what they contain. */
export const SORTED = ALL.commands
  .filter(({ flags }) => (flags & FLAG.EXTENSION) === 0)
  .sort((a, b) => (a.name.replace('|', '\x01') < b.name.replace('|', '\x01') ? -1 : 1));

const UNSAID: RawReply = { head: '$?', text: '?', parts: [] };

export function infoLine(info: RawReply): string {
  return printRawReply({ ...info, parts: info.parts.slice(0, 9) });
}

export function docsLine(name: string, docs: RawReply): string {
  const parts: RawReply[] = [];
  for (let i = 0; i < docs.parts.length; i += 2) {
    const [field, value] = docs.parts.slice(i, i + 2);
    if (field === undefined || value === undefined) throw new Error('a name without a value');
    if (field.text === 'subcommands') continue;
    parts.push(field, field.text === 'summary' ? UNSAID : field.text === 'history' ? withoutWords(value) : value);
  }
  return `$${name.length} ${name} ${printRawReply({ ...docs, parts })}`;
}

function withoutWords(history: RawReply): RawReply {
  return {
    ...history,
    parts: history.parts.map((entry) => ({ ...entry, parts: [...entry.parts.slice(0, 1), UNSAID] })),
  };
}
