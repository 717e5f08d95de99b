/** Building blocks for the checks of the lessons' questions. */
import type { Attempt, Exchange, Verdict } from './lesson.js';

export const correct = (text: string): Verdict => ({ isCorrect: true, text });
export const incorrect = (text: string): Verdict => ({ isCorrect: false, text });

/** Returns the nodes that the student has killed in this attempt. */
export function killed({ actions }: Attempt): string[] {
  return actions.flatMap((action) => (action.kind === 'kill' ? [action.node] : []));
}

/** Returns the student's latest command that matches the pattern and has a reply. */
export function lastCommand({ commands }: Attempt, pattern: RegExp): Exchange | undefined {
  return commands.findLast(({ line }) => pattern.test(line.trim()));
}

/** Returns the code of an error reply, such as `MOVED`, or null if the reply is not an error. */
export function errorCode({ reply }: Exchange): string | null {
  return /^\(error\) (\S+)/.exec(reply)?.[1] ?? null;
}

/** Returns the node that a MOVED reply points to. */
export function redirectTarget({ reply }: Exchange): string {
  return reply.slice(reply.lastIndexOf(':') + 1);
}
