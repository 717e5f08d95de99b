import { Test } from '@nestjs/testing';
import { Redis } from 'ioredis';
import { test } from 'sextet/vitest';
import { expect, onTestFinished } from 'vitest';
import { LoginsModule, LoginsService } from './logins.js';

test('three attempts lock a user out for 15 minutes', async ({ server }) => {
  const app = await Test.createTestingModule({ imports: [LoginsModule] })
    .overrideProvider(Redis)
    .useValue(new Redis(server.url))
    .compile();
  onTestFinished(() => app.close());
  const logins = app.get(LoginsService);

  for (const isAllowed of [true, true, true, false]) {
    expect(await logins.mayTry('alice')).toBe(isAllowed);
  }
  await server.advance(16 * 60_000);
  expect(await logins.mayTry('alice')).toBe(true);
});
