/** Large packages and the built-in modules are separate files in the build output, and are loaded on first use. */
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { runInThisContext } from 'node:vm';
import { ALL_MODULE_NAMES } from '../base/modules.js';
import { MissingFeatureError } from '../keyspace/memory/segment-pool.js';

/** WebAssembly files, which are returned as bytes, and their paths when the server runs from source. */
const BINARIES: Readonly<Record<string, string>> = {
  'snowball.wasm': '../../node_modules/multilingual-stemmer/dist/browser/index_bg.wasm',
};

/** `name` must be in LIBRARIES of scripts/build.mjs. From source, the installed package is loaded. */
export function loadLibrary(name: string): unknown {
  try {
    return readLibrary(name);
  } catch (error) {
    throw new MissingFeatureError(`Cannot load ${name} from the directory dist of sextet. Install sextet again`, error);
  }
}

function readLibrary(name: string): unknown {
  if (name in BINARIES) {
    const copy = new URL(name, import.meta.url);
    return readFileSync(existsSync(copy) ? copy : new URL(BINARIES[name]!, import.meta.url));
  }
  const built = fileURLToPath(new URL(name.concat('.cjs'), import.meta.url));
  return createRequire(import.meta.url)(existsSync(built) ? built : name);
}

/** The descriptors of the module files that have not been read yet. */
const openFiles = new Map<string, number>();
const urlOfModule = (name: string): URL => new URL('modules/'.concat(name, '.cjs'), import.meta.url);

/**
 * Lets a long-running server load the modules of its own build after an upgrade has replaced them. On Windows, open
 * files would make that upgrade fail.
 */
export function openModuleFiles(): void {
  if (process.platform === 'win32') return;
  for (const name of ALL_MODULE_NAMES)
    if (existsSync(urlOfModule(name))) openFiles.set(name, openSync(urlOfModule(name), 'r'));
}

function readModuleFile(name: string): string {
  const descriptor = openFiles.get(name);
  openFiles.delete(name);
  try {
    return readFileSync(descriptor ?? fileURLToPath(urlOfModule(name)), 'latin1');
  } catch (error) {
    throw new MissingFeatureError(`Cannot load the module ${name}: ${(error as Error).message}`);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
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
