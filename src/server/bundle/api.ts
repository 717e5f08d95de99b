/** What the code of a bundle sees of its loader (loader.ts). */

export type RunStage = 'started' | 'finished';

export interface BundleLoader {
  /** Stands for `import.meta.url`. */
  readonly url: string;
  /** Returns one of Node's modules. */
  builtin(id: string): unknown;
  /** Returns the exports of a part. */
  load(part: string): unknown;
  save(stage: RunStage): void;
}

/** Undefined when the sources run unbundled. */
declare const bundleLoader: BundleLoader | undefined;

/** Writes the code cache if that is due (loader.ts). After the first call, the exit counts as 'finished' too. */
export function saveCodeCache(stage: RunStage): void {
  if (typeof bundleLoader !== 'undefined') bundleLoader.save(stage);
}
