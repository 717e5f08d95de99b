/** Large packages are separate files in the build output, and are loaded on first use. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** `name` must be in LIBRARIES of scripts/build.mjs. From source, the installed package is loaded. */
export function loadLibrary(name: string): unknown {
  const built = fileURLToPath(new URL(name.concat('.cjs'), import.meta.url));
  return createRequire(import.meta.url)(existsSync(built) ? built : name);
}
