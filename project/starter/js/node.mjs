/**
 * Your cluster node. PROJECT.md describes the stages. The other files are complete, and you need not change them.
 *
 *   runtime.mjs       `run` calls the methods below, one at a time; `connect` opens a bus link
 *   packet.mjs        the fields of a packet
 *   nodes-conf.mjs    `loadConfig`, `saveConfig` and `formatNodes`
 *   replication.mjs   `Replication` receives the writes of a primary
 *   resp.mjs          the types of replies
 *
 * Only stage 10 needs these:
 *
 *   discovery.mjs     the replies to INFO, COMMAND, CLUSTER INFO and CLUSTER SLOTS
 *   replicas.mjs      `Replicas` sends your writes to your replicas
 *   store.mjs         `Store` keeps your keys in a file
 */
import { ReplyError, Status } from './resp.mjs';
import { run } from './runtime.mjs';

class ClusterNode {
  /** @param {import('./runtime.mjs').Options} options */
  constructor(options) {
    this.options = options;
  }

  /**
   * Returns the reply to a command.
   * @param {string[]} args
   * @param {object} _client an empty object for each connection, for your own use
   * @returns {ReturnType<import('./runtime.mjs').Handlers['onCommand']>}
   */
  onCommand(args, _client) {
    if (args[0].toUpperCase() === 'PING') return new Status('PONG');
    return new ReplyError(`ERR unknown command '${args[0]}'`);
  }

  /**
   * Receives the packets of all links, whichever side opened them.
   * @param {import('./packet.mjs').Packet} _packet
   * @param {import('./runtime.mjs').Link} _link
   */
  onPacket(_packet, _link) {}

  /** Runs every 100 ms. */
  onTick() {}
}

run((options) => new ClusterNode(options));
