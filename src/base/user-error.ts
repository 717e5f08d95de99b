/**
 * An error that the user can fix, such as a port in use, an unwritable directory or a node that does not start. The CLI
 * prints only its message, so that should say what to do. Any other error is a bug and is printed with its stack.
 */
export class UserError extends Error {
  override readonly name = 'UserError';
}

/** Thrown for an invalid command line. The CLI then exits with code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** Formats a count with its noun: "1 node", "2 nodes". */
export function counted(count: number, one: string, many: string): string {
  return `${count} ${count === 1 ? one : many}`;
}
