/** Resolves the `include` directives of a redis.conf, because an included file can decide what the node loads. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { matching } from '../../server/config-env.js';
import { configText, valueIn } from '../redis-conf.js';

/** Returns null if a file is unreadable or includes itself. As in the server, `dir` applies to later relative paths. */
export function withIncludes(config: string, home: string): string | null {
  if (!/^\s*include\s/im.test(config)) return config; // a start reads each file dozens of times
  let cwd = home;
  const expand = (text: string, parents: readonly string[]): string =>
    text.replace(/^.+$/gm, (line) => {
      cwd = resolve(cwd, valueIn(line, 'dir') ?? '.');
      const name = valueIn(line, 'include');
      if (name === null) return line;
      const paths = /[*?[]/.test(name) ? matching(resolve(cwd, name)) : [resolve(cwd, name)];
      if (paths.some((path) => parents.includes(path))) throw new Error(`${name} includes itself`);
      return paths.map((path) => expand(configText(readFileSync(path)), [...parents, path])).join('\n');
    });
  try {
    return expand(config, []);
  } catch {
    return null;
  }
}
