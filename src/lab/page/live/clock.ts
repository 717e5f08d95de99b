import type { Lab } from '../lab.js';
import { timeText } from '../time/format.js';

/** Formats a time of the run. That of a live cluster is the local time of day, as in the logs of its nodes. */
export function momentText({ backend }: Lab, atMs: number): string {
  if (backend.capabilities.time) return timeText(atMs);
  const date = new Date(atMs);
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}
