/** Reads the files on the real disk that the options of a server name. The originals are never written. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { byteString } from '../base/text.js';
import { asFileError } from '../server/file-error.js';
import { SextetError } from './error.js';
import type { CommonOptions } from './public.js';

export function readInputFile(path: string, option: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new SextetError('START_FAILED', `Cannot read ${resolve(path)} (${option}): ${asFileError(error).message}`);
  }
}

/** Returns the value of a directive in `config` without its quotes, or '' if it is not set. */
export function directiveText({ config = {} }: CommonOptions, name: string): string {
  return String([config[name] ?? ''].flat().at(-1)).replace(/^(["'])(.*)\1$/, '$2');
}

export function rdbFileName(options: CommonOptions): string {
  return directiveText(options, 'dbfilename') || 'dump.rdb';
}

/**
 * Returns the files that a server with its files in memory needs, by the path under which it opens them: the ACL file,
 * and the RDB file and AOF of `dir`.
 */
export function* filesForMemory(
  options: CommonOptions,
  { withData }: { withData: boolean },
): Iterable<[string, Buffer]> {
  const aclFile = directiveText(options, 'aclfile');
  if (aclFile !== '') yield [byteString(resolve(aclFile)), readInputFile(aclFile, 'aclfile')];
  const dir = directiveText(options, 'dir');
  if (dir === '' || !withData) return;
  const aofDir = directiveText(options, 'appenddirname') || 'appendonlydir';
  const hasAof = /^(true|yes)$/i.test(directiveText(options, 'appendonly')) && existsSync(join(dir, aofDir));
  const aofFiles = hasAof ? readdirSync(join(dir, aofDir)).map((name) => `${aofDir}/${name}`) : [];
  for (const name of [rdbFileName(options), ...aofFiles])
    if (existsSync(join(dir, name))) yield [byteString(name), readInputFile(join(dir, name), 'dir')];
}
