/**
 * Reads the examples of a page that the part `guides` runs.
 *
 *   Save this as `app.mjs`:     a block after a line that ends like this is a file
 *   $ sextet cli -p 7000        in a `console` block, a command for the shell, which must exit with 0
 *   > GET name                  a line of input for that `sextet cli`
 *   "alice"                     the output of the command, without blank lines
 *
 * In the output, `...` stands for any text: for any number of lines if it is alone, and otherwise within its line. A
 * command that must fail ends with a comment such as `# exits with 1`.
 */
const BLOCK = /(?:`([\w./-]+)`:\n\n)?^```(\w*)\n(.*?)^```$/gms;
const FILE_NAME = /[Ss]ave[^`]*`[\w./-]+`:\n\n```/g;

/** @returns {({ file: string, text: string } | { command: string, input: string[], output: string[] })[]} */
export function stepsOf(page) {
  const savedAt = new Set([...page.matchAll(FILE_NAME)].map((match) => match.index + match[0].length));
  return [...page.matchAll(BLOCK)].flatMap(({ 0: block, 1: file, 2: language, 3: text, index }) => {
    if (language === 'console') return commandsOf(text);
    return savedAt.has(index + block.indexOf('```') + '```'.length) ? [{ file, text }] : [];
  });
}

function commandsOf(text) {
  const [before, ...sections] = text.replace(/\\\n/g, '').split(/^\$ /m);
  if (before !== '') throw new Error(`A console block starts without "$ ": ${before}`);
  return sections.map((section) => {
    const [command, ...lines] = section.split('\n');
    const isInput = (line) => / cli\b/.test(command) && line.startsWith('> ');
    const input = lines.filter(isInput).map((line) => line.slice('> '.length));
    return { command, input, output: lines.filter((line) => !isInput(line)) };
  });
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
