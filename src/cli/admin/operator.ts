/** Connects the operations of tools/admin/changes.ts with the terminal: the plan, a progress bar and Ctrl-C. */
import type { Operator } from '../../tools/admin/changes.js';
import { type Target, withSurvey } from '../../tools/admin/survey.js';
import { formatRanges, rangesOf } from '../../tools/plan.js';
import { counted } from '../../tools/user-error.js';
import { catchStopSignals } from '../cluster/stop-request.js';
import type { Terminal } from '../terminal.js';

export function withOperator<T>(
  target: Target,
  terminal: Terminal,
  work: (operator: Operator) => Promise<T>,
  advice = 'Remove the cause, and then run the command again',
): Promise<T> {
  const stop = new AbortController();
  let stopSignal: AbortSignal | undefined;
  return terminal.withProgress((progress) =>
    work({
      withSurvey: (use) => withSurvey(target, use),
      progress,
      advice,
      signal: stop.signal,
      onPlan(transfers, isResumed) {
        if (transfers.length === 0) return;
        // Until slots move, Ctrl-C ends the process at once.
        (stopSignal ??= catchStopSignals().signal).addEventListener('abort', () => stop.abort());
        progress.clear();
        if (isResumed) terminal.print('An earlier migration was interrupted. Its open slots move first:');
        for (const { from, to, slots } of transfers) {
          const count = counted(slots.length, 'slot', 'slots');
          terminal.print(`  ${from.member.name} → ${to.member.name}: ${count} (${formatRanges(rangesOf(slots))})`);
        }
      },
      onProgress: (count, total) => progress.bar('moving slots', count, total),
    }),
  );
}
