/** Describes a script so that users can find it. Its code is not shown, because values may be interpolated into it. */
const MAX_COMMANDS = 8;
const LEADING_COMMENT = /^(?:#!.*\n)?\s*--(?:\[=*\[\s*)?[- \t*]*([^\s\]-][^\r\n\]]*)/;
const CALL = /call\(\s*['"]([\w.]+)['"]/g;

/** Returns the first line of the leading comment, or else the commands in the script, as a byte string. */
export function summarizeScript(code: Buffer): string | null {
  const source = code.toString('latin1');
  const comment = LEADING_COMMENT.exec(source.slice(0, 1024))?.[1];
  if (comment !== undefined) return `-- ${comment}`;
  const commands = new Set(Array.from(source.matchAll(CALL), ([, name]) => name!.toUpperCase()));
  return commands.size === 0 ? null : `calls ${[...commands].slice(0, MAX_COMMANDS).join(', ')}`;
}
