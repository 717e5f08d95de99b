/** A single copy from any kind of source: plan, write, and check that the target has kept the keys. */
import { statSync } from 'node:fs';
import type { Plan } from './core/plan.js';
import { totalKeys } from '../client/databases.js';
import { type Deployment, type Location, withDeployment } from '../client/deployment.js';
import { AofCopy } from './aof/copy.js';
import { findAof } from './aof/source.js';
import { verifyBackup } from './backup.js';
import { type Job, withPlan } from './job.js';
import { makePlan } from './preflight.js';
import { checkBeforeFlush, checkRdbFile, Transfer } from './transfer.js';

/** `source` is a deployment, or the path of an RDB file, an AOF or a backup. */
export function copyOnce(source: Location | string, target: Location, job: Job, root: string): Promise<Plan> {
  if (typeof source !== 'string')
    return withDeployment(target, (to) =>
      withDeployment(source, async (from) => {
        job.report.expected = await totalKeys(from);
        return carryOut(from, to, job, (transfer) => transfer.fromDeployment(from));
      }),
    );
  return withDeployment(target, (to) =>
    carryOut(source, to, job, async (transfer) => {
      const aof = findAof(source) ?? (job.aofUntil === undefined ? null : source);
      if (aof !== null) return new AofCopy(transfer, transfer.job, root).run(aof);
      if (statSync(source).isDirectory()) return fromBackup(source, transfer);
      transfer.job.report.expected = await checkRdbFile(source);
      return transfer.fromFiles([source]);
    }),
  );
}

export function restore(directory: string, target: Location, job: Job): Promise<Plan> {
  return withDeployment(target, (to) => carryOut(directory, to, job, (transfer) => fromBackup(directory, transfer)));
}

async function fromBackup(directory: string, transfer: Transfer): Promise<void> {
  const { paths, keys } = await verifyBackup(directory);
  transfer.job.report.expected = keys;
  return transfer.fromFiles(paths);
}

/** `write` must read all of a file, or open a running source, before it lets the transfer begin. */
async function carryOut(
  source: Deployment | string,
  target: Deployment,
  job: Job,
  write: (transfer: Transfer) => Promise<void>,
): Promise<Plan> {
  const plan = await makePlan(source, target, job, 'once');
  if (plan.needsDryRun && !job.isDryRun) await checkBeforeFlush(target, withPlan(job, plan), write);
  const transfer = new Transfer(target, withPlan(job, plan));
  await write(transfer);
  await transfer.finish();
  return plan;
}
