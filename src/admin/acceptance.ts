/** Checks that a target would store the keys that it is sent. Each probe is a write with an invalid argument. */
import { fieldOf } from '../parsers/info.js';
import { ReplyError } from '../resp/reply-reader.js';
import { payloadOf } from '../copy/value.js';
import { withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { Refusal } from './errors.js';
import { ask, askBatch } from './operations.js';
import { isRefused } from './permissions.js';
import type { Transfer } from './rebalance-plan.js';
import { countKeys } from './slot-counts.js';
import type { ReachableNode } from './survey.js';

const CURES: Readonly<Record<string, string>> = {
  NOREPLICAS: 'Give it the replicas that min-replicas-to-write requires, or lower that setting',
  MISCONF: 'Repair its disk; its log has the cause',
};
/** A DUMP payload ends with its RDB version and a CRC-64. */
const FOOTER_BYTES = 10;
const REDIS_6_RDB = 9;
/** Invalid writes that need no slot. Servers disagree on whether such a MIGRATE has a key, so one may be redirected. */
const WRITES = [
  ['FUNCTION', 'DELETE', 'sextet-probe'],
  ['MIGRATE', '', 'no-port', 'sextet-probe', 'no-database', 'no-timeout', 'KEYS', 'sextet-probe'],
  ['MIGRATE', '', 'no-port', '', 'no-database', 'no-timeout', 'KEYS'],
];

/** What a check could not find out. */
type Warnings = readonly string[];

/** True if `min-replicas-to-write` is set. */
export function needsReplicasToWrite({ info }: ReachableNode): boolean {
  return fieldOf(info, 'min_slaves_good_slaves') !== '';
}

/** A primary that refuses writes would still take empty slots, and their clients could then write nothing. */
export async function requireWritable(node: ReachableNode): Promise<Warnings> {
  const statuses = ['rdb_last_bgsave_status', 'aof_last_write_status'].map((name) => fieldOf(node.info, name));
  if (!needsReplicasToWrite(node) && !statuses.includes('err')) return [];
  const errors = (await askBatch(node, WRITES)).filter((one) => one instanceof ReplyError);
  const reply = errors.find(({ code }) => CURES[code] !== undefined);
  if (reply === undefined && errors.some((one) => one.code === 'ERR' && !isRefused(one))) return [];
  if (reply === undefined) return [`It is unknown whether ${node.member.name} accepts writes: it refuses MIGRATE.`];
  throw new Refusal(
    `${node.member.name} refuses writes, so it cannot take slots: ${withoutArguments(reply)}\n${CURES[reply.code]}`,
  );
}

/** MIGRATE sends keys in the RDB version of the source, and a server rejects any version that it does not know. */
export async function requireReadableKeys({ from, to, slots }: Transfer<ReachableNode>): Promise<Warnings> {
  const [slot] = (await countKeys(from, slots)).keys();
  const [key] = slot === undefined ? [] : arrayOf(await ask(from, 'CLUSTER', 'GETKEYSINSLOT', slot, 1));
  const payload = Buffer.isBuffer(key) ? await ask(from, 'DUMP', key) : null;
  const unknown = `It is unknown whether ${to.member.name} can read the keys of ${from.member.name}`;
  if (!Buffer.isBuffer(payload)) return isRefused(payload) ? [`${unknown}, which refuses DUMP.`] : [];
  const version = payload.readUInt16LE(payload.length - FOOTER_BYTES);
  // The server checks the version before it finds that this is no library.
  const reply = await ask(to, 'FUNCTION', 'RESTORE', payloadOf(0, [], version));
  const isRedis6 = Number.parseInt(fieldOf(to.info, 'redis_version'), 10) < 7;
  if (isRefused(reply) && !isRedis6) return [`${unknown}: it refuses FUNCTION RESTORE.`];
  if (isRedis6 ? version <= REDIS_6_RDB : !(reply instanceof ReplyError && reply.text.includes('payload version')))
    return [];
  throw new Refusal(
    `${to.member.name} cannot read the keys of ${from.member.name}, which have RDB version ${version}. ` +
      'Run the same server version on both',
  );
}
