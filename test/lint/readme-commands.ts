import { readFileSync } from 'node:fs';

/** Returns the commands in a page's `sh` blocks, in order and without comments. `a && b` counts as two. */
export function readmeCommands(path = 'README.md'): string[] {
  const readme = readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
  return [...readme.matchAll(/^```sh\n(.*?)^```/gms)]
    .flatMap(([, block = '']) => block.split('\n'))
    .flatMap((line) => line.replace(/(^|\s+)#.*$/, '').split(' && '))
    .filter((command) => command !== '');
}
