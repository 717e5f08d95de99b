/** `sextet project test`: runs the stages up to the first failure, and explains that failure. */
import { join } from 'node:path';
import { type Failure, gradeStage, STAGES } from '../../learn/course/grade.js';
import type { GradingOptions, LostWrite } from '../../learn/course/session.js';
import { shellQuote } from '../../system/shell-quote.js';
import { UserError } from '../../system/user-error.js';
import { catchStopSignals, onParentExit } from '../../terminal/stop-request.js';
import { childEnvironment } from '../../terminal/child.js';
import { ProgramRun } from '../../terminal/explore-process.js';
import { wrap } from '../../learn/homework/files.js';
import { printable } from '../../terminal/key-text.js';
import type { Terminal } from '../../terminal/terminal.js';

/** Courses grade by the verdict and the JSON of these stages, so a later one counts only when --stage names it. */
const DEFAULT_STAGES = 9;
const WHY_WRITES_ARE_LOST =
  'Redis Cluster permits this. Replication is asynchronous: a primary replies OK before a replica has the write. A ' +
  'primary that is cut off serves until it notices, which takes a node timeout of its own running time. The majority ' +
  'elects a replica without those writes, and the old primary drops its keys to follow it. WAIT confirmed none of them.';

interface TestOptions {
  readonly stage: number | null;
  readonly timeout: number;
  readonly json: boolean;
}

interface StageResult {
  readonly stage: number;
  readonly title: string;
  status: 'passed' | 'failed' | 'not-run';
  durationMs?: number;
  lostWrites?: readonly LostWrite[];
  failure?: Failure & { readonly link: string };
}

export async function runStages(
  command: readonly string[],
  options: TestOptions,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const stop = catchStopSignals();
  onParentExit(() => stop.abort());
  const grading: GradingOptions = {
    command,
    serverCommand: [process.execPath, join(root, 'bin', 'sextet-server.js')],
    timeoutMs: options.timeout * 1000,
    signal: stop.signal,
    // Python buffers its output to a pipe, and would lose it when it is killed.
    launch: (words) => new ProgramRun(words, childEnvironment({ PYTHONUNBUFFERED: '1' }), false),
  };
  const listed = STAGES.slice(0, Math.max(DEFAULT_STAGES, options.stage ?? 0));
  const stages = listed.map(({ title }, i): StageResult => ({ stage: i + 1, title, status: 'not-run' }));
  for (const result of stages.filter(({ stage }) => stage === (options.stage ?? stage))) {
    const stage = STAGES[result.stage - 1]!;
    if (stage.hasPartitions && process.platform === 'win32')
      throw new UserError(
        `Stage ${result.stage} cannot run on Windows: it suspends processes with SIGSTOP, which Windows lacks. ` +
          'Run the grader and your node in WSL, or on Linux or macOS.',
      );
    const startedAt = performance.now();
    const { failure, lostWrites } = await gradeStage(stage, grading).catch((error) => {
      throw stop.signal.aborted ? new UserError(`Interrupted in stage ${result.stage}.`) : error;
    });
    result.durationMs = Math.round(performance.now() - startedAt);
    result.status = failure ? 'failed' : 'passed';
    if (stage.hasPartitions) result.lostWrites = lostWrites;
    const { lesson } = STAGES[(failure?.ruleStage ?? result.stage) - 1]!;
    if (failure) result.failure = { ...failure, link: `lesson=${lesson}` };
    if (!options.json) terminal.print(describeResult(result, terminal));
    if (failure) break;
  }
  const isPassed = stages.every(({ status }) => status !== 'failed');
  if (options.json) terminal.print(JSON.stringify({ outcome: isPassed ? 'passed' : 'failed', stages }, null, 2));
  else if (isPassed && options.stage === null)
    terminal.print(
      '\nAll stages passed. The end of PROJECT.md shows how to join a real cluster.\n' +
        'The optional stage 10 forms a whole cluster of your own nodes, and stage 11 partitions it. To run the first:\n' +
        `  ${terminal.program} project test --stage 10 -- ${command.map(shellQuote).join(' ')}`,
    );
  return isPassed ? 0 : 1;
}

function describeLostWrites(writes: readonly LostWrite[]): string[] {
  const lines = writes.map(({ node, key, value }) => `SET ${key} ${value} (acknowledged by ${node})`);
  return [['Writes that the minority acknowledged and then lost:', ...lines].join('\n  '), wrap(WHY_WRITES_ARE_LOST)];
}

function describeResult(result: StageResult, terminal: Terminal): string {
  const { stage, title, status, durationMs = 0, failure, lostWrites } = result;
  const verdict = terminal.paint(failure ? 'red' : 'green', status);
  const heading = `${verdict}  ${stage}. ${title} (${(durationMs / 1000).toFixed(1)} s)`;
  const losses = lostWrites?.length ? describeLostWrites(lostWrites) : [];
  if (failure === undefined) {
    const noLoss =
      'The minority lost no acknowledged write in this run. Replication is asynchronous, so it could have.';
    return [heading, ...(lostWrites?.length === 0 ? [noLoss] : losses)].join('\n\n');
  }
  const field = (label: string, text: string) =>
    label.padEnd(10) + wrap(printable(text)).replaceAll('\n', '\n'.padEnd(11));
  const section = (label: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [[label, ...lines.map((line) => printable(line.replaceAll('\t', '  ')))].join('\n  ')];
  const toRead = failure.ruleStage ? `stages ${failure.ruleStage} and ${stage}` : `stage ${stage}`;
  return [
    heading,
    [field('Expected:', failure.expected), field('Found:', failure.found), field('Why:', failure.why)].join('\n'),
    ...section('The timeline, with what each node says in CLUSTER NODES:', failure.timeline),
    ...losses,
    ...section('The last packets and commands, without repeats:', failure.trace),
    ...section('The members in CLUSTER NODES:', failure.views),
    ...failure.output.flatMap(({ node, lines }, i, all) => {
      const when = all[i - 1]?.node === node ? ' after the restart' : '';
      return section(`The last output of ${node === 'you' ? 'your node' : node}${when}:`, lines);
    }),
    ...section('The whole transcript, and the output and files of each node:', [failure.directory]),
    `Read ${toRead} in PROJECT.md, or watch the lesson:\n  ${terminal.program} lab ${failure.link}`,
  ].join('\n\n');
}
