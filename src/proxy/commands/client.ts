/** CLIENT. It concerns the proxy's clients, and is never forwarded, because it would change a shared link. */
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, type Handler, type Task } from '../clients/task.js';
import { arityError, bulk, error, integer, NOT_AN_INTEGER, nil, OK, SYNTAX_ERROR, verbatim } from '../frames.js';
import type { ClientFilter } from '../workers.js';
import { integerOf } from './arguments.js';
import { describeClient, selectClients } from './client-list.js';
import { checkPermission, INVALID_NAME, isValidName } from './connection.js';
import { onAnyPrimary } from './fan-out.js';
import { clientCaching, clientTracking, clientTrackingInfo } from './tracking.js';

/** The ID of a client that does not exist on any node. */
const NO_CLIENT = '9223372036854775807';
const TYPES = ['normal', 'pubsub', 'master', 'replica', 'slave'];

const SUBCOMMANDS = new Map<string, Handler>(
  Object.entries({
    caching: clientCaching,
    getname: (client) => (client.name === '' ? nil(client.resp) : bulk(client.name)),
    getredir: (client) => integer(client.tracking?.options.redirect ?? -1),
    help: onAnyPrimary,
    id: (client) => integer(client.id),
    info: (client) => verbatim(client.resp, describeClient(client)),
    kill,
    list,
    reply,
    setinfo: setInfo,
    setname: setName,
    tracking: clientTracking,
    trackinginfo: clientTrackingInfo,
    unblock,
  } satisfies Record<string, Handler>),
);

export const clientCommand: Handler = (client, args) => {
  const handler = SUBCOMMANDS.get(args[1].toLowerCase());
  return handler?.(client, args) ?? error(`ERR CLIENT ${args[1].toUpperCase()} is not available through the proxy`);
};

function setName(client: ProxyClient, args: readonly string[]): string {
  if (args.length !== 3) return arityError('client|setname');
  if (!isValidName(args[2])) return INVALID_NAME;
  client.name = args[2];
  return OK;
}

function setInfo(client: ProxyClient, [, , attribute = '', value = '']: readonly string[]): string {
  const name = attribute.toLowerCase();
  if (name !== 'lib-name' && name !== 'lib-ver') return error(`ERR Unrecognized option '${attribute}'`);
  if (!isValidName(value)) return error(`ERR ${name} cannot contain spaces, newlines or special characters.`);
  client[name === 'lib-name' ? 'libraryName' : 'libraryVersion'] = value;
  return OK;
}

function reply(client: ProxyClient, [, , written = '']: readonly string[]): string | Task {
  const mode = written.toLowerCase();
  if (mode === 'off' || mode === 'skip') return muteAfterwards(client, client.replyMode === 'off' ? 'off' : mode);
  if (mode !== 'on') return SYNTAX_ERROR;
  client.replyMode = 'on';
  return OK;
}

/** As a task, this runs after the current request has taken its own turn of the reply mode. */
function* muteAfterwards(client: ProxyClient, mode: 'off' | 'skip'): Task {
  yield (done) => done((client.replyMode = mode));
  return '';
}

function* list(client: ProxyClient, [, , option, ...values]: readonly string[]): Task {
  let filter: ClientFilter = {};
  if (option?.toLowerCase() === 'id' && values.length > 0) {
    if (values.map(integerOf).some(Number.isNaN)) return error('ERR Invalid client ID');
    filter = { ids: values.map(Number) };
  } else if (option?.toLowerCase() === 'type' && values.length === 1) {
    filter = { type: values[0].toLowerCase() };
    if (!TYPES.includes(values[0].toLowerCase())) return error(`ERR Unknown client type '${values[0]}'`);
  } else if (option !== undefined) return SYNTAX_ERROR;
  const refusal = yield* checkPermission(client, ['CLIENT', 'LIST', 'ID', NO_CLIENT]);
  return refusal ?? verbatim(client.resp, (yield* askWorkers(client, { kind: 'list-clients', filter })).join(''));
}

function* kill(client: ProxyClient, [, , ...args]: readonly string[]): Task {
  const isOldForm = args.length === 1;
  const parsed = parseKillFilter(isOldForm ? ['addr', args[0], 'skipme', 'no'] : args);
  if (typeof parsed === 'string') return parsed;
  const refusal = yield* checkPermission(client, ['CLIENT', 'KILL', 'ID', NO_CLIENT]);
  if (refusal !== null) return refusal;
  const killsItself = !parsed.skipsCaller && selectClients(client.proxy, parsed.filter).includes(client);
  const filter = { ...parsed.filter, exceptId: client.id };
  const counts = yield* askWorkers(client, { kind: 'kill-clients', filter });
  const count = counts.reduce((sum, text) => sum + Number(text), Number(killsItself));
  if (killsItself) client.closeAfterReplies();
  if (!isOldForm) return integer(count);
  return count === 0 ? error('ERR No such client') : OK;
}

function parseKillFilter(args: readonly string[]): { filter: ClientFilter; skipsCaller: boolean } | string {
  let filter: ClientFilter = {};
  let skipsCaller = true;
  if (args.length === 0 || args.length % 2 !== 0) return SYNTAX_ERROR;
  for (let i = 0; i < args.length; i += 2) {
    const [name, value, word] = [args[i].toLowerCase(), args[i + 1], args[i + 1].toLowerCase()];
    if (name === 'id' && !(integerOf(value) > 0)) return error('ERR client-id should be greater than 0');
    if (name === 'type' && !TYPES.includes(word)) return error(`ERR Unknown client type '${value}'`);
    if (name === 'id') filter = { ...filter, ids: [Number(value)] };
    else if (name === 'type') filter = { ...filter, type: word };
    else if (name === 'addr' || name === 'laddr' || name === 'user') filter = { ...filter, [name]: value };
    else if (name === 'skipme' && (word === 'yes' || word === 'no')) skipsCaller = word === 'yes';
    else return SYNTAX_ERROR;
  }
  return { filter, skipsCaller };
}

function* unblock(client: ProxyClient, [, , id = '', mode = 'timeout', extra]: readonly string[]): Task {
  if (Number.isNaN(integerOf(id))) return NOT_AN_INTEGER;
  if (extra !== undefined || !/^(timeout|error)$/i.test(mode))
    return error('ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR');
  const refusal = yield* checkPermission(client, ['CLIENT', 'UNBLOCK', NO_CLIENT]);
  if (refusal !== null) return refusal;
  const answers = yield* askWorkers(client, { kind: 'unblock', id: Number(id), withError: /^e/i.test(mode) });
  return integer(Number(answers.includes('1')));
}
