/** Chooses the share of a large suite that CI runs. One number, derived from the commit, determines every choice. */
import { spawnSync } from 'node:child_process';

const CHOICE = /\{(?:(\d+)\.\.(\d+)|([^{}]*\|[^{}]*))\}/g;

/**
 * Uses the hash of the commit's tree, so that rewording a commit does not make a failure disappear, and a shallow clone
 * gets the same number. Returns 0 outside a git checkout.
 */
export function rotationOf(cwd) {
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD^{tree}'], { cwd, encoding: 'utf8' });
  return status === 0 ? Number.parseInt(stdout.slice(0, 6), 16) : 0;
}

/** The choices are the digits of `rotation` in a mixed radix. With one remainder for all, some would never combine. */
function choose(command, rotation) {
  let rest = rotation;
  return command.replace(CHOICE, (_, from, to, list) => {
    const values = list?.split('|') ?? Array.from({ length: to - from + 1 }, (_, i) => Number(from) + i);
    const value = values[rest % values.length];
    rest = Math.floor(rest / values.length);
    return value;
  });
}

/** Returns the part with each `{a|b}` and `{1..8}` in its slice replaced by one value. */
export function rotate(part, rotation) {
  if (part.ci === undefined) return part;
  const commands = part.ci.commands.map((command) => choose(command, rotation));
  return { ...part, ci: { ...part.ci, commands, rotates: commands.join() !== part.ci.commands.join() } };
}
