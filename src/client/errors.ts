/** The failures of a tool's connection, and which of them may pass by themselves. */
import type { ReplyError } from '../resp/reply-parser.js';
import { UserError } from '../system/user-error.js';

/** A failure that may pass, such as a lost connection or a failover. `cause` is the socket's error, if there is one. */
export class Interrupted extends UserError {}

/** The server has accepted the connection, and has then stayed silent. */
export class NoReply extends Interrupted {
  constructor(name: string, ms: number) {
    super(`${name}: no reply for ${ms / 1000} seconds`);
  }
}

const TRANSIENT_ERRORS = /^(LOADING|BUSY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|READONLY|NOMASTERLINK|REDIRECT) /;

export function isTransient(error: ReplyError): boolean {
  return TRANSIENT_ERRORS.test(error.text);
}

/** Converts an error reply to an exception. `what` names the server and the request. */
export function errorOf(what: string, reply: ReplyError): UserError {
  const message = `${what}: ${withoutArguments(reply)}`;
  return isTransient(reply) ? new Interrupted(message) : new UserError(message);
}

/**
 * Strips the echoed arguments from an error reply. Otherwise, if AUTH was renamed, the "unknown command" error would
 * reveal the password.
 */
export function withoutArguments({ text }: Pick<ReplyError, 'text'>): string {
  return text.replace(/, with args beginning with: .*/s, '');
}

/** Returns the error of the socket behind a failure, such as one with the code ECONNREFUSED, or else the failure. */
export function socketErrorOf(error: unknown): unknown {
  return error instanceof Interrupted && error.cause !== undefined ? error.cause : error;
}

export const WRONG_PORT_ADVICE =
  'check the port; "sextet up" takes other ports if its own are in use, and "sextet status" lists them';
const AIRPLAY_PORTS = [5000, 7000];

/** A program that speaks another protocol has the port. */
export class NotRedisError extends Interrupted {
  constructor(
    name: string,
    readonly what: string,
    readonly remedy: string,
  ) {
    super(`${name} ${what}: ${remedy}`);
  }

  /** Judges the first bytes from a server. No RESP reply starts with a letter, a digit, `<` or `{`. */
  static of(name: string, bytes: Buffer): NotRedisError | null {
    const [start] = /^[A-Za-z\d<{][ -~]*/.exec(bytes.toString('latin1', 0, 40)) ?? [];
    if (start === undefined) return null;
    const port = AIRPLAY_PORTS.find((one) => name.endsWith(`:${one}`));
    const airPlay = port !== undefined && /^(HTTP|RTSP)/.test(start) ? `; on macOS, AirPlay has port ${port}` : '';
    return new NotRedisError(name, `is not a Redis server (it replied "${start}"${airPlay})`, WRONG_PORT_ADVICE);
  }
}
