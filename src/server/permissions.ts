/** What Node's permission model allows. A denied call throws at once, even where other failures are events. */

const permission = (process as { permission?: { has(scope: string, path?: string): boolean } }).permission;

export const HAS_PERMISSION_MODEL: boolean = permission !== undefined;

export const MAY_SPAWN: boolean = permission?.has('child') ?? true;

export const SPAWN_DENIED = "Node's permission model denies child processes (see --allow-child-process)";

export const mayRead = (path: string): boolean => permission?.has('fs.read', path) ?? true;
