/** `sextet reset`: returns running deployments to the keys, functions and roles of their first start. */
import { relative, resolve } from 'node:path';
import { serverCommand } from '../deploy/spawn.js';
import { promote } from '../admin/changes.js';
import { startStopped } from '../admin/local/local-members.js';
import { type LocalTarget, withSurvey } from '../admin/survey.js';
import { displacedPrimaries, promoteThroughSentinels } from '../admin/local/first-roles.js';
import { sentinelsOf } from '../deploy/up/sentinels.js';
import { ClusterDirectory } from '../deploy/directory/cluster-directory.js';
import { withOperator } from './admin/operator.js';
import { refuseStopped } from './admin/target.js';
import { DIR_OPTION, NO_COLOR_OPTION } from '../terminal/common-options.js';
import { labelOf } from './deployment/job.js';
import { fill } from './deployment/seed.js';
import { deploymentsOf, noDeploymentArgs, type Source } from './deployment/selection.js';
import { directoryOf, localTarget } from './servers.js';
import type { ParsedOptions, Subcommand } from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';
import { endFaults } from '../deploy/faults/local.js';
import { untilAgreed } from '../deploy/running/restart.js';
import { askExec, execDeploymentsOf } from './exec/control-client.js';

const OPTIONS = { dir: DIR_OPTION, noColor: NO_COLOR_OPTION };

export const resetCommand: Subcommand<typeof OPTIONS> = {
  name: 'reset',
  args: '[deployment...]',
  checkArgs: noDeploymentArgs,
  summary: 'return to the seed data and the first roles',
  description:
    'Replace all keys and functions of a running deployment with those of its seed, and give each shard its first ' +
    'primary again. Without a seed, delete them. The nodes keep their ports.',
  options: OPTIONS,
  examples: ['reset', 'reset --dir my-data'],
  run: runReset,
};

async function runReset(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const inherited = await execDeploymentsOf(options);
  for (const { index } of inherited) await askExec('restore', { index });
  if (inherited.length > 0) return 0;
  const targets = [];
  for (const { name, options: own, source } of deploymentsOf(options)) {
    const dir = name === null ? directoryOf(own) : new ClusterDirectory(own.dir);
    dir.refuseIfDevelopment();
    const target = await localTarget(dir, root);
    await refuseStopped(target, root);
    targets.push({ ...target, label: labelOf({ name }), path: seedOf(target, source) });
  }
  for (const { dir, description, label, path } of targets) {
    if (await endFaults(dir)) {
      terminal.print(`${label}Ended all faults.`);
      await terminal.withProgress((progress) => untilAgreed(dir, description, progress));
    }
    await terminal.withProgress((progress) => startStopped(dir, serverCommand(root, process.env), progress));
    const loaded = await fill(dir, path, true, terminal, root);
    for (const name of await restoreRoles({ dir, description }, terminal))
      terminal.print(`${label}${name} is a primary again.`);
    terminal.print(label + (path === null ? 'Deleted all keys and functions.' : `Reset to ${loaded} from ${path}.`));
  }
  return 0;
}

/** The table counts even if `up` has not applied it yet, because a `git pull` may have renamed the seed. */
function seedOf(
  { dir, description: { seed, applied } }: LocalTarget,
  source: Source<unknown> | undefined,
): string | null {
  const isFromTable = source !== undefined && applied?.flags.seed === undefined;
  const path = isFromTable
    ? source.resolved(source.table()).get('--seed')?.at(-1)
    : seed && resolve(dir.path, seed.path);
  return path === undefined ? null : relative('.', path);
}

/** Returns the names of the promoted nodes. */
async function restoreRoles(target: LocalTarget, terminal: Terminal): Promise<string[]> {
  const names = await withSurvey(target, (survey) =>
    displacedPrimaries(survey, target).map(({ member }) => member.name),
  );
  for (const name of names) {
    if (sentinelsOf(target.description).length > 0)
      await terminal.withProgress((progress) => promoteThroughSentinels(target, name, progress));
    else await withOperator(target, terminal, (operator) => promote(operator, name, 'coordinated'));
  }
  return names;
}
