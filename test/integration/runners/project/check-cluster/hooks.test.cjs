/** `checkCluster` must fail the first test alone, and still close its client. RUNNER names the fixtures. */
const { Redis } = require('ioredis');
const { useClient, useServer } = require(`sextet/${process.env.RUNNER}`);
const { describe, it } = process.env.RUNNER === 'node-test' ? require('node:test') : globalThis;

describe('checkCluster', () => {
  const server = useServer({ checkCluster: true, data: { a: '1', b: '2' } });
  const client = useClient(() => new Redis(server.url));
  it('crosses slots', () => client.mget('a', 'b'));
  it('stays in one slot', () => client.mget('a', '{a}b'));
});
