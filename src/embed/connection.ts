/** A connection that the embedded API uses to control a server, and helpers for its replies. */
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { SextetError } from './error.js';
import { checkArgument, SCALAR } from './validate.js';

export type CommandArg = string | number | bigint | Uint8Array;
export type CommandArgs = readonly CommandArg[];

/** Commands are pipelined. An error reply rejects the promise. */
export interface CommandRunner {
  execute(args: CommandArgs): Promise<RawReply>;
  /** A faster way to execute many commands. The array must not change afterwards. */
  executeBatch?(commands: readonly CommandArgs[]): Promise<RawReply[]>;
}

export interface ApiConnection extends CommandRunner {
  close(): void;
}

export function checkCommand(method: string, args: readonly unknown[]): void {
  if (args.length === 0) throw new SextetError('INVALID_ARGUMENT', `${method}() needs the name of a command`);
  for (const [i, arg] of args.entries()) checkArgument(`Argument ${i + 1} of ${method}()`, arg, SCALAR);
}

export function wireArguments(args: CommandArgs): (string | Uint8Array)[] {
  return args.map((arg) => (typeof arg === 'object' ? arg : String(arg)));
}

export function executeAll(runner: CommandRunner, commands: readonly CommandArgs[]): Promise<RawReply[]> {
  return runner.executeBatch?.(commands) ?? Promise.all(commands.map((args) => runner.execute(args)));
}

/** Reads a string reply as a byte string. */
export function bytesOf(reply: RawReply | undefined): string {
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : '';
}

export function listOf(reply: RawReply | undefined): readonly RawReply[] {
  return Array.isArray(reply) ? reply : [];
}

const CLIENT_QUERIES = [
  ['CLIENT', 'ID'],
  ['CLIENT', 'LIST'],
];

/**
 * Returns the applications' entries in CLIENT LIST. It leaves out replication links, monitors, clients that wait
 * for a SEXTET command, and `runner` itself.
 */
export async function applicationClients(
  runner: CommandRunner,
): Promise<{ id: string; flags: string; line: string }[]> {
  const [ownId, list] = await executeAll(runner, CLIENT_QUERIES);
  return bytesOf(list)
    .split('\n')
    .flatMap((line) => {
      const [, id, flags = ''] = /^id=(\d+) .* flags=(\S+) /.exec(line) ?? [];
      const isInternal = /[SMO]/.test(flags) || (flags.includes('b') && line.includes(' cmd=sextet|'));
      return id === undefined || id === String(ownId) || isInternal ? [] : [{ id, flags, line }];
    });
}
