/**
 * The backend for a live cluster. The server (`sextet lab --port 7000`) polls the nodes and streams snapshots to the
 * page as server-sent events. Actions and CLUSTER EXPLAIN queries are sent to the server as POST requests, and each
 * action needs the user's confirmation. This backend cannot rewind or capture packets.
 */
import { actionText } from '../playback/link.js';
import type {
  Answer,
  Action,
  ActionKind,
  LiveAction,
  Mark,
  PacketDetails,
  Scenario,
  Question,
  View,
} from '../playback/types.js';
import type { Capabilities, Backend } from './backend.js';

const FRAGMENT = /^#live=([0-9a-f]+)$/;

export interface LiveListener {
  /** Called on every connect and reconnect. */
  opened(): void;
  received(text: string): void;
  lost(): void;
}

/** The browser APIs that the backend uses. */
export interface LiveTransport {
  listen(listener: LiveListener): void;
  post(body: string): Promise<Response>;
  confirm(question: string): boolean;
}

/** Returns the transport for the live cluster that a URL fragment refers to, or null for any other fragment. */
export function transportFor(fragment: string): LiveTransport | null {
  const key = FRAGMENT.exec(fragment)?.[1];
  if (key === undefined) return null;
  const path = `live?key=${key}`;
  const headers = { 'Content-Type': 'application/json' };
  return {
    listen: ({ opened, received, lost }) => {
      const events = new EventSource(path);
      events.onopen = opened;
      events.onerror = lost;
      events.onmessage = ({ data }: MessageEvent<string>) => received(data);
    },
    post: (body) => fetch(path, { method: 'POST', headers, body }),
    confirm: (question) => confirm(question),
  };
}

export class LiveBackend implements Backend {
  /** Called with the time of each new snapshot. */
  onSnapshot: (atMs: number) => void = () => {};
  private scenario: Scenario | null = null;
  private latest: View | null = null;
  private marks: Mark[] = [];
  private markedUntilMs = -1;
  /**
   * True until the first message on a connection has arrived. That message repeats all earlier marks, so the marks that
   * are already known must be skipped after a reconnect.
   */
  private isFirst = true;
  /** The server's ID for the current connection. */
  private page = '';
  /** The nodes to whose consoles the user has sent a command on this connection. */
  private readonly consoles = new Set<string>();
  /** Resolves when the server has received the last command. Two requests could overtake each other. */
  private lastCommand: Promise<unknown> = Promise.resolve();
  private readonly ready: Promise<void>;

  constructor(private readonly transport: LiveTransport) {
    this.ready = new Promise((resolve) => {
      transport.listen({
        opened: () => {
          this.isFirst = true;
        },
        received: (text) => {
          const { page, ...view } = JSON.parse(text) as View & { page: string };
          this.page = page;
          this.take(view);
          resolve();
        },
        lost: () => {
          this.take(disconnected(this.latest, [...this.consoles]));
          this.consoles.clear();
          resolve();
        },
      });
    });
  }

  get capabilities(): Capabilities {
    const deployment = this.latest?.picture.report?.deployment;
    const actions: ActionKind[] = ['kill', 'failover', 'move', 'type', 'visit'];
    if (deployment) actions.push('start');
    if (deployment?.canPause) actions.push('pause', 'resume');
    if (deployment?.supportsNetworkFaults) actions.push('cut', 'mend', 'delay');
    return { time: false, packets: false, actions };
  }

  private take(view: View): void {
    const isNew = ({ atMs }: Mark) => !this.isFirst || atMs > this.markedUntilMs;
    this.marks.push(...view.marks.filter(isNew));
    this.isFirst = false;
    this.markedUntilMs = Math.max(this.markedUntilMs, ...view.marks.map(({ atMs }) => atMs));
    this.latest = { ...this.latest, ...view };
    this.onSnapshot(view.picture.atMs);
  }

  open(scenario: Scenario): Promise<void> {
    this.scenario = scenario;
    return this.ready;
  }

  async view(): Promise<View> {
    await this.ready;
    return { ...this.currentView, marks: this.marks.splice(0) };
  }

  async next(): Promise<number> {
    return this.currentView.knownUntilMs;
  }

