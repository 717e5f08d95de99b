/** Decides which clients the diagram shows, and which keys it pins to the slot ring. */
import { redirectionIn, slotOf } from '../../../playback/routing.js';
import type { ClientSnapshot, Mark, NodeSnapshot } from '../../../playback/types.js';
import { exchangesIn, marksAfter } from '../marks.js';

export interface Client extends ClientSnapshot {
  /** Replaces the usual heading of the card. */
  readonly title?: string | undefined;
  /** False for a node's console, which only shows a redirection, and for a client that has given up. */
  readonly followsRedirections: boolean;
  /** True if the request was answered before the current scene of a lesson began. */
  readonly isStale: boolean;
  /** An earlier request and its reply, if they explain the last one. */
  readonly earlier?: string | undefined;
  /** The clients that share this card. */
  readonly members?: readonly Client[];
}

export interface Pin {
  readonly slot: number;
  readonly label: string;
  readonly isLost: boolean;
}

/** The client that sends the user's requests. Its card also shows the commands entered in a node's console. */
export const VISITOR = 'visitor';
/** The client that migrates slots key by key. */
export const OPERATOR = 'operator';
const LOSS_SHOWN_MS = 8000;
const MAX_LOSSES_SHOWN = 4;
const MAX_KEY_LABEL = 24;

/** Two exercises put the student's function into the client, which then does not behave as redis-cli does. */
export function visitorTitle(exercise?: string): string {
  return exercise === 'slot' || exercise === 'client' ? 'your client' : 'redis-cli';
}

export function isBackground(name: string): boolean {
  return name.startsWith('client');
}

/** `sinceMs` is the start of the lesson's scene. */
export function clientsOf(
  snapshots: readonly ClientSnapshot[],
  marks: readonly Mark[],
  sinceMs = 0,
  exercise?: string,
): Client[] {
  const exchanges = exchangesIn(marks);
  const isOld = (exchanges.at(-1)?.atMs ?? sinceMs) < sinceMs;
  const clients: Client[] = snapshots.map((client) => ({
    ...client,
    title: client.name === VISITOR ? visitorTitle(exercise) : undefined,
    followsRedirections: !client.hasGivenUp,
    isStale: isOld && client.name === VISITOR,
  }));
  const at = exchanges.findLastIndex(({ kind }) => kind === 'typed');
  const { who: node, text: request } = exchanges[at] ?? { who: null, text: '' };
  if (node === null || node === VISITOR) return clients;
  const answer = exchanges.slice(at).findLast(({ kind, who }) => kind === 'answer' && who === node)?.text ?? null;
  const [previous, reply] = [exchanges[at - 2], exchanges[at - 1]];
  // WAIT reports on the write before it, so the card shows both.
  const isWait = /^WAIT /i.test(request) && previous?.kind === 'typed' && previous.who === node && reply?.who === node;
  const typed = {
    name: VISITOR,
    request,
    node,
    answer,
    earlier: isWait ? `${previous.text} → ${reply.text}` : undefined,
    redirection: redirectionIn(answer, node),
    acknowledged: 0,
    refused: 0,
    lost: 0,
    followsRedirections: false,
    isStale: isOld,
  };
  const visitorAt = clients.findIndex(({ name }) => name === VISITOR);
  return visitorAt < 0 ? [...clients, typed] : clients.with(visitorAt, typed);
}

/** Returns one card for several background clients, with the sums of their counters. */
export function summed(clients: readonly Client[]): Client {
  const sum = (counter: 'acknowledged' | 'refused' | 'lost'): number =>
    clients.reduce((total, client) => total + client[counter], 0);
  return {
    name: `${clients.length} background clients`,
    members: clients,
    request: '',
    node: '',
    answer: null,
    acknowledged: sum('acknowledged'),
    refused: sum('refused'),
    lost: sum('lost'),
    followsRedirections: true,
    isStale: false,
  };
}

/** Pins the last acknowledged console SET of a lesson's key, if every primary with that key has another value. */
export function lostValue(key: string | undefined, marks: readonly Mark[], nodes: readonly NodeSnapshot[]): Pin[] {
  const held = nodes.flatMap(({ role, value }) => (role === 'primary' ? (value ?? []) : []));
  if (key === undefined || held.length === 0) return [];
  const exchanges = exchangesIn(marks);
  const write = exchanges.findLast(
    ({ kind, text }, at) =>
      kind === 'typed' &&
      text.split(' ')[1] === key &&
      !/^GET /i.test(text) &&
      !exchanges[at + 1]?.text.startsWith('(error)'),
  );
  const [, value] = /^SET \S+ (\w+)$/.exec(write?.text ?? '') ?? [];
  if (value === undefined || write?.who === VISITOR || held.includes(value)) return [];
  if (exchanges[exchanges.indexOf(write!) + 1]?.text !== 'OK') return [];
  return [{ slot: slotOf(key), label: `${key}=${value} lost`, isLost: true }];
}

/** Pins the keys that a client is using, or else the scene's key, and the recently lost keys. */
export function pinsOf(
  sceneKey: string | undefined,
  clients: readonly Client[],
  marks: readonly Mark[],
  atMs: number,
): Pin[] {
  const lost = marksAfter(marks, atMs - LOSS_SHOWN_MS)
    .filter((mark) => mark.kind === 'loss')
    .flatMap(({ text }) => / to (\S+): /.exec(text)?.[1] ?? []);
  const client = clients.find(({ name }) => name === VISITOR) ?? clients[0];
  const used = keysIn(client?.request ?? '');
  const keys = sceneKey === undefined || used.includes(sceneKey) ? used : [sceneKey];
  return [
    ...[...new Set(lost)]
      .slice(-MAX_LOSSES_SHOWN)
      .map((key) => ({ slot: slotOf(key), label: `${key} lost`, isLost: true })),
    ...keys.map((key) => {
      const name = key.length > MAX_KEY_LABEL ? `${key.slice(0, MAX_KEY_LABEL)}…` : key;
      return { slot: slotOf(key), label: `${name} → slot ${slotOf(key)}`, isLost: false };
    }),
  ];
}

/** Returns the first three keys of the commands that the lessons use. A line with quotes is not parsed. */
function keysIn(request: string): string[] {
  const [, command, rest] = /^(GET|SET|INCR|MGET|MSET|DEL|CLUSTER KEYSLOT) +([^"']+)$/i.exec(request.trim()) ?? [];
  if (command === undefined) return [];
  const args = rest!.split(/ +/);
  if (/^MSET$/i.test(command)) return args.filter((_, at) => at % 2 === 0 && at < 6);
  return args.slice(0, /^(MGET|DEL)$/i.test(command) ? 3 : 1);
}
