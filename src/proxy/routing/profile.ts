/** Chooses the profile for the commands that the proxy parses itself. */
import { PROFILES, type Profile } from '../../base/profiles.js';
import type { Reply } from '../../resp/reply-parser.js';
import { textOf } from '../frames.js';
import type { Catalog } from './catalog.js';

/** `hello` is a node's HELLO reply. Redis 7.2 and 7.4 are closer to Redis 8 than to 7.0. */
export function profileOf(hello: ReadonlyMap<string, Reply>, catalog: Catalog): Profile {
  // With `extended-redis-compatibility`, Valkey calls itself Redis.
  if (textOf(hello.get('server')) === 'valkey' || catalog.all.some(({ name }) => name === 'commandlog'))
    return PROFILES['valkey-9'];
  const [major, minor] = textOf(hello.get('version')).split('.').map(Number);
  return PROFILES[major > 7 || (major === 7 && minor >= 2) ? 'redis-8' : 'redis-7.0'];
}
