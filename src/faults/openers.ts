/**
 * Who has opened a connection to a client port. That decides which faults hit it:
 *
 *                 disturbance   outage   drop   slow clients   unreachable host
 *   application        ●          ●       ●          ●                ●
 *   sentinel                      ●                                   ●
 *   node                                                              ●
 *   api                ●                                                    `command()` of the test API
 *   tool                                                                    `status`, `rebalance`, `moveSlot()`
 *
 * All but applications begin with a mark. It consists of empty lines, so a real server that has taken the place of a
 * member ignores it. It is no secret: it can only exempt its own connection from faults.
 */
import { OWN_CONNECTION_MARK, startsWithMark } from '../base/services/own-connection.js';

export type Opener = 'application' | 'sentinel' | 'node' | 'api' | 'tool';

/** The receiver removes these. The mark of a tool stays, because the rules of a managed service read it too. */
export const MARKS = {
  node: `${OWN_CONNECTION_MARK}\n\n\n`,
  sentinel: `${OWN_CONNECTION_MARK}\n\r\n`,
  api: `${OWN_CONNECTION_MARK}\r\n\n`,
} as const;

const CARRIAGE_RETURN = 13;

/** `length` is that of the connection's first read. A mark is sent in one write, so that read has all of it. */
export function openerOf(buffer: Buffer, length: number): Opener {
  if (buffer[0] !== CARRIAGE_RETURN || !startsWithMark(buffer.subarray(0, length))) return 'application';
  const start = buffer.toString('latin1', 0, Math.min(length, MARKS.node.length));
  return (['node', 'sentinel', 'api'] as const).find((opener) => MARKS[opener] === start) ?? 'tool';
}

/** Returns the number of bytes that remain in the buffer. */
export function removeMark(opener: Opener, buffer: Buffer, length: number): number {
  if (opener === 'application' || opener === 'tool') return length;
  return buffer.copy(buffer, 0, MARKS[opener].length, length);
}
