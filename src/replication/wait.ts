/**
 * Tracks the clients that are blocked in WAIT until enough replicas acknowledge their writes. The caller handles
 * timeouts.
 *
 *   WAIT 2 1000 ──▶ offset after the client's last command ──▶ two replicas acknowledge it ──▶ reply with the count
 */
interface Waiter<Client> {
  readonly client: Client;
  readonly offset: number;
  readonly replicas: number;
}

/** A client to unblock, and the replica count to reply with. */
export interface WaitResult<Client> {
  readonly client: Client;
  readonly replicas: number;
}

export class WaitList<Client> {
  private waiters: Waiter<Client>[] = [];

  get size(): number {
    return this.waiters.length;
  }

  add(client: Client, offset: number, replicas: number): void {
    this.waiters.push({ client, offset, replicas });
  }

  /**
   * Removes and returns the clients whose WAIT condition is now met, oldest first. `countAt` returns the number of
   * replicas that have acknowledged an offset.
   */
  satisfied(countAt: (offset: number) => number): WaitResult<Client>[] {
    const done: WaitResult<Client>[] = [];
    this.waiters = this.waiters.filter(({ client, offset, replicas }) => {
      const count = countAt(offset);
      if (count < replicas) return true;
      done.push({ client, replicas: count });
      return false;
    });
    return done;
  }

  /** Called when the client disconnects or is unblocked. */
  remove(client: Client): void {
    this.waiters = this.waiters.filter((waiter) => waiter.client !== client);
  }
}
