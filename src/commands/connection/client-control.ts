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
  '    Enable/disable tracking of the keys for next command in OPTIN/OPTOUT modes.',
  'GETREDIR',
  '    Return the client ID we are redirecting to when tracking is enabled.',
  'GETNAME',
  '    Return the name of the current connection.',
  'ID',
  '    Return the ID of the current connection.',
  'INFO',
  '    Return information about the current client connection.',
  'KILL <ip:port>',
  '    Kill connection made from <ip:port>.',
  'KILL <option> <value> [<option> <value> [...]]',
  '    Kill connections. Options are:',
  '    * ADDR (<ip:port>|<unixsocket>:0)',
  '      Kill connections made from the specified address',
  '    * LADDR (<ip:port>|<unixsocket>:0)',
  '      Kill connections made to specified local address',
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      Kill connections by type.',
  '    * USER <username>',
  '      Kill connections authenticated by <username>.',
  '    * SKIPME (YES|NO)',
  '      Skip killing current connection (default: yes).',
  'LIST [options ...]',
  '    Return information about client connections. Options:',
  '    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)',
  '      Return clients of specified type.',
  'UNPAUSE',
  '    Stop the current client pause, resuming traffic.',
  'PAUSE <timeout> [WRITE|ALL]',
  '    Suspend all, or just write, clients for <timeout> milliseconds.',
  'REPLY (ON|OFF|SKIP)',
  '    Control the replies sent to the current connection.',
  'SETNAME <name>',
  '    Assign the name <name> to the current connection.',
  'UNBLOCK <clientid> [TIMEOUT|ERROR]',
  '    Unblock the specified blocked client.',
  'TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]',
  '         [OPTIN] [OPTOUT] [NOLOOP]',
  '    Control server assisted client side caching.',
  'TRACKINGINFO',
  '    Report tracking status for the current connection.',
  'NO-EVICT (ON|OFF)',
  '    Protect current client connection from eviction.',
];

const LATER: readonly HelpRow[] = [
  ['CAPA <capability> [<capability> ...]', 'Announce capabilities. REDIRECT: the client follows REDIRECT errors.'],
  ['IMPORT-SOURCE (ON|OFF)', 'Let the current connection see expired keys while import-mode is enabled.'],
  ['NO-TOUCH (ON|OFF)', 'Keep the commands of the current connection from updating LRU and LFU data.'],
  ['SETINFO (LIB-NAME|LIB-VER) <value>', "Set the name or version of the current connection's client library."],
];

/** The help of the filters that Redis 7.0 lacks. */
const FILTERS: Readonly<Record<'maxage' | 'all', readonly HelpRow[]>> = {
  maxage: [['KILL MAXAGE <seconds>', 'Kill connections that are older than <seconds>.']],
  all: [
    ['KILL <filter> <value> [...]', 'Also by MAXAGE, IDLE, NAME, FLAGS, LIB-NAME, LIB-VER, DB, CAPA and IP.'],
    ['LIST <filter> <value> [...]', 'Accepts the filters of KILL. NOT- negates any but SKIPME, MAXAGE and IDLE.'],
  ],
};

export const clientHelp: ConnectionHandler = (_request, reply, _db, { node }) => {
  const { clientFilters } = node.profile;
  reply.lines(helpLines(node.table, HELP, clientFilters === 'basic' ? [] : [...LATER, ...FILTERS[clientFilters]]));
};
