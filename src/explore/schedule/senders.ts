/**
 * Guesses which actor has sent a request. One actor runs at a time, so it is normally that one. The exceptions are
 * timers, and actors that wake up. A wrong guess costs coverage or replay, but never reorders a connection.
 */
import type { Actor, Connection, RunTask } from './actor.js';

/** A request that follows a step within this time is a reaction to it, and does not come from a timer. */
export const REACTION_MS = 20;

export interface Scene {
  /** The actor that took the last step. */
  readonly current: Actor;
  readonly group: readonly Actor[];
}

export class Senders {
  sharesConnection = false;
  /** The connections that the current actor seems to have joined since `correct`, with the actor that waits on each. */
  private readonly joined = new Map<Connection, Actor>();

  /** `silentMs` is the time since the last step. */
  guess(scene: Scene, connection: Connection, relayed: RunTask['relayed'], silentMs: number): Actor {
    const { user, receiver, senders } = connection;
    // A pool gives a connection to anyone, so its last user matters only within a transaction.
    if (relayed !== undefined) return relayed === 'reserved' && user?.isAsleep ? user : awakeActor(scene);
    const actor = senderOn(scene, connection, silentMs);
    const other = [receiver, ...senders].find((it) => it !== actor && it?.isAlive && !it.isWorker);
    if (other && !actor.isWorker && !this.joined.has(connection)) {
      if (actor === scene.current && !actor.sharesWith(other)) this.joined.set(connection, other);
      else this.sharesConnection ||= actor.isAlive;
    }
    return actor;
  }

  /**
   * A timer of a held actor can fire just as the current one reacts to its step. If the current actor has gone on with
   * a connection of its own, then the request on the other actor's connection came from such a timer.
   */
  correct(current: Actor): void {
    const { joined } = this;
    const isOwn = (id: number): boolean => ![...joined.keys()].some((it) => it.id === id);
    for (const [{ id, senders }, owner] of joined) {
      const hasGoneOn = !current.isAlive || current.tasks.some((it) => it.kind !== 'run' || isOwn(it.connection));
      if (hasGoneOn && [...current.connections].some(isOwn) && !current.sharesWith(owner, id)) {
        senders.splice(0, senders.length, ...senders.map((it) => (it === current ? owner : it)));
        current.handOver(id, owner);
      } else this.sharesConnection ||= current.isAlive;
    }
    joined.clear();
  }
}

function senderOn(scene: Scene, { id, user, senders }: Connection, silentMs: number): Actor {
  const { current, group } = scene;
  const isUsual = current.connections.has(id) || current.connections.size === 0;
  if (isUsual && current.isRunning) return current;
  const sleepers = group.filter((it) => it.isAsleep && it.connections.has(id));
  if (sleepers.length > 0) return sleepers.find((it) => it === user) ?? sleepers[0]!;
  if (current.connections.has(id)) return current;
  // A timer of another actor has fired, for example to extend a lock.
  const [waiting] = senders;
  if (waiting && silentMs > REACTION_MS && !current.sharesWith(waiting)) return waiting;
  return awakeActor(scene);
}

export function awakeActor({ current, group }: Scene): Actor {
  return current.isRunning ? current : (group.find(({ isAsleep }) => isAsleep) ?? current);
}
