/** Types of departures.mjs. */
import type { Reply } from './comparator.mjs';

export function affectsLag(text: string): boolean;
export function withoutLag(reply: Reply): Reply;
export function wokeWithoutEntries(text: string, theirs: Reply[], ours: Reply[]): boolean;
