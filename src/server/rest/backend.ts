/** What the REST endpoint needs from the node or the proxy that runs its commands. */
import type { Host } from '../../base/host.js';
import type { Connection } from '../../node/connections/base-client.js';
import type { Request } from '../../resp/request.js';
import type { CommandInfo } from '../../rest/policy.js';
import type { Tokens } from '../../rest/request.js';

export interface RestSettings extends Tokens {
  /** 0 disables the endpoint. */
  readonly port: number;
  /** Addresses in the syntax of `bind`, separated by spaces. */
  readonly bind: string;
  readonly backlog: number;
  readonly keepAliveSeconds: number;
}

export interface RestLimits {
  readonly bodyBytes: number;
  readonly argumentBytes: number;
  /** The total size of the bodies that are being read, or 0 for no limit. */
  readonly uploadBytes: number;
}

export interface RestBackend {
  readonly host: Host;
  readonly settings: RestSettings;
  limits(): RestLimits;
  /** Returns null if the command is unknown. */
  describe(request: Request): CommandInfo | null;
  /** Returns null if there are too many clients. */
  accept(link: Connection): BackendClient | null;
}

export interface BackendClient {
  /** Switches to the endpoint's ACL user. Returns false if that user is missing or disabled. */
  logIn(): boolean;
  /** Restarts the idle timeout. */
  touch(): void;
  /** `requests` is a byte string. */
  send(requests: string): void;
  gone(): void;
}

/** Passes a byte string through a server's read buffer, as if it had arrived on a socket. */
export function feedText(text: string, buffer: Buffer, received: (length: number) => void): void {
  for (let at = 0; at < text.length; at += buffer.length)
    received(buffer.write(text.slice(at, at + buffer.length), 'latin1'));
}
