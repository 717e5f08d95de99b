/** `sextet exercise`: the lab's exercises as files, for a course. */
import { EXERCISES, findExercise } from '../../learn/exercises/catalogue.js';
import { EXERCISE_NAMES, type Exercise, type Verdict } from '../../learn/exercises/types.js';
import { LESSONS } from '../../learn/lessons/table.js';
import { UserError } from '../../system/user-error.js';
import { shellQuote } from '../../system/shell-quote.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { flagOption, type ParsedOptions, type Subcommand, UsageError } from '../../terminal/subcommand.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';
import { readAnswer, wrap, writeStartingFile } from '../../learn/homework/files.js';
import { type Aborted, gradeInWorker } from '../../learn/homework/worker.js';

const OPTIONS = {
  json: flagOption('--json', 'print the result as JSON'),
  noColor: NO_COLOR_OPTION,
};

const FORMS = 'list | start <name> [file] | grade <name> <file>...';
/** The minimum and maximum number of arguments. */
const ARGUMENT_COUNTS = new Map([
  ['list', [0, 0]],
  ['start', [1, 2]],
  ['grade', [2, Number.POSITIVE_INFINITY]],
]);
const STATUS_STYLES = { passed: 'green', failed: 'red', running: 'dim', 'not-run': 'dim' } as const;

type FileResult = (Verdict | Aborted) & { readonly exercise: string; readonly file: string };

export const exerciseCommand: Subcommand<typeof OPTIONS> = {
  name: 'exercise',
  args: FORMS,
  summary: 'write a rule of the cluster protocol and have it graded',
  description:
    'List the exercises, write the starting file of one, or grade answers in a simulated cluster. The exit code of ' +
    '"grade" is 0 if every file passes and 1 otherwise. Grading runs the code in the files with your permissions.',
  options: OPTIONS,
  examples: [
    'exercise list',
    'exercise start vote',
    'exercise grade vote vote.js --json',
    'exercise grade vote answers/*.js',
  ],
  checkArgs([action = 'list', ...args]) {
    const counts = ARGUMENT_COUNTS.get(action);
    if (counts === undefined || args.length < counts[0]! || args.length > counts[1]!)
      throw new UsageError(`expected ${FORMS}`);
    if (args[0] !== undefined && findExercise(args[0]) === undefined)
      throw new UsageError(`unknown exercise "${args[0]}"; the exercises are ${EXERCISE_NAMES.join(', ')}`);
  },
  run: runExercise,
};

async function runExercise(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const [action = 'list', name = '', file = `${name}.js`, ...moreFiles] = options.args;
  const print = (value: object, text: string): void =>
    terminal.print(options.json ? JSON.stringify(value, null, 2) : text);
  if (action === 'list') {
    const rows = EXERCISES.map((each) => [each.name, each.title, describeLesson(each)]);
    print(EXERCISES, terminal.table(['name', 'task', 'after the lesson'], rows));
    return 0;
  }
  const exercise = findExercise(name)!;
  if (action === 'start') {
    writeStartingFile(exercise, file);
    const next = `${terminal.program} exercise grade ${name} ${shellQuote(file)}`;
    print({ exercise: name, file }, `Wrote ${file}, which describes the task. Edit it, then run:\n  ${next}`);
    return 0;
  }
  const results: FileResult[] = [];
  for (const path of [file, ...moreFiles]) {
    if (moreFiles.length > 0) terminal.printError(`Grading ${oneLine(path)}`);
    results.push({ exercise: name, file: path, ...(await gradeFile(exercise, path, terminal, root)) });
  }
  if (moreFiles.length > 0) print(results, describeResults(results, terminal));
  else print(results[0]!, describeVerdict(results[0]!, terminal));
  return results.every(({ outcome }) => outcome === 'passed') ? 0 : 1;
}

function describeLesson({ lesson }: Exercise): string {
  const at = LESSONS.findIndex(({ name }) => name === lesson);
  return `${at + 1}. ${LESSONS[at]!.title}`;
}

/** An unreadable file is a verdict too, so that a teacher's script gets JSON for every student. */
async function gradeFile(
  { name }: Exercise,
  file: string,
  terminal: Terminal,
  root: string,
): Promise<Verdict | Aborted> {
  try {
    const source = readAnswer(file);
    return await terminal.withProgress((progress) =>
      gradeInWorker(
        { name, source, root },
        {
          onOutput: (text) => progress.note(text),
          onProgress({ situations }) {
            const at = situations.findIndex(({ status }) => status === 'running');
            if (at >= 0) progress.step(`Situation ${at + 1} of ${situations.length}: ${situations[at]!.title}`);
          },
        },
      ),
    );
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return { outcome: 'error', kind: 'file', message: error.message, situations: [] };
  }
}

/** Keeps a student's file name or error message from adding a row to the table. */
function oneLine(text: string): string {
  return text.replaceAll('\n', '\\n');
}

function describeResults(results: readonly FileResult[], terminal: Terminal): string {
  const rows = results.map((result): Cell[] => {
    const file = oneLine(result.file);
    if (result.outcome === 'passed') return [file, { text: result.outcome, style: 'green' }];
    const reason = result.outcome === 'failed' ? result.harm : result.message;
    return [file, { text: result.outcome, style: 'red' }, oneLine(reason)];
  });
  const passed = results.filter(({ outcome }) => outcome === 'passed').length;
  return `${terminal.table(['file', 'outcome', 'reason'], rows)}\n\n${passed} of ${results.length} files passed.`;
}

function describeVerdict(verdict: Verdict | Aborted, terminal: Terminal): string {
  const results = verdict.situations.map(
    ({ title, status }) => `  ${terminal.paint(STATUS_STYLES[status], status.replace('-', ' ').padEnd(7))}  ${title}`,
  );
  const paragraphs = results.length > 0 ? [results.join('\n')] : [];
  if (verdict.outcome === 'error') paragraphs.push(verdict.message);
  else if (verdict.outcome === 'failed')
    paragraphs.push(verdict.harm, `Watch the run:\n  ${terminal.program} lab ${shellQuote(verdict.link)}`);
  else {
    const { heading, url, summary } = verdict.solution.specification;
    paragraphs.push("Passed. This is sextet's rule:", verdict.solution.source.trimEnd());
    paragraphs.push(`${wrap(summary)}\nSee "${heading}" in the cluster specification:\n  ${url}`);
  }
  return paragraphs.join('\n\n');
}
