/**
 * Formats COMMAND INFO and COMMAND DOCS replies as golden lines. Subcommands have their own lines, and all text for
 * people is replaced by `?`.
 */
import { FLAG } from '../../../src/commands/row.js';
import { type RawReply, printRawReply } from '../../commands/raw-reply.js';
import { ALL } from '../../commands/full-table.js';

/** The commands that both servers have, in golden file order: each container precedes its subcommands. */
export const SORTED = ALL.visible
  .filter(({ flags }) => (flags & FLAG.EXTENSION) === 0)
  .sort((a, b) => (a.name.replace('|', '\x01') < b.name.replace('|', '\x01') ? -1 : 1));

const MASKED: RawReply = { head: '$?', text: '?', parts: [] };
const PROSE_FIELDS = ['summary', 'complexity', 'replaced_by'];

export function infoLine(info: RawReply): string {
  return printRawReply(maskNotes({ ...info, parts: info.parts.slice(0, 9) }));
}

function maskNotes(reply: RawReply): RawReply {
  const parts = reply.parts.map((part, i) => (reply.parts[i - 1]?.text === 'notes' ? MASKED : maskNotes(part)));
  return { ...reply, parts };
}

export function docsLine(name: string, docs: RawReply): string {
  const parts: RawReply[] = [];
  for (let i = 0; i < docs.parts.length; i += 2) {
    const [field, value] = docs.parts.slice(i, i + 2);
    if (field === undefined || value === undefined) throw new Error('A field has no value');
    if (field.text === 'subcommands') continue;
    parts.push(
      field,
      PROSE_FIELDS.includes(field.text ?? '') ? MASKED : field.text === 'history' ? maskHistory(value) : value,
    );
  }
  return `$${name.length} ${name} ${printRawReply({ ...docs, parts })}`;
}

function maskHistory(history: RawReply): RawReply {
  return {
    ...history,
    parts: history.parts.map((entry) => ({ ...entry, parts: [...entry.parts.slice(0, 1), MASKED] })),
  };
}
