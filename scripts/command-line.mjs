/** Parses the options of an npm script. The comment at the top of the script is its help text. */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

export function exitWithUsageError(message) {
  console.error(`${message.replaceAll('\n', ' ').replace(/\.$/, '')}. Use --help to list the options.`);
  process.exit(2);
}

/** Like `parseArgs(config)`, but exits after `--help` or a usage error. */
export function parseCommandLine(scriptPath, config) {
  try {
    const parsed = parseArgs({ ...config, options: { ...config.options, help: { type: 'boolean', short: 'h' } } });
    if (!parsed.values.help) return parsed;
  } catch (error) {
    exitWithUsageError(error.message.replace(/ To specify a positional argument.*/s, ''));
  }
  const [header] = readFileSync(scriptPath, 'utf8').split('*/');
  console.log(header.replace(/^(\/\*\*| \*) ?/gm, '').trim());
  process.exit(0);
}
