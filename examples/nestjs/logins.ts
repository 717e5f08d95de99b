import { Injectable, Module, type OnModuleDestroy } from '@nestjs/common';
import { Redis } from 'ioredis';

@Injectable()
export class LoginsService implements OnModuleDestroy {
  constructor(private readonly redis: Redis) {}

  /** Allows three attempts in 15 minutes. */
  async mayTry(user: string): Promise<boolean> {
    const key = `attempts:${user}`;
    const attempts = await this.redis.incr(key);
    await this.redis.expire(key, 900, 'NX');
    return attempts <= 3;
  }

  onModuleDestroy(): void {
    this.redis.disconnect();
  }
}

@Module({
  providers: [LoginsService, { provide: Redis, useFactory: () => new Redis(process.env.REDIS_URL!) }],
  exports: [LoginsService],
})
export class LoginsModule {}
