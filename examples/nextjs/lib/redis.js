import { Redis } from 'ioredis';
import { redisUrl } from 'sextet/dev';

// Connects on first use, because `next build` imports every route.
export async function getRedis() {
  const url = await redisUrl();
  // A global keeps one connection across hot reloads.
  globalThis.redis ??= new Redis(url);
  return globalThis.redis;
}
