/**
 * Checks the student's answer to a lesson's question, and records the verdict as a mark. An attempt begins with the
 * student's first action. An incorrect attempt is discarded, and a correct one ends the checks.
 *
 * The checker only reads the recording, so it does not change the run or its checksum.
 */
import type { Exchange, LessonQuestion } from '../lessons/lesson.js';
import type { Recording } from './recording/recording.js';
import { STOPPED } from './recording/transitions.js';
import type { Action, Snapshot } from './types.js';

export class QuestionChecker {
  private attempt: { before: Snapshot; actions: Action[]; commands: Exchange[] } | null = null;
  /** The commands that wait for a reply, by node. */
  private readonly pending = new Map<string, string[]>();
  private marksRead: number;
  private isAnswered = false;

  constructor(
    private readonly question: LessonQuestion,
    private readonly recording: Recording,
  ) {
    this.marksRead = recording.marks.length;
  }

  /** Adds an action of the student to the attempt. `before` is the state just before the action. */
  acted(action: Action, before: Snapshot): void {
    this.attempt ??= { before, actions: [], commands: [] };
    this.attempt.actions.push(action);
  }

  tick(atMs: number): void {
    if (this.isAnswered || this.attempt === null) return;
    this.attempt.commands.push(...this.takeExchanges());
    const verdict = this.question.check({ ...this.attempt, now: this.recording.snapshot(atMs) });
    if (verdict === null) return;
    this.recording.mark(verdict.isCorrect ? 'correct' : 'incorrect', null, verdict.text);
    this.isAnswered = verdict.isCorrect;
    this.attempt = null;
  }

  /** Pairs the new console replies with their commands. */
  private takeExchanges(): Exchange[] {
    const exchanges: Exchange[] = [];
    for (const { kind, who: node, text } of this.recording.marks.slice(this.marksRead)) {
      if (node === null) continue;
      const lines = this.pending.get(node) ?? [];
      if (kind === 'typed' && text.trim() !== '') this.pending.set(node, [...lines, text]);
      if (kind === 'turn' && text === STOPPED) this.pending.delete(node);
      const line = kind === 'answer' ? lines.shift() : undefined;
      if (line !== undefined) exchanges.push({ node, line, reply: text });
    }
    this.marksRead = this.recording.marks.length;
    return exchanges;
  }
}
