import { createRequire } from 'node:module';

/** Loads a built-in module when it is first needed. Node 22 has `process.getBuiltinModule` only since 22.3. */
export const loadBuiltin: typeof process.getBuiltinModule = (id: string) =>
  process.getBuiltinModule?.(id) ?? createRequire(process.execPath)(id);
