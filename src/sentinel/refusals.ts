/**
 * The error replies that instances have given to a sentinel's commands. Redis ignores them, so a missing permission
 * looks like a timeout. Here each is logged once, and SENTINEL EXPLAIN shows it until the command succeeds.
 */
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import type { Instance } from './model.js';
import type { State } from './state.js';

/** EXECABORT repeats the refusal of a queued command. The others say that there was nothing left to end. */
const NO_NEWS = /^(EXECABORT|NOTBUSY|ERR No failover in progress)/;

/** The reply to an unknown command quotes its arguments, which may be a password. */
export function errorOf(reply: Reply | undefined): string | null {
  return reply instanceof ReplyError ? reply.text.replace(/, with args beginning with.*/s, '') : null;
}

export function noteReply(state: State, instance: Instance, command: string, reply: Reply | undefined): void {
  const { refusals } = instance.link;
  const error = errorOf(reply);
  // `describeLink` reports PING and SUBSCRIBE.
  if (error === null || command === 'PING' || command === 'SUBSCRIBE' || NO_NEWS.test(error))
    return void refusals.delete(command);
  if (refusals.get(command) !== error)
    state.log('warning', `${state.endpointOf(instance.address)} refused ${command}: ${error}`);
  refusals.set(command, error);
}

/** Returns one phrase for each command whose last reply was an error. */
export function describeRefusals({ link }: Instance): string[] {
  return [...link.refusals].map(([command, error]) => `refused ${command} (${error})`);
}
