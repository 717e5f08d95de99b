/** `sextet exec --check-cluster`: its options and its report. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { parseAcceptRule } from '../../embed/check/accept-rule.js';
import { formatReport } from '../../embed/check/report.js';
import type { Deployment } from '../../embed/environment.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { withFile } from '../../tools/user-error.js';
import { UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import type { ExecOptions } from './options.js';

/** Finds mistakes in the options before the user has waited for a whole test suite. */
export function validateClusterCheck(options: ExecOptions): void {
  const { checkCluster, checkAccept, checkJson } = options;
  if (!checkCluster) {
    if (checkAccept !== null) throw new UsageError('--check-accept needs --check-cluster');
    if (checkJson !== null) throw new UsageError('--check-json needs --check-cluster');
    return;
  }
  const other = (['cluster', 'proxy', 'sentinel', 'dir'] as const).find((name) => options[name]);
  if (other !== undefined)
    throw new UsageError(
      `--check-cluster checks a temporary standalone server, and cannot be combined with --${other}`,
    );
  try {
    for (const rule of checkAccept ?? []) parseAcceptRule(rule);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  if (checkJson !== null) withFile(checkJson, () => appendFileSync(checkJson, ''));
}

/** Stops the server, prints the report and returns the exit code of the check. */
export function reportClusterCheck(deployment: Deployment, { checkJson }: ExecOptions, terminal: Terminal): number {
  const server = deployment as EmbeddedServer;
  server.kill(); // a process that the command has left behind must not add findings after the report
  const report = server.findings!.takeReport();
  terminal.printError(`\n${formatReport(report, (id) => `--check-accept "${id}"`)}`);
  if (report.commands === 0)
    terminal.printError('sextet: Nothing was checked. Make the command connect to REDIS_URL, or use --port.');
  if (checkJson !== null) withFile(checkJson, () => writeFileSync(checkJson, `${JSON.stringify(report, null, 2)}\n`));
  return report.errors.length > 0 || report.commands === 0 ? 1 : 0;
}
