/**
 * Reads the examples of a page that the part `guides` runs.
 *
 *   Save this as `app.mjs`:     a block after a line that ends like this is a file
 *   $ sextet cli -p 7000        in a `console` block, a command for the shell, which must exit with 0
 *   > GET name                  a line of input for that `sextet cli`, or for the shell of `sextet exec -- sh`
 *   "alice"                     the output of the command, without blank lines
 *
 * In the output, `...` stands for any text: for any number of lines if it is alone, and otherwise within its line. A
 * command that must fail ends with a comment such as `# exits with 1`.
 *
 * A block that starts with `> ` continues the last command of the page. Its examples share one server and one process.
 */
const BLOCK = /(?:`([\w./-]+)`:\n\n)?^```(\w*)\n(.*?)^```$/gms;
const FILE_NAME = /[Ss]ave[^`]*`[\w./-]+`:\n\n```/g;
const READS_INPUT = / cli\b| -- sh$/;

/** @returns {({ file: string, text: string } | { command: string, input: string[], output: string[] })[]} */
export function stepsOf(page) {
  const savedAt = new Set([...page.matchAll(FILE_NAME)].map((match) => match.index + match[0].length));
  const steps = [];
  for (const { 0: block, 1: file, 2: language, 3: text, index } of page.matchAll(BLOCK)) {
    if (language === 'console') addCommands(steps, text);
    else if (savedAt.has(index + block.indexOf('```') + '```'.length)) steps.push({ file, text });
  }
  return steps;
}

function addCommands(steps, text) {
  if (!/^[$>] /.test(text)) throw new Error(`A console block starts without "$ " or "> ": ${text}`);
  for (const line of text.replace(/\\\n/g, '').trimEnd().split('\n')) {
    const last = steps.at(-1);
    if (line.startsWith('$ ')) steps.push({ command: line.slice('$ '.length), input: [], output: [] });
    else if (last?.command === undefined) throw new Error(`A console block has no command to continue: ${text}`);
    else if (line.startsWith('> ') && READS_INPUT.test(last.command)) last.input.push(line.slice('> '.length));
    else last.output.push(line);
  }
}

export const exitCodeOf = (command) => Number(/# exits with (\d+)$/.exec(command)?.[1] ?? 0);

const tidied = (lines) => lines.map((line) => line.trimEnd()).filter((line) => line !== '');

export function matchesOutput(expected, text) {
  const escaped = (part) => part.replace(/[^\w ]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const patternOf = (line) =>
    line.trim() === '...' ? '(?:.*\\n)*' : `${line.split('...').map(escaped).join('.*')}\\n`;
  const lines = tidied(text.split('\n')).map((line) => `${line}\n`);
  return new RegExp(`^${tidied(expected).map(patternOf).join('')}$`).test(lines.join(''));
}

/** Returns the first expected line that the text lacks, or undefined if the text only has more lines at its end. */
export const firstMissingLine = (expected, text) =>
  expected.find((_, i) => !matchesOutput([...expected.slice(0, i + 1), '...'], text));
