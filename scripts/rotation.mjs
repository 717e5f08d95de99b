/** Chooses the share of a large suite that CI runs. One number, derived from the commit, determines every choice. */
import { spawnSync } from 'node:child_process';
import { TURNS } from '../test/parts.mjs';

const CHOICE = /\{(?:(\d+)\.\.(\d+)|([^{}]*\|[^{}]*))\}/g;

/**
 * Counts the commits, so that consecutive commits take the shares in turn, and amending a commit does not make a
 * failure disappear. A shallow clone has no count, and uses the hash of the tree. Returns 0 outside a git checkout.
 */
export function rotationOf(cwd) {
  const git = (...args) => spawnSync('git', args, { cwd, encoding: 'utf8' }).stdout?.trim() ?? '';
  if (git('rev-parse', '--is-shallow-repository') === 'true')
    return Number.parseInt(git('rev-parse', 'HEAD^{tree}').slice(0, 6), 16);
  return Number(git('rev-list', '--count', '--first-parent', 'HEAD', '--'));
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

/** The names of the parts that take turns with this part, including its own. */
function turnsOf({ name }) {
  return TURNS.find((names) => names.includes(name)) ?? [name];
}

export function hasTurn(part, rotation) {
  const names = turnsOf(part);
  return names[rotation % names.length] === part.name;
}

/** Returns the part with each `{a|b}` and `{1..8}` in its slice replaced by one value. */
export function rotate(part, rotation) {
  if (part.ci === undefined) return part;
  // A part that runs in every second commit would otherwise always get the same one of two values.
  const round = Math.floor(rotation / turnsOf(part).length);
  // The first shard of a suite has its longest unit. Without an offset, one commit would get all of those.
  const offset = Buffer.from(part.name).reduce((sum, byte) => sum + byte, 0);
  const commands = part.ci.commands.map((command) => choose(command, round + offset));
  return { ...part, ci: { ...part.ci, commands, rotates: commands.join() !== part.ci.commands.join() } };
}
