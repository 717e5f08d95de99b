/** Upstash accepts later expiry times for hash fields than Redis does, such as `Date.now()` given as seconds. */
import type { Command } from './json-commands.js';

/** Redis' limit, which is in the year 4199. */
const LATEST_AT = 2 ** 46 - 1;
const LATEST = new Map([
  ['hexpireat', Math.floor(LATEST_AT / 1000)],
  ['hpexpireat', LATEST_AT],
]);

/** Replaces such a time by the limit, so that a real Redis can still load the data. */
export function clampFieldExpiry(name: string, command: Command): Command {
  const latest = LATEST.get(name);
  const isTooLate = latest !== undefined && /^[1-9]\d{0,15}$/.test(command[2] ?? '') && Number(command[2]) > latest;
  return isTooLate ? command.with(2, String(latest)) : command;
}
