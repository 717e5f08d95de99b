import type { BuiltinModule } from '../module.js';
import { jsonDocs } from './commands/docs.js';
import { PROFILE_CHANGES } from './commands/profile-rows.js';
import { JSON_ROWS } from './commands/rows.js';
import { JsonType } from './document/json-type.js';

export const jsonModule: BuiltinModule = {
  name: 'json',
  commands: { name: 'module', rows: JSON_ROWS, docs: jsonDocs, changes: PROFILE_CHANGES },
  types: { 'ReJSON-RL': ({ engine, compileRegex }) => new JsonType(engine.arena, engine.hasher, compileRegex) },
};
