/** Notices an HTTP status that changes between equal serial runs, as when a token expires or a rate limiter starts. */
import { isFailure, type Order, type Outcome, repliesOf, type SerialOrder, statusOf } from './serial.js';

export class Statuses {
  /** The first change of each action. */
  readonly changes = new Map<string, Record<'before' | 'after', unknown>>();
  /** The first result of each action, by the actions up to it. */
  private readonly results = new Map<string, unknown>();

  observe(order: Order, outcome: Outcome): void {
    const earlier: unknown[] = [];
    for (const [name, after] of repliesOf(order, outcome)) {
      const key = JSON.stringify([earlier, name]);
      if (!this.results.has(key)) this.results.set(key, after);
      const before = this.results.get(key);
      if (statusOf(before) !== statusOf(after) && !this.changes.has(name)) this.changes.set(name, { before, after });
      // A later reply may differ only because this one did.
      earlier.push(name, statusOf(after));
    }
  }

  /** True if the outcome has an error status that began to come without a race while or after `serial` ran. */
  explains(order: Order, outcome: Outcome, serial: readonly SerialOrder[]): boolean {
    const known = serial.flatMap((each) => repliesOf(each.order, each.first));
    return repliesOf(order, outcome).some(([name, result]) => {
      const isEqual = (other: unknown): boolean => statusOf(other) === statusOf(result);
      const change = this.changes.get(name);
      if (change === undefined || !isFailure(result) || !isEqual(change.after)) return false;
      return !known.every(([each, reply]) => each !== name || isEqual(reply));
    });
  }
}
