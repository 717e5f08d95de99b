/** Types of clocks.mjs. */

export function spanToleranceOf(text: string): number;
export function areClose(theirs: unknown, ours: unknown, spanTolerance: number): boolean;
