/**
 * Tells sextet's files in a data directory from the user's, which may have the same names if `dir` is ".". The content
 * decides, because that also works for the directories of earlier releases, and after an interrupted start.
 */
import { closeSync, existsSync, lstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isGenerated } from '../../server/start/home.js';
import { isBlank, isDirectory, removeDurably } from '../../system/durable-files.js';
import { UserError } from '../../system/user-error.js';

// biome-ignore format: a table
const SIGNATURES = {
  'running.json':        /^\s*\{\s*"launcher":/,
  'pending-change.json': /^\[\{"path":/,
  'rest.env':            /^KV_REST_API_URL=["']?http:\/\/127\.0\.0\.1:/m,
  'proxy.conf':          /^# Written by "sextet up/,
  // The log outlasts proxy.conf after --no-proxy.
  'proxy.log':           /^\d+:P \d+ \w+ \d+ [\d:.]+ [-.*#] /,
  'proxy.pid':           null,
} as const;

export type OwnName = keyof typeof SIGNATURES;
/** A file comes after the one that shows who owns it. */
export const OWN_NAMES = Object.keys(SIGNATURES) as OwnName[];
export const PROXY_FILES = ['proxy.conf', 'proxy.log', 'proxy.pid'] as const;

const HEAD_BYTES = 4096;

/** What the user may give a node before its first start. */
const DATA_FILE = /\.(rdb|aof)(\.|$)|^appendonlydir(\.|$)/;
/** What a failed first start, or the Finder, leaves beside that data. */
const LEFTOVER = /^(node\.log|pending-start\.json|faults(-applied)?\.json|\.DS_Store|.*\.lock)$/;

/** True if sextet has written the file. */
export function isOwn(dir: string, name: OwnName): boolean {
  const head = headOf(join(dir, name));
  if (head === null) return false;
  if (name !== 'proxy.conf' && name.startsWith('proxy.') && isOwn(dir, 'proxy.conf')) return true;
  const isInUse = existsSync(join(dir, 'cluster.json'));
  // A power failure leaves a blank file.
  if (isBlank(head)) return isInUse && (name !== 'proxy.log' || !isTaken(dir, 'proxy.conf'));
  return SIGNATURES[name]?.test(head.toString().replace(/^\ufeff/, '')) ?? false;
}

/** True if something other than sextet's file has the name. */
export function isTaken(dir: string, name: OwnName): boolean {
  return exists(join(dir, name)) && !isOwn(dir, name);
}

export function requireFree(dir: string, names: readonly OwnName[]): void {
  for (const name of names) if (isTaken(dir, name)) throw takenError(join(dir, name));
}

export function removeOwn(dir: string, name: OwnName): void {
  if (isOwn(dir, name)) removeDurably(join(dir, name));
}

/** True if a new node may have the directory `path`, which is deleted with that node. */
export function isFreeForNode(path: string): boolean {
  if (!isDirectory(path)) return !exists(path);
  if (isGenerated(join(path, 'redis.conf')) || existsSync(join(path, 'last-run.json'))) return true;
  const names = readdirSync(path);
  const hasData = names.some((name) => DATA_FILE.test(name));
  return names.every((name) => DATA_FILE.test(name) || (hasData && LEFTOVER.test(name)));
}

export function takenError(path: string): UserError {
  const fromHere = relative('.', path);
  const shown = fromHere.startsWith('..') ? path : fromHere;
  return new UserError(
    `Cannot create ${shown}: it exists, and sextet has not written it. Move it, or use another data directory.`,
  );
}

/** Also true for a broken symbolic link. */
function exists(path: string): boolean {
  try {
    return lstatSync(path) !== undefined;
  } catch {
    return false;
  }
}

/** Returns null if `path` is not a readable file. A log may be large. */
function headOf(path: string): Buffer | null {
  try {
    const [file, head] = [openSync(path, 'r'), Buffer.alloc(HEAD_BYTES)];
    try {
      return head.subarray(0, readSync(file, head));
    } finally {
      closeSync(file);
    }
  } catch {
    return null;
  }
}
