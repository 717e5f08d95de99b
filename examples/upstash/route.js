import { Ratelimit } from '@upstash/ratelimit';
import { Redis } from '@upstash/redis';

const redis = Redis.fromEnv();
const limiter = new Ratelimit({ redis, limiter: Ratelimit.tokenBucket(2, '1 h', 2) });

export async function like(user) {
  const { success } = await limiter.limit(user);
  if (!success) return new Response('Too many requests', { status: 429 });
  return Response.json({ likes: await redis.incr('likes') });
}
