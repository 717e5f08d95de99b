// @ts-check
/**
 * Removes the text for people from replies. sextet has its own wording, so golden files and comparisons with a real
 * server keep only the shape.
 */

/** @param {unknown} line an element of a HELP reply, with its type byte */
export const isDescription = (line) => String(line).startsWith('+    ');

/**
 * Keeps the syntax lines of a HELP reply, and replaces each description with `?`. Other replies are unchanged.
 * @param {string} reply RESP
 */
export function maskHelp(reply) {
  const [header, ...lines] = reply.split('\r\n').slice(0, -1);
  // JSON.DEBUG has bulk strings, with the syntax and the description on one line.
  if (lines[1]?.startsWith('MEMORY <key> [path] - '))
    return reply.replace(/\$\d+\r\n(.* - ).*/g, (_, syntax) => `$${syntax.length + 1}\r\n${syntax}?`);
  if (header !== `*${lines.length}` || !/^\+\w+ <subcommand> /.test(lines[0])) return reply;
  const masked = lines
    .filter((line, i) => !(isDescription(line) && isDescription(lines[i - 1])))
    .map((line) => (isDescription(line) ? '+    ?' : line));
  return [`*${masked.length}`, ...masked, ''].join('\r\n');
}

/** Replaces the sentences in a COMMAND DOCS reply with `?`. @param {string} reply RESP2 */
export const maskDocs = (reply) =>
  reply.replace(/(\n(?:summary|complexity|\*2\r\n\$\d+\r\n\d+\.\d+\.\d+)\r\n)\$\d+\r\n.*/g, '$1$$1\r\n?');

/** Cuts the advice off the Lua debugger's notices. @param {string} transcript */
export const maskDebuggerAdvice = (transcript) =>
  transcript.replace(/^(\+(?:No breakpoints|No local|<hint>)) .*/gm, '$1 ?');
