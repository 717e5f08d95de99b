/** The options of `sextet race`. */
import { COMPAT_OPTION, CONFIG_OPTION, MODULES_OPTION, PORT_RANGE } from '../../terminal/common-options.js';
import { repeatedOption, SECONDS } from '../exec/explore-options.js';
import { RDB_OPTION } from '../exec/options.js';
import { LIKE_OPTION } from '../../terminal/like-option.js';
import { flagOption, integerOption, type ParsedOptions, stringOption, withDefault } from '../../terminal/subcommand.js';

export const RACE_OPTIONS = {
  database: stringOption('--database <url>', 'the database of the application', { env: 'DATABASE_URL' }),
  reset: stringOption('--reset <command>', 'a shell command that resets other stores before each run'),
  allow: repeatedOption('--allow <address>', 'let the application change this store of yours; can be repeated'),
  env: stringOption('--env <name>', 'take variables from this environment of http-client.env.json'),
  variables: repeatedOption('--var <name=value>', 'set a variable of the file; can be repeated'),
  strict: flagOption('--strict', 'also fail on a stored value that no serial order leaves, and on any second winner'),
  ignore: repeatedOption(
    '--ignore <names>',
    'fields, columns, tables and key patterns to leave out, separated by commas',
    ',',
  ),
  only: stringOption('--only <case>', "replay one case, such as buy+buy:race@3B, and show the application's output"),
  accept: repeatedOption('--accept <rule>', 'accept known failures, as the report offers; can be repeated'),
  depth: withDefault(integerOption('--depth <n>', 'changes of order in one case', { min: 1, max: 4 }), 1),
  budget: integerOption('--budget <seconds>', 'start no case of a pair after this time', SECONDS),
  timeout: withDefault(integerOption('--timeout <seconds>', 'time for the start, and for each run', SECONDS), 60),
  json: flagOption('--json', 'print the result as JSON', { env: 'SEXTET_JSON' }),
  port: integerOption('--port <port>', 'port of the Redis server', { ...PORT_RANGE, defaultText: 'a free port' }),
  password: stringOption('--password <password>', 'require this password'),
  like: LIKE_OPTION,
  compat: COMPAT_OPTION,
  modules: MODULES_OPTION,
  rdb: RDB_OPTION,
  settings: CONFIG_OPTION,
};

export type RaceOptions = ParsedOptions<typeof RACE_OPTIONS>;
