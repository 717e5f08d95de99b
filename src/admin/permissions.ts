/**
 * Finds the commands that a node would refuse, before an operation needs them. A server checks the name and the ACL
 * before the arguments, so a probe that could change anything has an invalid argument.
 */
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { firstFew } from '../system/user-error.js';
import { Refusal } from './errors.js';
import { askBatch, type CommandTarget } from './operations.js';

const INVALID = 'sextet-probe';

// biome-ignore format: a table
const PROBES = {
  'ASKING':                  [],
  'CLUSTER FORGET':          [INVALID],
  'CLUSTER GETKEYSINSLOT':   [INVALID, INVALID],
  'CLUSTER MEET':            [INVALID, INVALID],
  'CLUSTER MIGRATESLOTS':    [INVALID, INVALID],
  'CLUSTER MIGRATION':       [INVALID, INVALID],
  'CLUSTER REPLICATE':       [INVALID],
  'CLUSTER RESET':           [INVALID],
  'CLUSTER SETSLOT':         [INVALID, INVALID],
  'DUMP':                    [INVALID],
  'FAILOVER':                [INVALID],
  'MIGRATE':                 [INVALID, INVALID, '', INVALID, INVALID],
  'PTTL':                    [INVALID],
  'REPLICAOF':               [INVALID, INVALID],
  'RESTORE':                 [INVALID, INVALID, INVALID],
  'RESTORE-ASKING':          [INVALID, INVALID, INVALID],
  'SELECT':                  [INVALID],
} as const;

export type Need = readonly [node: CommandTarget, commands: readonly (keyof typeof PROBES)[]];

/** A user may lack only the permission for the probe's key. */
const REFUSED = /^NOPERM .*permissions to run|^ERR unknown (sub)?command/i;

/** True if the server lacks the command or denies it, so that the reply says nothing about its arguments. */
export function isRefused(reply: Reply | undefined): boolean {
  return reply instanceof ReplyError && REFUSED.test(reply.text);
}

/** Describes each of the commands that the node refuses. */
export async function refusalsOf([node, names]: Need): Promise<string[]> {
  const probes = names.map((name) => [...name.split(' '), ...PROBES[name]]);
  const replies = await askBatch(node, probes);
  const refused = names.filter((_, i) => isRefused(replies[i]));
  return refused.map((name) => `${node.member.name} refuses ${name}`);
}

export async function requireCommands(needs: readonly Need[]): Promise<void> {
  const refusals = new Set((await Promise.all(needs.map(refusalsOf))).flat());
  if (refusals.size === 0) return;
  throw new Refusal(
    `The operation needs commands that are denied to this user, or renamed:\n${firstFew([...refusals])}\n` +
      'Allow them with ACL SETUSER, or log in as a user who may run them',
    '',
    'error-reply',
  );
}
