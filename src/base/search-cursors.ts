/**
 * Keeps the read-only REST token away from the cursors of Search. Their commands are flagged as read-only, but an index
 * has a limited number of cursors, and both tokens are the same ACL user, who may read and delete all its cursors.
 */

export const NO_CURSORS = 'NOPERM read-only REST requests cannot use cursors. Use LIMIT to read a result in parts.';

/** The options follow the name of the index and the query. */
const FIRST_OPTION = 3;

export function usesCursor(name: string, argumentCount: number, isWithCursor: (i: number) => boolean): boolean {
  if (name === 'ft.aggregate' || name === 'ft.hybrid')
    for (let i = FIRST_OPTION; i < argumentCount; i++) if (isWithCursor(i)) return true;
  return name === 'ft.cursor' || name.startsWith('ft.cursor|');
}
