/**
 * The whole table of test/explore/explore-oracle.mjs: `node test/integration/verdicts/run.mjs`.
 *
 * `--only table` runs it once. `--only load` runs more copies at once than there are processors. `--cases N --seed S`
 * selects N rows. `--only http` runs the table of `sextet race`.
 */
import { availableParallelism, loadavg } from 'node:os';
import { delimiter, join } from 'node:path';
import sextet from '../../../lib/sextet.cjs';
import { casesOf, checkVerdict, ORACLE } from '../../explore/explore-oracle.mjs';
import { startPostgres } from '../../support/databases.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../../conformance/cluster/nodes.mjs';
import { pinnedPip, run } from '../installed.mjs';
import { fetchForPython, PYTHON_DIR } from '../packages/install.mjs';
import { fetchApplicationPackages, load } from '../relay/packages.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { runSuites } from '../../support/suites.mjs';
import { httpChecks } from './http-checks.mjs';

async function table(checks, dir, slice) {
  let database;
  let installed;
  const extras = ({ server, atEnd }) => ({
    load,
    async postgres() {
      database ??= await startPostgres();
      const pool = new (load('pg').Pool)({ connectionString: await server.relay(database.url) });
      atEnd(() => pool.end());
      return pool.on('error', () => {});
    },
    async python(...args) {
      fetchForPython();
      await (installed ??= pinnedPip(dir)('install', '--no-deps', '--target', '.', join(PROJECT, 'python')));
      const variables = { PYTHONPATH: [PYTHON_DIR, dir].join(delimiter) };
      const output = await run(dir, 'python3', [join(import.meta.dirname, 'programs.py'), ...args], { variables });
      return JSON.parse(/^result: (.*)/m.exec(output)[1]);
    },
  });
  for (const each of sliceOf(ORACLE, slice).flatMap(casesOf))
    await checks.check(each.title, async () => {
      const report = await checkVerdict(sextet, each, extras);
      return /\d+ cases?/.exec(report)?.[0];
    });
  await database?.stop();
}

async function underLoad(checks, _, { cases, seed }) {
  fetchApplicationPackages();
  fetchForPython();
  const args = [import.meta.filename, '--only', 'table', ...(cases ? ['--cases', cases, '--seed', seed] : [])];
  const copy = (_, i) =>
    checks.check(`copy ${i + 1} of the table has the same verdicts`, async () => {
      await run(PROJECT, process.execPath, args);
      return `load ${loadavg()[0].toFixed(1)}`;
    });
  await Promise.all(Array.from({ length: availableParallelism() + 1 }, copy));
}

await runSuites('verdicts', ['python3', 'pip3'], {
  table: (checks, _, slice) => withTempDir((dir) => table(checks, dir, slice)),
  load: underLoad,
  http: (checks, _, slice) => withTempDir((dir) => httpChecks(checks, dir, slice)),
});
