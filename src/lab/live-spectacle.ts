/**
 * The backend for a live cluster. `sextet lab --port 7000` polls the nodes, streams views to the page and executes its
 * requests. It cannot rewind or capture packets.
 *
 *   server ──▶ views, as server-sent events ──▶ view()
 *   act() after a confirmation, and ask() ──▶ POST ──▶ server
 */
import { deedText } from '../sim/playback/link.js';
import type { Answer, Deed, Mark, PacketPicture, Plot, Question, View } from '../sim/playback/terms.js';
import type { Abilities, Spectacle } from './spectacle.js';

const FRAGMENT = /^#live=([0-9a-f]+)$/;

export interface Ear {
  /** Called on every connect and reconnect. */
  opened(): void;
  heard(text: string): void;
  lost(): void;
}

/** The browser APIs that the backend uses. */
export interface Surroundings {
  listen(ear: Ear): void;
  order(body: string): Promise<Response>;
  agrees(question: string): boolean;
}

/** Returns the transport for the live cluster in a URL fragment, or null if the fragment names none. */
export function surroundingsOf(fragment: string): Surroundings | null {
  const key = FRAGMENT.exec(fragment)?.[1];
  if (key === undefined) return null;
  const path = `live?key=${key}`;
  const headers = { 'Content-Type': 'application/json' };
  return {
    listen: ({ opened, heard, lost }) => {
      const events = new EventSource(path);
      events.onopen = opened;
      events.onerror = lost;
      events.onmessage = ({ data }: MessageEvent<string>) => heard(data);
    },
    order: (body) => fetch(path, { method: 'POST', headers, body }),
    agrees: (question) => confirm(question),
  };
}

export class LiveSpectacle implements Spectacle {
  readonly abilities: Abilities = {
    time: false,
    packets: false,
    deeds: ['kill', 'failover', 'move', 'type', 'visit'],
  };
  /** Called with the time of each new snapshot. */
  onPicture: (atMs: number) => void = () => {};
  /** Called when the connection is lost. The browser keeps reconnecting. */
  onLoss: () => void = () => {};
  private plot: Plot | null = null;
  private view: View | null = null;
  private marks: Mark[] = [];
  private markedUntilMs = -1;
  /** The first view on a connection repeats all marks, so after a reconnect the known ones must be skipped. */
  private isFirst = true;
  private readonly begun: Promise<void>;

  constructor(private readonly around: Surroundings) {
    this.begun = new Promise((resolve) => {
      around.listen({
        opened: () => {
          this.isFirst = true;
        },
        heard: (text) => {
          this.take(JSON.parse(text));
          resolve();
        },
        lost: () => this.onLoss(),
      });
    });
  }

  private take(view: View): void {
    const isNew = ({ atMs }: Mark) => !this.isFirst || atMs > this.markedUntilMs;
    this.marks.push(...view.marks.filter(isNew));
    this.isFirst = false;
    this.markedUntilMs = view.marks.at(-1)?.atMs ?? this.markedUntilMs;
    this.view = view;
    this.onPicture(view.picture.atMs);
  }

  open(plot: Plot): Promise<void> {
    this.plot = plot;
    return this.begun;
  }

  async look(): Promise<View> {
    await this.begun;
    return { ...this.seen, marks: this.marks.splice(0) };
  }

  async next(): Promise<number> {
    return this.seen.knownUntilMs;
  }

  async act(_atMs: number, deed: Deed): Promise<Plot> {
    if (this.around.agrees(questionOf(deed))) await this.order({ deed: deedText(deed) });
    if (this.plot === null) throw new Error('open() has not been called');
    return this.plot;
  }

  async packet(): Promise<PacketPicture | null> {
    return null;
  }

  async ask(_atMs: number, question: Question): Promise<Answer | null> {
    return (await this.order({ question })) as Answer | null;
  }

  /** A live cluster is not reproducible, so it has no checksum. */
  async checksum(): Promise<string> {
    return '';
  }

  private get seen(): View {
    if (this.view === null) throw new Error('no view has been received yet');
    return this.view;
  }

  private async order(order: object): Promise<unknown> {
    const response = await this.around.order(JSON.stringify(order));
    if (!response.ok) throw new Error(await response.text());
    const outcome = (await response.json()) as { answer?: unknown; problem?: string };
    if (outcome.problem !== undefined) throw new Error(outcome.problem);
    return outcome.answer;
  }
}

/** Returns the confirmation prompt for an action, which cannot be undone on a live cluster. */
function questionOf(deed: Deed): string {
  switch (deed.kind) {
    case 'kill':
      return `Stop ${deed.node} with SHUTDOWN NOSAVE? Unsaved data will be lost, and the lab cannot restart the node.`;
    case 'failover':
      return `Promote ${deed.node} with CLUSTER FAILOVER${deed.how === 'PLAIN' ? '' : ` ${deed.how}`}?`;
    case 'move':
      return `Migrate slots ${deed.slots.join('-')} and their keys from ${deed.from} to ${deed.to}?`;
    case 'type':
    case 'visit':
      return `Send this command to ${deed.node}?\n\n${deed.line}`;
    default:
      return 'Apply this action to the live cluster?';
  }
}
