/** Parses the value of the option `like`, and combines it with the explicit options. */
import { IMAGE_NAMES, isNewer, type Match, matchImage } from '../../base/images.js';
import { type LoadableModuleName, moduleOfPath } from '../../base/modules.js';
import { type ProfileName, PROFILES } from '../../base/profiles.js';
import { engineVersionsOf, isServiceName, SERVICE_NAMES, type ServiceName } from '../../base/services/names.js';
import type { Service } from '../../base/services/rule.js';
import { findService } from '../../base/services/table.js';
import { nearest } from './file/nearest.js';

const TAG_HINT = 'an image may have a tag, as in redis:7, redis:8 or redis:7.4-alpine';
/** Completes the sentence "… must be". */
export const LIKE_NAMES = `one of ${[...IMAGE_NAMES, ...SERVICE_NAMES].join(', ')} (${TAG_HINT})`;

/** Like `LIKE_NAMES`, but lists the tags if `given` names a managed service. */
export function expectedLike(given: string): string {
  const [name = ''] = given.split(':');
  if (!isServiceName(name)) return LIKE_NAMES;
  return `${name} without a tag, or with one of the engine versions ${engineVersionsOf(name).join(', ')}`;
}

/** `[REGISTRY/][PATH/]NAME[:TAG][@DIGEST]`. A mirror puts any path before the image's own name. */
const REFERENCE = /^(?:[\w.-]+:\d+\/)?((?:[\w.-]+\/)*[a-z-]+)(?::([\w.-]+))?(?:@sha256:\w+)?$/;
/** Other builds of a known image. Their tags are the server's version too. */
const REBUILD = /^(?:bitnami(?:legacy|secure)?|grokzen)\/(redis|valkey)-(?:cluster|sentinel)$/;
const DEBIAN = 'debian|jessie|stretch|buster|bullseye|bookworm|trixie|forky';
const TAG = new RegExp(`^(?:v?(\\d+)(?:\\.(\\d+))?(?:\\.\\d+)?|latest|edge|unstable|alpine[\\d.]*|${DEBIAN})(?:-.+)?$`);

export interface Like extends Match {
  readonly name: string;
  /** True for the image of a cluster, such as `grokzen/redis-cluster`. */
  readonly isCluster: boolean;
  readonly service: Service | null;
}

/** Returns null for an unknown name. */
export function findLike(name: string): Like | null {
  const [service = ''] = name.split(':');
  if (isServiceName(service)) return findManagedService(service, name);
  const [, path = '', tag = 'latest'] = REFERENCE.exec(name) ?? [];
  const version = TAG.exec(tag)?.slice(1).filter(Boolean).map(Number);
  const [image = '', owner] = path.split('/').reverse();
  const names = [`${owner}/${image}`.replace(REBUILD, '$1'), image, `redis/${image}`, `valkey/${image}`];
  const match = version && names.map((each) => matchImage(each, version)).find(Boolean);
  if (!match || (match.rest && name !== image)) return null; // Upstash has no registry and no tags
  return { ...match, name, isCluster: image.endsWith('-cluster'), service: null };
}

function findManagedService(serviceName: ServiceName, name: string): Like | null {
  const version = /^[a-z-]+(?::(\d+)(?:\.(\d+))?)?$/.exec(name)?.slice(1).filter(Boolean).map(Number);
  const service = version && findService(serviceName, version);
  if (!service) return null;
  const { compat, modules, olderRelease, isSingleShard } = service;
  const match = { compat, modules, olderRelease, rest: false, isExact: olderRelease === null, isFloating: false };
  return { ...match, name, isCluster: isSingleShard, service };
}

/**
 * True if the image may have a directive that sextet does not know, because it is newer than its profile. A tag such as
 * `8` or `latest` may or may not be newer, so there a name that is close to a `known` one counts as misspelled.
 */
export function isNewerDirective(like: Like, name: string, known: () => readonly string[]): boolean {
  if (like.service !== null || like.rest || like.olderRelease !== null || !/^[a-z][\w.-]*$/.test(name)) return false;
  const version = TAG.exec(REFERENCE.exec(like.name)?.[2] ?? 'latest')!
    .slice(1)
    .filter(Boolean)
    .map(Number);
  const own = PROFILES[like.compat].version.split('.').map(Number);
  const isCertain = version.length > 0 && isNewer(version.join('.'), own);
  if ((!isCertain && (version.length > 1 || version[0]! < own[0]!)) || known().includes(name)) return false;
  return isCertain || nearest(name.replaceAll('_', '-'), known()) === null;
}

export function describeNewerDirectives({ name, compat }: Like, directives: readonly string[]): string {
  const { title, version } = PROFILES[compat];
  return `Ignoring ${directives.join(', ')}, which ${name} may have, but ${title} ${version} does not.`;
}

/** The reason why no front end combines a service with sentinels. */
export function describeNoSentinel({ title }: Service): string {
  return `${title} has no sentinels, and refuses the commands that they need`;
}

/** The options and directives that the user has given beside `like`. */
export interface Explicit {
  readonly hasCompat: boolean;
  readonly modules: readonly LoadableModuleName[] | null;
  /** The values of the `loadmodule` directives. */
  readonly loadmodule: readonly string[];
}

export interface Expansion {
  /** Null if the user has chosen the profile. */
  readonly compat: ProfileName | null;
  readonly modules: LoadableModuleName[];
  /** For an inexact match, the message that says what was chosen. */
  readonly note: string | null;
  /** The value for `warn-newer-than`, if the profile has commands that the image lacks. */
  readonly olderRelease: string | null;
  /** The value for `managed-service`. */
  readonly service: string | null;
}

export function expandLike(like: Like, explicit: Explicit): Expansion {
  const wanted = explicit.modules ?? like.modules;
  const modules = withoutLoaded(wanted, explicit.loadmodule);
  const service = like.service?.directive ?? null;
  if (explicit.hasCompat) return { compat: null, modules, note: null, olderRelease: null, service };
  const { title, version } = PROFILES[like.compat];
  const note =
    `No profile matches ${like.name} exactly. Using ${like.compat} (${title} ${version}) with ` +
    `${wanted.length === 0 ? 'no modules' : `the modules ${wanted.join(', ')}`}.`;
  return { compat: like.compat, modules, note: like.isExact ? null : note, olderRelease: like.olderRelease, service };
}

/** A server refuses to load a module twice, and the user's own `loadmodule` line may have arguments. */
export function withoutLoaded(
  modules: readonly LoadableModuleName[],
  loadmodule: readonly string[],
): LoadableModuleName[] {
  const loaded = loadmodule.flatMap((value) => value.split(/[\s"']/)).map(moduleOfPath);
  return modules.filter((module) => !loaded.includes(module));
}
