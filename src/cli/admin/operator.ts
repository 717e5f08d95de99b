/** Connects the operations of admin/changes.ts with the terminal: the plan, a progress bar and Ctrl-C. */
import { SERVICE_FIELD } from '../../base/services/own-connection.js';
import { fieldOf } from '../../parsers/info.js';
import { findLike } from '../../embed/like.js';
import type { Operator } from '../../admin/operator.js';
import { isReachable, type Survey, type Target, withSurvey } from '../../admin/survey.js';
import { formatRanges, rangesOf } from '../../slots/role-plan.js';
import { counted, UserError } from '../../system/user-error.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import { refusePartitioned } from '../fault/in-force.js';
import { flagOption } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

export const EVICTION_OPTION = flagOption('--allow-eviction', 'let a primary evict keys to make room for others');

function refuseFixedLayout({ nodes }: Survey): void {
  const node = nodes.filter(isReachable).find(({ info }) => fieldOf(info, SERVICE_FIELD));
  const service = node && findLike(fieldOf(node.info, SERVICE_FIELD))?.service;
  if (service?.isSingleShard)
    throw new UserError(
      `The nodes and slots of ${service.title} never change for its clients. Use --like elasticache to change them.`,
    );
}

export async function withOperator<T>(
  target: Target,
  terminal: Terminal,
  work: (operator: Operator) => Promise<T>,
  { advice = 'Remove the cause, and then run the command again', allowsEviction = false } = {},
): Promise<T> {
  await refusePartitioned(target);
  // Another command may add or remove a node while this one waits for it.
  const current = (): Target =>
    'dir' in target ? { ...target, description: target.dir.describe() ?? target.description } : target;
  const stop = new AbortController();
  const notes = new Set<string>();
  let stopSignal: AbortSignal | undefined;
  return terminal.withProgress((progress) =>
    work({
      withSurvey: (use) =>
        withSurvey(current(), (survey) => {
          refuseFixedLayout(survey);
          return use(survey);
        }),
      // Each round repeats its checks, and their notes.
      progress: {
        step: (text) => progress.step(text),
        note(text) {
          if (!notes.has(text)) progress.note(text);
          notes.add(text);
        },
      },
      advice,
      allowsEviction,
      hasLaunched: ({ member }) =>
        'dir' in target && target.dir.describe()?.members.some(({ name }) => name === member.name) === true,
      signal: stop.signal,
      onPlan(transfers, isResumed) {
        if (transfers.length === 0) return;
        // Until slots move, Ctrl-C ends the process at once.
        if (stopSignal === undefined)
          (stopSignal = catchStopSignals().signal).addEventListener('abort', () => stop.abort());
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
