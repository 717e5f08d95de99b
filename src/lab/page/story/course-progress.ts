/** How far the student has come in each lesson. The browser's local storage keeps it between visits. */

/** In ascending order. `shown` means that "Show me" answered the question. */
const STATUSES = ['started', 'shown', 'solved'] as const;
export type LessonStatus = (typeof STATUSES)[number];

/** Each lesson has its own item, so two tabs do not overwrite each other's progress. */
const PREFIX = 'sextet-lab-lesson:';

type Store = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;

export class CourseProgress {
  /** False once the browser has refused its storage. The progress then lasts until the page is closed. */
  isSaved = true;
  private readonly statuses = new Map<string, LessonStatus>();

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

  private withStore<T>(use: (store: Store) => T): T | null {
    try {
      return use(this.store());
    } catch {
      this.isSaved = false;
      return null;
    }
  }
}
