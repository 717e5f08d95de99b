/**
 * CLIENT. It concerns the proxy's clients, and is never forwarded as it is, because it would change a shared link. For
 * LIST, KILL and UNBLOCK, a node runs a harmless form, which checks the user's permission and the arguments.
 */
import { ERRORS, invalidClientAttribute, unknownClientAttribute } from '../../base/errors.js';
import type { ProxyClient } from '../clients/client.js';
import { askWorkers, type Handler, type Task } from '../clients/task.js';
import { arityError, bulk, error, integer, nil, OK, SYNTAX_ERROR, verbatim } from '../frames.js';
import { HEAP_FULL } from '../memory.js';
import type { ClientFilter, ClientTest } from '../workers.js';
import { integerOf } from './arguments.js';
import { CLIENT_TESTS, describeClient, selectClients } from './client-list.js';
import { checkPermission, INVALID_NAME, isValidName } from './connection.js';
import { onAnyPrimary } from './fan-out.js';
import { clientCaching, clientTracking, clientTrackingInfo } from './tracking.js';

/** The ID of a client that does not exist on any node. */
const NO_CLIENT = '9223372036854775807';
const NO_ADDRESS = 'none';

const SUBCOMMANDS = new Map<string, Handler>(
  Object.entries({
    caching: clientCaching,
    capa,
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

/** A standalone primary never redirects, so the capability has no effect. */
function capa(client: ProxyClient, args: readonly string[]): string {
  if (args.some((arg) => arg.toLowerCase() === 'redirect')) client.capabilities = 'r';
  return OK;
}

function setName(client: ProxyClient, args: readonly string[]): string {
  if (args.length !== 3) return arityError('client|setname');
  if (!isValidName(args[2])) return INVALID_NAME;
  client.name = args[2];
  return OK;
}

function setInfo(client: ProxyClient, [, , attribute = '', value = '']: readonly string[]): string {
  const name = attribute.toLowerCase();
  if (name !== 'lib-name' && name !== 'lib-ver') return error(unknownClientAttribute(attribute));
  if (!isValidName(value)) return error(invalidClientAttribute(attribute));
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

function* list(client: ProxyClient, [, , ...args]: readonly string[]): Task {
  const refusal = yield* checkPermission(client, ['CLIENT', 'LIST', ...(args.length > 0 ? args : ['ID', NO_CLIENT])]);
  if (refusal !== null) return refusal;
  const parsed = parseFilter(args, true, false);
  if (parsed.tests === null) return SYNTAX_ERROR;
  const filter = parsed.skipsCaller ? [...parsed.tests, exceptFor(client)] : parsed.tests;
  const texts = yield* askWorkers(client, { kind: 'list-clients', filter });
  return texts.includes(HEAP_FULL) ? HEAP_FULL : verbatim(client.resp, texts.join(''));
}

function* kill(client: ProxyClient, [, , ...args]: readonly string[]): Task {
  const isOldForm = args.length === 1;
  const hasIdLists = client.proxy.profile.clientFilters === 'all';
  const { tests, skipsCaller, harmless } = parseFilter(isOldForm ? ['addr', args[0]] : args, hasIdLists, !isOldForm);
  const refusal = yield* checkPermission(client, ['CLIENT', 'KILL', 'ADDR', NO_ADDRESS, ...harmless]);
  if (refusal !== null) return refusal;
  if (tests === null || args.length === 0) return SYNTAX_ERROR;
  const killsItself = !skipsCaller && selectClients(client.proxy, tests).includes(client);
  const counts = yield* askWorkers(client, { kind: 'kill-clients', filter: [...tests, exceptFor(client)] });
  const count = counts.reduce((sum, text) => sum + Number(text), Number(killsItself));
  if (killsItself) client.closeAfterReplies();
  if (!isOldForm) return integer(count);
  return count === 0 ? error(ERRORS.NO_SUCH_CLIENT) : OK;
}

export function exceptFor({ id }: ProxyClient): ClientTest {
  return { name: 'id', values: [String(id)], isNegated: true };
}

interface ParsedFilter {
  /** Null if a filter is unknown. */
  readonly tests: ClientFilter | null;
  readonly skipsCaller: boolean;
  /** The arguments with NO_ADDRESS as the value of each ADDR. */
  readonly harmless: readonly string[];
}

/** If a filter is repeated, the last one counts. Lists of IDs add up. */
function parseFilter(args: readonly string[], hasIdLists: boolean, skipsByDefault: boolean): ParsedFilter {
  const tests = new Map<string, ClientTest & { values: string[] }>();
  const harmless = [...args];
  let skipsCaller = skipsByDefault;
  for (let i = 0; i < args.length; ) {
    const word = args[i++].toLowerCase();
    const name = word.replace(/^not-/, '');
    const isList = name === 'id' && hasIdLists;
    const values = isList ? (tests.get(word)?.values ?? []) : args.slice(i, ++i);
    while (isList && i < args.length && !Number.isNaN(integerOf(args[i]))) values.push(args[i++]);
    if (word === 'addr' && i <= args.length) harmless[i - 1] = NO_ADDRESS;
    if (word === 'skipme') skipsCaller = values[0]?.toLowerCase() === 'yes';
    else tests.set(word, { name, values, isNegated: name !== word });
  }
  const isKnown = [...tests.values()].every(({ name }) => CLIENT_TESTS.has(name));
  return { tests: isKnown ? [...tests.values()] : null, skipsCaller, harmless };
}

function* unblock(client: ProxyClient, [, , id = '', ...options]: readonly string[]): Task {
  const harmlessId = Number.isNaN(integerOf(id)) ? id : NO_CLIENT;
  const refusal = yield* checkPermission(client, ['CLIENT', 'UNBLOCK', harmlessId, ...options]);
  if (refusal !== null) return refusal;
  const withError = options.length === 1 && options[0].toLowerCase() === 'error';
  const answers = yield* askWorkers(client, { kind: 'unblock', id: Number(id), withError });
  return integer(Number(answers.includes('1')));
}
