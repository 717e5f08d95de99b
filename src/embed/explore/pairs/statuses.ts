/** Notices an HTTP status that changes between equal serial runs, as when a token expires or a rate limiter starts. */
import { isFailure, type Order, type Outcome, statusOf } from './serial.js';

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

  /** True if the outcome has an error status that comes without a race too. */
  explains(order: Order, outcome: Outcome): boolean {
    return repliesOf(order, outcome).some(([name, result]) => {
      const change = this.changes.get(name);
      return change !== undefined && isFailure(result) && statusOf(result) === statusOf(change.after);
    });
  }
}

/** The state of `sextet race` has the answer to each GET. That of `explorePairs` is a text. */
function repliesOf(order: Order, { results, state }: Outcome): [string, unknown][] {
  const answers = typeof state === 'object' ? Object.entries(state ?? {}) : [];
  return [...order.map((name, i): [string, unknown] => [name, results[i]]), ...answers];
}
