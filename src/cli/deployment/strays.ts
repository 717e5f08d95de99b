/** Finds the deployments of a project that today's sextet.toml does not describe, or that have lost their files. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isDirectory } from '../../system/durable-files.js';
import { runningDeployments } from '../../deploy/running/deployments.js';
import { canonical } from '../../deploy/running/directory-claim.js';
import { isAlive } from '../../deploy/up/launch.js';
import { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { orNull } from '../../system/user-error.js';
import { DEFAULT_DIR } from '../../terminal/common-options.js';
import { projectOf } from './project.js';
import { selectionOf } from './selection.js';

export interface Stray {
  readonly name: string;
  readonly dir: ClusterDirectory;
  readonly isRunning: boolean;
}

/**
 * A command with names leaves strays alone, and a parent with another name than the default may have the clusters of
 * other projects.
 */
export function straysOf(options: { dir: string }): Stray[] {
  const { names = [], parent = options.dir, deployments = [{ options }] } = selectionOf(options) ?? {};
  if (names.length > 0) return [];
  const [folder, top] = [projectOf(options), basename(parent) === DEFAULT_DIR ? canonical(resolve(parent)) : null];
  const running = runningDeployments().filter(
    (one) => !one.isDevelopment && (one.folder === folder || top === one.dir.path || top === dirname(one.dir.path)),
  );
  const stored =
    top !== null && isDirectory(top) ? [parent, ...readdirSync(top).map((name) => join(parent, name))] : [];
  const paths = [
    ...stored.filter((path) => existsSync(join(path, 'cluster.json'))),
    ...running.map(({ dir }) => dir.path),
  ];
  const seen = new Set(deployments.map((each) => canonical(resolve(each.options.dir))));
  return paths.flatMap((path) => {
    const [dir, real] = [new ClusterDirectory(path), canonical(resolve(path))];
    if (seen.has(real)) return [];
    seen.add(real);
    const found = running.find((one) => one.dir.path === real);
    // Windows shows only the recorded processes.
    const isRecorded =
      process.platform === 'win32' && Object.values(orNull(() => dir.running())?.pids ?? {}).some(isAlive);
    return { name: found?.name ?? basename(path), dir, isRunning: found !== undefined || isRecorded };
  });
}
