/** Large packages and the built-in modules are separate files in the build output, and are loaded on first use. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { runInThisContext } from 'node:vm';
import { MissingFeatureError } from '../keyspace/memory/segment-pool.js';
import { hasDistFile, readDistFile } from './dist-files.js';

/** WebAssembly files, which are returned as bytes, and their paths when the server runs from source. */
const BINARIES: Readonly<Record<string, string>> = {
  'snowball.wasm': '../../node_modules/multilingual-stemmer/dist/browser/index_bg.wasm',
};

/** `name` must be in scripts/build.mjs and dist-files.ts. From source, the installed package is loaded. */
export function loadLibrary(name: string): unknown {
  try {
    return readLibrary(name);
  } catch (error) {
    throw new MissingFeatureError(`Cannot load ${name} from the directory dist of sextet. Install sextet again`, error);
  }
}

const packages = new Map<string, object>();

function readLibrary(name: string): unknown {
  if (name in BINARIES)
    return hasDistFile(name) ? readDistFile(name) : readFileSync(new URL(BINARIES[name]!, import.meta.url));
  const file = `${name}.cjs`;
  if (!packages.has(name))
    packages.set(name, hasDistFile(file) ? evaluatePackage(file) : createRequire(import.meta.url)(name));
  return packages.get(name);
}

/** `require` would need the file's path. The package must have no imports. */
function evaluatePackage(file: string): object {
  const exported = {};
  runInThisContext(`(function (exports) {${readDistFile(file)}\n})`, { filename: `sextet/dist/${file}` })(exported);
  return exported;
}

function readModuleFile(name: string): string {
  try {
    return readDistFile(`modules/${name}.cjs`).toString('latin1');
  } catch (error) {
    throw new MissingFeatureError(`Cannot load the module ${name}: ${(error as Error).message}`);
  }
}

/**
 * Returns the exports of a module's file. Only the facades of scripts/build-modules.mjs call this. The file is not
 * loaded by `require`, which under Jest would run it with other globals than the server's.
 */
export function loadModuleFile(name: string, header: string, core: Readonly<Record<string, unknown>>): unknown {
  const file = `modules/${name}.cjs`;
  const code = readModuleFile(name);
  if (!code.startsWith(header))
    throw new MissingFeatureError(
      `dist/${file} belongs to another build of sextet. Restart the server after an upgrade.`,
    );
  const bundle = { exports: {} };
  const evaluate = runInThisContext(code, { filename: `sextet/dist/${file}` });
  evaluate(createRequire(import.meta.url), bundle, (id: string) => core[id]);
  return bundle.exports;
}
