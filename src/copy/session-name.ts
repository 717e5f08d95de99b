/**
 * Keeps the commands of an earlier session of a follower from running after those of the present one.
 *
 * The operating system goes on sending what was written to a socket that is closed, or whose process has ended. After a
 * partition, an old value or CLIENT UNPAUSE could therefore arrive last. So each connection gets the session's name
 * before it changes anything, and a session first closes the connections that have the name of another one.
 */
import { ReplyError } from '../resp/reply-parser.js';
import type { ClientHost } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import { errorOf, isTransient } from '../client/errors.js';
import { randomId } from './random-id.js';

const LISTED_CLIENT = /^id=(\d+) .*? name=(\S*)/gm;

export class SessionName {
  /** The start of the name, which all sessions of one copy share. */
  private readonly prefix: string;
  private readonly name: string;
  /** The nodes that have no connection of an earlier session. */
  private readonly cleared = new Set<string>();

  constructor(
    copyId: string,
    host: ClientHost,
    private readonly onRefusal: (node: string, command: string) => void,
  ) {
    this.prefix = `sextet-copy-${copyId}-`;
    this.name = this.prefix + randomId(host);
  }

  async giveTo(link: Connection): Promise<void> {
    await this.ask(link, 'SETNAME', this.name);
  }

  /** Names a connection. When this resolves, its node runs no further command of an earlier session. */
  async takeOver(link: Connection): Promise<void> {
    await Promise.all([this.giveTo(link), this.cleared.has(link.name) || this.closeEarlier(link)]);
  }

  private async closeEarlier(link: Connection): Promise<void> {
    const clients = [...(await this.ask(link, 'LIST')).matchAll(LISTED_CLIENT)];
    for (const [, id = '', name = ''] of clients)
      if (name.startsWith(this.prefix) && name !== this.name) await this.ask(link, 'KILL', 'ID', id);
    this.cleared.add(link.name);
  }

  /** Returns an empty text if the node refuses the command. */
  private async ask(link: Connection, subcommand: string, ...args: string[]): Promise<string> {
    const reply = await link.ask('CLIENT', subcommand, ...args);
    if (!(reply instanceof ReplyError)) return String(reply);
    if (isTransient(reply)) throw errorOf(`${link.name} refused CLIENT ${subcommand}`, reply);
    this.onRefusal(link.name, `CLIENT ${subcommand}`);
    return '';
  }
}
