/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const migrationDocs = (): readonly DocRow[] => [
  [
    'migrate',
    'O(N) for N bytes sent, plus the wait for the target',
    'host port:integer key_or_empty_string(key#0 | ""!empty_string) destination-db:integer timeout:integer COPY?@3.0.0 REPLACE?@3.0.0 authentication(AUTH=password?@4.0.7 | AUTH2=username_password{username password}?@6.0.0)? KEYS=key#1?*@3.0.6',
    {
      history: [
        ['3.0.0', 'Adds the COPY and REPLACE options.'],
        ['3.0.6', 'Adds the KEYS option.'],
        ['4.0.7', 'Adds the AUTH option.'],
        ['6.0.0', 'Adds the AUTH2 option.'],
      ],
      tips: 'nondeterministic_output',
    },
  ],
];
