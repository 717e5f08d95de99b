/** `sextet backup` and `sextet restore`. */
import { backUp } from '../../copy/backup.js';
import { restore } from '../../copy/copy.js';
import { withDeployment } from '../../client/deployment.js';
import { counted } from '../../system/user-error.js';
import { formatBytes } from '../../terminal/byte-size.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { isAddress, requirePath, CLIENT_OPTIONS } from '../../terminal/endpoints.js';
import { type Subcommand, UsageError } from '../../terminal/subcommand.js';
import { oneOrTwo, resolveLocation } from './locations.js';
import { FILTER_OPTIONS, jobFrom, SCAN_OPTION, WRITE_OPTIONS } from './options.js';
import { Meter, printPlan, printSummary } from './output.js';

const BACKUP_OPTIONS = { scan: SCAN_OPTION, ...CLIENT_OPTIONS, noColor: NO_COLOR_OPTION };
const RESTORE_OPTIONS = { ...FILTER_OPTIONS, ...WRITE_OPTIONS, ...CLIENT_OPTIONS, noColor: NO_COLOR_OPTION };

export const backupCommand: Subcommand<typeof BACKUP_OPTIONS> = {
  name: 'backup',
  args: '[source] <directory>',
  checkArgs: oneOrTwo('the deployment and a new directory'),
  summary: 'save a server or a whole cluster as RDB files',
  description: 'Save one RDB file per primary, and a manifest with their checksums, in a new directory.',
  options: BACKUP_OPTIONS,
  examples: ['backup 7000 backups/monday'],
  async run(options, terminal, root) {
    const { args, scan } = options;
    const directory = requirePath(args.at(-1) ?? '');
    if (args.length === 1 && isAddress(directory)) throw new UsageError('expected a new directory after the address');
    const location = await resolveLocation(args.at(-2) ?? null, 'source', options, terminal, root);
    const meter = new Meter(terminal, 'Saving');
    const saved = withDeployment(location, (source) => backUp(source, directory, meter.report, scan));
    const { files } = await saved.finally(() => meter.done());
    const size = formatBytes(files.reduce((sum, { bytes }) => sum + bytes, 0));
    const keys = counted(meter.report.read, 'key', 'keys');
    terminal.print(
      `Saved ${keys} in ${counted(files.length, 'file', 'files')} (${size}) to ${directory} in ${meter.seconds}.`,
    );
    return 0;
  },
};

export const restoreCommand: Subcommand<typeof RESTORE_OPTIONS> = {
  name: 'restore',
  args: '<directory> [target]',
  checkArgs: oneOrTwo('the backup directory and the deployment'),
  summary: 'load a backup into a server or a cluster of any shape',
  description: 'Verify the checksums of a backup, and then copy its keys and function libraries to the target.',
  options: RESTORE_OPTIONS,
  examples: ['restore backups/monday 7000', 'restore backups/monday 7000 --match "user:42:*" --replace'],
  async run(options, terminal, root) {
    const [directory = '', to = null] = options.args;
    requirePath(directory);
    const location = await resolveLocation(to, 'target', options, terminal, root);
    const meter = new Meter(terminal, 'Restoring');
    try {
      const job = jobFrom(options, meter.report);
      const plan = await restore(directory, location, job);
      meter.done();
      if (job.isDryRun) printPlan(terminal, plan);
      return printSummary(terminal, job, meter.seconds);
    } finally {
      meter.done();
    }
  },
};
