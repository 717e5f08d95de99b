/**
 * `nodes.conf.new`: where earlier releases wrote a state before they put it in place. A process that was killed in
 * between has left it beside nodes.conf, and it is right, if it is whole, goes on from the file, and is no older.
 */
import type { Files } from '../../base/host.js';
import type { SavedCluster } from '../../gossip/node-table.js';
import { parseNodesConf } from '../../gossip/nodes-conf.js';

const LINE_END = 0x0a;

/** Text of the replacement, or null if there is none that counts. */
export function readReplacement(files: Files, path: string, inPlace: SavedCluster): Uint8Array | null {
  const beside = nameOf(path);
  const bytes = files.read(beside);
  if (bytes === null) return null;
  const isYounger = (files.modifiedAt(beside) ?? 0) >= (files.modifiedAt(path) ?? 0);
  const read = parseNodesConf(bytes);
  if (isYounger && read.ok && isWhole(bytes) && goesOnFrom(inPlace, read.saved)) return bytes;
  files.remove(beside);
  return null;
}

/** Removes the replacement once its state is in place: it must not come back. */
export function dropReplacement(files: Files, path: string, folder: string): void {
  files.remove(nameOf(path));
  files.syncDirectory(folder);
}

function nameOf(path: string): string {
  return `${path}.new`;
}

/** True if no part of the file is missing: the epochs are its last line, and missing blocks would be zeros. */
function isWhole(bytes: Uint8Array): boolean {
  const lastLine = Buffer.from(bytes.subarray(bytes.lastIndexOf(LINE_END, bytes.length - 2) + 1));
  return lastLine.toString('latin1').startsWith('vars ') && !bytes.includes(0);
}

/**
 * True if the newer state belongs to the same node and no epoch was set back: otherwise an operator has replaced
 * nodes.conf since.
 */
function goesOnFrom(older: SavedCluster, newer: SavedCluster): boolean {
  const clocks = newer.currentEpoch >= older.currentEpoch && newer.lastVoteEpoch >= older.lastVoteEpoch;
  return clocks && idOf(newer) === idOf(older);
}

function idOf({ nodes }: SavedCluster): string | undefined {
  return nodes.find(({ myself }) => myself)?.id;
}
