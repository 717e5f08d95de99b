/**
 * Judges the student's answer to a lesson's question, and records the verdict as a mark. Every action gets one:
 *
 *   action ──▶ the lesson's check sees the goal ────────▶ correct       ends the checks
 *          ──▶ the lesson's check sees a known mistake ─▶ incorrect     the next action starts a new attempt
 *          ──▶ the cluster settles, or time is up ──────▶ unfinished    the attempt goes on, and can still be correct
 *
 * The checker only reads the recording, so it does not change the run or its checksum.
 */
import { errorCode } from '../../lessons/checks.js';
import type { Exchange, Kill, LessonQuestion } from '../../lessons/lesson.js';
import { isRead } from '../actions/only-reads.js';
import type { Recording } from '../recording/recording.js';
import type { Action, Mark, Snapshot } from '../types.js';
import { describeEffects } from './effects.js';
import { Exchanges } from './exchanges.js';

/** In node timeouts. A node pings every half timeout, so a fault can stay unnoticed for one and a half. */
const MIN_WAIT = 2;
/** In node timeouts. This covers a failover, and ends the wait for a cluster that never settles. */
const MAX_WAIT = 4;
const MAX_QUOTED_LENGTH = 80;

/** What has happened since a state. */
interface Period {
  readonly before: Snapshot;
  readonly actions: Action[];
  readonly commands: Exchange[];
}

export class QuestionChecker {
  private readonly history = {
    actions: [] as Action[],
    commands: [] as Exchange[],
    kills: [] as Kill[],
    turns: [] as Mark[],
  };
  private attempt: Period | null = null;
  /** The part of the attempt that has no verdict yet. */
  private unjudged: (Period & { refusal: string | null }) | null = null;
  private readonly exchanges = new Exchanges();
  private last: Snapshot | null = null;
  private actedAtMs = 0;
  private marksRead: number;
  private isAnswered = false;

  constructor(
    private readonly question: LessonQuestion,
    private readonly recording: Recording,
    private readonly nodeTimeoutMs: number,
  ) {
    this.marksRead = recording.marks.length;
  }

  /** Adds an action of the student to the attempt. `apply` performs the action, and returns false if it is refused. */
  follow(atMs: number, action: Action, apply: () => boolean): void {
    const before = this.catchUp(atMs);
    this.attempt ??= { before, actions: [], commands: [] };
    this.unjudged ??= { before, actions: [], commands: [], refusal: null };
    this.actedAtMs = atMs;
    if (!apply()) return;
    for (const { actions } of [this.history, this.attempt, this.unjudged]) actions.push(action);
    this.exchanges.sent(action);
  }

  tick(atMs: number): void {
    if (this.isAnswered || this.last === null) return;
    const now = this.catchUp(atMs);
    const verdict = this.attempt && this.question.check({ ...this.attempt, now, history: this.history });
    if (verdict?.isCorrect) {
      this.isAnswered = true;
      this.recording.mark('correct', null, verdict.text);
    } else if (verdict) {
      this.attempt = null;
      this.reject('incorrect', verdict.text);
    } else if (this.unjudged !== null && this.isDue(this.unjudged, now))
      this.reject('unfinished', this.describe(this.unjudged, now));
  }

  private reject(kind: 'incorrect' | 'unfinished', text: string): void {
    this.unjudged = null;
    this.recording.mark(kind, null, `${text} The question still asks for ${this.question.goal}.`);
  }

  /** Reads what the recording has gained, and returns the current state. */
  private catchUp(atMs: number): Snapshot {
    for (const mark of this.recording.marks.slice(this.marksRead)) {
      const exchange = this.exchanges.read(mark);
      if (exchange !== null)
        for (const one of [this.history, this.attempt, this.unjudged]) one?.commands.push(exchange);
      if (mark.kind === 'turn') this.history.turns.push(mark);
      if (mark.kind === 'refusal' && this.unjudged !== null) this.unjudged.refusal = mark.text;
    }
    this.marksRead = this.recording.marks.length;
    const now = this.recording.snapshot(atMs);
    const before = this.last ?? now;
    for (const [i, { name, life }] of before.nodes.entries())
      if (life !== 'dead' && now.nodes[i]?.life === 'dead') this.history.kills.push({ name, before });
    this.last = now;
    return now;
  }

  /** Returns true if waiting longer would not show more of what the actions cause. */
  private isDue({ actions, commands }: Period, now: Snapshot): boolean {
    const harmless = commands.filter((command) => isRead(command.line) || errorCode(command) !== null);
    if (harmless.length === actions.length && actions.every((action) => 'line' in action)) return true;
    const timeoutsSince = (atMs: number): number => (now.atMs - atMs) / this.nodeTimeoutMs;
    const waited = timeoutsSince(this.actedAtMs);
    const isBusy =
      timeoutsSince(this.history.turns.at(-1)?.atMs ?? 0) < 1 ||
      now.nodes.some(
        ({ election, timers }) => election !== null || timers?.some(({ kind }) => kind === 'election-delay'),
      );
    return waited >= (isBusy ? MAX_WAIT : MIN_WAIT);
  }

  private describe({ before, commands, refusal }: Period & { refusal: string | null }, now: Snapshot): string {
    const [command, waiting] = [commands.at(-1), this.exchanges.pending.at(-1)];
    const sentences = [
      ...(refusal === null ? [] : [`An action failed: ${shortened(refusal)}.`]),
      ...(command === undefined ? [] : [describeReply(command)]),
      ...(waiting === undefined ? [] : [`${waiting.node} has not replied to ${shortened(waiting.line)}.`]),
      ...describeEffects(before, now),
    ];
    return sentences.join(' ') || 'No node has failed, changed its role or got slots.';
  }
}

function describeReply({ node, reply }: Exchange): string {
  return reply === `no reply from ${node}` ? `${node} did not reply.` : `${node} replied: ${shortened(reply)}.`;
}

/** Returns the start of the first line, without a final period. */
function shortened(text: string): string {
  const start = text.trim().split(/\r?\n/, 1)[0]!.slice(0, MAX_QUOTED_LENGTH);
  return start === text.trim() ? start.replace(/\.$/, '') : `${start} (…)`;
}
