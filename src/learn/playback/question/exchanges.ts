/** Pairs the student's commands with their replies. Each console, and the cluster client, gets its replies in order. */
import { errorCode, redirectTarget } from '../../lessons/checks.js';
import type { Exchange } from '../../lessons/lesson.js';
import { VISITOR } from '../clients/workload.js';
import { STOPPED } from '../recording/transitions.js';
import type { Action, Mark } from '../types.js';

export type Request = Omit<Exchange, 'reply'>;

export class Exchanges {
  /** The commands that wait for a reply, by the name under which the reply will be recorded. */
  private readonly queues = new Map<string, Request[]>();

  get pending(): Request[] {
    return [...this.queues.values()].flat();
  }

  /** Must be called for each accepted action, before `read()` gets its marks. */
  sent(action: Action): void {
    if (!('line' in action) || action.line.trim() === '') return;
    const [who, via] = action.kind === 'type' ? ([action.node, 'console'] as const) : ([VISITOR, 'client'] as const);
    this.queues.set(who, [...(this.queues.get(who) ?? []), { node: action.node, line: action.line, via }]);
  }

  /** Returns the exchange that the mark completes, if any. */
  read({ kind, who, text: reply }: Mark): Exchange | null {
    const queue = this.queues.get(who ?? '') ?? [];
    if (kind === 'turn' && reply === STOPPED) queue.length = 0;
    const request = kind === 'answer' ? queue.shift() : undefined;
    if (request === undefined) return null;
    const code = errorCode({ reply });
    if (who !== VISITOR || (code !== 'MOVED' && code !== 'ASK')) return { ...request, reply };
    queue.unshift({ ...request, node: redirectTarget({ reply }), via: 'redirected' });
    return null;
  }
}
