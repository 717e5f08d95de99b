/** A lock between processes, for the downloads that parts share while they run side by side. */
import { spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Runs synchronous `work` while no other process works on `path`. The lock belongs to the open file, so it outlives the
 * `flock` program and ends with this process. Without that program, which CI has, nothing is locked.
 */
export function exclusively(path, work) {
  mkdirSync(dirname(path), { recursive: true });
  const file = openSync(`${path}.lock`, 'w');
  try {
    spawnSync('flock', ['3'], { stdio: ['ignore', 'ignore', 'inherit', file] });
    return work();
  } finally {
    closeSync(file);
  }
}
