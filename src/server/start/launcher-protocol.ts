/**
 * The protocol between a launcher (`src/deploy/up/launch.ts`) and its nodes (`launcher.ts`): an environment variable,
 * one message on stdin, and file names.
 */

/** The environment variable that a launcher sets for each node. Its value is the node's directory. */
export const NODE_VARIABLE = 'SEXTET_NODE';
/** These carry the settings of a proxy and of a development server. They also identify the processes. */
export const PROXY_VARIABLE = 'SEXTET_PROXY_CHILD';
export const DEVELOPMENT_VARIABLE = 'SEXTET_DEV_REQUEST';

/** Tells the node to keep running after the launcher exits. */
export const DETACHED = 'detached';
/**
 * Tells the node that it belongs to a test. When the launcher exits, the node deletes its directory and exits without
 * saving.
 */
export const LENT = 'lent';

/** An RDB file that was put into the directory of a running node gets this suffix and a number. */
export const UNLOADED = '.unloaded-';

/** A node without cluster mode locks this file in its working directory, as a cluster node locks nodes.conf. */
export function lockFileOf(nodeName: string): string {
  return `${nodeName}.lock`;
}
