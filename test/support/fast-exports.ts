/**
 * A Vite plugin that makes the source run faster under Vitest.
 *
 * Vite turns each use of an import into a getter call on an object in dictionary mode, so V8 can inline neither a
 * constant nor a function of another module. No module of `src/` reassigns an export. Its getters can therefore be
 * replaced with their values once it has been evaluated.
 */
import { join } from 'node:path';
import { normalizePath, type Plugin } from 'vite';

const SOURCE = normalizePath(join(import.meta.dirname, '..', '..', 'src/'));

/** A re-export in an import cycle has no value yet, and keeps its getter. V8 gives a used prototype fast properties. */
const EPILOGUE = `
for (const [name, value] of Object.entries(__vite_ssr_exports__))
  if (value !== undefined) Object.defineProperty(__vite_ssr_exports__, name, { value });
for (const _ in Object.create(__vite_ssr_exports__));`;

export const fastExports: Plugin = {
  name: 'fast-exports',
  enforce: 'post',
  transform: (code, id) => (id.startsWith(SOURCE) && id.endsWith('.ts') ? { code: code + EPILOGUE, map: null } : null),
};
