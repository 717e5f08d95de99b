/** Groups this user's launched processes into deployments, and finds the project of each. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { DEFAULT_DIR } from '../defaults.js';
import { ClusterDirectory } from '../directory/cluster-directory.js';
import { orNull } from '../../system/user-error.js';
import { canonical } from './directory-claim.js';
import { type Launched, launchedProcesses } from './launched.js';
import { listeningPortsOf } from './listeners.js';

export interface RunningDeployment {
  readonly dir: ClusterDirectory;
  /** The folder of its project. Null for a directory that only --dir names. */
  readonly folder: string | null;
  /** The name of the table in sextet.toml that it was started from. */
  readonly name: string | null;
  readonly isDevelopment: boolean;
  /** True if the directories of all servers have been deleted. */
  readonly isRemoved: boolean;
  readonly servers: readonly Launched[];
  readonly proxy: Launched | null;
}

/** Leaves out the temporary servers of the test API and of tools, whose directories have no cluster.json. */
export function runningDeployments(): RunningDeployment[] {
  const all = launchedProcesses().filter(({ isOwn }) => isOwn);
  const paths = new Set(all.filter(({ role }) => role !== 'proxy').map(({ dir }) => dir));
  return [...paths].sort().flatMap((path) => {
    const dir = new ClusterDirectory(path);
    const servers = all.filter((one) => one.dir === path && one.role !== 'proxy');
    const isRemoved = servers.every((one) => one.isRemoved);
    const isDevelopment = servers.every(({ role }) => role === 'development');
    if (!isRemoved && !(isDevelopment ? dir.isDevelopment : existsSync(join(path, 'cluster.json')))) return [];
    const proxy = all.find((one) => one.dir === path && one.role === 'proxy') ?? null;
    const project = isDevelopment ? { folder: dirname(path), name: null } : projectOf(dir, servers);
    return { dir, ...project, isDevelopment, isRemoved, servers, proxy };
  });
}

function projectOf(dir: ClusterDirectory, servers: readonly Launched[]): Pick<RunningDeployment, 'folder' | 'name'> {
  const { path } = dir;
  const origin = servers.find((one) => one.origin?.names[path] !== undefined)?.origin;
  if (origin) return { folder: origin.folder, name: origin.names[path]! };
  if (basename(path) === DEFAULT_DIR) return { folder: dirname(path), name: null };
  if (basename(dirname(path)) === DEFAULT_DIR) return { folder: dirname(dirname(path)), name: basename(path) };
  // A launcher that has read the file and has not listed this directory had it from --dir.
  const description = servers.some((one) => one.origin) ? null : orNull(() => dir.describe());
  return { folder: description?.applied || description?.fileKeys ? enclosingProject(path) : null, name: null };
}

function enclosingProject(folder: string): string | null {
  if (['sextet.toml', '.git'].some((name) => existsSync(join(folder, name)))) return folder;
  return dirname(folder) === folder ? null : enclosingProject(dirname(folder));
}

/** True if a directory holds a deployment, or held one whose nodes are still running. */
export function hasDeployment(path: string): boolean {
  if (existsSync(join(path, 'cluster.json'))) return true;
  const real = canonical(resolve(path));
  return runningDeployments().some(({ dir, isDevelopment }) => dir.path === real && !isDevelopment);
}

/** Returns the deployment that listens on a port, and its process. */
export function deploymentOn(port: number): { deployment: RunningDeployment; listener: Launched } | null {
  const all = runningDeployments().flatMap((deployment) =>
    [...deployment.servers, ...(deployment.proxy ? [deployment.proxy] : [])].map((listener) => ({
      deployment,
      listener,
    })),
  );
  const ports = listeningPortsOf(all.map(({ listener }) => listener.pid));
  return all.find(({ listener }) => ports.get(listener.pid)?.includes(port)) ?? null;
}
