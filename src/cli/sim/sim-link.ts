/**
 * `sextet sim LINK`: replays a lab link up to its timestamp, and prints the events and the checksum that the lab shows
 * at that time.
 */
import { UserError } from '../../system/user-error.js';
import { compileLua } from '../../server/lua-module.js';
import { LESSONS } from '../../learn/lessons/table.js';
import { readLink, SEXTET_VERSION } from '../../learn/playback/link.js';
import { Playback } from '../../learn/playback/playback.js';
import { SERVICES } from '../../learn/playback/services/all.js';
import type { Mark, Scenario } from '../../learn/playback/types.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

/** Returns true if the argument is a lab link rather than a scenario name. */
export function isLink(arg: string): boolean {
  return /#|^v\d+\//.test(arg);
}

export function replayLink(link: string, terminal: Terminal): number {
  const read = readLink(link);
  if ('wrong' in read) throw new UsageError(read.wrong.slice(0, -1));
  const { scenario, atMs } = read;
  const playback = play(scenario);
  const marks = playback.view(atMs).marks.filter((mark) => mark.atMs <= atMs && mark.kind !== 'outcome');
  for (const mark of marks) terminal.print(lineOf(mark, scenario));
  const checksum = `checksum ${playback.checksum(atMs)} (sextet ${SEXTET_VERSION})`;
  terminal.print(`\nseed ${scenario.seed}, ${atMs / 1000} s after the start: ${checksum}`);
  return 0;
}

function play(scenario: Scenario): Playback {
  try {
    return new Playback(scenario, { lessons: LESSONS, lua: compileLua(), services: SERVICES });
  } catch (error) {
    throw new UserError(`Cannot start the simulation of this link: ${error instanceof Error ? error.message : error}`);
  }
}

function lineOf({ atMs, who, kind, text }: Mark, { lesson }: Scenario): string {
  const timestamp = (atMs / 1000).toFixed(3).padStart(8);
  if (kind === 'scene') {
    const { scenes, question } = LESSONS.find(({ name }) => name === lesson) ?? {};
    const scene = scenes?.[Number(text)];
    const lines = scene === undefined ? ['Your turn.', question?.text] : [scene.text, scene.detail];
    return lines.map((line) => `\n          ${line}`).join('');
  }
  const isNodeEvent = who !== null && kind !== 'deed';
  const message = kind === 'typed' ? `> ${text}` : text.trimEnd().replace(/\r?\n/g, `\n${' '.repeat(16)}`);
  return `${timestamp}  ${isNodeEvent ? who.padEnd(4) : ' ·  '}  ${message}`;
}
