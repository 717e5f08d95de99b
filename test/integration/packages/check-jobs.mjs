/** `sextet exec --check-cluster` must report errors in exactly the jobs that fail on three real shards. */
import { join } from 'node:path';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { startCluster } from '../../support/cluster.mjs';
import { PROJECT, stopAll } from '../../support/launcher.mjs';
import { run } from '../installed.mjs';
import { fetchForNode } from './install.mjs';

const EXEC = [join(PROJECT, 'bin/sextet.js'), 'exec', '--check-cluster', '--', process.execPath];
/** Its slot is on the first shard, where bee-queue can use it without a cluster client. */
const TAG = '{b}';

async function compare(port, name, hasTag) {
  const job = ['short-job.mjs', name, hasTag ? TAG : name];
  const options = { exitCode: hasTag ? 0 : 1, variables: { REDIS_URL: `redis://127.0.0.1:${port}` } };
  const [real, report] = await Promise.all(
    [
      [...job, 'cluster'],
      [...EXEC, ...job],
    ].map((args) => run(import.meta.dirname, process.execPath, args, options)),
  );
  if (!hasTag) expectMatch(real, /CROSSSLOT|same slot/, 'the output on the real cluster');
  expectMatch(report, hasTag ? /Cluster check: 0 errors/ : /^error: cross-slot EVAL/m, 'the report');
  if (!hasTag) expectSame(report.match(/^error: /gm).length, 1, 'the number of causes');
}

export async function checkJobs(checks) {
  fetchForNode();
  checks.heading('the cluster check beside a real cluster: jobs');
  const [{ port }] = (await startCluster({ kind: 'real' })).nodes;
  for (const name of ['bullmq', 'bull', 'bee-queue', 'redlock']) {
    await checks.check(`${name} fails both without a hash tag`, () => compare(port, name, false));
    await checks.check(`${name} passes both with a hash tag`, () => compare(port, name, true));
  }
  await stopAll();
}
