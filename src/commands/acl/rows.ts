/** The command table rows for ACL commands. See row.ts for the columns. */
import type { ConnectionHandler } from '../handler.js';
import type { Row } from '../row.js';
import { aclCat, aclGenPass, aclHelp, aclLoad, aclLog, aclSave } from './tools.js';
import { aclDelUser, aclDryRun, aclGetUser, aclList, aclSetUser, aclUsers, aclWhoAmI } from './users.js';

// biome-ignore format: a table
export const ACL_ROWS: readonly Row<ConnectionHandler>[] = [
  // name         arity flags and categories             keys since    handler      summary
  ['acl',         -2,   '',                              '', '6.0.0',  null,        'Groups the subcommands that manage users and permissions.'],
  ['acl|cat',     -2,   'noscript loading stale',        '', '6.0.0',  aclCat,      'Names the command categories, or the members of one.'],
  ['acl|deluser', -3,   'admin noscript loading stale',  '', '6.0.0',  aclDelUser,  'Deletes users and closes their connections.'],
  ['acl|dryrun',  -4,   'admin noscript loading stale',  '', '7.0.0',  aclDryRun,   'Checks whether a user may run a command, without running it.'],
  ['acl|genpass', -2,   'noscript loading stale',        '', '6.0.0',  aclGenPass,  'Generates a random password.'],
  ['acl|getuser', 3,    'admin noscript loading stale',  '', '6.0.0',  aclGetUser,  "Returns a user's flags, password hashes and permissions."],
  ['acl|help',    2,    'loading stale',                 '', '6.0.0',  aclHelp,     'Lists the ACL subcommands.'],
  ['acl|list',    2,    'admin noscript loading stale',  '', '6.0.0',  aclList,     'Lists all users with their rules.'],
  ['acl|load',    2,    'admin noscript loading stale',  '', '6.0.0',  aclLoad,     'Replaces all users with those in the ACL file.'],
  ['acl|log',     -2,   'admin noscript loading stale',  '', '6.0.0',  aclLog,      'Lists or clears recent permission and authentication failures.'],
  ['acl|save',    2,    'admin noscript loading stale',  '', '6.0.0',  aclSave,     'Writes all users to the ACL file.'],
  ['acl|setuser', -3,   'admin noscript loading stale',  '', '6.0.0',  aclSetUser,  'Creates a user or changes its rules.'],
  ['acl|users',   2,    'admin noscript loading stale',  '', '6.0.0',  aclUsers,    'Lists the names of all users.'],
  ['acl|whoami',  2,    'noscript loading stale',        '', '6.0.0',  aclWhoAmI,   'Returns the user name of this connection.'],
];
