/**
 * Parses a RESP2 reply of CLUSTER EXPLAIN, in which maps are flat arrays of names and values:
 *
 *   ["state", "fail", "failover", ["quorum", 2]]  ──▶  state: fail, failover: { quorum: 2 }
 */
import type { Fact } from '../playback/types.js';
import { type Reply, textOf } from '../../resp/reply-reader.js';
import type { NameOf } from './names.js';

/** Fields whose array value is a list of node ids rather than a flattened map. */
const ID_LISTS = ['granted-by'];

export function factsIn(reply: Reply, nameOf: NameOf): Fact[] {
  if (!Array.isArray(reply)) return [];
  return reply.flatMap((item, i) => {
    const name = i % 2 === 0 ? textOf(item) : null;
    return name === null ? [] : [{ name, value: plain(name, reply[i + 1] ?? null, nameOf) }];
  });
}

function plain(name: string, reply: Reply, nameOf: NameOf): Fact['value'] {
  if (typeof reply === 'number') return reply;
  if (Buffer.isBuffer(reply)) return readable(reply.toString(), nameOf);
  if (!Array.isArray(reply)) return null;
  if (reply.length === 0) return [];
  if (ID_LISTS.includes(name)) return reply.map((item) => readable(textOf(item) ?? '', nameOf));
  return Array.isArray(reply[0]) ? reply.map((item) => factsIn(item, nameOf)) : [factsIn(reply, nameOf)];
}

/** Replaces every node id in `text` with the node's short name. */
export function readable(text: string, nameOf: NameOf): string {
  return text.replace(/\b[0-9a-f]{40}\b/g, nameOf);
}

function field(reply: Reply, name: string): Reply {
  if (!Array.isArray(reply)) return null;
  const at = reply.findIndex((item, i) => i % 2 === 0 && textOf(item) === name);
  return at < 0 ? null : (reply[at + 1] ?? null);
}

export function reasonIn(explained: Reply, nameOf: NameOf): string | null {
  const words = textOf(field(explained, 'words'));
  return words && readable(words, nameOf);
}

/** Returns the state of the node's current election, or null if there is none. */
export function electionIn(explained: Reply): { epoch: number; votes: number; needed: number } | null {
  const failover = field(explained, 'failover');
  const [epoch, needed, granted] = ['election-epoch', 'quorum', 'granted-by'].map((name) => field(failover, name));
  if (typeof epoch !== 'number' || typeof needed !== 'number' || !Array.isArray(granted)) return null;
  return { epoch, votes: granted.length, needed };
}
