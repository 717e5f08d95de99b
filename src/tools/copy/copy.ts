/** A single copy from any kind of source. */
import { statSync } from 'node:fs';
import { AofCopy } from './aof/copy.js';
import { findAof } from './aof/source.js';
import { verifyBackup } from './backup.js';
import { type Location, withDeployment } from '../net/deployment.js';
import type { Job } from './job.js';
import { Transfer } from './transfer.js';

/** `source` is a deployment, or the path of an RDB file, an AOF or a backup. */
export function copyOnce(source: Location | string, target: Location, job: Job, root: string): Promise<void> {
  return withDeployment(target, async (deployment) => {
    const transfer = new Transfer(deployment, job);
    if (typeof source !== 'string')
      return withDeployment(source, async (from) => {
        job.report.expected = await from.keyCount();
        await transfer.fromDeployment(from);
      });
    const aof = findAof(source) ?? (job.aofUntil === undefined ? null : source);
    if (aof !== null) return new AofCopy(transfer, job, root).run(aof);
    if (!statSync(source).isDirectory()) return transfer.fromFiles([source]);
    const { paths, keys } = await verifyBackup(source);
    job.report.expected = keys;
    return transfer.fromFiles(paths);
  });
}
