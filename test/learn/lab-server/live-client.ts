/** A minimal client for the lab's live API. It stands in for the browser and records the raw events. */
import { type LiveListener, LiveBackend } from '../../../src/learn/lab/live-backend.js';
import type { Mark, Scenario } from '../../../src/learn/playback/types.js';

const PLOT: Scenario = {
  seed: 1,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 0,
  conf: [],
  lesson: null,
  steps: [],
};

export const JSON_TYPE = { 'Content-Type': 'application/json' };

export function post(url: string, body: string, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(url, { method: 'POST', body, headers: { ...JSON_TYPE, Origin: new URL(url).origin, ...headers } });
}

export interface LivePage {
  readonly playback: LiveBackend;
  readonly received: readonly string[];
  close(): void;
}

export async function openLive(live: string, confirm: (question: string) => boolean): Promise<LivePage> {
  const controller = new AbortController();
  const received: string[] = [];
  const listen = async (listener: LiveListener): Promise<void> => {
    const response = await fetch(live, { signal: controller.signal });
    listener.opened();
    let text = '';
    for await (const chunk of response.body ?? []) {
      const parts = (text + Buffer.from(chunk).toString()).split('\n\n');
      text = parts.pop() ?? '';
      received.push(...parts);
      for (const part of parts) listener.received(part.slice('data: '.length));
    }
  };
  const playback = new LiveBackend({
    listen: (listener) => void listen(listener).catch(() => {}), // rejects when the stream is aborted
    confirm,
    post: (body) => post(live, body),
  });
  await playback.open(PLOT);
  return { playback, received, close: () => controller.abort() };
}

/** Polls until an event matches `isLast`, and returns all events as text. */
export async function marksUntil(playback: LiveBackend, isLast: (mark: Mark) => boolean): Promise<string[]> {
  const marks: Mark[] = [];
  while (!marks.some(isLast)) {
    marks.push(...(await playback.view()).marks);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return marks.map(({ kind, who, text }) => `${kind} ${who}: ${text}`);
}
