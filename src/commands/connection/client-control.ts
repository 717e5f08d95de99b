/**
 * CLIENT PAUSE, UNPAUSE, UNBLOCK, REPLY, NO-EVICT, NO-TOUCH and HELP.
 *
 * PAUSE and REPLY only record the mode. The dispatcher postpones commands and drops replies (dispatch.ts).
 */
import { ERRORS, wrongSubcommand } from '../../base/errors.js';
import { integerAt, readInteger } from '../arguments.js';
import type { ConnectionHandler, Handler } from '../handler.js';
import { helpLines, type HelpRow } from '../help.js';

/** CLIENT PAUSE ms [WRITE | ALL]. */
export const clientPause: Handler = (request, reply, _db, session) => {
  if (request.argc > 4 && reply.profile.pauseChecksArity)
    return reply.error(wrongSubcommand('CLIENT', request.text(1)));
  const onlyWrites = request.argc === 4 && request.is(3, 'write');
  if (request.argc === 4 && !onlyWrites && !request.is(3, 'all')) return reply.error(ERRORS.PAUSE_MODE);
  const ms = integerAt(request, 2);
  if (Number.isNaN(ms)) return reply.error(ERRORS.TIMEOUT_NOT_INTEGER);
  if (ms < 0) return reply.error(ERRORS.TIMEOUT_NEGATIVE);
  session.node.clientControl.pause(onlyWrites ? 'writes' : 'all', ms);
  reply.ok();
};

export const clientUnpause: Handler = (_request, reply, _db, session) => {
  session.node.clientControl.unpause();
  reply.ok();
};

/** CLIENT UNBLOCK id [TIMEOUT | ERROR]. */
export const clientUnblock: Handler = (request, reply, _db, session) => {
  if (request.argc > 4 && !session.node.profile.unblockIgnoresExtra)
    return reply.error(wrongSubcommand('CLIENT', request.text(1)));
  const withError = request.argc === 4 && request.is(3, 'error');
  if (request.argc === 4 && !withError && !request.is(3, 'timeout')) return reply.error(ERRORS.UNBLOCK_REASON);
  const id = readInteger(request, 2, reply);
  if (Number.isNaN(id)) return;
  reply.integer(session.node.clientControl.unblock(id, withError, request) ? 1 : 0);
};

/** CLIENT REPLY ON | OFF | SKIP. Inside EXEC, ON does not cancel an earlier SKIP. */
export const clientReply: ConnectionHandler = (request, reply, _db, session) => {
  if (request.is(2, 'on')) {
    if (session.replies !== 'skip-next') session.replies = 'on';
    reply.ok();
  } else if (request.is(2, 'off')) session.replies = 'off';
  else if (!request.is(2, 'skip')) reply.error(ERRORS.SYNTAX);
  else if (session.replies !== 'off') session.replies = 'skip-next';
};

export const clientNoEvict: ConnectionHandler = (request, reply, _db, session) => {
  const on = request.is(2, 'on');
  if (!on && !request.is(2, 'off')) return reply.error(ERRORS.SYNTAX);
  session.noEvict = on;
  reply.ok();
};

export const clientNoTouch: Handler = (request, reply, _db, session) => {
  const on = request.is(2, 'on');
  if (!on && !request.is(2, 'off')) return reply.error(ERRORS.SYNTAX);
  session.noTouch = on;
  session.node.engine.setTouchKeys(!on);
  reply.ok();
};

/** CLIENT CAPA capability …. Unknown capabilities are ignored. */
export const clientCapa: Handler = (request, reply, _db, session) => {
  for (let i = 2; i < request.argc; i++) if (request.is(i, 'redirect')) session.takesRedirects = true;
  reply.ok();
};

export const clientImportSource: Handler = (request, reply, _db, session) => {
  const on = request.is(2, 'on');
  const off = request.is(2, 'off');
  if (!off && !session.node.clientControl.isImporting?.()) return reply.error('ERR Server is not in import mode');
  if (!on && !off) return reply.error(ERRORS.SYNTAX);
  session.isImportSource = on;
  session.node.engine.showExpiredKeys(on);
  reply.ok();
};

const HELP = [
  'CLIENT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CACHING (YES|NO)',
  "    Say whether the next command's reads are tracked. YES needs OPTIN, and NO needs OPTOUT.",
  'GETREDIR',
  '    Show who gets the invalidations: a client ID, 0 for this client, or -1 without tracking.',
  'GETNAME',
  '    Show what SETNAME stored.',
  'ID',
  '    Show the number that identifies this connection.',
  'INFO',
  "    Show this connection's line of CLIENT LIST.",
  'KILL <ip:port>',
  '    Disconnect the client at that address.',
  'KILL <option> <value> [<option> <value> [...]]',
  '    Disconnect and count the clients that pass every filter:',
  '    * ADDR (<ip:port>|<unixsocket>:0)',
  "      The client's end of the connection.",
  '    * LADDR (<ip:port>|<unixsocket>:0)',
  "      The server's end of the connection.",
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      What the connection is used for.',
  '    * USER <username>',
  '      Who is logged in.',
  '    * SKIPME (YES|NO)',
  '      The caller is spared unless this is NO.',
  'LIST [options ...]',
  '    Show one line of fields for each connection.',
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      Leave out the other kinds.',
  'UNPAUSE',
  '    End a PAUSE early.',
  'PAUSE <timeout> [WRITE|ALL]',
  '    Hold commands for <timeout> ms. With WRITE, reads still run.',
  'REPLY (ON|OFF|SKIP)',
  '    OFF discards replies until ON. SKIP discards the next one.',
  'SETNAME <name>',
  '    Label this connection in CLIENT LIST and the slow log.',
  'UNBLOCK <clientid> [TIMEOUT|ERROR]',
  "    End a client's blocking command, as a timeout or with an UNBLOCKED error.",
  'TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]',
  '         [OPTIN] [OPTOUT] [NOLOOP]',
  '    Get a message when a key that was read changes, or with BCAST any key with a prefix.',
  'TRACKINGINFO',
  '    Show the flags, redirect and prefixes that TRACKING set.',
  'NO-EVICT (ON|OFF)',
  '    Exempt this connection from maxmemory-clients.',
];

const LATER: readonly HelpRow[] = [
  ['CAPA <capability> [<capability> ...]', 'Announce capabilities. REDIRECT: the client follows REDIRECT errors.'],
  ['IMPORT-SOURCE (ON|OFF)', 'Let the current connection see expired keys while import-mode is enabled.'],
  ['NO-TOUCH (ON|OFF)', 'Keep the commands of the current connection from updating LRU and LFU data.'],
  ['SETINFO (LIB-NAME|LIB-VER) <value>', "Set the name or version of the current connection's client library."],
];

/** The help of the filters that Redis 7.0 lacks. */
const FILTERS: Readonly<Record<'maxage' | 'all', readonly HelpRow[]>> = {
  maxage: [['KILL MAXAGE <seconds>', 'Disconnect clients by the age of their connection.']],
  all: [
    ['KILL <filter> <value> [...]', 'Also by MAXAGE, IDLE, NAME, FLAGS, LIB-NAME, LIB-VER, DB, CAPA and IP.'],
    ['LIST <filter> <value> [...]', 'Accepts the filters of KILL. NOT- negates any but SKIPME, MAXAGE and IDLE.'],
  ],
};

export const clientHelp: ConnectionHandler = (_request, reply, _db, { node }) => {
  const { clientFilters } = node.profile;
  reply.lines(helpLines(node.table, HELP, clientFilters === 'basic' ? [] : [...LATER, ...FILTERS[clientFilters]]));
};
