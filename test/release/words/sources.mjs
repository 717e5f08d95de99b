// @ts-check
/** The files that are compared: the real programs, and what this project publishes. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { needPrograms, pathOf } from '../../../scripts/apt.mjs';
import { PROJECT, serverCommand } from '../../support/programs.mjs';
import { realModulePath } from '../../conformance/modules/real-modules.mjs';
import { PassageIndex } from './passages.mjs';
import { stringsOfProgram } from './texts.mjs';

/** Beside the package's files. `src` comes first so that a report names the file to edit, and it covers the lab. */
const OTHER_ROOTS = ['src', 'python/sextet', 'test/golden'];
/** Compiled code, images, and licence notices, which must be verbatim. */
const NOT_OUR_TEXT = /\.(?:wasm|png|pyc|tsbuildinfo)$|LICENSES?(?:\.txt)?$/;

/** The sources under the BSD licence come first, so the others get only what is theirs alone. */
async function realPrograms() {
  needPrograms('redis-server', 'redis-cli');
  const serverAndCli = async (/** @type {import('../../support/programs.mjs').ServerKind} */ kind) => {
    const [program] = await serverCommand(kind);
    const server = isAbsolute(program) ? program : pathOf(program);
    return [server, join(dirname(server), 'redis-cli')];
  };
  return {
    'Redis 7.0': await serverAndCli('real'),
    'Valkey 9.1': await serverAndCli('valkey'),
    'Redis 8.8': await serverAndCli('redis8'),
    RedisJSON: [realModulePath('json')],
    RedisBloom: [realModulePath('bloom')],
    RediSearch: [realModulePath('search')],
    RedisTimeSeries: [realModulePath('timeseries')],
  };
}

/** @param {number} minLength */
export async function indexRealPrograms(minLength) {
  const index = new PassageIndex(minLength);
  for (const [source, paths] of Object.entries(await realPrograms()))
    for (const text of paths.flatMap((path) => stringsOfProgram(readFileSync(path)))) index.add(source, text);
  return index;
}

/** @returns {string[]} paths relative to the project */
export function ourFiles() {
  const { files } = JSON.parse(readFileSync(join(PROJECT, 'package.json'), 'utf8'));
  return [...OTHER_ROOTS, ...files].flatMap(filesUnder).filter((path) => !NOT_OUR_TEXT.test(path));
}

/** @param {string} path @returns {string[]} */
function filesUnder(path) {
  if (!statSync(join(PROJECT, path)).isDirectory()) return [path];
  return readdirSync(join(PROJECT, path)).flatMap((name) => filesUnder(`${path}/${name}`));
}
