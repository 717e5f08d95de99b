/**
 * The command lines that README.md tells people to type: those of its blocks for a shell, and the first cells of the
 * toolbox' table. `[a | b]` in them is a choice of what may be left away.
 */
import { readFileSync } from 'node:fs';

const TEXT = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');

export function commandsOfReadme(): string[] {
  const blocks = [...TEXT.matchAll(/^```sh\n(.*?)^```/gms)].flatMap(([, block = '']) => block.split('\n'));
  const cells = [...TEXT.matchAll(/^\| (`npx .*?`(?: \(`.*?`\))?) \| /gm)].flatMap(([, cell = '']) =>
    [...cell.matchAll(/`(.*?)`/g)].map(([, command = '']) => command.replaceAll('\\|', '|')),
  );
  return [...blocks, ...cells]
    .flatMap((line) => line.replace(/\s+#.*$/, '').split(' && '))
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
}

/** Each way in which a line can be typed. */
export function waysOf(command: string): string[] {
  const [, before = '', choice = ''] = /^(.*?) \[(.*)\]$/.exec(command) ?? [];
  return before === '' ? [command] : [before, ...choice.split(' | ').map((one) => `${before} ${one}`)];
}
