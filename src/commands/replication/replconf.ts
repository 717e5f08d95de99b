/**
 * REPLCONF option value …: exchanges capabilities and offsets over a replication link.
 *
 *   listening-port, ip-address, capa, rdb-only, rdb-filter-only     from a replica before PSYNC; replies OK
 *   ack offset                                                      from a replica, periodically; no reply
 *   getack *                                                        from the primary; triggers REPLCONF ACK
 */
import { ERRORS, quotedLast } from '../../base/errors.js';
import { splitArguments } from '../../base/quoting.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt, readInteger } from '../arguments.js';
import type { Handler, Session } from '../handler.js';

/** Redis' NET_HOST_STR_LEN. An address must be shorter than this. */
const ADDRESS_MAX = 256;

/** Handles one REPLCONF option. Returns true if the command must stop at this option, without an OK reply. */
type Option = (request: Request, i: number, reply: ReplyWriter, session: Session) => boolean;

// biome-ignore format: a table
const OPTIONS: readonly (readonly [name: string, take: Option])[] = [
  ['listening-port',  listeningPort],
  ['ip-address',      address],
  ['capa',            capability],
  ['ack',             ack],
  ['getack',          getAck],
  ['rdb-only',        rdbOnly],
  ['rdb-filter-only', rdbFilterOnly],
];

/** The options that only Valkey has. */
const VALKEY_OPTIONS: typeof OPTIONS = [...OPTIONS, ['version', version], ['set-cluster-node-id', nodeId]];

export const replConf: Handler = (request, reply, _db, session) => {
  if (request.argc % 2 === 0) return reply.error(ERRORS.SYNTAX);
  for (let i = 1; i < request.argc; i += 2) {
    const options = session.node.profile.replconfVersion ? VALKEY_OPTIONS : OPTIONS;
    const option = options.find(([name]) => request.is(i, name));
    if (option === undefined) return reply.error(`ERR Unrecognized REPLCONF option: ${quotedLast(request.text(i))}`);
    if (option[1](request, i + 1, reply, session)) return;
  }
  reply.ok();
};

function listeningPort(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const port = readInteger(request, i, reply);
  if (Number.isNaN(port)) return true;
  session.node.replicationApi.feedOf(session).listeningPort = port;
  return false;
}

function address(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const length = request.len[i];
  if (length >= ADDRESS_MAX) {
    reply.error(`ERR REPLCONF ip-address provided by replica instance is too long: ${length} bytes`);
    return true;
  }
  session.node.replicationApi.feedOf(session).announcedAddress = request.text(i);
  return false;
}

/** Records a replica capability (`capa`). Unknown capabilities are ignored. */
function capability(request: Request, i: number, _reply: ReplyWriter, session: Session): boolean {
  const feed = session.node.replicationApi.feedOf(session);
  if (request.is(i, 'eof')) feed.supportsEofMark = true;
  else if (request.is(i, 'psync2')) feed.supportsPsync2 = true;
  return false;
}

function version(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const parts = request
    .text(i)
    .split('.', 4)
    .map((part) => (String(Number(part)) === part ? Number(part) : -1));
  if (parts.length !== 3 || !parts.every((part) => part >= 0 && part <= 255)) {
    reply.error(`ERR Unrecognized version format: ${quotedLast(request.text(i))}`);
    return true;
  }
  session.node.replicationApi.feedOf(session).version = parts.reduce((sum, part) => sum * 256 + part);
  return false;
}

function nodeId(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const cluster = session.node.clusterApi;
  const id = request.text(i);
  if (cluster === null) reply.error(ERRORS.CLUSTER_DISABLED);
  else if (!cluster.describe().nodes.some((node) => node.id === id)) reply.error(`ERR Unknown node ${quotedLast(id)}`);
  else {
    session.node.replicationApi.feedOf(session).nodeId = id;
    return false;
  }
  return true;
}

function ack(request: Request, i: number, _reply: ReplyWriter, session: Session): boolean {
  const api = session.node.replicationApi;
  const offset = integerAt(request, i);
  if (session.isReplica && i + 2 < request.argc && request.is(i + 1, 'fack')) {
    const state = api.feedOf(session);
    if (integerAt(request, i + 2) > state.fsyncedOffset) state.fsyncedOffset = integerAt(request, i + 2);
  }
  if (session.isReplica && !Number.isNaN(offset)) api.acked(session, offset);
  if (session.isReplica && request.is(request.argc - 2, 'echo')) api.echoed(session, request.text(request.argc - 1));
  return true;
}

function getAck(request: Request, i: number, _reply: ReplyWriter, session: Session): boolean {
  session.node.replicationApi.sendAck(session, request.text(i));
  return true;
}

function rdbOnly(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const n = readInteger(request, i, reply);
  if (Number.isNaN(n)) return true;
  if (n !== 0 && n !== 1) {
    reply.error(ERRORS.ZERO_OR_ONE);
    return true;
  }
  session.node.replicationApi.feedOf(session).rdbOnly = n === 1;
  return false;
}

/** Parses `rdb-filter-only`, which lists the RDB contents that the replica wants. Everything else is excluded. */
function rdbFilterOnly(request: Request, i: number, reply: ReplyWriter, session: Session): boolean {
  const feed = session.node.replicationApi.feedOf(session);
  const filters = splitArguments(request.bytes(i));
  if (filters === null) {
    reply.error('ERR Missing rdb-filter-only values');
    return true;
  }
  let withoutFunctions = true;
  for (const filter of filters) {
    if (filter.toString('latin1').toLowerCase() !== 'functions') {
      reply.error(`ERR Unsupported rdb-filter-only option: ${quotedLast(filter.toString('latin1'))}`);
      return true;
    }
    withoutFunctions = false;
  }
  feed.filter = { withoutKeys: true, withoutFunctions };
  return false;
}
