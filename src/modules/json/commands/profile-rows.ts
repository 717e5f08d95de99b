/** The ACL categories and key flags that RedisJSON 8 and valkey-json give to the commands. */
import { BOTH, family, type ProfileChange, REDIS, VALKEY } from '../../../commands/profile-rows.js';

const JSON_READS = family('json', 'arrindex arrlen get mget objkeys objlen resp strlen type');
const JSON_REPLACES = family('json', 'merge mset set');
const JSON_UPDATES = family(
  'json',
  'arrappend arrinsert arrpop arrtrim clear del forget numincrby nummultby numpowby strappend toggle',
);
const READ_KEY = 'RO access @1';

// biome-ignore format: a table
export const PROFILE_CHANGES: readonly ProfileChange[] = [
  [BOTH,   JSON_READS,                                             { flags: '+@read +@json', keys: READ_KEY }],
  [BOTH,   'json.debug',                                           { flags: '+@read +@json', keys: 'RO access @2' }],
  [BOTH,   `${JSON_REPLACES} ${JSON_UPDATES}`,                     { flags: '+@write +@json' }],
  [VALKEY, `${JSON_READS} ${JSON_UPDATES}`,                        { flags: '+@fast' }],
  [VALKEY, `${JSON_REPLACES} json.debug`,                          { flags: '+@slow' }],
  [REDIS,  'json.set',                                             { syntax: ['', 'FPHA=fpha-type(BF16 | FP16 | FP32 | FP64)?'] }],
];
