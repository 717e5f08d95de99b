/** Decides which clients the diagram shows, and which keys it pins to the slot ring. */
import { redirectionIn, slotOf } from '../../../sim/playback/routing.js';
import type { ClientSnapshot, Mark } from '../../../sim/playback/types.js';

export interface Client extends ClientSnapshot {
  /** False for a node's console, which shows a redirection without following it. */
  readonly followsRedirections: boolean;
  /** True if the request was answered before the current scene of a lesson began. */
  readonly isStale: boolean;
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
const MAX_KEY_LABEL = 24;

export function clientsOf(snapshots: readonly ClientSnapshot[], marks: readonly Mark[]): Client[] {
  const at = marks.findLastIndex(({ kind }) => kind === 'typed');
  const isOld =
    marks.findLastIndex(({ kind }) => kind === 'scene') >
    marks.findLastIndex(({ kind }) => kind === 'typed' || kind === 'answer');
  const clients = snapshots.map((client) => ({
    ...client,
    followsRedirections: true,
    isStale: isOld && client.name === VISITOR,
  }));
  const { who: node, text: request } = marks[at] ?? { who: null, text: '' };
  if (node === null || node === VISITOR) return clients;
  const answer = marks.slice(at).findLast(({ kind, who }) => kind === 'answer' && who === node)?.text ?? null;
  const redirection = redirectionIn(answer, node);
  const typed = {
    name: VISITOR,
    request,
    node,
    answer,
    redirection,
    acknowledged: 0,
    refused: 0,
    lost: 0,
    followsRedirections: false,
    isStale: isOld,
  };
  const visitorAt = clients.findIndex(({ name }) => name === VISITOR);
  return visitorAt < 0 ? [...clients, typed] : clients.with(visitorAt, typed);
}

/** Pins the keys that a client is using, or else the scene's key, and the recently lost keys. */
export function pinsOf(
  sceneKey: string | undefined,
  clients: readonly Client[],
  marks: readonly Mark[],
  atMs: number,
): Pin[] {
  const lost = marks
    .filter((mark) => mark.kind === 'loss' && atMs - mark.atMs < LOSS_SHOWN_MS)
    .flatMap(({ text }) => / to (\S+): /.exec(text)?.[1] ?? []);
  const client =
    clients.find(({ name, isStale }) => name === VISITOR && !isStale) ?? clients.find(({ isStale }) => !isStale);
  const used = keysIn(client?.request ?? '');
  const keys = sceneKey === undefined || used.includes(sceneKey) ? used : [sceneKey];
  return [
    ...[...new Set(lost)].map((key) => ({ slot: slotOf(key), label: `${key} lost`, isLost: true })),
    ...keys.map((key) => {
      const name = key.length > MAX_KEY_LABEL ? `${key.slice(0, MAX_KEY_LABEL)}…` : key;
      return { slot: slotOf(key), label: `${name} → slot ${slotOf(key)}`, isLost: false };
    }),
  ];
}

/** Returns the first two keys of the commands that the lessons use. A line with quotes is not parsed. */
function keysIn(request: string): string[] {
  const [, command, rest] = /^(GET|SET|INCR|MGET|MSET|DEL|CLUSTER KEYSLOT) +([^"']+)$/i.exec(request.trim()) ?? [];
  if (command === undefined) return [];
  const args = rest!.split(/ +/);
  if (/^MSET$/i.test(command)) return args.filter((_, at) => at === 0 || at === 2);
  return args.slice(0, /^(MGET|DEL)$/i.test(command) ? 2 : 1);
}
