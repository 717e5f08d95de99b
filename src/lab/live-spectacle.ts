/**
 * A cluster that really runs, as the page has it: `sextet lab --port 7000` looks at the nodes, sends what it sees, and
 * takes orders. There is no other moment than now, and no packet can be caught.
 *
 *   server ──▶ views, as events ──▶ look()          act(), once the user has agreed; ask() ──▶ POST ──▶ server
 */
import { deedText } from '../sim/playback/link.js';
import type { Answer, Deed, Mark, PacketPicture, Plot, Question, View } from '../sim/playback/terms.js';
import type { Abilities, Spectacle } from './spectacle.js';

const FRAGMENT = /^#live=([0-9a-f]+)$/;

export interface Ear {
  /** Connected, perhaps once more. */
  opened(): void;
  heard(text: string): void;
  lost(): void;
}

/** The part of the browser that is used. */
export interface Surroundings {
  listen(ear: Ear): void;
  order(body: string): Promise<Response>;
  agrees(question: string): boolean;
}

/** Where the fragment of the address names a running cluster: the way to it. Else null. */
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
  /** Called when there is a new picture, with its moment. */
  onPicture: (atMs: number) => void = () => {};
  /** Called when nothing comes any more; the browser goes on trying. */
  onLoss: () => void = () => {};
  private plot: Plot | null = null;
  private view: View | null = null;
  private marks: Mark[] = [];
  private markedUntilMs = -1;
  /** The server begins with all marks there are: after an interruption some are known. */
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
    if (this.plot === null) throw new Error('nothing was opened');
    return this.plot;
  }

  async packet(): Promise<PacketPicture | null> {
    return null;
  }

  async ask(_atMs: number, question: Question): Promise<Answer | null> {
    return (await this.order({ question })) as Answer | null;
  }

  /** Such a run follows from no plot. */
  async checksum(): Promise<string> {
    return '';
  }

  private get seen(): View {
    if (this.view === null) throw new Error('nothing was seen yet');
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

/** Asks the user, who cannot take back what is done to a real cluster. */
function questionOf(deed: Deed): string {
  switch (deed.kind) {
    case 'kill':
      return `End ${deed.node} for real? What it has not saved is lost (SHUTDOWN NOSAVE), and only you can start it again.`;
    case 'failover':
      return `Let ${deed.node} take over from its primary (CLUSTER FAILOVER${deed.how === 'PLAIN' ? '' : ` ${deed.how}`})?`;
    case 'move':
      return `Move the slots ${deed.slots.join('-')} with their keys from ${deed.from} to ${deed.to}?`;
    case 'type':
    case 'visit':
      return `Send this to ${deed.node}?\n\n${deed.line}`;
    default:
      return 'Do this to the running cluster?';
  }
}
