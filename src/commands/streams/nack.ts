/**
 * XNACK key group SILENT|FAIL|FATAL IDS count id … [RETRYCOUNT n] [FORCE]
 *
 * Releases pending entries, so that any consumer can claim them at once. SILENT takes back the last delivery, FAIL
 * keeps the delivery count, and FATAL sets it to the maximum. FORCE also releases entries that are not pending.
 */
import { ERRORS, quoted } from '../../base/errors.js';
import { NONE, TYPE_STREAM, WRONG } from '../../keyspace/entry.js';
import { MAX_DELIVERIES } from '../../keyspace/types/stream-pending.js';
import type { Request } from '../../resp/request.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { readId } from './ids.js';
import { NamedGroup } from './named-group.js';
import { checkGroupExists } from './pending.js';

const MODE = 3;
/** The new delivery count for each mode. */
const MODES: readonly (readonly [name: string, count: (before: number) => number])[] = [
  ['silent', (before) => Math.max(0, before - 1)],
  ['fail', (before) => before],
  ['fatal', () => MAX_DELIVERIES],
];

interface NackOptions {
  deliveries: (before: number) => number;
  isForced: boolean;
  /** The argument indexes of the IDs. */
  first: number;
  end: number;
}

export const xnack: Handler = (request, reply, db, session) => {
  const e = db.findOf(request, 1, TYPE_STREAM, reply);
  if (e === WRONG) return;
  const group = new NamedGroup(db, request, 1, 2);
  group.findIn(e);
  if (!checkGroupExists(group, reply)) return;
  const options = parseOptions(request);
  if (typeof options === 'string') return reply.error(options);
  const { streams } = db.engine.values;
  const { groups, ids } = streams;
  const id = ids[0];
  for (let i = options.first; i < options.end; i++) if (!readId(request, i, id, reply)) return;
  // XNACK is propagated only if it had an effect. If its one entry has been deleted, it therefore recreates a stream.
  const restoresDeleted = session.fromPrimary && options.end === options.first + 1;
  let count = 0;
  for (let i = options.first; i < options.end; i++) {
    readId(request, i, id, reply);
    const mayCreate = options.isForced && (restoresDeleted || streams.has(group.e, id));
    if (groups.findPending(group.g, id) === NONE && !mayCreate) continue;
    const p = groups.release(group.g, id);
    groups.setDeliveries(p, options.deliveries(groups.deliveries(p)));
    count++;
  }
  if (count > 0) db.wroteSilently(request, 1, count);
  reply.integer(count);
};

function parseOptions(request: Request): NackOptions | string {
  const mode = MODES.find(([name]) => request.is(MODE, name));
  if (mode === undefined) return ERRORS.XNACK_MODE;
  const options: NackOptions = { deliveries: mode[1], isForced: false, first: 0, end: 0 };
  for (let i = MODE + 1; i < request.argc; i++) {
    const hasValue = i + 1 < request.argc;
    if (request.is(i, 'force')) options.isForced = true;
    else if (request.is(i, 'retrycount') && hasValue) {
      const count = integerAt(request, ++i);
      if (!(count >= 0)) return Number.isNaN(count) ? ERRORS.NOT_INTEGER : ERRORS.XNACK_RETRYCOUNT;
      options.deliveries = () => count;
    } else if (request.is(i, 'ids') && hasValue) {
      const count = integerAt(request, i + 1);
      if (!(count >= 1 && count < 2 ** 31)) return ERRORS.XNACK_COUNT_POSITIVE;
      options.first = i + 2;
      options.end = options.first + count;
      if (options.end > request.argc) return ERRORS.XNACK_COUNT;
      i = options.end - 1;
    } else return `ERR Unrecognized XNACK option '${quoted(request.text(i))}'`;
  }
  return options.first === 0 ? ERRORS.XNACK_NO_IDS : options;
}
