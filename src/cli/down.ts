/**
 * `sextet down`: stops what runs of a folder, whoever started it. The data stays.
 * A `sextet up` that is in front of these nodes sees them go, and ends as well.
 */
import { ClusterFolder } from '../tools/folder.js';
import { endOrphans, orphansOf } from '../tools/running/orphans.js';
import { bringDown, isRunning, lookAround } from '../tools/running/sightings.js';
import { counted, UserError } from '../tools/trouble.js';
import type { CliOptions } from './arguments.js';
import type { Terminal } from './terminal.js';

export async function runDown(told: CliOptions, terminal: Terminal): Promise<number> {
  const folder = new ClusterFolder(told.dir);
  const orphans = await orphansOf(folder.path);
  await endOrphans(orphans);
  if (orphans.length > 0) {
    terminal.say(`Ended ${counted(orphans.length, 'node', 'nodes')} whose folder was removed.`);
  }
  const description = folder.describe();
  if (!description && orphans.length > 0) return 0;
  if (!description) throw new UserError(`There is no cluster in ${folder.shown}; --dir names another folder`);
  const sightings = await lookAround(folder, description);
  const count = sightings.filter(isRunning).length;
  const byForce = await bringDown(folder, description, sightings);
  terminal.say(
    count === 0
      ? `Nothing runs from ${folder.shown}.`
      : `Stopped ${counted(count, 'node', 'nodes')}. The data stays in ${folder.shown}.`,
  );
  for (const name of byForce) terminal.note(`${name} did not stop by itself and was ended; its log tells more.`);
  return byForce.length === 0 ? 0 : 1;
}
