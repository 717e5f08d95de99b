/**
 * Tracks the clients that are blocked in WAIT until enough replicas acknowledge their writes. The caller handles
 * timeouts.
 *
 *   WAIT 2 1000 ──▶ offset after the client's last command ──▶ two replicas acknowledge it ──▶ reply with the count
 */
interface Waiter {
  readonly offset: number;
  readonly replicas: number;
}

/** A client to unblock, and the replica count to reply with. */
export interface WaitResult<Client> {
  readonly client: Client;
  readonly replicas: number;
}

export class WaitList<Client> {
  private readonly waiters = new Map<Client, Waiter>();

  get size(): number {
    return this.waiters.size;
  }

  add(client: Client, offset: number, replicas: number): void {
    this.waiters.set(client, { offset, replicas });
  }

  /**
   * Removes and returns the clients whose WAIT condition is now met, oldest first. `countAt` returns the number of
   * replicas that have acknowledged an offset.
   */
  satisfied(countAt: (offset: number) => number): WaitResult<Client>[] {
    const done: WaitResult<Client>[] = [];
    for (const [client, { offset, replicas }] of this.waiters) {
      const count = countAt(offset);
      if (count < replicas) continue;
      done.push({ client, replicas: count });
      this.waiters.delete(client);
    }
    return done;
  }

  /** Called when the client disconnects or is unblocked. */
  remove(client: Client): void {
    this.waiters.delete(client);
  }
}
