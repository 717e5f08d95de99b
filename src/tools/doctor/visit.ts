/**
 * Collects the reports for `sextet doctor`. It starts at the given servers and discovers the rest through CLUSTER NODES
 * and INFO replication. It only reads, and every request has a timeout.
 */
import { connect } from 'node:net';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { type ClientAddress, Connection } from '../connection.js';
import { parseView, type View } from '../topology.js';
import { tlsOf } from '../tls/secure.js';
import { within } from '../wait.js';
import { ANSWER_MS, type Door, type Key, logIn, open, whyLost } from './door.js';
import { followed } from './finding.js';
import {
  type Access,
  count,
  field,
  type Fields,
  fieldsOf,
  fromHere,
  type Patient,
  placeOf,
  replicasOf,
  selfOf,
} from './patient.js';

/**
 * Inspects all servers discoverable from these endpoints. A discovered server is contacted with the credentials of the
 * server that listed it.
 */
export async function visitAll(from: readonly Door[]): Promise<Patient[]> {
  const patients = new Map<string, Patient>();
  const keys = new Map<Patient, Key>();
  const knownIds = new Set<string>();
  let next = from;
  while (next.length > 0) {
    const visited = await Promise.all(next.map(async (door) => ({ patient: await visit(door), key: door.key })));
    for (const { patient, key } of visited) {
      const id = patient.view?.viewer;
      if (id !== undefined && knownIds.has(id)) continue; // same node, different address
      if (id !== undefined) knownIds.add(id);
      patients.set(placeOf(patient.address), patient);
      keys.set(patient, key);
    }
    next = namedBy(keys, knownIds).filter(({ address }) => !patients.has(placeOf(address)));
  }
  return [...patients.values()];
}

function namedBy(keys: ReadonlyMap<Patient, Key>, knownIds: ReadonlySet<string>): Door[] {
  const named = new Map<string, Door>();
  for (const [patient, key] of keys) {
    for (const address of [...membersOf(patient, knownIds), ...partnersOf(patient)])
      named.set(placeOf(address), { address, key });
  }
  return [...named.values()];
}

/** Returns the addresses of the nodes in this server's view whose ids have not been inspected yet. */
function membersOf({ view, address }: Patient, knownIds: ReadonlySet<string>): ClientAddress[] {
  return [...(view?.lines.values() ?? [])].flatMap(({ id, host, port, flags }) => {
    if (knownIds.has(id) || host === '' || flags.includes('noaddr') || flags.includes('handshake')) return [];
    return [fromHere({ host, port }, address)];
  });
}

/** Returns the primary and the replicas of a standalone server. */
function partnersOf(patient: Patient): ClientAddress[] {
  if (patient.view !== null || patient.access.kind !== 'open') return [];
  const primary = followed(patient);
  const replicas = replicasOf(patient.info).map((one) =>
    fromHere({ host: field(one, 'ip'), port: count(one, 'port') }, patient.address),
  );
  return [...(primary ? [primary] : []), ...replicas].filter(({ host, port }) => host !== '' && port > 0);
}

async function visit({ address, key }: Door): Promise<Patient> {
  const opened = await open(address, key.tls);
  if (!(opened instanceof Connection)) return stranger(address, opened);
  try {
    return await examine(opened, key);
  } catch (error) {
    return stranger(address, await whyLost(error, address, key.tls));
  } finally {
    opened.close();
  }
}

const NOTHING: Fields = new Map();

function stranger(address: ClientAddress, access: Access): Patient {
  const unseen = { view: null, clock: null, certificateLeftMs: null, busAnswers: null, isUnlocked: false };
  return { address, access, info: NOTHING, settings: NOTHING, cluster: NOTHING, users: [], ...unseen };
}

async function examine(connection: Connection, key: Key): Promise<Patient> {
  const { address } = connection;
  const ask = async (...args: string[]): Promise<Reply> => {
    const reply = await within(ANSWER_MS, connection.ask(...args));
    if (reply === null) throw new Error(`no reply to ${args[0]} within ${ANSWER_MS / 1000} s`);
    return reply;
  };
  const refusal = await logIn(ask, key);
  const isUnlocked = refusal?.includes('without any password') ?? false;
  if (refusal !== null && !isUnlocked) return stranger(address, { kind: 'refused', text: refusal });
  const asked = Date.now();
  const info = await ask('INFO', 'everything');
  const answered = Date.now();
  if (info instanceof ReplyError) return stranger(address, { kind: 'refused', text: info.text });
  const fields = fieldsOf(textOf(info));
  const isClustered = field(fields, 'cluster_enabled') === '1';
  const view = isClustered ? viewOf(textOf(await ask('CLUSTER', 'NODES'))) : null;
  const patient: Patient = {
    address,
    access: { kind: 'open' },
    isUnlocked,
    info: fields,
    settings: settingsOf(await ask('CONFIG', 'GET', '*')),
    cluster: isClustered ? fieldsOf(textOf(await ask('CLUSTER', 'INFO'))) : NOTHING,
    users: textsOf(await ask('ACL', 'LIST')),
    view,
    clock: clockOf(fields, asked, answered),
    certificateLeftMs: leftUntil(connection.certificateEndsAt),
    busAnswers: null,
  };
  const busPort = selfOf(patient)?.busPort;
  return busPort ? { ...patient, ...(await seenAtBus(patient, { host: address.host, port: busPort })) } : patient;
}

/** Returns a bulk string as text, and '' for any other reply, such as a NOPERM error. */
function textOf(reply: Reply): string {
  return Buffer.isBuffer(reply) ? reply.toString() : '';
}

function viewOf(nodes: string): View | null {
  return nodes.includes('myself') ? parseView(nodes) : null;
}

function textsOf(reply: Reply): string[] {
  return Array.isArray(reply) ? reply.map(textOf) : [];
}

function settingsOf(reply: Reply): Fields {
  const words = textsOf(reply);
  return new Map(words.flatMap((name, i) => (i % 2 === 0 ? [[name, words[i + 1] ?? ''] as const] : [])));
}

function clockOf(info: Fields, asked: number, answered: number): Patient['clock'] {
  const theirs = Number(field(info, 'server_time_usec')) / 1000;
  if (!(theirs > 0)) return null;
  return { aheadMs: Math.round(theirs - (asked + answered) / 2), errorMs: (answered - asked) / 2 };
}

function leftUntil(moment: number | null): number | null {
  return moment === null ? null : moment - Date.now();
}

/** Probes the bus port. It also reads the certificate there, since the bus may use TLS when clients do not. */
async function seenAtBus(
  { settings, certificateLeftMs }: Patient,
  bus: ClientAddress,
): Promise<Pick<Patient, 'busAnswers' | 'certificateLeftMs'>> {
  const busAnswers = await knock(bus);
  if (!busAnswers || certificateLeftMs !== null || field(settings, 'tls-cluster') !== 'yes')
    return { busAnswers, certificateLeftMs };
  const anybody = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opening = Connection.reach(bus, anybody).catch(() => null);
  const opened = await within(ANSWER_MS, opening);
  if (opened === null) void opening.then((late) => late?.close());
  opened?.close();
  return { busAnswers, certificateLeftMs: leftUntil(opened?.certificateEndsAt ?? null) };
}

function knock(address: ClientAddress): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address.host, port: address.port, timeout: ANSWER_MS });
    const done = (answers: boolean) => {
      socket.destroy();
      resolve(answers);
    };
    socket.once('connect', () => done(true));
    socket.once('error', () => done(false));
    socket.once('timeout', () => done(false));
  });
}
