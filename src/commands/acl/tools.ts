/**
 * ACL CAT, GENPASS, LOAD, SAVE, LOG and HELP.
 *
 * ACL GENPASS uses the host's random number generator, so passwords are only as unpredictable as that generator. Tests
 * use a seeded generator.
 */
import { ERRORS, quoted, wrongSubcommand } from '../../base/errors.js';
import { readInteger } from '../arguments.js';
import type { ConnectionHandler } from '../handler.js';
import { helpHandler } from '../help.js';
import { categoriesOf } from '../row.js';

export const aclCat: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc > 3) return reply.error(wrongSubcommand('ACL', request.text(1)));
  const { profile, visible } = session.node.table;
  const known = categoriesOf(profile, visible);
  if (request.argc === 2) {
    reply.arrayHeader(known.size);
    for (const name of known.keys()) reply.bulkText(name);
    return;
  }
  const category = [...known].find(([name]) => request.is(2, name));
  if (category === undefined) return reply.error(`ERR Unknown category '${quoted(request.text(2)).slice(0, 128)}'`);
  const found = visible.filter(({ categories }) => (categories & category[1]) !== 0);
  reply.arrayHeader(found.length);
  for (const { shownName } of found) reply.bulkText(shownName);
};

const PASSWORD_BITS = 256;
const MAX_BITS = 4096;
const HEX_BITS = 4;

/** ACL GENPASS [bits]. */
export const aclGenPass: ConnectionHandler = (request, reply, _db, session) => {
  if (request.argc > 3) return reply.error(wrongSubcommand('ACL', request.text(1)));
  const bits = request.argc === 3 ? readInteger(request, 2, reply) : PASSWORD_BITS;
  if (Number.isNaN(bits)) return;
  if (bits <= 0 || bits > MAX_BITS)
    return reply.error(
      'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to ' +
        `${MAX_BITS}`,
    );
  const { acl } = session.node;
  const digits = Array.from({ length: Math.ceil(bits / HEX_BITS) }, () => Math.floor(acl.random() * 16).toString(16));
  reply.bulkText(digits.join(''));
};

export const aclLoad: ConnectionHandler = (_request, reply, _db, session) => {
  const error = session.node.acl.load(session);
  if (error === null) reply.ok();
  else reply.error(`ERR ${error}`);
};

export const aclSave: ConnectionHandler = (_request, reply, _db, session) => {
  const { acl } = session.node;
  if (!acl.canCopy(acl.all())) return reply.error(ERRORS.HEAP_FULL);
  const error = acl.save();
  if (error === null) reply.ok();
  else reply.error(`ERR ${error}`);
};

const DEFAULT_COUNT = 10;

/** ACL LOG [count | RESET]. */
export const aclLog: ConnectionHandler = (request, reply, _db, session) => {
  const { acl } = session.node;
  if (request.argc > 3) return reply.error(wrongSubcommand('ACL', request.text(1)));
  if (request.argc === 3 && request.is(2, 'reset')) {
    acl.resetLog();
    return reply.ok();
  }
  const count = request.argc === 3 ? readInteger(request, 2, reply) : DEFAULT_COUNT;
  if (Number.isNaN(count)) return;
  const denials = acl.denials().slice(0, Math.max(0, count));
  reply.arrayHeader(denials.length);
  for (const denial of denials) {
    reply.mapHeader(reply.profile.newerAcl ? 10 : 7);
    reply.bulkText('count');
    reply.integer(denial.count);
    const { reason, context, object, user } = denial;
    for (const text of ['reason', reason, 'context', context, 'object', object, 'username', user]) reply.bulkText(text);
    reply.bulkText('age-seconds');
    reply.double((acl.wallMs() - denial.at) / 1000);
    reply.bulkText('client-info');
    reply.bulkText(denial.client);
    if (!reply.profile.newerAcl) continue;
    const numbers = {
      'entry-id': denial.id,
      'timestamp-created': denial.createdAt,
      'timestamp-last-updated': denial.at,
    };
    for (const [name, value] of Object.entries(numbers)) {
      reply.bulkText(name);
      reply.integer(Math.floor(value));
    }
  }
};

const HELP = [
  'ACL <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CAT [<category>]',
  '    Name the categories that rules can use, or the commands in <category>.',
  'DELUSER <username> [<username> ...]',
  '    Remove users and close their connections.',
  'DRYRUN <username> <command> [<arg> ...]',
  "    Check a command against the user's rules. The reply is OK or the missing permission.",
  'GETUSER <username>',
  "    Show a user's flags, password hashes, commands, keys, channels and selectors.",
  'GENPASS [<bits>]',
  '    Return <bits> random bits in hexadecimal. Default: 256.',
  'LIST',
  '    Show each user as a line of rules.',
  'LOAD',
  '    Replace all users with those in aclfile. An invalid file changes nothing.',
  'LOG [<count> | RESET]',
  '    Show recent denials and failed logins, newest first, or forget them.',
  'SAVE',
  '    Write all users to aclfile.',
  'SETUSER <username> <attribute> [<attribute> ...]',
  '    Apply rules from left to right. A new user starts off, without commands.',
  'USERS',
  '    Name every user.',
  'WHOAMI',
  '    Name the user that this connection is logged in as.',
];

export const aclHelp = helpHandler(HELP);
