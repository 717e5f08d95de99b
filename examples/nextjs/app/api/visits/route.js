import { getRedis } from '../../../lib/redis.js';

export async function GET() {
  const redis = await getRedis();
  return Response.json({ visits: await redis.incr('visits') });
}