  async act(_atMs: number, action: Action): Promise<Scenario> {
    await this.perform([action]);
    if (this.scenario === null) throw new Error('open() has not been called');
    return this.scenario;
  }

  /** Asks once for all actions. Resolves to false if the user declines or the cluster refuses. */
  async perform(actions: readonly LiveAction[]): Promise<boolean> {
    const questions = new Set(actions.map((action) => questionOf(action, this.capabilities)));
    if (!this.transport.confirm([...questions].join('\n'))) return false;
    const lines = actions.map((action) => (action.kind === 'heal' ? action.kind : actionText(action)));
    const request = { page: this.page, actions: lines.join('\n') };
    const send = async (): Promise<boolean> => (await this.post(request)) === true;
    const [first] = actions;
    if (first?.kind !== 'type') return send();
    this.consoles.add(first.node);
    const sent = this.lastCommand.then(send, send);
    this.lastCommand = sent;
    return sent;
  }

  async packet(): Promise<PacketDetails | null> {
    return null;
  }

  async ask(_atMs: number, question: Question): Promise<Answer | null> {
    return (await this.post({ question })) as Answer | null;
  }

  /** Returns an empty string. A live cluster is not reproducible, so it has no checksum. */
  async checksum(): Promise<string> {
    return '';
  }

  private get currentView(): View {
    if (this.latest === null) throw new Error('no view has been received yet');
    return this.latest;
  }

  private async post(request: object): Promise<unknown> {
    const response = await this.transport.post(JSON.stringify(request));
    if (!response.ok) throw new Error(await response.text());
    const result = (await response.json()) as { answer?: unknown; problem?: string };
    if (result.problem !== undefined) throw new Error(result.problem);
    return result.answer;
  }
}

/** The browser keeps reconnecting. Until it succeeds, the page must not present its last picture as current. */
function disconnected(latest: View | null, consoles: readonly string[]): View {
  const headline = {
    text: 'The page has no connection to sextet lab.',
    detail: `${latest?.picture.nodes.length ? 'The diagram is out of date. ' : ''}Start sextet lab again, and open the address that it prints.`,
    focus: [],
  };
  const report = { headline, state: 'unknown', problems: [], findings: [] } as const;
  const picture = { atMs: 0, nodes: [], clients: [], flights: [], ways: [], ...latest?.picture, report };
  const text = 'Error: The page has lost sextet lab, and with it the connection of this console and its state.';
  const marks = consoles.map((who): Mark => ({ atMs: picture.atMs, kind: 'answer', who, text }));
  return { picture, marks, knownUntilMs: picture.atMs };
}

/**
 * Returns the confirmation prompt for an action. Actions need confirmation because they cannot be undone on a live
 * cluster.
 */
function questionOf(action: LiveAction, { actions }: Capabilities): string {
  switch (action.kind) {
    case 'kill':
      if (actions.includes('start')) return `Kill the process of ${action.node}? Unsaved data will be lost.`;
      return `Stop ${action.node} with SHUTDOWN NOSAVE? Unsaved data will be lost, and the lab cannot restart the node.`;
    case 'start':
      return `Start ${action.node}?`;
    case 'pause':
      return `Pause the process of ${action.node}?`;
    case 'resume':
      return `Resume the process of ${action.node}?`;
    case 'cut':
      return `Cut the links from ${action.from.join(', ')} to ${action.to.join(', ')}?`;
    case 'mend':
      return `Restore the links from ${action.from.join(', ')} to ${action.to.join(', ')}?`;
    case 'delay': {
      const link = `the link between ${[action.from, action.to].sort().join(' and ')}`;
      return action.ms === 0 ? `End the delay of ${link}?` : `Delay ${link} by up to ${action.ms} ms each way?`;
    }
    case 'heal':
      return 'End all faults, as "sextet fault heal all" does?';
    case 'failover':
      return `Promote ${action.node} with CLUSTER FAILOVER${action.how === 'PLAIN' ? '' : ` ${action.how}`}?`;
    case 'move':
      return `Migrate slots ${action.slots.join('-')} and their keys from ${action.from} to ${action.to}?`;
    case 'type':
    case 'visit':
      return `Send this command to ${action.node}?\n\n${action.line}`;
    default:
      return 'Apply this action to the live cluster?';
  }
}
