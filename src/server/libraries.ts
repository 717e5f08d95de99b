/** Large packages and the built-in modules are separate files in the build output, and are loaded on first use. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { runInThisContext } from 'node:vm';

/** WebAssembly files, which are returned as bytes, and their paths when the server runs from source. */
const BINARIES: Readonly<Record<string, string>> = {
  'snowball.wasm': '../../node_modules/multilingual-stemmer/dist/browser/index_bg.wasm',
};

/** `name` must be in LIBRARIES of scripts/build.mjs. From source, the installed package is loaded. */
export function loadLibrary(name: string): unknown {
  if (name in BINARIES) {
    const copy = new URL(name, import.meta.url);
    return readFileSync(existsSync(copy) ? copy : new URL(BINARIES[name]!, import.meta.url));
  }
  const built = fileURLToPath(new URL(name.concat('.cjs'), import.meta.url));
  return createRequire(import.meta.url)(existsSync(built) ? built : name);
}

/**
 * Returns the exports of a module's file. Only the facades of scripts/build-modules.mjs call this. The file is not
 * loaded by `require`, which under Jest would run it with other globals than the server's.
 */
export function loadModuleFile(name: string, header: string, core: Readonly<Record<string, unknown>>): unknown {
  const file = `modules/${name}.cjs`;
  const code = readFileSync(fileURLToPath(new URL(file, import.meta.url)), 'latin1');
  if (!code.startsWith(header))
    throw new Error(`dist/${file} belongs to another build of sextet. Restart the server after an upgrade.`);
  const bundle = { exports: {} };
  const evaluate = runInThisContext(code, { filename: `sextet/dist/${file}` });
  evaluate(createRequire(import.meta.url), bundle, (id: string) => core[id]);
  return bundle.exports;
}
