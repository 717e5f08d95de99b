import { moduleTypeNumber } from '../../keyspace/types/modules/module-type.js';
import type { JsonType } from './document/json-type.js';

export const JSON_TYPE = moduleTypeNumber<JsonType>('ReJSON-RL');
