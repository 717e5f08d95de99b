/** `sextet project`: the course project, in which a student builds a cluster node. */
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import {
  choiceOption,
  flagOption,
  GIVEN,
  integerOption,
  type Subcommand,
  UsageError,
  withDefault,
} from '../../terminal/subcommand.js';
import { runStages } from './run-stages.js';
import { LANGUAGES, writeStarter } from '../../learn/course/starter.js';

const OPTIONS = {
  language: withDefault(choiceOption('--language <name>', 'language of the starter', LANGUAGES), 'js'),
  // The limit is not STAGES.length, because every subcommand would then load the grader.
  stage: integerOption('--stage <number>', 'test only this stage, instead of stages 1 to 9', { min: 1, max: 11 }),
  timeout: withDefault(
    integerOption('--timeout <seconds>', 'time that the node gets for each step', { min: 1, max: 3600 }),
    10,
  ),
  json: flagOption('--json', 'print the result as JSON'),
  noColor: NO_COLOR_OPTION,
};

const FORMS = 'start <dir> | test -- <command...>';

export const projectCommand: Subcommand<typeof OPTIONS> = {
  name: 'project',
  args: FORMS,
  summary: 'build your own cluster node and have it graded',
  description:
    'Write the starter of a cluster node, or test a node in any language, stage by stage. The exit code of "test" ' +
    'is 0 for a pass and 1 otherwise. The command runs with your permissions.',
  options: OPTIONS,
  examples: [
    'project start my-node --language python',
    'project test -- python3 node.py',
    'project test --stage 6 --json -- node node.mjs',
  ],
  checkArgs([action, first, ...rest]) {
    const isValid = action === 'test' || (action === 'start' && rest.length === 0);
    if (!isValid || !first) throw new UsageError(`expected ${FORMS}`);
  },
  async run(options, terminal, root) {
    const [action, ...args] = options.args;
    const misplaced = (action === 'test' ? ['language'] : ['stage', 'timeout']).find((name) =>
      options[GIVEN].has(name),
    );
    if (misplaced) throw new UsageError(`--${misplaced} does not apply to "project ${action}"`);
    if (action === 'test') return runStages(args, options, terminal, root);
    writeStarter(args[0]!, options, terminal, root);
    return 0;
  },
};
