/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const REPLICAOF_SYNTAX = 'args(host-port{host port:integer} | no-one{NO ONE})';

export const replicationDocs = (): readonly DocRow[] => [
  ['failover', 'O(1)', 'TO=target{host port:integer FORCE?}? ABORT? TIMEOUT=milliseconds:integer?'],
  ['psync', '', 'replicationid offset:integer'],
  ['replconf', 'O(1)', '', { system: true }],
  ['replicaof', 'O(1)', REPLICAOF_SYNTAX],
  ['slaveof', 'O(1)', REPLICAOF_SYNTAX, { deprecated: ['5.0.0', '`REPLICAOF`'] }],
  ['sync', '', ''],
];

export const waitDocs = (): readonly DocRow[] => [
  [
    'waitaof',
    'O(1)',
    'numlocal:integer numreplicas:integer timeout:integer',
    { tips: 'request_policy:all_shards response_policy:agg_min' },
  ],
  [
    'wait',
    'O(1)',
    'numreplicas:integer timeout:integer',
    { tips: 'request_policy:all_shards response_policy:agg_min' },
  ],
];
