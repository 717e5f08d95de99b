/** `sextet exec --check-cluster`: its options and its report. */
import { appendFileSync, realpathSync, writeFileSync } from 'node:fs';
import { writeFilesSync } from '../../system/durable-files.js';
import { readAcceptFile, readAcceptText } from '../../embed/check/accept-file.js';
import { parseAcceptRule } from '../../embed/check/accept-rule.js';
import { formatReport, rulesOf } from '../../embed/check/report.js';
import type { Deployment } from '../../embed/environment.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { counted, withFile } from '../../system/user-error.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { ExecOptions } from './options.js';

/** Finds mistakes in the options before the user has waited for a whole test suite. */
export function validateClusterCheck(options: ExecOptions): void {
  const { checkCluster, checkAccept, checkAcceptFile, checkUpdate, checkJson } = options;
  if (checkUpdate && checkAcceptFile === null) throw new UsageError('--check-update needs --check-accept-file');
  if (!checkCluster) {
    if (checkAccept !== null) throw new UsageError('--check-accept needs --check-cluster');
    if (checkAcceptFile !== null) throw new UsageError('--check-accept-file needs --check-cluster');
    if (checkJson !== null) throw new UsageError('--check-json needs --check-cluster');
    return;
  }
  const other = (['cluster', 'proxy', 'sentinel', 'dir'] as const).find((name) => options[name]);
  if (other !== undefined)
    throw new UsageError(
      `--check-cluster checks a temporary standalone server, and cannot be combined with --${other}`,
    );
  if (checkUpdate) withFile(checkAcceptFile!, () => appendFileSync(checkAcceptFile!, ''));
  try {
    if (checkAcceptFile !== null) readAcceptFile(checkAcceptFile);
    for (const rule of checkAccept ?? []) parseAcceptRule(rule);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
  if (checkJson !== null) withFile(checkJson, () => appendFileSync(checkJson, ''));
}

/** Stops the server, prints the report and returns the exit code of the check. */
export function reportClusterCheck(deployment: Deployment, options: ExecOptions, terminal: Terminal): number {
  const { checkJson, checkUpdate, checkAcceptFile } = options;
  const server = deployment as EmbeddedServer;
  server.kill(); // a process that the command has left behind must not add findings after the report
  const report = server.findings!.takeReport();
  const rules = rulesOf(report);
  terminal.printError(`\n${formatReport(report)}`);
  if (rules.length > 0)
    terminal.printError(`\n${checkUpdate ? addRules(checkAcceptFile!, rules) : acceptHint(rules, options)}`);
  if (report.commands === 0)
    terminal.printError('sextet: Nothing was checked. Make the command connect to REDIS_URL, or use --port.');
  if (checkJson !== null) withFile(checkJson, () => writeFileSync(checkJson, `${JSON.stringify(report, null, 2)}\n`));
  return report.errors.length > 0 || report.commands === 0 ? 1 : 0;
}

function acceptHint(rules: readonly string[], { checkAcceptFile }: ExecOptions): string {
  const one = `To accept a finding: --check-accept "${rules[0]}"`;
  const file = checkAcceptFile === null ? '--check-accept-file cluster-check.txt ' : '';
  return rules.length === 1 ? one : `${one}\nTo list and accept all ${rules.length}: ${file}--check-update`;
}

/** Rewrites the file instead of appending to it, because it may be in UTF-16. Returns a message for the user. */
function addRules(path: string, rules: readonly string[]): string {
  const text = readAcceptText(path);
  const newline = text.includes('\r\n') ? '\r\n' : '\n';
  const start = text === '' || text.endsWith('\n') ? text : text + newline;
  const content = start + [...rules].sort().join(newline) + newline;
  writeFilesSync([{ path: withFile(path, () => realpathSync(path)), content, isShared: true }]);
  return `Added ${counted(rules.length, 'rule', 'rules')} to ${path}. The next run accepts these findings.`;
}
