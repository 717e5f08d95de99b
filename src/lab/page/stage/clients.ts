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

/** Pins the recently lost keys, and the scene's key or else the key that a client is reading or writing. */
export function pinsOf(
  sceneKey: string | undefined,
  clients: readonly Client[],
  marks: readonly Mark[],
  atMs: number,
): Pin[] {
  const lost = marks
    .filter((mark) => mark.kind === 'loss' && atMs - mark.atMs < LOSS_SHOWN_MS)
    .flatMap(({ text }) => / to (\S+): /.exec(text)?.[1] ?? []);
  const pins = [...new Set(lost)].map((key) => ({ slot: slotOf(key), label: `${key} lost`, isLost: true }));
  const client = clients.find(({ name }) => name === VISITOR) ?? clients[0];
  const key = sceneKey ?? /^(?:GET|SET|DEL|INCR|CLUSTER KEYSLOT) ([^\s"']+)(?: |$)/i.exec(client?.request ?? '')?.[1];
  if (key === undefined) return pins;
  const name = key.length > MAX_KEY_LABEL ? `${key.slice(0, MAX_KEY_LABEL)}…` : key;
  return [...pins, { slot: slotOf(key), label: `${name} → slot ${slotOf(key)}`, isLost: false }];
}
