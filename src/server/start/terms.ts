/**
 * The agreement between a launcher and the servers that it starts: a variable, and a word on a line. `launcher.ts`
 * beside this file follows it, `src/tools/launch.ts` is the other side.
 */

/** Tells a server that it is a node of ours: its folder. */
export const NODE_VARIABLE = 'SEXTET_NODE';

/** The words that can be said on the line between them: the node stays when the launcher goes. */
export const DETACHED = 'detached';
/** The node was lent to a test: when the launcher goes, there is nothing to save, and nobody needs its folder. */
export const LENT = 'lent';
