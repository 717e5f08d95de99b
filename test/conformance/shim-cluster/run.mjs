/**
 * Compares `sextet cli --cluster` with the real redis-cli: lines, questions, exit codes and the resulting cluster.
 * Needs the addresses 127.0.0.2 to 127.0.0.4.
 *
 *   node --import tsx test/conformance/shim-cluster/run.mjs [--only SCENARIO,...] [--nodes ours|real]
 *     [--profile redis-7.0|valkey-9|redis-8] [--cases N] [--seed S]
 */
import { exitWithUsageError, parseCommandLine } from '../../../scripts/command-line.mjs';
import { Checks } from '../../support/checks.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { randomInts } from '../replication/traffic.mjs';
import { hosts, passwords, tls } from './changes.mjs';
import { backups, busyImport, fullTarget, imports } from './data.mjs';
import { expectSameLines, layouts, plans, reports } from './plans.mjs';
import { claims, databases, questions, repairs, safety } from './repairs.mjs';
import { Trial } from './trial.mjs';

/** These run once for each program. redis-cli always gets real nodes. */
const PAIRED = { hosts, passwords, tls, repairs, questions, imports, backups };
const SCENARIOS = { layouts, plans, reports, ...PAIRED, safety, claims, databases, busyImport, fullTarget };

const DEFAULTS = { only: Object.keys(SCENARIOS).join(), nodes: 'ours', profile: 'redis-7.0', cases: '40', seed: '1' };
const { values } = parseCommandLine(import.meta.filename, {
  options: Object.fromEntries(
    Object.entries(DEFAULTS).map(([name, value]) => [name, { type: 'string', default: value }]),
  ),
});
const reference = REFERENCE_OF[values.profile] ?? exitWithUsageError('Unknown profile');
const kind = { ours: 'ours', real: reference }[values.nodes] ?? exitWithUsageError('--nodes must be ours or real');

async function play(scenario, tool) {
  const trial = new Trial(tool, reference, { kind: tool === 'ours' ? kind : reference, profile: values.profile });
  try {
    await scenario(trial, { cases: Number(values.cases), below: randomInts(Number(values.seed)), slice: values });
    return trial.record;
  } finally {
    await trial.stop();
  }
}

const checks = new Checks();
for (const name of values.only.split(',')) {
  const scenario = SCENARIOS[name] ?? exitWithUsageError(`Unknown scenario ${name}`);
  await checks.check(`${name}, ${values.nodes} nodes, ${values.profile}`, async () => {
    const [ours, theirs] = await Promise.all([play(scenario, 'ours'), name in PAIRED && play(scenario, 'theirs')]);
    if (theirs) expectSameLines(ours, theirs, 'the records differ');
    return theirs ? `${theirs.length} equal lines` : '';
  });
}
checks.printSummary();
