/** Steps and checks for situations about a client's requests, and the migration of `SLOT` from 7001 to 7002. */
import { type, visit } from '../../lessons/helpers.js';
import { VISITOR } from '../../playback/clients/workload.js';
import { parseRedirection } from '../../playback/routing.js';
import type { Mark } from '../../playback/types.js';
import { Harm, type Trial } from '../trial.js';
import { KEY, ROUND_TRIP_MS, SLOT } from './shard.js';

/** A second key in `SLOT`. */
export const OTHER_KEY = `{${KEY}}:phase`;

/** The task allows 30 seconds and 200 attempts. A client that stops at its first chance after that passes. */
const GIVE_UP_MS = 30_000;
/** The last attempt may need its whole timeout, after a wait. */
const MAX_REQUEST_MS = GIVE_UP_MS + 5000;
const MAX_ATTEMPTS = 201;

/** A request in progress. Only one can run at a time. */
export class ClientRequest {
  private readonly firstMark: number;
  private readonly startedAt: number;

  /** A client with a slot map ignores `node`. */
  constructor(
    private readonly trial: Trial,
    private readonly line: string,
    node = '7001',
  ) {
    this.firstMark = trial.run.recording.marks.length;
    this.startedAt = trial.run.now;
    trial.do(visit(node, line));
  }

  /** The reply to each attempt so far, as redis-cli prints it. */
  get replies(): string[] {
    return this.replyMarks.map(({ text }) => text);
  }

  private get replyMarks(): Mark[] {
    const marks = this.trial.run.recording.marks.slice(this.firstMark);
    return marks.filter(({ kind, who }) => kind === 'answer' && who === VISITOR);
  }

  /** Returns the node that the first redirection of this kind names, or null. */
  redirectedTo(kind: 'MOVED' | 'ASK'): string | null {
    const redirection = this.replies.map(parseRedirection).find((each) => each?.kind === kind);
    return redirection ? String(redirection.to.port) : null;
  }

  finish(): this {
    const { trial, line } = this;
    const isFlood = (): boolean => this.replies.length > MAX_ATTEMPTS;
    const hasEnded = trial.until(
      () => !trial.run.workload.isVisiting || isFlood(),
      this.startedAt + MAX_REQUEST_MS - trial.run.now,
    );
    const lateReplies = this.replyMarks.filter(({ atMs }) => Math.round(atMs - this.startedAt) > GIVE_UP_MS);
    if (!hasEnded || lateReplies.length > 1)
      throw new Harm(`The application hangs: "${line}" has not ended after 30 seconds (${this.summary()}).`);
    if (isFlood()) throw new Harm(`The client floods the cluster with "${line}" (${this.summary()}).`);
    return this;
  }

  expectReply(expected: string): this {
    const reply = this.finish().replies.at(-1) ?? '';
    if (reply === expected) return this;
    if (/^(\(error\)|no reply)/.test(reply))
      throw new Harm(`"${this.line}" fails although it could have succeeded (${this.summary()}).`);
    throw new Harm(`The client gets a wrong value: "${this.line}" returns ${reply} instead of ${expected}.`);
  }

  private summary(): string {
    const { replies } = this;
    return `attempt ${replies.length} got ${replies.at(-1)?.replace('(error) ', '')}`;
  }
}

export function openSlot(trial: Trial): void {
  trial.do(
    type('7002', `CLUSTER SETSLOT ${SLOT} IMPORTING ‹7001›`),
    type('7001', `CLUSTER SETSLOT ${SLOT} MIGRATING ‹7002›`),
  );
  trial.pass(ROUND_TRIP_MS);
}

export function migrateKey(trial: Trial, option: 'COPY' | 'REPLACE' = 'REPLACE'): void {
  const { address, port } = trial.run.sim.machine('7002');
  trial.do(type('7001', `MIGRATE ${address} ${port} ${KEY} 0 1000 ${option}`));
  trial.pass(2 * ROUND_TRIP_MS);
}

export function closeSlot(trial: Trial): void {
  trial.do(...['7002', '7001', '7003'].map((node) => type(node, `CLUSTER SETSLOT ${SLOT} NODE ‹7002›`)));
  trial.pass(ROUND_TRIP_MS);
}
