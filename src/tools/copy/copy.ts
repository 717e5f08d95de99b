/** A single copy from any kind of source. */
import { statSync } from 'node:fs';
import { findAof, withAofServer } from './aof-source.js';
import { verifyBackup } from './backup.js';
import { type Location, withDeployment } from './deployment.js';
import type { Job } from './job.js';
import { Transfer } from './transfer.js';

/** `source` is a deployment, or the path of an RDB file, an AOF or a backup. */
export function copyOnce(source: Location | string, target: Location, job: Job, root: string): Promise<void> {
  return withDeployment(target, async (deployment) => {
    const transfer = new Transfer(deployment, job);
    const fromServer = (location: Location): Promise<void> =>
      withDeployment(location, (from) => transfer.fromDeployment(from));
    if (typeof source !== 'string') return fromServer(source);
    const aof = findAof(source);
    if (aof !== null) return withAofServer(aof, root, fromServer);
    if (!statSync(source).isDirectory()) return transfer.fromFiles([source]);
    const { paths, keys } = await verifyBackup(source);
    job.report.expected = keys;
    return transfer.fromFiles(paths);
  });
}
