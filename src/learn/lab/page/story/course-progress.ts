/** The student's progress in lessons and exercises, and the drafts. Local storage keeps them between visits. */
import type { Exercise, ExerciseName } from '../../../exercises/types.js';

/** In ascending order. `shown` means that "Show me" answered the question. */
const STATUSES = ['started', 'shown', 'solved'] as const;
export type LessonStatus = (typeof STATUSES)[number];
/** The status that an answer earns if it is correct. */
export type Credit = Exclude<LessonStatus, 'started'>;

/** Each lesson has its own item, so two tabs do not overwrite each other's progress. */
const PREFIX = 'sextet-lab-lesson:';
const ANSWER_PREFIX = 'sextet-lab-answer:';
const DRAFT_PREFIX = 'sextet-lab-draft:';
const HISTORY_PREFIX = 'sextet-lab-history:';
/** The histories of all exercises then take less than half of the 5 million characters that browsers allow. */
const MAX_HISTORY_LENGTH = 300_000;

export interface Draft {
  readonly source: string;
  /** The editor's undo history, as JSON. */
  readonly history: string | null;
}

/** An exercise's status is stored like a lesson's, under this name. */
export function keyOf({ name }: Exercise): string {
  return `exercise:${name}`;
}

type Store = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;

export class CourseProgress {
  /** False once the browser has refused its storage. The progress then lasts until the page is closed. */
  isSaved = true;
  private readonly statuses = new Map<string, LessonStatus>();
  /** The drafts that the storage refused. A full storage still returns their older versions. */
  private readonly unsavedDrafts = new Map<ExerciseName, Draft>();

  /** `store` is a function because even reading `localStorage` throws if site data is blocked. */
  constructor(private readonly store: () => Store) {}

  statusOf(lesson: string): LessonStatus | undefined {
    const stored = this.withStore((store) => store.getItem(PREFIX + lesson));
    return STATUSES.findLast((status) => status === stored || status === this.statuses.get(lesson));
  }

  /** Repeating a lesson never lowers its status. */
  reach(lesson: string, status: LessonStatus): void {
    const before = this.statusOf(lesson);
    if (before !== undefined && STATUSES.indexOf(before) >= STATUSES.indexOf(status)) return;
    this.statuses.set(lesson, status);
    this.withStore((store) => store.setItem(PREFIX + lesson, status));
  }

  reset(lesson: string): void {
    this.statuses.delete(lesson);
    this.withStore((store) => store.removeItem(PREFIX + lesson));
    this.withStore((store) => store.removeItem(ANSWER_PREFIX + lesson));
  }

  /** Remembers the link of the student's last answer. After a reload, only this tells it from a shared link. */
  saveAnswer(lesson: string, link: string, credit: Credit): void {
    this.withStore((store) => store.setItem(ANSWER_PREFIX + lesson, `${credit} ${link}`));
  }

  /** Returns null unless the link is that of the student's last answer. */
  creditOf(lesson: string, link: string): Credit | null {
    const stored = this.withStore((store) => store.getItem(ANSWER_PREFIX + lesson));
    return (['shown', 'solved'] as const).find((credit) => stored === `${credit} ${link}`) ?? null;
  }

  get hasUnsavedDrafts(): boolean {
    return this.unsavedDrafts.size > 0;
  }

  draftOf(name: ExerciseName): Draft | null {
    const read = (prefix: string): string | null => this.withStore((store) => store.getItem(prefix + name));
    const source = read(DRAFT_PREFIX);
    return this.unsavedDrafts.get(name) ?? (source === null ? null : { source, history: read(HISTORY_PREFIX) });
  }

  /** The old history goes first and the new one last, so that a history never takes the room of its code. */
  saveDraft(name: ExerciseName, draft: Draft): void {
    this.unsavedDrafts.set(name, draft);
    this.withStore((store) => {
      store.removeItem(HISTORY_PREFIX + name);
      store.setItem(DRAFT_PREFIX + name, draft.source);
      this.unsavedDrafts.delete(name);
      if (draft.history !== null && draft.history.length <= MAX_HISTORY_LENGTH)
        store.setItem(HISTORY_PREFIX + name, draft.history);
    });
  }

  private withStore<T>(use: (store: Store) => T): T | null {
    try {
      return use(this.store());
    } catch {
      this.isSaved = false;
      return null;
    }
  }
}
