/** Reads and writes nodes.conf. CLUSTER NODES has the same lines. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * @typedef {import('./packet.mjs').Member} Member
 * @typedef {{ members: Member[], currentEpoch: number, lastVoteEpoch: number }} Config
 */

const WORDS = { myself: 'myself', primary: 'master', replica: 'slave', pfail: 'fail?', fail: 'fail' };

/**
 * Returns null if the directory has no nodes.conf. The member with the flag 'myself' is this node.
 * @type {(dir: string) => Config | null}
 */
export function loadConfig(dir) {
  const path = join(dir, 'nodes.conf');
  if (!existsSync(path)) return null;
  const lines = readFileSync(path, 'utf8').trim().split(/\r?\n/);
  const [, , currentEpoch, , lastVoteEpoch] = lines.pop().split(' ').map(Number);
  return { members: lines.map(parseMember), currentEpoch, lastVoteEpoch };
}

/**
 * Replaces the file in one step, so a crash leaves either the old or the new one.
 * @type {(dir: string, config: Config) => void}
 */
export function saveConfig(dir, { members, currentEpoch, lastVoteEpoch }) {
  const path = join(dir, 'nodes.conf');
  const text = `${formatNodes(members)}vars currentEpoch ${currentEpoch} lastVoteEpoch ${lastVoteEpoch}\n`;
  mkdirSync(dir, { recursive: true });
  writeFileSync(`${path}.new`, text, { flush: true });
  renameSync(`${path}.new`, path);
}

/**
 * Returns the reply to CLUSTER NODES.
 * @type {(members: Member[]) => string}
 */
export const formatNodes = (members) => members.map(formatMember).join('');

/**
 * Returns the first and the last slot of each range, in ascending order.
 * @type {(slots: Set<number>) => [number, number][]}
 */
export function slotRanges(slots) {
  const ends = (step) => [...slots].filter((slot) => !slots.has(slot + step)).sort((a, b) => a - b);
  const lasts = ends(1);
  return ends(-1).map((first, i) => [first, lasts[i]]);
}

/** @type {(member: Member) => string} */
function formatMember({ id, ip, port, busPort, flags, primaryId, configEpoch, slots }) {
  const words = Object.keys(WORDS).flatMap((flag) => (flags.has(flag) ? WORDS[flag] : []));
  const link = flags.has('pfail') || flags.has('fail') ? 'disconnected' : 'connected';
  const fields = [id, `${ip}:${port}@${busPort}`, words.join() || 'noflags', primaryId ?? '-', 0, 0, configEpoch, link];
  for (const [first, last] of slotRanges(slots)) fields.push(first === last ? first : `${first}-${last}`);
  return `${fields.join(' ')}\n`;
}

/** @type {(line: string) => Member} */
function parseMember(line) {
  const [id, address, words, primaryId, , , configEpoch, , ...ranges] = line.split(' ');
  const [, ip, port, busPort] = /^(.*):(\d+)@(\d+)/.exec(address);
  const slots = new Set();
  for (const range of ranges) {
    const [first, last = first] = range.split('-').map(Number);
    for (let slot = first; slot <= last; slot++) slots.add(slot);
  }
  return {
    id,
    ip,
    port: Number(port),
    busPort: Number(busPort),
    flags: new Set(Object.keys(WORDS).filter((flag) => words.split(',').includes(WORDS[flag]))),
    primaryId: primaryId === '-' ? null : primaryId,
    configEpoch: Number(configEpoch),
    slots,
  };
}
