/** The history file of `sextet cli`. Each line is appended at once, so concurrent sessions do not lose each other's. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

export const HISTORY_LINES = 1000;

/** Commands that can contain a password. A leading number repeats a command. */
const SENSITIVE =
  /^(\d+ )?(auth\b|acl setuser|(hello|migrate) .*\bauth2?\b|(config|sentinel|proxy) .*(pass|auth|user))/is;

export function isSensitive(line: string): boolean {
  return SENSITIVE.test(line.replaceAll(/["']/g, '').trim().replaceAll(/\s+/g, ' '));
}

/** A history that cannot be read or written is not worth interrupting the session for, so file errors are ignored. */
export class History {
  private readonly path: string;

  constructor(environment: NodeJS.ProcessEnv) {
    this.path = environment.SEXTET_HISTFILE || join(homedir(), '.sextet_history');
  }

  /** Returns the saved lines, newest first. */
  load(): string[] {
    try {
      const lines = readFileSync(this.path, 'utf8').split(/\r?\n/).filter(Boolean);
      const kept = lines.slice(-HISTORY_LINES);
      if (lines.length > 2 * HISTORY_LINES) writeFileSync(this.path, `${kept.join('\n')}\n`);
      return kept.reverse();
    } catch {
      return [];
    }
  }

  add(line: string): void {
    if (line.trim() === '' || isSensitive(line)) return;
    try {
      appendFileSync(this.path, `${line}\n`, { mode: 0o600 });
    } catch {
      // see the class comment
    }
  }
}
