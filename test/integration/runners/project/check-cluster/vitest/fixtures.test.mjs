/** `checkCluster` must fail the first test alone. */
import { createRequire } from 'node:module';
import { testWith } from 'sextet/vitest';

// The project's alias would turn an import into `sextet/ioredis`, which has servers of its own.
const { Redis } = createRequire(import.meta.url)('ioredis');

const test = testWith({
  server: { checkCluster: true, data: { a: '1', b: '2' } },
  client: ({ url }) => new Redis(url),
});

test.concurrent('crosses slots', ({ client }) => client.mget('a', 'b'));
test.concurrent('stays in one slot', ({ client }) => client.mget('a', '{a}b'));
