/**
 * Runs the unit integration/redis-cli of Redis 7.0's suite with the shim as the client, against the real server.
 *
 *   node test/conformance/shim/official.mjs
 */
import { execFileSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { parseCommandLine } from '../../../scripts/command-line.mjs';
import { printSummary } from '../../support/checks.mjs';
import { PROJECT } from '../../support/programs.mjs';
import { describeProblems, findProblems, readList } from '../official/baseline.mjs';
import { endRuns, finish } from '../../support/harness.mjs';
import { getSuite, makeWorkDir } from '../official/suite.mjs';
import { runUnit } from '../official/unit.mjs';
import { reserveWorker } from '../official/unit-queue.mjs';

const UNIT = 'integration/redis-cli';

parseCommandLine(import.meta.filename, {});
// Node.js would parse these certificates at each start of the client.
delete process.env.NODE_EXTRA_CA_CERTS;

await finish(async () => {
  const worker = await reserveWorker();
  const workDir = makeWorkDir(await getSuite(), worker.number);
  execFileSync(process.execPath, [join(PROJECT, 'bin/sextet.js'), 'shims', 'shims'], { cwd: workDir, stdio: 'ignore' });
  renameSync(join(workDir, 'shims/redis-cli'), join(workDir, 'src/redis-cli'));
  const unit = { workDir, unit: UNIT, port: 0, worker, limitMs: 300_000, skip: [] };
  const { passed, failed, ending, crashReports } = await runUnit(unit);
  const baseline = readList(join(import.meta.dirname, '../official/real-spawned.txt'));
  const problems = findProblems({ unit: UNIT, passed, failed, ending, crashReports }, { baseline });
  for (const line of describeProblems({ problems, failed })) console.log(line);
  for (const { name, why } of failed) console.log(`${name}\n${why}`);
  printSummary(passed.length, problems.length);
}, endRuns);
