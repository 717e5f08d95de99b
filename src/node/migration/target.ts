/** A cached MIGRATE connection to another server, and the state that is kept between MIGRATE commands. */
import type { Host, StreamAddress } from '../../base/host.js';
import { type ConnectionError, RespConnection } from '../../resp/connection.js';

/** The transfer that currently uses the connection. */
export interface TargetUser {
  onConnect(): void;
  onClose(error: ConnectionError): void;
}

export class Target {
  readonly connection: RespConnection;
  user: TargetUser | null = null;
  /** The database selected on the target server, or null if it is unknown. */
  database: string | null = null;
  /** The monotonic time in ms at which the connection was last used. */
  usedAt = 0;

  constructor(host: Host, address: StreamAddress, onClose: (target: Target) => void) {
    this.connection = new RespConnection(host, address, {
      onConnect: () => this.user?.onConnect(),
      onClose: (error) => {
        onClose(this);
        this.user?.onClose(error);
      },
    });
  }
}
