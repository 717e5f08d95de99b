/** What code outside the modules may import of Search. It loads no other file of the module. */

const LISTS = ['PREFIX', 'STOPWORDS'];
const WITH_VALUE = ['ON', 'FILTER', 'LANGUAGE', 'LANGUAGE_FIELD', 'SCORE', 'SCORE_FIELD', 'PAYLOAD_FIELD'];

/**
 * Returns the positions of the option TEMPORARY in FT.CREATE or its replicated form, and none for another command. The
 * seconds follow it. Unlike the parser in schema/create.ts, this skips the options of newer servers.
 */
export function temporaryPositions(args: readonly string[]): number[] {
  const positions: number[] = [];
  if (!['FT.CREATE', 'FT._CREATEIFNX'].includes(args[0]?.toUpperCase())) return positions;
  for (let i = 2; i < args.length && args[i].toUpperCase() !== 'SCHEMA'; i++) {
    const word = args[i].toUpperCase();
    if (word === 'TEMPORARY') positions.push(i++);
    else if (LISTS.includes(word)) i += 1 + Math.max(0, Number(args[i + 1]));
    else if (WITH_VALUE.includes(word)) i++;
  }
  return positions;
}
