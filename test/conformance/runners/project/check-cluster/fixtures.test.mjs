/** `checkCluster` must fail the first test alone. */
import { Redis } from 'ioredis';
import { testWith } from 'sextet/vitest';

const test = testWith({
  server: { checkCluster: true, data: { a: '1', b: '2' } },
  client: ({ url }) => new Redis(url),
});

test.concurrent('crosses slots', ({ client }) => client.mget('a', 'b'));
test.concurrent('stays in one slot', ({ client }) => client.mget('a', '{a}b'));
