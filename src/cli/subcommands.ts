import { addNodeCommand } from './admin/add-node.js';
import { failoverCommand } from './admin/failover.js';
import { logsCommand } from './admin/logs.js';
import { rebalanceCommand } from './admin/rebalance.js';
import { removeNodeCommand } from './admin/remove-node.js';
import { checkAofCommand } from './datafiles/check-aof.js';
import { cliCommand } from './redis-cli.js';
import { completionCommand } from './completion.js';
import { backupCommand, restoreCommand } from './copy/backup.js';
import { compareCommand } from './copy/compare.js';
import { copyCommand } from './copy/copy.js';
import { doctorCommand } from './admin/doctor.js';
import { downCommand } from './down.js';
import { envCommand } from './env/env.js';
import { execCommand } from './exec/exec.js';
import { exerciseCommand } from './learn/exercise.js';
import { faultCommand } from './fault/fault.js';
import { labCommand } from './learn/lab.js';
import { lsCommand } from './ls.js';
import { nodeCommand } from './node.js';
import { projectCommand } from './learn/project.js';
import { proxyCommand } from './proxy/proxy.js';
import { raceCommand } from './race/race.js';
import { checkRdbCommand } from './datafiles/check-rdb.js';
import { rdbCommand } from './datafiles/rdb.js';
import { shimsCommand } from './shims.js';
import { simCommand } from './sim/sim.js';
import { statusCommand } from './status/status.js';
import type { Subcommand } from '../terminal/subcommand.js';
import { upCommand } from './up/up.js';
import { resetCommand } from './reset.js';

/** The subcommands of `sextet`, as `--help` lists them. */
export const SUBCOMMAND_GROUPS: readonly (readonly [title: string, commands: readonly Subcommand[]])[] = [
  [
    'Run a local cluster',
    [
      upCommand,
      statusCommand,
      lsCommand,
      downCommand,
      resetCommand,
      nodeCommand,
      faultCommand,
      execCommand,
      envCommand,
      cliCommand,
      logsCommand,
    ],
  ],
  [
    'Change and diagnose a cluster',
    [addNodeCommand, removeNodeCommand, rebalanceCommand, failoverCommand, doctorCommand],
  ],
  ['Connect and test applications', [proxyCommand, shimsCommand, raceCommand]],
  ['Move data', [copyCommand, compareCommand, backupCommand, restoreCommand]],
  ['Learn how a cluster works', [simCommand, labCommand, exerciseCommand, projectCommand]],
  ['Inspect files', [checkRdbCommand, checkAofCommand, rdbCommand]],
  ['Help', [completionCommand(() => SUBCOMMANDS)]],
];

export const SUBCOMMANDS: readonly Subcommand[] = SUBCOMMAND_GROUPS.flatMap(([, commands]) => commands);
