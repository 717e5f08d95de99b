/** Quotes an argument for the platform's shell, if it needs quoting. */
export function shellQuote(arg: string): string {
  if (/^[\w@%+=:,./\\-]+$/.test(arg) && (process.platform === 'win32' || !arg.includes('\\'))) return arg;
  return process.platform === 'win32' ? `"${arg}"` : `'${arg.replaceAll("'", "'\\''")}'`;
}
