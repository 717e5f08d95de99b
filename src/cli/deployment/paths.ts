/** The options whose values are paths. In sextet.toml they start at the file, and in flags at the working directory. */
import { isAbsolute } from 'node:path';
import { argsOf, inQuotes } from '../../deploy/redis-conf.js';
import type { Flags } from '../../terminal/subcommand.js';

const PATH_FLAGS = ['--conf', '--seed'];
const READ_PATH = /^(include|aclfile|tls-.*-file|tls-ca-cert-dir)$/;
const WRITTEN_PATH = /^(logfile|pidfile|unixsocket)$/;

/**
 * Replaces each relative path. Several nodes cannot share a file that they write, so such a path stays relative to each
 * node unless `sharesFiles` returns true.
 */
export function withPaths(flags: Flags, replace: (path: string) => string, sharesFiles: () => boolean): Flags {
  const isRelative = (path: string): boolean => path !== '' && !isAbsolute(path);
  const inDirective = (text: string): string => {
    const [, name = '', value = ''] = /^\s*([^=\s]+)\s*=\s*(.*?)\s*$/.exec(text) ?? [];
    const path = /^["']/.test(value) ? argsOf(value).join(' ') : value;
    const isPath = READ_PATH.test(name.toLowerCase()) || (WRITTEN_PATH.test(name.toLowerCase()) && sharesFiles());
    if (!isPath || !isRelative(path)) return text;
    const replaced = replace(path);
    return replaced === path ? text : `${name}=${/[\s"'\\]/.test(replaced) ? inQuotes(replaced) : replaced}`;
  };
  return new Map(
    [...flags].map(([flag, texts]) => {
      if (flag === '--config') return [flag, texts.map(inDirective)];
      return [flag, PATH_FLAGS.includes(flag) ? texts.map((path) => (isRelative(path) ? replace(path) : path)) : texts];
    }),
  );
}
