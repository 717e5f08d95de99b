/**
 * The page state: the scenario, the playback time, the recorded events and the selection. Components read this state
 * and call its methods, and every change re-renders the page.
 */
import type {
  Action,
  ActionKind,
  LessonRecord,
  FlightKind,
  Mark,
  MarkKind,
  NodeSnapshot,
  Snapshot,
  Scenario,
  View,
} from '../../playback/types.js';
import type { Exercise, Failed } from '../../exercises/types.js';
import { linkOf, readLink } from '../../playback/link.js';
import type { Lesson } from '../../lessons/lesson.js';
import { LESSONS } from '../../lessons/table.js';
import type { Backend } from '../backend.js';
import { faultsIn } from './controls/faults.js';
import { ExerciseSession } from './exercise/session.js';
import { breaksIn, marksUntil, verdictsIn } from './marks.js';
import { orderOf } from './stage/shards.js';
import { CourseProgress, type Credit, keyOf } from './story/course-progress.js';
import { askedAt, isWaiting, nextPause, type Progress, progressAt } from './story/progress.js';
import { Player, SPEEDS } from './time/player.js';

export type Selected =
  | { readonly kind: 'node'; readonly node: string }
  | { readonly kind: 'way'; readonly from: string; readonly to: string }
  | { readonly kind: 'packet'; readonly id: number };

/** A failed attempt at an exercise, with its run and the time of the harm. */
type Failure = Failed & { readonly scenario: Scenario; readonly atMs: number };

export type WindowName = 'lessons' | 'exercise' | 'new-run' | 'share' | 'keys';
export type Theme = 'light' | 'dark';

export const DEFAULT_SCENARIO: Scenario = {
  seed: 1,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 1,
  conf: [],
  slotSplit: 'redis-cli',
  lesson: null,
  steps: [],
};

/**
 * The kinds of marks that appear as ticks on the timeline and at which `skip()` stops. When ticks overlap, the kind
 * that is listed later is shown.
 */
export const NOTABLE_KINDS: readonly MarkKind[] = ['scene', 'outcome', 'deed', 'turn', 'loss', 'decision'];
const SKIP_STEP_MS = 500;
const MAX_SKIP_MS = 60_000;
const KEPT_EVENTS = 200;
const KEPT_REPLIES = 2000;
/** The lowest speed at which playback starts by itself. A failover then takes about eight seconds. */
const AUTOPLAY_SPEED = 0.5;
/** Slow enough to follow a single packet. */
const LESSON_SPEED = 0.2;
/** After an answer, the student has this much virtual time for a further action before playback speeds up. */
const FOLLOW_UP_MS = 2500;
/** A failing run plays at the lowest speed that reaches the harm within this real time. */
const REPLAY_MS = 8000;

export class Lab {
  scenario: Scenario = DEFAULT_SCENARIO;
  marks: readonly Mark[] = [];
  selected: Selected | null = null;
  /** The kinds of packets that are not drawn. */
  readonly hidden = new Set<FlightKind>();
  /** The error message to show, if any. */
  problem: string | null = null;
  /** Node names in display order, grouped by shard. */
  order: readonly string[] = [];
  /** The nodes at the start of the run. They determine positions and colours, so a link looks the same to everyone. */
  initialNodes: readonly NodeSnapshot[] | null = null;
  hasLegend = false;
  /** The run that is drawn beside a lesson that compares two designs. */
  counterpart: LessonRecord | null = null;
  window: WindowName | null = null;
  theme: Theme = 'light';
  readonly player: Player;
  readonly course = new CourseProgress(() => localStorage);
  /** The exercise that was opened last. */
  session: ExerciseSession | null = null;
  private lastFailure: Failure | null = null;
  private wantsHint = false;
  /** The status that a correct verdict earns. It is null for a verdict that a shared link only replays. */
  private credit: Credit | null = null;
  /** Incremented when the run changes or `skip()` is called. A `skip()` in progress stops when this value changes. */
  private revision = 0;
  /** Resolves when the last change of the run has finished. */
  private changes = Promise.resolve();
  private readonly listeners = new Set<() => void>();

