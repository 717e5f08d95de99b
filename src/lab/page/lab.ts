/**
 * The state of the page: the scenario, the playback time, the marks and the selection. Components read it and call its
 * methods, and every change re-renders the page.
 */
import type {
  Deed,
  DeedKind,
  Look,
  Mark,
  MarkKind,
  NodePicture,
  Picture,
  Plot,
  View,
} from '../../sim/playback/terms.js';
import type { Spectacle } from '../spectacle.js';
import { Player } from './time/player.js';

export type Selected =
  | { readonly kind: 'node'; readonly node: string }
  | { readonly kind: 'way'; readonly from: string; readonly to: string }
  | { readonly kind: 'packet'; readonly id: number };

export type WindowName = 'lessons' | 'new-run' | 'share' | 'keys';
export type Theme = 'light' | 'dark';

export const FIRST_PLOT: Plot = {
  seed: 1,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 1,
  conf: [],
  lesson: null,
  steps: [],
};

/** The kinds of marks that get a tick on the timeline and stop `skip`, in ascending order of priority. */
export const MATTERS: readonly MarkKind[] = ['scene', 'deed', 'turn', 'loss'];
const SKIP_STEP_MS = 500;
const LONGEST_SKIP_MS = 60_000;
const KEPT_EVENTS = 200;

export class Lab {
  plot: Plot = FIRST_PLOT;
  marks: readonly Mark[] = [];
  selected: Selected | null = null;
  /** The kinds of packets that are not drawn. */
  readonly hidden = new Set<Look>();
  /** The error message to show, if any. */
  problem: string | null = null;
  /** Node names in display order, grouped by shard. */
  order: readonly string[] = [];
  /** The number of scenes that the student has read. Playback pauses at the next one. */
  readScenes = 0;
  window: WindowName | null = null;
  theme: Theme = 'light';
  readonly player: Player;
  /** Incremented when the run changes or a new `skip` starts, which cancels a `skip` in progress. */
  private revision = 0;
  private readonly listeners = new Set<() => void>();

  constructor(readonly spectacle: Spectacle) {
    this.player = new Player({
      look: (atMs) => spectacle.look(atMs),
      onView: (view) => this.keep(view),
      onChange: () => this.changed(),
      haltAfter: (atMs) => this.nextScene(atMs),
      onError: (error) => this.fail(error),
    });
  }

  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  changed(): void {
    for (const listener of this.listeners) listener();
  }

  get picture(): Picture | null {
    return this.player.picture;
  }

  can(kind: DeedKind): boolean {
    return this.spectacle.abilities.deeds.includes(kind);
  }

  node(name: string): NodePicture | null {
    return this.picture?.nodes.find((node) => node.name === name) ?? null;
  }

  get selectedNode(): NodePicture | null {
    return this.selected?.kind === 'node' ? this.node(this.selected.node) : null;
  }

  show(window: WindowName | null): void {
    if (window !== null) this.player.pause();
    this.window = window;
    this.changed();
  }

  switchTheme(): void {
    this.theme = this.theme === 'dark' ? 'light' : 'dark';
    this.changed();
  }

  playOrPause(): void {
    if (this.player.isPlaying) this.player.pause();
    else this.play();
  }

  async open(plot: Plot, atMs = 0): Promise<void> {
    this.player.isPlaying = false;
    await this.attempt(async () => {
      await this.spectacle.open(plot);
      this.plot = plot;
      this.marks = [];
      this.order = [];
      this.selected = null;
      this.readScenes = 0;
      this.player.atMs = atMs;
      this.player.seek(atMs);
    });
  }

  /** Applies the actions in order at the current time. */
  async act(...deeds: readonly Deed[]): Promise<void> {
    const atMs = this.player.goalMs;
    await this.attempt(async () => {
      for (const deed of deeds) this.plot = await this.spectacle.act(atMs, deed);
      if (this.spectacle.abilities.time) this.marks = this.marks.filter((mark) => mark.atMs <= atMs);
    });
  }

  /** The zero-based index of the current scene. */
  get scene(): number {
    const { atMs } = this.player;
    return Number(this.marks.findLast((mark) => mark.kind === 'scene' && mark.atMs <= atMs)?.text ?? 0);
  }

  /** Resumes playback and marks the current scene as read. */
  play(): void {
    this.readScenes = this.scene + 1;
    this.player.play();
  }

  /** Seeks to the next state change, simulating up to a minute ahead to find one. */
  async skip(): Promise<void> {
    this.player.isPlaying = false;
    const atMs = this.player.goalMs;
    const revision = ++this.revision;
    for (let ahead = 0; ahead <= LONGEST_SKIP_MS && revision === this.revision; ahead += SKIP_STEP_MS) {
      const mark = this.marks.find((one) => MATTERS.includes(one.kind) && one.atMs > atMs);
      if (mark) return this.player.seek(mark.atMs);
      await this.player.explore(atMs + ahead);
    }
    if (revision === this.revision) this.fail('Nothing changes in the next minute.');
  }

  back(): void {
    const mark = this.marks.findLast((one) => MATTERS.includes(one.kind) && Math.ceil(one.atMs) < this.player.goalMs);
    this.player.seek(mark?.atMs ?? 0);
  }

  async step(what: 'event' | 'heartbeat'): Promise<void> {
    this.player.isPlaying = false;
    try {
      this.player.seek(await this.spectacle.next(this.player.goalMs, what));
    } catch (error) {
      this.fail(error);
    }
  }

  select(selected: Selected | null): void {
    this.selected = selected;
    this.changed();
  }

  toggleLook(look: Look): void {
    if (!this.hidden.delete(look)) this.hidden.add(look);
    this.changed();
  }

  fail(error: unknown): void {
    this.problem = error instanceof Error ? error.message : String(error);
    this.changed();
  }

  private async attempt(deed: () => Promise<void>): Promise<void> {
    this.problem = null;
    this.revision++;
    await this.player.during(deed).catch((error: unknown) => this.fail(error));
  }

  private keep({ marks, picture }: View): void {
    if (marks.length > 0) this.marks = [...this.marks, ...marks].sort((a, b) => a.atMs - b.atMs);
    if (!this.spectacle.abilities.time) this.marks = withoutOldEvents(this.marks);
    this.order = withNewcomers(this.order, picture.nodes);
  }

  private nextScene(atMs: number): number {
    const scene = this.marks.find(({ kind, text }) => kind === 'scene' && Number(text) >= this.readScenes);
    return scene === undefined ? Number.POSITIVE_INFINITY : Math.max(scene.atMs, atMs);
  }
}

/** Caps the keyspace events of a live cluster, which would otherwise grow without bound. */
function withoutOldEvents(marks: readonly Mark[]): readonly Mark[] {
  return marks.filter(({ kind }, at) => kind !== 'log' || at >= marks.length - KEPT_EVENTS);
}

/** Inserts a new replica after its primary and appends any other new node. Existing nodes keep their order. */
function withNewcomers(order: readonly string[], nodes: readonly NodePicture[]): readonly string[] {
  const fresh = nodes.filter(({ name }) => !order.includes(name));
  if (fresh.length === 0) return order;
  const places = [...order, ...fresh.filter(({ primary }) => primary === null).map(({ name }) => name)];
  for (const { name, primary } of fresh) {
    if (primary === null) continue;
    const at = places.indexOf(primary);
    places.splice(at < 0 ? places.length : at + 1, 0, name);
  }
  return places;
}
