/** Tests when `untilReplicasListed` returns, using a mock primary and replica whose links a test controls. */
import { expect, test } from 'vitest';
import { untilReplicasListed } from '../../../src/deploy/up/listed-replicas.js';

const PRIMARY = 'a'.repeat(40);
const REPLICA = 'b'.repeat(40);

/** The link to `unlinked` is down for the first three polls. The primary lists its replica after a MEET. */
function shardWith(unlinked: string) {
  const meets = [];
  const nodeOf = (id: string) => {
    let polls = 0;
    const isDown = (other: string) => other === unlinked && other !== id && polls <= 3;
    const line = (other: string, port: number, role: string, slots: string) =>
      `${other} 127.0.0.1:${port}@1${port} ${other === id ? 'myself,' : ''}${role} 0 0 1 ` +
      `${isDown(other) ? 'disconnected' : 'connected'} ${slots}\n`;
    async function text() {
      polls++;
      return line(PRIMARY, 7000, 'master -', '0-16383') + line(REPLICA, 7001, `slave ${PRIMARY}`, '');
    }
    async function ask(_cluster: string, subcommand: string, ...args) {
      if (subcommand === 'MEET') return meets.push({ args, isDown: isDown(PRIMARY) });
      const replicas = id === REPLICA || meets.length > 0 ? [['127.0.0.1', 7001, REPLICA]] : [];
      return [[0, 16383, ['127.0.0.1', 7000, PRIMARY], ...replicas]];
    }
    return { connection: { text, ask } };
  };
  return { nodes: [nodeOf(PRIMARY), nodeOf(REPLICA)], meets };
}

test.each([
  ['primary', PRIMARY],
  ['replica', REPLICA],
])('the wait goes on while no node has a link to the %s', async (_role, unlinked) => {
  const { nodes, meets } = shardWith(unlinked);
  expect(await untilReplicasListed(nodes)).toBe(true);
  expect(meets).toEqual([{ args: ['127.0.0.1', 7000, 17000], isDown: false }]);
});
