/** `sextet copy shake.toml`: runs a redis-shake configuration, with its log on stderr and in its log file. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { escapeControls } from '../../base/text.js';
import { Report } from '../../copy/job.js';
import { readShakeConfig } from '../../copy/shake/config.js';
import { Shake } from '../../copy/shake/run.js';
import { withFile } from '../../system/user-error.js';
import { catchStopSignals } from '../../terminal/stop-request.js';
import type { Terminal } from '../../terminal/terminal.js';
import { describeProblem, printPlan } from './output.js';

export async function runShake(
  path: string,
  { acceptLoss, dryRun }: { readonly acceptLoss: boolean; readonly dryRun: boolean },
  terminal: Terminal,
  root: string,
): Promise<number> {
  const config = readShakeConfig(path, process.env);
  if (dryRun) {
    const print = (text: string): void => terminal.printError(text);
    const report = new Report({ note: print, problem: (one) => print(describeProblem(one)) });
    printPlan(terminal, await new Shake(config, report, root, () => new AbortController().signal).plan());
    return report.problems > 0 ? 1 : 0;
  }
  const { dir, log_file, log_level, log_interval, status_port } = config.advanced;
  const logPath = resolve(dir, log_file);
  withFile(dir, () => mkdirSync(dir, { recursive: true }));
  withFile(logPath, () => appendFileSync(logPath, ''));
  const log = (level: 'INF' | 'WRN', text: string): void => {
    if (level === 'INF' && log_level === 'warn') return;
    const line = `${new Date().toISOString()} ${level} ${text}`;
    terminal.printError(line);
    try {
      appendFileSync(logPath, `${escapeControls(line)}\n`);
    } catch {
      // A full disk must not stop the copy. The line is on stderr.
    }
  };
  const report = new Report({ note: (text) => log('INF', text), problem: (one) => log('WRN', describeProblem(one)) });
  if (config.ignored.length > 0) report.note(`These keys have no effect: ${config.ignored.join(', ')}`);
  const shake = new Shake(config, report, root, () => catchStopSignals().signal);
  const timer = setInterval(() => report.note(shake.status.line), Math.min(Math.max(1, log_interval), 86_400) * 1000);
  try {
    if (status_port > 0) await shake.status.listen(status_port);
    const earlierProblems = await shake.run(acceptLoss);
    report.note(shake.status.line);
    return earlierProblems + report.problems > 0 ? 1 : 0;
  } finally {
    clearInterval(timer);
    shake.status.close();
  }
}
