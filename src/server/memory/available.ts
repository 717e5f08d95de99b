import { freemem, totalmem } from 'node:os';

/**
 * Estimates the memory that this process could still get.
 *
 * On Linux and Windows, `os.freemem()` includes the caches that the system would give up. On macOS and the BSDs it
 * counts only unused pages, often less than 1 % on a healthy machine, so only this process' own use is known there.
 */
export function availableMemoryBytes(): number {
  if (process.platform === 'linux' || process.platform === 'win32') return freemem();
  const { rss, heapTotal, external } = process.memoryUsage();
  // The resident size leaves out the pages that macOS has compressed.
  return Math.max(0, totalmem() - Math.max(rss, heapTotal + external));
}
