/** Splits MGET, MSET, DEL and similar commands into one command per slot. The parts are not atomic together. */
import type { ProxyClient } from '../clients/client.js';
import { sendAll, type Task } from '../clients/task.js';
import { arityError, elementsOf, error, isError, joinElements, lineOf } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { slotOfKey } from '../routing/keys.js';
import { LARGE_REQUEST_BYTES } from '../routing/route.js';
import { combine } from './fan-out.js';

export function* split(client: ProxyClient, spec: CommandSpec, args: readonly string[]): Task {
  const [, , step] = spec.keyRange;
  if ((args.length - 1) % step !== 0) return arityError(spec.name);
  const parts = new Map<number, { command: string[]; positions: number[] }>();
  for (let i = 1; i < args.length; i += step) {
    const slot = slotOfKey(args[i]);
    const part = parts.get(slot) ?? { command: [args[0]], positions: [] };
    parts.set(slot, part);
    part.command.push(...args.slice(i, i + step));
    part.positions.push((i - 1) / step);
  }
  const isLarge = args.reduce((sum, { length }) => sum + length, 0) > LARGE_REQUEST_BYTES;
  const options = {
    links: isLarge ? client.privateLinks : client.links,
    isRepeatable: spec.isReadOnly,
    isWrite: !spec.isReadOnly,
  };
  const requests = [...parts].map(([slot, { command }]) => ({ ...options, slot, command }));
  const replies = yield* sendAll(client, requests);
  const errors = replies.filter(isError);
  if (errors.length > 0) {
    const unknown = errors.find((reply) => lineOf(reply).startsWith('UNKNOWNOUTCOME'));
    if (spec.isReadOnly || errors.length === replies.length) return unknown ?? errors[0];
    const counts = `${replies.length - errors.length} of ${replies.length} slots`;
    return error(`UNKNOWNOUTCOME The command succeeded in only ${counts}: ${lineOf(errors[0])}`);
  }
  if (spec.responsePolicy !== '') return combine(spec.responsePolicy, replies);
  const values: Buffer[] = new Array((args.length - 1) / step);
  for (const [i, { positions }] of [...parts.values()].entries())
    for (const [k, value] of elementsOf(replies[i]).entries()) values[positions[k]] = value;
  return joinElements(values);
}
