/** The images and services that the option `like` knows, and the profile, modules and endpoint of each. */
import { type LoadableModuleName, MODULE_NAMES, type ModuleName, MODULES } from './modules.js';
import { type ProfileName, identityOf } from './profiles.js';

type Row = readonly [
  names: readonly string[],
  since: readonly [major: number, minor: number],
  compat: ProfileName,
  modules: readonly LoadableModuleName[],
  flag?: 'inexact' | 'rest',
];

const STACK = ['redis/redis-stack', 'redis/redis-stack-server'];

/** The first row that fits applies. As on Docker Hub, a partial version is the newest of its series: 7 is 7.4. */
// biome-ignore format: a table
const TABLE: readonly Row[] = [
  [['redis'],                   [8, 0], 'redis-8',   MODULE_NAMES],
  [['redis'],                   [7, 2], 'redis-8',   []],
  [['redis'],                   [0, 0], 'redis-7.0', []],
  [STACK,                       [7, 2], 'redis-8',   MODULE_NAMES,                'inexact'],
  [STACK,                       [0, 0], 'redis-7.0', MODULE_NAMES,                'inexact'],
  [['valkey/valkey', 'valkey'], [0, 0], 'valkey-9',  []],
  [['valkey/valkey-bundle'],    [0, 0], 'valkey-9',  ['json', 'bloom', 'search'], 'inexact'],
  [['upstash'],                 [0, 0], 'redis-8',   ['json'],                    'rest'],
];

/** The releases before those of the profiles, for the directive `warn-newer-than`. */
const RELEASES = {
  redis: ['2.8', '3.0', '3.2', '4.0', '5.0', '6.0', '6.2', '7.0', '7.2', '7.4', '8.0', '8.2', '8.4', '8.6'],
  valkey: ['7.2', '8.0', '8.1', '9.0'],
} as const;
export const RELEASE_NAMES: readonly string[] = [...new Set([...RELEASES.redis, ...RELEASES.valkey])].sort();

/** Compares major and minor version. A missing number in `than` stands for the newest. */
export function isNewer(version: string, [major = Infinity, minor = Infinity]: readonly number[]): boolean {
  const [ownMajor = 0, ownMinor = 0] = version.split('.').map(Number);
  return (ownMajor - major || ownMinor - minor) > 0;
}

export const IMAGE_NAMES = [...new Set(TABLE.map(([[name]]) => name))];

export interface Match {
  readonly compat: ProfileName;
  readonly modules: readonly LoadableModuleName[];
  readonly rest: boolean;
  /** False if the tag has no version or another one than the profile, or the image has other builds of the modules. */
  readonly isExact: boolean;
  /** True if the match is inexact only because a tag such as `latest` moves on to newer releases. */
  readonly isFloating: boolean;
  /** The image's release, such as `7.4`, if the profile is a later one. */
  readonly olderRelease: string | null;
}

/** `version` has up to two numbers. Returns null for an unknown image. */
export function matchImage(image: string, given: readonly number[]): Match | null {
  const version = given.length === 0 && STACK.includes(image) ? [7] : given; // Redis 8 has replaced Redis Stack
  const [major = Number.POSITIVE_INFINITY, minor = Number.POSITIVE_INFINITY] = version;
  const row = TABLE.find(([names, since]) => names.includes(image) && (major - since[0] || minor - since[1]) >= 0);
  if (row === undefined) return null;
  const [, , compat, modules, flag] = row;
  const actual = identityOf(compat).version.split('.').map(Number);
  const isFloating = version.length === 0 && flag === undefined;
  const isExact = flag !== 'inexact' && !isFloating && version.every((part, i) => part === actual[i]);
  const releases = isNewer(identityOf(compat).version, version) ? RELEASES[identityOf(compat).server] : [];
  const olderRelease = releases.findLast((release) => !isNewer(release, version)) ?? releases[0] ?? null;
  return { compat, modules, rest: flag === 'rest', isExact, isFloating, olderRelease };
}

/** Returns a sentence that names the images with a command. Front ends rewrite `--like NAME` in their own syntax. */
export function describeImagesWith(profiles: readonly ProfileName[], module: ModuleName | null): string {
  const hasCommand = (name: string): boolean => {
    const [image, tag] = name.split(':');
    const { compat, modules } = matchImage(image, tag.split('.').map(Number))!;
    const isOn = module === null || MODULES[module].partOf === compat || modules.some((each) => each === module);
    return isOn && profiles.includes(compat);
  };
  const usual = ['redis:7.0', 'valkey/valkey:9', 'redis:8'].filter(hasCommand);
  const names = usual.length > 0 ? usual : ['redis/redis-stack:7.0', 'valkey/valkey-bundle:9'].filter(hasCommand);
  return names.length === 0 ? '' : `The option ${names.map((name) => `--like ${name}`).join(' or ')} includes it.`;
}
