/** The `seed` of a deployment of `up`: fills a new one, and remembers the file for `reset`. */
import { relative, resolve } from 'node:path';
import { loadSeed, type SeedTarget } from '../../copy/seed.js';
import { totalKeys } from '../../client/databases.js';
import { type Location, withDeployment } from '../../client/deployment.js';
import { EMPTY_WRITE, primariesOf, replicasOf } from '../../admin/operations.js';
import { withSurvey } from '../../admin/survey.js';
import type { ClusterDirectory, SeedRecord } from '../../deploy/directory/cluster-directory.js';
import { counted, UserError } from '../../system/user-error.js';
import { Meter } from '../copy/output.js';
import type { Terminal } from '../../terminal/terminal.js';
import { type Job, labelOf } from './job.js';
import { settingsIn } from '../../deploy/redis-conf.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';

const REPLICA_TIMEOUT_MS = 10_000;

/** Returns the record for cluster.json. Only the start that creates the directory makes the seed due. */
export function seedRecordOf({ dir, options, edits }: Job): SeedRecord | undefined {
  const before = dir.describe();
  if (options.seed === null) return edits?.keys.includes('seed') ? undefined : before?.seed;
  const isDue = before === null || before.seed?.isDue;
  return { path: relative(dir.path, resolve(options.seed)), ...(isDue && { isDue }) };
}

export async function fillIfNew(job: Job, terminal: Terminal, root: string): Promise<void> {
  const { dir } = job;
  const { seed } = dir.describe() ?? {};
  if (!seed?.isDue) return;
  const path = relative('.', resolve(dir.path, seed.path));
  if ((await keyCountOf(dir)) > 0)
    terminal.printError(`${labelOf(job)}${path} is not loaded, because the nodes have keys. "sextet reset" loads it.`);
  else terminal.print(`\n  Loaded ${await fill(dir, path, false, terminal, root)} from ${path}.`);
  dir.record({ ...dir.describe()!, seed: { path: seed.path } });
}

/** Returns when the replicas have the data too. The result says what was loaded. */
export async function fill(
  dir: ClusterDirectory,
  path: string | null,
  isReset: boolean,
  terminal: Terminal,
  root: string,
): Promise<string> {
  const target = { location: await locationOf(dir), settings: settingsIn(dir.firstConfig) };
  const loaded = await loadWithMeter(path, target, isReset, terminal, root);
  await withSurvey({ dir, description: dir.describe()! }, (survey) =>
    Promise.all(
      primariesOf(survey).map(async (primary) => {
        // WAIT covers only the writes of its own connection, and this one comes after all others.
        await primary.connection.call(...EMPTY_WRITE);
        await primary.connection.call('WAIT', replicasOf(survey, primary).length, REPLICA_TIMEOUT_MS);
      }),
    ),
  );
  return loaded;
}

export async function loadWithMeter(
  path: string | null,
  target: SeedTarget,
  isReset: boolean,
  terminal: Terminal,
  root: string,
): Promise<string> {
  const meter = new Meter(terminal, 'Loading');
  await loadSeed(path, target, isReset, meter.report, root).finally(() => meter.done());
  const { copied, libraries } = meter.report;
  const functions = libraries > 0 ? ` and ${counted(libraries, 'function library', 'function libraries')}` : '';
  return counted(copied, 'key', 'keys') + functions;
}

async function keyCountOf(dir: ClusterDirectory): Promise<number> {
  return withDeployment(await locationOf(dir), totalKeys);
}

async function locationOf(dir: ClusterDirectory): Promise<Location> {
  const description = dir.describe()!;
  const primaries = await withSurvey({ dir, description }, primariesOf);
  if (primaries.length === 0) throw new UserError(`No primary is running in ${dir.displayPath}`);
  const addresses = primaries.map(({ member }) => addressOfMember(member));
  return { addresses, credentials: { user: null, ...dir.loginOf(description) }, sentinel: null };
}
