/** ACL SETUSER, GETUSER, DELUSER, LIST, USERS, WHOAMI and DRYRUN. The rules are parsed in src/acl/. */
import { ERRORS, quoted } from '../../base/errors.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { textsFrom } from '../arguments.js';
import type { ConnectionHandler } from '../handler.js';
import { describeDenial, type SelectorInfo } from './api.js';

export const aclSetUser: ConnectionHandler = (request, reply, _db, session) => {
  const { acl } = session.node;
  const user = acl.find(request.text(2));
  if (user !== null && !acl.canCopy([user])) return reply.error(ERRORS.HEAP_FULL);
  const error = acl.set(request.text(2), textsFrom(request, 3), session);
  if (error === null) reply.ok();
  else reply.error(`ERR ${error}`);
};

/** ACL DELUSER name …. Deletes nothing if `default` is one of the names. */
export const aclDelUser: ConnectionHandler = (request, reply, _db, session) => {
  const names = textsFrom(request, 2);
  if (names.includes('default')) reply.error("ERR The 'default' user cannot be removed");
  else reply.integer(session.node.acl.remove(names, session));
};

export const aclGetUser: ConnectionHandler = (request, reply, _db, session) => {
  const user = session.node.acl.find(request.text(2));
  if (user === null) return reply.nil();
  if (!session.node.acl.canCopy([user])) return reply.error(ERRORS.HEAP_FULL);
  const added = Number(reply.profile.aclDatabases);
  reply.mapHeader(6 + added);
  reply.bulkText('flags');
  reply.setHeader(user.flags.length);
  for (const flag of user.flags) reply.bulkText(flag);
  reply.bulkText('passwords');
  writeTexts([...user.digests], reply);
  writeSelector(user.root, reply);
  reply.bulkText('selectors');
  reply.arrayHeader(user.others.length);
  for (const selector of user.others) {
    reply.mapHeader(3 + added);
    writeSelector(selector, reply);
  }
};

/** Writes a selector as map entries. */
function writeSelector(
  { commandRules, keyRules, channelRules, databaseRules }: SelectorInfo,
  reply: ReplyWriter,
): void {
  for (const text of ['commands', commandRules, 'keys', keyRules, 'channels', channelRules]) reply.bulkText(text);
  if (reply.profile.aclDatabases) for (const text of ['databases', databaseRules]) reply.bulkText(text);
}

function writeTexts(texts: readonly string[], reply: ReplyWriter): void {
  reply.arrayHeader(texts.length);
  for (const text of texts) reply.bulkText(text);
}

export const aclList: ConnectionHandler = (_request, reply, _db, session) => {
  const users = session.node.acl.all();
  if (!session.node.acl.canCopy(users)) return reply.error(ERRORS.HEAP_FULL);
  writeTexts(
    users.map((user) => `user ${user.name} ${user.describe()}`),
    reply,
  );
};

export const aclUsers: ConnectionHandler = (_request, reply, _db, session) => {
  writeTexts(
    session.node.acl.all().map(({ name }) => name),
    reply,
  );
};

export const aclWhoAmI: ConnectionHandler = (_request, reply, _db, session) => {
  const user = session.node.acl.userOf(session);
  if (user === null) reply.nil();
  else reply.bulkText(user.name);
};

/** ACL DRYRUN user command [argument …]. */
export const aclDryRun: ConnectionHandler = (request, reply, _db, session) => {
  const { acl, table } = session.node;
  const user = acl.find(request.text(2));
  if (user === null) return reply.error(`ERR User '${quoted(request.text(2))}' not found`);
  const command = table.commands[table.findAt(request, FIRST)];
  if (command === undefined) return reply.error(`ERR Command '${quoted(request.text(FIRST))}' not found`);
  const count = request.argc - FIRST;
  const arityMatches = command.arity > 0 ? count === command.arity : count >= -command.arity;
  if (!arityMatches) return reply.error(`ERR wrong number of arguments for '${command.name}' command`);
  const denied = acl.checkPermissions(user, request, FIRST, session);
  if (denied === null) return reply.ok();
  const object = denied.lack === 'command' ? command.shownName : request.text(denied.at);
  if (reply.profile.newerAcl) reply.bulkText(describeDenial(user.name, denied.lack, object, true));
  else
    reply.bulkText(
      `This user has no permissions to ${denied.lack === 'command' ? 'run' : 'access'} the '${quoted(object)}' ${denied.lack}`,
    );
};

/** The argument index at which the tested command starts in an ACL DRYRUN request. */
const FIRST = 3;
