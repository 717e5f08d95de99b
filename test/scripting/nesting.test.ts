/** Nested replies to and from scripts, including the depth limit of Redis 7.0.15. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

const TOO_DEEP = '-ERR reached lua stack limit\r\n';

describe("a script's nested or cyclic return value", () => {
  const run = (script: string): string => new TestNode().connect().run('EVAL', script, '0');

  test.each([
    ['an array', 'local a = {} a[1] = {a} return a', '*1\r\n', 7995, 1],
    ['a map value', 'local a = {map={}} a.map.x = a return a', '*2\r\n$1\r\nx\r\n', 2664, 2],
    ['a map value with an integer key', 'local a = {map={}} a.map[1] = a return a', '*2\r\n:1\r\n', 2664, 2],
    ['an element of a set', 'local a = {set={}} a.set[a] = true return a', '*1\r\n', 2665, 1],
  ])('a cycle through %s is cut off at the same depth as in Redis', (_what, script, head, times, errors) => {
    const reply = run(script);
    expect(reply.startsWith(head.repeat(times))).toBe(true);
    expect(reply.split(TOO_DEEP).length - 1).toBe(errors);
  });

  test('nested tables are written depth first', () => {
    expect(run("return {1, {2, {3, {}}, {map={x={4}}}, 5}, {ok='y'}, 6}")).toBe(
      '*4\r\n:1\r\n*4\r\n:2\r\n*2\r\n:3\r\n*0\r\n*2\r\n$1\r\nx\r\n*1\r\n:4\r\n:5\r\n+y\r\n:6\r\n',
    );
  });
});

test("each error in a script's reply is counted in INFO errorstats", () => {
  const client = new TestNode().connect();
  client.run('EVAL', "return {redis.error_reply('A x'), {redis.error_reply('B y')}, redis.error_reply('A z')}", '0');
  expect(client.run('INFO', 'errorstats')).toMatch(/errorstat_A:count=2\r\nerrorstat_B:count=1\r\n/);
});

test("after a script's reply could not be written, the next script runs normally", () => {
  const server = new TestNode();
  const client = server.connect();
  const { out } = server.node;
  const { bulk } = out;
  out.bulk = () => {
    throw new RangeError('no memory');
  };
  expect(client.run('EVAL', "return 'a'", '0')).toMatch(/^-ERR Insufficient memory/);
  out.bulk = bulk;
  expect(client.run('EVAL', 'return 5', '0')).toBe(':5\r\n');
});

test('redis.call with thousands of arguments can return a nested reply', () => {
  const ask = (count: number): string => {
    const names = `local a = {} for i = 1, ${count} do a[i] = 'client|kill' end`;
    const script = `${names} redis.setresp(3) return redis.call('command', 'docs', unpack(a))`;
    return new TestNode().connect().run('EVAL', script, '0');
  };
  const one = ask(1);
  expect(one).toContain('client|kill');
  expect(ask(7990)).toHaveLength(one.length); // the order of table keys is unspecified
});
