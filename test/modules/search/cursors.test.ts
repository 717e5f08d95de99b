/** Cursors that load their rows page by page, on one server and in a cluster. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startCluster, startServer } from '../../../src/package/start.js';
import { Loader } from '../../../src/modules/search/execution/loader.js';
import { startSearch } from './start.js';

const COUNT = 60;
const run = (target, line: string) => target.command(...line.split(' '));
const range = (length: number) => Array.from({ length }, (_, i) => i);
const keyOf = (n: number) => `crate:${100 + n}`;

describe.each(['server', 'cluster'])('%s', (kind) => {
  let target = null;
  let snapshot = null;
  let reads = 0;

  /** In a cluster, each read goes to another node. */
  const read = (id: number) => run(target.nodes?.[reads++ % target.nodes.length] ?? target, `FT.CURSOR READ i ${id}`);

  async function pagesOf(line: string, afterFirst = async () => {}) {
    let [page, id] = await run(target.nodes?.[0] ?? target, `FT.AGGREGATE i ${line}`);
    const pages = [page.slice(1)];
    await afterFirst();
    while (id !== 0) {
      [page, id] = await read(id);
      pages.push(page.slice(1));
    }
    return pages;
  }

  beforeAll(async () => {
    const options = { modules: ['search'], clock: 'manual', config: { 'search-tie-order': 'key' } };
    target = await (kind === 'server' ? startServer(options) : startCluster({ ...options, replicas: 1 }));
    await run(target, 'FT.CREATE i PREFIX 1 crate: SCHEMA n NUMERIC state TAG');
    for (const n of range(COUNT)) await run(target, `HSET ${keyOf(n)} n ${n} state full`);
    snapshot = await target.snapshot();
  });
  afterAll(() => target.close());

  test.each([
    'LOAD *',
    'LOAD 1 n FILTER @n%9==0 APPLY @n*2 AS x',
    'LOAD 1 n FILTER @n>57',
    'LOAD 1 n FILTER @n%2 LIMIT 6 11',
    'LIMIT 3 20 LOAD 1 n FILTER @n%2',
    'LOAD 1 n SORTBY 2 @n DESC MAX 12',
  ])('the pages of %s add up to its result', async (steps) => {
    const [, ...rows] = await run(target, `FT.AGGREGATE i * ${steps}`);
    const pages = await pagesOf(`* ${steps} WITHCURSOR COUNT 4`);
    expect(pages).toEqual(range(1 + (rows.length >> 2)).map((i) => rows.slice(4 * i, 4 * i + 4)));
  });

  test('the first page loads only its own documents', async () => {
    const loads = vi.spyOn(Loader.prototype, 'hashFields');
    onTestFinished(() => loads.mockRestore());
    const [, id] = await run(target, 'FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 5');
    expect(loads).toHaveBeenCalledTimes(5);
    expect(await run(target, `FT.CURSOR DEL i ${id}`)).toBe('OK');
  });

  test('a later page has the current values of the documents that still match', async () => {
    onTestFinished(() => target.restore(snapshot));
    const pages = await pagesOf('@state:{full} LOAD 1 n WITHCURSOR COUNT 7', async () => {
      for (const line of [
        `DEL ${keyOf(0)}`,
        `DEL ${keyOf(20)}`,
        `HSET ${keyOf(0)} n 0 state full`,
        `HSET ${keyOf(1)} n 1001`,
        `HSET ${keyOf(21)} state empty`,
        `PEXPIRE ${keyOf(22)} 5`,
        `HSET ${keyOf(23)} n 1023`,
        `HSET ${keyOf(99)} n 99 state full`,
      ])
        await run(target, line);
      await target.advance(10);
    });
    expect(pages.flat().map(([, n]) => Number(n))).toEqual(range(COUNT).toSpliced(20, 4, 1023));
  });

  test('a later page matches with the shortest prefix of the first page', async () => {
    const setMinPrefix = (length: number) =>
      Promise.all((target.nodes ?? [target]).map((node) => run(node, `CONFIG SET search-min-prefix ${length}`)));
    await setMinPrefix(1);
    const pages = await pagesOf('@state:{f*} LOAD 1 n WITHCURSOR COUNT 7', async () => {
      await setMinPrefix(2);
      await run(target, `HSET ${keyOf(0)} n 0`);
    });
    expect(pages.flat().map(([, n]) => Number(n))).toEqual(range(COUNT));
  });

  test('dropping the index ends the cursor', async () => {
    onTestFinished(() => target.restore(snapshot));
    const drop = async () => void (await run(target, 'FT.DROPINDEX i'));
    await expect(pagesOf('* WITHCURSOR COUNT 7', drop)).rejects.toThrow('Cursor not found');
  });

  test.runIf(kind === 'cluster')('two clients of one cursor get each row once', async () => {
    const [, id] = await run(target.nodes[0], 'FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 2');
    const pages = await Promise.all(range(4).map(() => read(id)));
    const numbers = pages.flatMap(([page]) => page.slice(1).map(([, n]) => Number(n)));
    expect(numbers.sort()).toEqual(range(10).slice(2));
  });

  test.runIf(kind === 'cluster')('slot moves and a failover neither repeat nor skip a row', async () => {
    const pages = await pagesOf('* LOAD 1 __key WITHCURSOR COUNT 7', async () => {
      for (const key of [keyOf(1), keyOf(30)])
        await target.moveSlot(
          key,
          target.primaries.find((node) => node !== target.primaryOf(key)),
        );
      await target.failover(target.replicasOf(target.primaries[1])[0]);
    });
    expect(pages.flat().map(([, key]) => key)).toEqual(range(COUNT).map(keyOf));
  });
});

