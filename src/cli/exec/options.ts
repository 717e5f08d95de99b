/** The options of `sextet exec`. */
import { DEPLOYMENT_OPTIONS } from '../deployment/options.js';
import {
  choiceOption,
  flagOption,
  inGroup,
  type ParsedOptions,
  stringOption,
  withDetails,
} from '../../terminal/subcommand.js';
import { EXPLORE_OPTIONS } from './explore-options.js';

export const RDB_OPTION = stringOption('--rdb <file>', 'load the keys of this RDB file; the file is not changed');

const TEST_OPTIONS = {
  clock: choiceOption('--clock <clock>', 'with manual, only SEXTET ADVANCE moves the time', ['real', 'manual'], {
    defaultText: 'real',
  }),
  noWarmUp: flagOption('--no-warm-up', 'start sooner; the first use of each command is then slower'),
  rdb: RDB_OPTION,
  dir: stringOption('--dir <dir>', 'keep the data in this directory, and share its server with other processes'),
};

const CHECK_OPTIONS = {
  checkCluster: flagOption('--check-cluster', 'report the commands that would fail on a cluster'),
  checkAccept: {
    flags: '--check-accept <rule>',
    description: 'accept known findings, such as "cross-slot MGET"; can be repeated',
    parse: (rules: readonly string[]): readonly string[] | null => (rules.length > 0 ? rules : null),
  },
  checkAcceptFile: stringOption('--check-accept-file <file>', 'accept the findings in this file, one rule per line'),
  checkUpdate: flagOption('--check-update', 'add the new findings to that file'),
  checkJson: stringOption('--check-json <file>', 'also write the report to this file as JSON'),
};

export const EXEC_OPTIONS = {
  // The other variables describe the servers of `up`, which may be running at the same time.
  ...withDetails(DEPLOYMENT_OPTIONS, ({ env }) => ({ env: env === 'SEXTET_LIKE' ? env : undefined })),
  ...inGroup('Time and data', TEST_OPTIONS),
  ...inGroup('Check for cluster compatibility', CHECK_OPTIONS),
  ...inGroup('Inject faults', EXPLORE_OPTIONS),
};

export type ExecOptions = ParsedOptions<typeof EXEC_OPTIONS>;
