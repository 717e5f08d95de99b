/**
 * A passive replica that reads the replication stream of redis-server. The REPLCONF GETACK that a following WAIT causes
 * marks the end of a command's output; unlike a write, it causes no SELECT.
 */
import { Client } from '../../support/client.mjs';

const END = Buffer.from('*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n');
export const SETTINGS = ['repl-ping-replica-period 3600', 'repl-timeout 3600', 'repl-diskless-sync-delay 0'];

export class Listener {
  #client;

  constructor(client) {
    this.#client = client;
  }

  /** Requests a full sync and skips the snapshot. */
  static async attach(port) {
    const client = await Client.connect(port);
    client.write('SYNC\r\n');
    await client.readUntil('$');
    await client.readBytes(Number(await client.readUntil('\r\n')));
    return new Listener(client);
  }

  /** The stream up to the next end mark. */
  take(mark = END) {
    return this.#client.readUntil(mark);
  }

  close() {
    this.#client.close();
  }
}

/** Returns the stream since the last call. `marker` must be a separate connection. */
export async function streamSince(marker, listener) {
  await marker.inline('WAIT 2 1'); // there is only one replica, so this always asks for an acknowledgement
  return listener.take();
}
