/** The command table rows for geo commands. See row.ts for the columns. Positions are stored as sorted set scores. */
import type { Row } from '../row.js';
import { geoadd, geodist, geohash, geopos } from './members.js';
import {
  georadius,
  georadiusbymember,
  georadiusbymemberReadOnly,
  georadiusReadOnly,
  geosearch,
  geosearchstore,
} from './search.js';

// biome-ignore format: a table
export const GEO_ROWS: readonly Row[] = [
  // name                  arity flags and categories  keys                                                        since     handler                    summary
  ['geoadd',               -5,   'write denyoom @geo', 'RW update @1',                                             '3.2.0',  geoadd,                    'Adds members with their positions, or updates existing ones.'],
  ['geodist',              -4,   'readonly @geo',      'RO access @1',                                             '3.2.0',  geodist,                   'Measures how far apart two members are.'],
  ['geohash',              -2,   'readonly @geo',      'RO access @1',                                             '3.2.0',  geohash,                   'Returns the positions of members as standard geohash strings.'],
  ['geopos',               -2,   'readonly @geo',      'RO access @1',                                             '3.2.0',  geopos,                    'Decodes the stored coordinates of members.'],
  ['georadius',            -6,   'write denyoom @geo', 'RO access @1; OW update @STORE>6; OW update @STOREDIST>6', '3.2.0',  georadius,                 'Finds the members within a circle around a position, and may store them.'],
  ['georadius_ro',         -6,   'readonly @geo',      'RO access @1',                                             '3.2.10', georadiusReadOnly,         'Finds the members within a circle around a position.'],
  ['georadiusbymember',    -5,   'write denyoom @geo', 'RO access @1; OW update @STORE>5; OW update @STOREDIST>5', '3.2.0',  georadiusbymember,         'Finds the members within a circle around a member, and may store them.'],
  ['georadiusbymember_ro', -5,   'readonly @geo',      'RO access @1',                                             '3.2.10', georadiusbymemberReadOnly, 'Finds the members within a circle around a member.'],
  ['geosearch',            -7,   'readonly @geo',      'RO access @1',                                             '6.2.0',  geosearch,                 'Finds the members within a circle or a box.'],
  ['geosearchstore',       -8,   'write denyoom @geo', 'OW update @1; RO access @2',                               '6.2.0',  geosearchstore,            'Stores the members within a circle or a box.'],
];
