/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const BY_USERS = 'O(N). Where N is the number of configured users.';

export const aclDocs = (): readonly DocRow[] => [
  ['acl', 'Depends on subcommand.', ''],
  ['acl|cat', 'O(1) since the categories and commands are a fixed set.', 'categoryname?'],
  ['acl|deluser', 'O(1) amortized time considering the typical user.', 'username*'],
  ['acl|dryrun', 'O(1).', 'username command arg?*'],
  ['acl|genpass', 'O(1)', 'bits:integer?'],
  [
    'acl|getuser',
    'O(N). Where N is the number of password, command and pattern rules that the user has.',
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
  ['acl|load', BY_USERS, ''],
  ['acl|log', 'O(N) with N being the number of entries shown.', 'operation(count:integer | RESET)?'],
  ['acl|save', BY_USERS, ''],
  [
    'acl|setuser',
    'O(N). Where N is the number of rules provided.',
    'username rule?*',
    {
      history: [
        ['6.2.0', 'Accepts channel patterns.'],
        ['7.0.0', 'Accepts selectors, and read-only or write-only key patterns.'],
      ],
    },
  ],
  ['acl|users', BY_USERS, ''],
  ['acl|whoami', 'O(1)', ''],
];
