/** The lease and the probes, against mock servers. The error replies are those of Redis 6.2 and 7.0. */
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { requireReadableKeys, requireWritable } from '../../src/admin/acceptance.js';
import { requireLease } from '../../src/admin/lease.js';
import { exclusively, type Operator } from '../../src/admin/operator.js';
import type { ReachableNode, Survey } from '../../src/admin/survey.js';
import { Connection } from '../../src/client/connection.js';
import { closeServers, serve } from '../support/mock-server.js';

afterEach(closeServers);

const bulk = (text: string): string => `$${text.length}\r\n${text}`;
const UNKNOWN = '-ERR unknown command `FUNCTION`, with args beginning with: `DELETE`, `sextet-probe`, ';
const DENIED = "-NOPERM this user has no permissions to run the 'x' command";

/** `replies` has the reply to each request that contains its key. Other requests get OK. */
async function nodeWith(replies: Record<string, string>, info = ''): Promise<ReachableNode> {
  const answer = (request: string): string =>
    `${Object.entries(replies).find(([word]) => request.includes(word))?.[1] ?? '+OK'}\r\n`;
  const address = await serve((chunk) =>
    chunk
      .split(/^(?=\*\d)/m)
      .map(answer)
      .join(''),
  );
  const connection = await Connection.open(address, null);
  onTestFinished(() => connection.close());
  return {
    member: { name: 'node' },
    connection,
    info: `\r\n${info}\r\n`,
    line: { slots: [] },
  } as unknown as ReachableNode;
}

test.each([
  ['goes on after one lost connection', 1, '', true],
  ['ends when all connections are lost', 2, '', false],
  ['ends if another command has it now', 1, 'id=9 addr=10.0.0.1:1 fd=8 name=sextet-change:move:1 ', false],
])('the lease %s', async (_, lostCount, clients, goesOn) => {
  const replies = { LIST: bulk('') };
  const withSurvey: Operator['withSurvey'] = async (work) =>
    work({ nodes: [await nodeWith(replies), await nodeWith(replies)] } as unknown as Survey);
  const surveys: Survey[] = [];
  const operator = { withSurvey: (work) => withSurvey((found) => work(surveys[surveys.push(found) - 1])) } as Operator;
  const run = exclusively(operator, 'rebalance', (holder) => {
    for (const node of surveys[0].nodes.slice(0, lostCount)) node.connection?.close();
    replies.LIST = bulk(clients);
    return holder.withSurvey(async () => 'moved');
  });
  if (goesOn) expect(await run).toBe('moved');
  else await expect(run).rejects.toThrow('its lease');
});

test('the stand-in of redis-cli only warns if CLIENT is denied', async () => {
  expect(await requireLease([await nodeWith({ CLIENT: DENIED })], 'fix')).toContain('refused CLIENT LIST');
});

test('a target without FUNCTION is asked with MIGRATE whether it accepts writes', async () => {
  const check = async (MIGRATE: string) =>
    requireWritable(await nodeWith({ FUNCTION: UNKNOWN, MIGRATE }, 'min_slaves_good_slaves:0'));
  await expect(check('-NOREPLICAS Not enough good replicas to write.')).rejects.toThrow('refuses writes');
  expect(await check('-ERR value is not an integer or out of range')).toEqual([]);
  for (const reply of [DENIED, '-MOVED 0 127.0.0.1:7000'])
    expect(await check(reply)).toEqual([expect.stringContaining('unknown whether')]);
});

test('a target without FUNCTION is judged by its version whether it can read the keys', async () => {
  const check = async (rdbVersion: number, version: string, FUNCTION: string) => {
    const DUMP = bulk(`\0\0${String.fromCharCode(rdbVersion)}\0checksum`);
    const replies = { COUNTKEYSINSLOT: ':1', GETKEYSINSLOT: `*1\r\n${bulk('key')}`, DUMP };
    const from = await nodeWith(replies, '# Keyspace\r\ndb0:keys=1000,expires=0');
    return requireReadableKeys({ from, to: await nodeWith({ FUNCTION }, `redis_version:${version}`), slots: [1] });
  };
  await expect(check(10, '6.2.14', UNKNOWN)).rejects.toThrow('RDB version 10');
  expect(await check(9, '6.2.14', UNKNOWN)).toEqual([]);
  expect(await check(12, '7.0.15', DENIED)).toEqual([expect.stringContaining('unknown whether')]);
});