test('a cursor keeps keys instead of values, and a failed page can be read again', () => {
  const { call } = startSearch('redis-8');
  const used = () => Number(call('INFO modules').match(/search_used_memory_indexes:(\d+)/)[1]);
  call('FT.CREATE i SCHEMA n NUMERIC');
  for (const n of range(200)) call(`HSET ${keyOf(n)} weight ${n === 2 ? 'unknown' : n} note`, 'x'.repeat(2000));
  const [, id] = call('FT.AGGREGATE i * LOAD 2 weight note APPLY @weight+1 AS w WITHCURSOR COUNT 2');
  const withCursor = used();
  expect(call(`FT.CURSOR READ i ${id}`).message).toContain('Could not convert');
  call(`HSET ${keyOf(2)} weight 7`);
  expect(
    call(`FT.CURSOR READ i ${id}`)[0]
      .slice(1)
      .map((row) => row.at(-1)),
  ).toEqual(['8', '4']);
  call(`FT.CURSOR DEL i ${id}`);
  expect(withCursor - used()).toSatisfy((bytes: number) => bytes > 0 && bytes < 50_000);
});

test('a cursor ends when the selector that allowed its keys loses the command', () => {
  const { call } = startSearch('redis-7.0');
  call('FT.CREATE i SCHEMA n NUMERIC');
  for (const n of range(5)) call(`HSET ${keyOf(n)} n ${n}`);
  call('ACL SETUSER clerk on >secret +@all ~own:*', '(~crate:* +@all)');
  call('AUTH clerk secret');
  const [, id] = call('FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1');
  expect(call(`FT.CURSOR READ i ${id}`)).toEqual([[1, ['n', '1']], id]);
  call('ACL SETUSER clerk clearselectors', '(~crate:* +hset)');
  expect(call(`FT.CURSOR READ i ${id}`).message).toBe('Cursor not found');
});

test.each([
  ['FT.CURSOR NEXT i 1', 'unknown subcommand'],
  ['FT.CURSOR DEL i', "wrong number of arguments for 'FT.CURSOR|DEL'"],
  ['FT.CURSOR READ i 1 SIZE 2', 'Unknown argument `SIZE`'],
  ['FT.CURSOR READ i 1 COUNT x', 'Bad value for COUNT: `x`'],
  ['FT.CURSOR READ gone 1', 'Index not found: gone'],
  ['FT.AGGREGATE i * WITHCURSOR', 'INDEX_CURSOR_LIMIT of 0'],
])('redis-8 refuses %s', (line, error) => {
  const { call } = startSearch('redis-8', 'search-index-cursor-limit 0');
  call('FT.CREATE i SCHEMA n NUMERIC');
  expect(call(line).message).toContain(error);
});
