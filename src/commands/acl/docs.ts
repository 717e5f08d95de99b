/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const BY_USERS = 'O(N) for the N rules of all users';

export const aclDocs = (): readonly DocRow[] => [
  ['acl', 'See each subcommand.', ''],
  ['acl|cat', 'O(N) for N known commands', 'categoryname?'],
  ['acl|deluser', 'O(N) per user for N clients', 'username*'],
  ['acl|dryrun', 'O(N*P) for N arguments and P patterns', 'username command arg?*'],
  ['acl|genpass', 'O(1)', 'bits:integer?'],
  [
    'acl|getuser',
    'O(N) for N rules',
    'username',
    {
      history: [
        ['6.2.0', 'Reports channel patterns.'],
        ['7.0.0', 'Reports selectors, and formats keys and channels as rules.'],
      ],
    },
  ],
  ['acl|help', 'O(1)', ''],
  ['acl|list', BY_USERS, ''],
  ['acl|load', 'O(N+C) for N rules and C clients', ''],
  ['acl|log', 'O(N) for N results', 'operation(count:integer | RESET)?'],
  ['acl|save', BY_USERS, ''],
  [
    'acl|setuser',
    'O(N) for N rules',
    'username rule?*',
    {
      history: [
        ['6.2.0', 'Accepts channel patterns.'],
        ['7.0.0', 'Accepts selectors, and read-only or write-only key patterns.'],
      ],
    },
  ],
  ['acl|users', 'O(N log N) for N users', ''],
  ['acl|whoami', 'O(1)', ''],
];
