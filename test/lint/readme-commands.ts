import { readFileSync } from 'node:fs';

/** Returns the commands in the README's `sh` blocks, in order and without comments. `a && b` counts as two. */
export function readmeCommands(): string[] {
  const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');
  return [...readme.matchAll(/^```sh\n(.*?)^```/gms)]
    .flatMap(([, block = '']) => block.split('\n'))
    .flatMap((line) => line.replace(/(^|\s+)#.*$/, '').split(' && '))
    .filter((command) => command !== '');
}
