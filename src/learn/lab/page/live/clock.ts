/** Formats times. Those of a live cluster are local times of day, as in the logs of its nodes. */
import type { Capabilities } from '../../backend.js';
import { timeText } from '../time/format.js';

export function momentText({ time }: Capabilities, atMs: number): string {
  return time ? timeText(atMs) : clockText(atMs);
}

export function clockText(atMs: number): string {
  const date = new Date(atMs);
  return `${date.toTimeString().slice(0, 8)}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}
