/** The student's progress in lessons and exercises, and the drafts. Local storage keeps them between visits. */
import type { Exercise, ExerciseName } from '../../../sim/exercises/types.js';

/** In ascending order. `shown` means that "Show me" answered the question. */
const STATUSES = ['started', 'shown', 'solved'] as const;
export type LessonStatus = (typeof STATUSES)[number];

/** Each lesson has its own item, so two tabs do not overwrite each other's progress. */
const PREFIX = 'sextet-lab-lesson:';
const DRAFT_PREFIX = 'sextet-lab-draft:';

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
  private readonly unsavedDrafts = new Map<ExerciseName, string>();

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
  }

  draftOf(name: ExerciseName): string | null {
    return this.unsavedDrafts.get(name) ?? this.withStore((store) => store.getItem(DRAFT_PREFIX + name));
  }

  saveDraft(name: ExerciseName, source: string): void {
    this.unsavedDrafts.set(name, source);
    this.withStore((store) => {
      store.setItem(DRAFT_PREFIX + name, source);
      this.unsavedDrafts.delete(name);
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
