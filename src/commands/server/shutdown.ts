/**
 * SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE], and SHUTDOWN ABORT.
 *
 * On success the connection closes without a reply. On failure the client gets an error and the reason is logged.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { Handler, Session } from '../handler.js';

/** The SHUTDOWN options. If `save` is null, the server saves only if save points are configured. */
export interface ShutdownOptions {
  save: boolean | null;
  /** NOW: do not wait for replicas to catch up. */
  now: boolean;
  /** FORCE: exit even if saving fails. */
  force: boolean;
  /** SAFE: refuse to exit while this node is a primary that serves slots. */
  safe?: boolean;
  /** FAILOVER: ask a replica that is in sync to take over. */
  failover?: boolean;
}

export interface ShutdownApi {
  /** Starts the shutdown. The process exits now, or after the replicas have caught up. */
  begin(options: ShutdownOptions): 'ends' | 'waits' | 'failed';
  /** Registers a session to be notified if the shutdown fails. The caller blocks the session. */
  wait(session: Session): void;
  /** Cancels a pending shutdown. Returns false if there is none. */
  abort(): boolean;
  /** Shuts down and starts again after `delayMs`. Returns false on failure, and logs the reason. */
  restart(delayMs: number): boolean;
}

export const shutdown: Handler = (request, reply, _db, session) => {
  const api = session.node.server.shutdown;
  if (request.argc === 2 && request.is(1, 'abort')) {
    if (api.abort()) reply.ok();
    else reply.error(ERRORS.NO_SHUTDOWN);
    return;
  }
  const options = readShutdownOptions(request, session.node.profile.clusterShutdown);
  if (options === null) return reply.error(ERRORS.SYNTAX);
  if (options.failover && !session.node.isCluster)
    return reply.error('ERR SHUTDOWN FAILOVER is only supported in cluster mode.');
  const { busyReply } = session.node.scripting;
  // While a script is running, only NOSAVE is allowed, because a save could include part of the script's writes.
  if (busyReply !== null && options.save !== false) return reply.error(busyReply);
  const outcome = api.begin(options);
  if (outcome === 'failed') reply.error(ERRORS.SHUTDOWN_FAILED);
  if (outcome !== 'waits') return;
  api.wait(session);
  session.block(request, {
    timeoutMs: 0,
    keys: null,
    timedOut: (lateReply) => lateReply.error(ERRORS.SHUTDOWN_FAILED),
  });
};

/**
 * Parses the options of SHUTDOWN. Returns null for unknown or conflicting options, including ABORT combined with
 * others.
 */
export function readShutdownOptions(request: Request, hasClusterOptions = false): ShutdownOptions | null {
  const options: ShutdownOptions = { save: null, now: false, force: false };
  for (let i = 1; i < request.argc; i++) {
    const saves = request.is(i, 'save');
    if (saves || request.is(i, 'nosave')) {
      if (options.save === !saves) return null;
      options.save = saves;
    } else if (request.is(i, 'now')) options.now = true;
    else if (request.is(i, 'force')) options.force = true;
    else if (hasClusterOptions && request.is(i, 'safe')) options.safe = true;
    else if (hasClusterOptions && request.is(i, 'failover')) options.failover = true;
    else return null;
  }
  return options;
}
