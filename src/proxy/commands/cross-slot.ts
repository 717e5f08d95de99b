/** Splits MGET, MSET, DEL and similar commands into one command per slot. The parts are not atomic together. */
import type { ProxyClient } from '../clients/client.js';
import { sendAll, type Task } from '../clients/task.js';
import { arityError, error, isError, lineOf } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { combineParts, splitBySlot } from '../routing/combine.js';
import { LARGE_REQUEST_BYTES } from '../routing/route.js';

export function* split(client: ProxyClient, spec: CommandSpec, args: readonly string[]): Task {
  const [, , step] = spec.keyRange;
  if ((args.length - 1) % step !== 0) return arityError(spec.name);
  const parts = splitBySlot(args, step);
  const isLarge = args.reduce((sum, { length }) => sum + length, 0) > LARGE_REQUEST_BYTES;
  const options = {
    links: isLarge ? client.privateLinks : client.links,
    isRepeatable: spec.isReadOnly,
    isWrite: !spec.isReadOnly,
  };
  const requests = parts.map(({ slot, command }) => ({ ...options, slot, command }));
  const replies = yield* sendAll(client, requests);
  const errors = replies.filter(isError);
  if (errors.length > 0) {
    const unknown = errors.find((reply) => lineOf(reply).startsWith('UNKNOWNOUTCOME'));
    if (spec.isReadOnly || errors.length === replies.length) return unknown ?? errors[0];
    const counts = `${replies.length - errors.length} of ${replies.length} slots`;
    return error(`UNKNOWNOUTCOME The command succeeded in only ${counts}: ${lineOf(errors[0])}`);
  }
  return combineParts(spec.responsePolicy, parts, replies);
}
