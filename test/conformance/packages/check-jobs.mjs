/** `sextet exec --check-cluster` must report errors in exactly the jobs that fail on a real one-shard cluster. */
import { join } from 'node:path';
import { expectMatch } from '../../support/checks.mjs';
import { PROJECT, stopAll } from '../../support/launcher.mjs';
import { run } from '../installed.mjs';
import { fetchForNode } from './install.mjs';
import { startOneShard } from './one-shard.mjs';

const EXEC = [join(PROJECT, 'bin/sextet.js'), 'exec', '--check-cluster', '--', process.execPath];

async function compare(port, name, hasTag) {
  const job = ['short-job.mjs', name, hasTag ? `{${name}}` : name];
  const options = { exitCode: hasTag ? 0 : 1, variables: { REDIS_URL: `redis://127.0.0.1:${port}` } };
  const [real, report] = await Promise.all(
    [job, [...EXEC, ...job]].map((args) => run(import.meta.dirname, process.execPath, args, options)),
  );
  if (!hasTag) expectMatch(real, /CROSSSLOT/, 'the output on the real cluster');
  expectMatch(report, hasTag ? /Cluster check: 0 errors/ : /^error: cross-slot EVAL/m, 'the report');
}

export async function checkJobs(checks) {
  fetchForNode();
  checks.heading('the cluster check beside a real cluster: jobs');
  const { port } = await startOneShard('real');
  for (const name of ['bullmq', 'bee-queue', 'redlock']) {
    await checks.check(`${name} fails both without a hash tag`, () => compare(port, name, false));
    await checks.check(`${name} passes both with a hash tag`, () => compare(port, name, true));
  }
  await stopAll();
}
