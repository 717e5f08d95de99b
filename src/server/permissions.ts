/** What Node's permission model allows. A denied call throws at once, even where other failures are events. */

const permission = (process as { permission?: { has(scope: string, path?: string): boolean } }).permission;

export const HAS_PERMISSION_MODEL: boolean = permission !== undefined;

export const MAY_SPAWN: boolean = permission?.has('child') ?? true;

export const SPAWN_DENIED = "Node's permission model denies child processes (see --allow-child-process)";

export const mayRead = (path: string): boolean => permission?.has('fs.read', path) ?? true;

/** By the `permission` of an ERR_ACCESS_DENIED. */
const DENIALS: Readonly<Record<string, readonly [action: string, flag: string]>> = {
  FileSystemRead: ['reading', '--allow-fs-read'],
  FileSystemWrite: ['writing', '--allow-fs-write'],
  ChildProcess: ['child processes', '--allow-child-process'],
  WorkerThreads: ['worker threads', '--allow-worker'],
};

/** Returns null for an error that does not come from the permission model. */
export function describeDenial(error: unknown): string | null {
  if (!(error instanceof Error && 'code' in error && error.code === 'ERR_ACCESS_DENIED')) return null;
  const { permission: name = '', resource } = error as { permission?: string; resource?: string };
  const denial = DENIALS[name];
  if (denial === undefined) return `Node's permission model denies an operation: ${name || error.message}`;
  const [action, flag] = denial;
  const path = resource && name.startsWith('FileSystem') ? ` ${JSON.stringify(resource)}` : '';
  return `Node's permission model denies ${action}${path} (see ${flag})`;
}
