/** Asks a target how large a request may be. A server closes the connection of a client that sends more. */
import type { Address } from '../parsers/address.js';
import { DEFAULT_BULK_BYTES, type SizeLimits } from './core/plan.js';
import { ReplyError } from '../resp/reply-parser.js';
import type { Connection } from '../client/connection.js';
import type { Deployment } from '../client/deployment.js';
import { arrayOf } from '../client/reply-decoder.js';
import type { Job } from './job.js';

/** The lowest value that `proto-max-bulk-len` accepts. */
const MIN_BULK_BYTES = 1 << 20;
/** The query buffer also holds the rest of the command, and what has been read of the next ones. */
const QUERY_MARGIN_BYTES = 1 << 17;

/** Returns the lowest limits of all primaries, or null if one of them does not tell. */
export async function readLimits(
  target: Deployment,
  unusedKeyOf: (node: Address) => string,
): Promise<SizeLimits | null> {
  const read = target.primaries.map(async (node) => {
    const link = await target.link(node);
    const bulk = (await setting(link, 'proto-max-bulk-len')) ?? (await bulkLimitOfBitmaps(link, unusedKeyOf(node)));
    const query = (await setting(link, 'client-query-buffer-limit')) ?? Number.POSITIVE_INFINITY;
    return bulk === null ? null : { argumentBytes: Math.min(bulk, query - QUERY_MARGIN_BYTES), stringBytes: bulk };
  });
  const all = await Promise.all(read);
  if (!all.every((limits) => limits !== null)) return null;
  const lowest = (name: keyof SizeLimits): number => Math.min(...all.map((limits) => limits[name]));
  return { argumentBytes: lowest('argumentBytes'), stringBytes: lowest('stringBytes') };
}

async function setting(link: Connection, name: string): Promise<number | null> {
  const [, value] = arrayOf(await link.ask('CONFIG', 'GET', name));
  return Number(String(value)) || null;
}

/** Managed services refuse CONFIG, but GETBIT refuses an offset beyond `proto-max-bulk-len`. */
async function bulkLimitOfBitmaps(link: Connection, key: string): Promise<number | null> {
  const allows = async (bytes: number): Promise<boolean> =>
    !((await link.ask('GETBIT', key, 8 * bytes - 1)) instanceof ReplyError);
  if (await allows(DEFAULT_BULK_BYTES)) return DEFAULT_BULK_BYTES;
  if (!(await allows(MIN_BULK_BYTES))) return null;
  let [allowed, refused] = [MIN_BULK_BYTES, DEFAULT_BULK_BYTES];
  while (refused - allowed > 1) {
    const middle = (allowed + refused) >>> 1;
    if (await allows(middle)) allowed = middle;
    else refused = middle;
  }
  return allowed;
}

/** Larger values are sent in pieces, so that neither this process nor the target holds a large request. */
const MAX_PAYLOAD_BYTES = 4 << 20;

/** Returns the limits of a job. If the target does not tell, a possible limit in the user's file takes their place. */
export function limitsOf({ limits, maxPayloadBytes = DEFAULT_BULK_BYTES }: Job): SizeLimits & { payloadBytes: number } {
  const assumed = maxPayloadBytes >= MIN_BULK_BYTES ? maxPayloadBytes : DEFAULT_BULK_BYTES;
  const { argumentBytes, stringBytes } = limits ?? { argumentBytes: assumed, stringBytes: assumed };
  return { argumentBytes, stringBytes, payloadBytes: Math.min(MAX_PAYLOAD_BYTES, maxPayloadBytes, argumentBytes) };
}

export function describeExcess(what: string, bytes: number, limit: number): string {
  const remedy = 'see its proto-max-bulk-len and client-query-buffer-limit';
  return `${what} has ${bytes} bytes, and the target accepts ${limit}; ${remedy}`;
}
