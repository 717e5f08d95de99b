/**
 * Recovers `nodes.conf.new`, the temporary file that earlier releases wrote before updating nodes.conf. A process that
 * was killed between the two writes leaves the file behind. The file is used only if it is complete, is not older than
 * nodes.conf, and has the same node ID and no lower epochs.
 */
import type { Files } from '../../base/host.js';
import type { SavedCluster } from '../../gossip/node-table.js';
import { parseNodesConf } from '../../gossip/nodes-conf.js';

const LINE_END = 0x0a;

/** Returns the content of nodes.conf.new, or null if it is missing or unusable. An unusable file is deleted. */
export function readReplacement(files: Files, path: string, inPlace: SavedCluster): Uint8Array | null {
  const tempPath = nameOf(path);
  const bytes = files.read(tempPath);
  if (bytes === null) return null;
  const isNewer = (files.modifiedAt(tempPath) ?? 0) >= (files.modifiedAt(path) ?? 0);
  const read = parseNodesConf(bytes);
  if (isNewer && read.ok && isComplete(bytes) && continues(inPlace, read.saved)) return bytes;
  files.remove(tempPath);
  return null;
}

/**
 * Deletes nodes.conf.new and fsyncs the directory. Call this only after the file's content has been written to
 * nodes.conf.
 */
export function dropReplacement(files: Files, path: string, dir: string): void {
  files.remove(nameOf(path));
  files.syncDirectory(dir);
}

function nameOf(path: string): string {
  return `${path}.new`;
}

/**
 * Returns true if the file was written completely: it ends with the `vars` line and has no zero bytes. Blocks that
 * never reached the disk read as zeros.
 */
function isComplete(bytes: Uint8Array): boolean {
  const lastLine = Buffer.from(bytes.subarray(bytes.lastIndexOf(LINE_END, bytes.length - 2) + 1));
  return lastLine.toString('latin1').startsWith('vars ') && !bytes.includes(0);
}

/**
 * Returns true if the newer state has the same node ID as the older one and neither epoch is lower. Otherwise an
 * operator has replaced nodes.conf since the temporary file was written.
 */
function continues(older: SavedCluster, newer: SavedCluster): boolean {
  const clocks = newer.currentEpoch >= older.currentEpoch && newer.lastVoteEpoch >= older.lastVoteEpoch;
  return clocks && idOf(newer) === idOf(older);
}

function idOf({ nodes }: SavedCluster): string | undefined {
  return nodes.find(({ myself }) => myself)?.id;
}
