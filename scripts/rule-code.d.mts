/** Types of rule-code.mjs. */

/** Returns the file, line and source text of each decision function, by name. */
export function readDeciders(): Promise<Record<string, { file: string; line: number; text: string }>>;
