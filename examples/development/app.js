import { Redis } from 'ioredis';
import { redisUrl } from 'sextet/dev';

const redis = new Redis(await redisUrl());
console.log(`Start number ${await redis.incr('starts')}`);
await redis.quit();