  constructor(readonly backend: Backend) {
    this.player = new Player({
      view: (atMs) => backend.view(atMs),
      onView: (view) => this.keep(view),
      onChange: () => this.changed(),
      haltAfter: (atMs) => this.haltAfter(atMs),
      isWaiting: (atMs) => this.isWaiting(atMs),
      onRewind: (fromMs, toMs) => this.rewound(fromMs, toMs),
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

  get snapshot(): Snapshot | null {
    return this.player.snapshot;
  }

  can(kind: ActionKind): boolean {
    return this.backend.capabilities.actions.includes(kind);
  }

  node(name: string): NodeSnapshot | null {
    return this.snapshot?.nodes.find((node) => node.name === name) ?? null;
  }

  get selectedNode(): NodeSnapshot | null {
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
    else this.player.play();
  }

  async open(scenario: Scenario, atMs = 0): Promise<void> {
    this.player.isPlaying = false;
    await this.attempt(async () => {
      await this.backend.open(scenario);
      this.scenario = scenario;
      this.marks = [];
      this.order = [];
      this.initialNodes = null;
      this.selected = null;
      this.counterpart = null;
      this.wantsHint = false;
      this.credit = scenario.lesson === null ? null : this.course.creditOf(scenario.lesson, linkOf(scenario, 0));
      if (scenario.lesson !== null) this.course.reach(scenario.lesson, 'started');
      await this.player.explore(0);
      this.player.startAt(atMs);
    });
  }

  /** Applies the actions in order at the current time. Resolves to false if they were not accepted. */
  async act(...actions: readonly Action[]): Promise<boolean> {
    const atMs = this.player.targetMs;
    if (this.isAsking) this.credit ??= 'solved';
    const done = this.attempt(async () => {
      let { scenario } = this;
      try {
        for (const action of actions) scenario = await this.backend.act(atMs, action);
      } finally {
        this.scenario = scenario; // once, so that the address never holds half of a partition
      }
      if (this.lesson && this.credit) this.course.saveAnswer(this.lesson.name, linkOf(scenario, 0), this.credit);
      this.marks = this.marks.filter((mark) => mark.atMs <= atMs);
    });
    const { revision } = this;
    await done;
    // An answer is checked only while time passes. A later change, such as Try again, decides for itself.
    if (this.isAsking && revision === this.revision) this.autoplay();
    return this.problem === null;
  }

  clearFaults(): Promise<boolean> {
    return this.act(...(this.snapshot ? faultsIn(this.snapshot) : []).flatMap(({ fix }) => fix));
  }

  get lesson(): Lesson | undefined {
    return LESSONS.find(({ name }) => name === this.scenario.lesson);
  }

  /** True once the lesson has reached its closing question, with its scenes intact. */
  get isAsking(): boolean {
    return this.lesson !== undefined && this.progress.scene >= this.lesson.scenes.length && !this.breakage;
  }

  /** The first event that has made the lesson's text unreliable, if any. */
  get breakage(): Mark | undefined {
    return breaksIn(this.pastMarks)[0];
  }

  /** The marks up to the displayed time. */
  get pastMarks(): readonly Mark[] {
    return marksUntil(this.marks, this.player.atMs);
  }

  async startLesson({ name, setup }: Lesson): Promise<void> {
    if (this.player.speed === AUTOPLAY_SPEED || this.scenario.exercise) this.player.speed = LESSON_SPEED;
    await this.open({ ...setup, lesson: name, steps: [] });
    this.player.play();
  }

  async exitLesson(): Promise<void> {
    await this.open(DEFAULT_SCENARIO);
    this.autoplay();
  }

  /** Returns to the picture on which the previous scene paused. */
  previousScene(): void {
    const previous = String(progressAt(this.marks, this.player.targetMs).scene - 1);
    const outcome = this.marks.find(({ kind, text }) => kind === 'outcome' && text === previous);
    this.player.isPlaying = false;
    this.player.seek(outcome?.atMs ?? 0);
  }

  /** The verdict on the student's answer. An action after a verdict needs a new one, unless the answer was correct. */
  get verdict(): Mark | undefined {
    const verdict = this.isAsking ? verdictsIn(this.pastMarks).at(-1) : undefined;
    return verdict?.kind === 'correct' || (verdict && verdict.atMs > (this.answeredAtMs ?? 0)) ? verdict : undefined;
  }

  /** The time of the student's latest action since the question, or null if there is none. */
  get answeredAtMs(): number | null {
    const step = this.scenario.steps.findLast(({ atMs }) => atMs <= this.player.atMs);
    return step && this.isAsking && step.atMs >= askedAt(this.lesson!, this.marks) ? step.atMs : null;
  }

  /** True from an answer until its verdict. */
  get isJudging(): boolean {
    return this.answeredAtMs !== null && this.verdict === undefined;
  }

  get hasHint(): boolean {
    if (!this.isAsking || this.verdict?.kind === 'correct') return false;
    return this.wantsHint || verdictsIn(this.pastMarks).some(({ kind }) => kind === 'incorrect');
  }

  showHint(): void {
    this.wantsHint = true;
    this.changed();
  }

  /** Returns to the question as it was asked. */
  tryAgain(lesson: Lesson): Promise<void> {
    this.wantsHint = this.hasHint;
    return this.returnTo(askedAt(lesson, this.marks));
  }

  /** Rewinds to the question, because the solution applies to the state in which the question was asked. */
  async showSolution(lesson: Lesson): Promise<void> {
    const askedAtMs = askedAt(lesson, this.marks);
    await this.tryAgain(lesson);
    this.credit = 'shown';
    await this.act(...lesson.question.solution(await this.snapshotAt(askedAtMs)));
  }

  private async snapshotAt(atMs: number): Promise<Snapshot> {
    const view = await this.backend.view(atMs);
    this.keep(view);
    return view.picture;
  }

  /** Plays again, undisturbed, the scene of the last action before the lesson broke. */
  async restartScene({ atMs: brokenAtMs }: Mark): Promise<void> {
    const cause = this.scenario.steps.findLast(({ atMs }) => atMs <= brokenAtMs);
    await this.returnTo(progressAt(this.marks, cause?.atMs ?? brokenAtMs).startedAtMs);
    this.player.play();
  }

  /** Pauses at a time, and takes back the student's actions from that time on. */
  private returnTo(atMs: number): Promise<void> {
    this.player.isPlaying = false;
    const done = this.attempt(() => this.undoFrom(atMs));
    this.player.seek(atMs);
    return done;
  }

  /** In a lesson, a rewind takes back the actions that it passes. Otherwise Continue would repeat a wrong answer. */
  private rewound(fromMs: number, toMs: number): void {
    if (this.lesson === undefined) return;
    // An action that is still on its way to the backend is not in the scenario yet.
    void this.changes.then(() => {
      if (this.lesson && this.scenario.steps.some(({ atMs }) => atMs > toMs && atMs <= fromMs))
        void this.attempt(() => this.undoFrom(toMs + 1));
    });
  }

  private async undoFrom(fromMs: number): Promise<void> {
    const steps = this.scenario.steps.filter(({ atMs }) => atMs < fromMs);
    if (steps.length === this.scenario.steps.length) return;
    const scenario = { ...this.scenario, steps };
    await this.backend.open(scenario);
    const view = await this.backend.view(fromMs);
    this.scenario = scenario;
    this.marks = [];
    this.order = [];
    this.keep(view);
  }

  private isWaiting(atMs: number): boolean {
    if (this.isJudging) return atMs > this.answeredAtMs! + FOLLOW_UP_MS;
    return this.lesson !== undefined && isWaiting(this.lesson, this.progress, atMs);
  }

  openExercise(exercise: Exercise): void {
    if (this.session?.exercise !== exercise)
      this.session = new ExerciseSession(exercise, this.course, () => this.changed());
    this.course.reach(keyOf(exercise), 'started');
    this.show('exercise');
  }

  /** Plays the run of a failed attempt from its start to the harm. */
  async playFailure(verdict: Failed): Promise<void> {
    this.show(null);
    const link = readLink(verdict.link);
    if ('wrong' in link) return this.fail(link.wrong);
    this.lastFailure = { ...verdict, ...link };
    await this.open(link.scenario);
    if (this.failure === null) return;
    this.player.speed = SPEEDS.find((speed) => speed * REPLAY_MS >= link.atMs) ?? SPEEDS.at(-1)!;
    if (this.window === null && link.atMs > 0) this.player.play();
    await this.player.explore(link.atMs); // puts all decisions on the timeline
    this.changed();
  }

  /** The failure that the run shows. It is null after an action, which may have prevented the harm. */
  get failure(): Failure | null {
    return this.lastFailure?.scenario === this.scenario ? this.lastFailure : null;
  }

  private haltAfter(atMs: number): number {
    if (this.lesson) return nextPause(this.lesson, this.marks, atMs);
    return this.failure && atMs < this.failure.atMs ? this.failure.atMs : Number.POSITIVE_INFINITY;
  }

  autoplay(): void {
    this.player.speed = Math.max(this.player.speed, AUTOPLAY_SPEED);
    this.player.play();
  }

  toggleLegend(): void {
    this.hasLegend = !this.hasLegend;
    this.changed();
  }

  get progress(): Progress {
    return progressAt(this.marks, this.player.atMs);
  }

  /** Seeks to the next state change, simulating up to a minute ahead to find one. */
  async skip(): Promise<void> {
    this.player.isPlaying = false;
    const atMs = this.player.targetMs;
    const revision = ++this.revision;
    for (let ahead = 0; ahead <= MAX_SKIP_MS && revision === this.revision; ahead += SKIP_STEP_MS) {
      const mark = this.marks.find((one) => NOTABLE_KINDS.includes(one.kind) && one.atMs > atMs);
      if (mark) return this.player.seek(mark.atMs);
      await this.player.explore(atMs + ahead);
    }
    if (revision === this.revision) this.fail('Nothing changes in the next minute.');
  }

  back(): void {
    const mark = this.marks.findLast(
      (one) => NOTABLE_KINDS.includes(one.kind) && Math.ceil(one.atMs) < this.player.targetMs,
    );
    this.player.seek(mark?.atMs ?? 0);
  }

  async step(what: 'event' | 'heartbeat'): Promise<void> {
    this.player.isPlaying = false;
    try {
      this.player.seek(await this.backend.next(this.player.targetMs, what));
    } catch (error) {
      this.fail(error);
    }
  }

  select(selected: Selected | null): void {
    this.selected = selected;
    this.changed();
  }

  toggleKind(look: FlightKind): void {
    if (!this.hidden.delete(look)) this.hidden.add(look);
    this.changed();
  }

  fail(error: unknown): void {
    this.problem = error instanceof Error ? error.message : String(error);
    this.changed();
  }

  /** Runs a change of the run after the earlier ones, so that the steps of two quick actions do not interleave. */
  private attempt(change: () => Promise<void>): Promise<void> {
    this.problem = null;
    this.revision++;
    const earlier = this.changes;
    this.changes = this.player.during(() => earlier.then(change)).catch((error: unknown) => this.fail(error));
    return this.changes;
  }

  private keep({ marks, picture: snapshot, initialNodes, counterpart }: View): void {
    if (marks.length > 0) this.marks = [...this.marks, ...marks].sort((a, b) => a.atMs - b.atMs);
    if (!this.backend.capabilities.time) this.marks = withoutOldEvents(this.marks);
    if (this.lesson && this.credit && marks.some(({ kind }) => kind === 'correct'))
      this.course.reach(this.lesson.name, this.credit);
    this.counterpart ??= counterpart ?? null;
    this.initialNodes ??= initialNodes ?? snapshot.nodes;
    if (snapshot.report) this.initialNodes = withNamesOf(snapshot.nodes, this.initialNodes);
    this.order = [
      ...new Set([...orderOf(this.initialNodes), ...this.order, ...snapshot.nodes.map(({ name }) => name)]),
    ];
    // Only a live cluster loses nodes.
    if (!snapshot.report) return;
    this.order = this.order.filter((name) => snapshot.nodes.some((node) => node.name === name));
    const { selected } = this;
    const names =
      selected?.kind === 'way' ? [selected.from, selected.to] : selected?.kind === 'node' ? [selected.node] : [];
    if (!names.every((name) => this.order.includes(name))) this.selected = null;
  }
}

/** A live node is named after its address. When it moves to another, it must keep its position and its colour. */
function withNamesOf(current: readonly NodeSnapshot[], initial: readonly NodeSnapshot[]): NodeSnapshot[] {
  const names = new Map(initial.map(({ id, name }) => [name, current.find((node) => node.id === id)?.name ?? name]));
  return initial.map((node) => ({
    ...node,
    name: names.get(node.name)!,
    primary: node.primary && (names.get(node.primary) ?? node.primary),
  }));
}

/** Discards old keyspace events and replies of a live cluster, which would otherwise grow without bound. */
function withoutOldEvents(marks: readonly Mark[]): readonly Mark[] {
  const kept: Partial<Record<MarkKind, number>> = { log: KEPT_EVENTS, typed: KEPT_REPLIES, answer: KEPT_REPLIES };
  return marks.filter(({ kind }, at) => at >= marks.length - (kept[kind] ?? marks.length));
}
