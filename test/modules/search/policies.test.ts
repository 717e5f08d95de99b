import { expect, test } from 'vitest';
import { startSearch } from './start.js';

const WARNING = 'Coordinator failed to execute the query due to insufficient memory';
const HYBRID = 'SEARCH oak VSIM @v $v PARAMS 2 v abcd';

function startAboveMaxmemory(...conf: string[]) {
  const server = startSearch('redis-8', ...conf);
  server.call('FT.CREATE trees SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2');
  server.call('HSET a t oak v abcd');
  server.call('CONFIG SET maxmemory 1');
  return server;
}

test('by default, a query runs in full above maxmemory', () => {
  const { raw } = startAboveMaxmemory();
  expect(raw('CONFIG GET search-on-oom')).toContain('ignore');
  expect(raw('FT.SEARCH trees oak NOCONTENT')).toBe('*2\r\n:1\r\n$1\r\na\r\n');
});

test('search-on-oom return gives an empty result above maxmemory, with a warning where the reply has room', () => {
  const { raw } = startAboveMaxmemory('search-on-oom return');
  expect(raw('FT.SEARCH trees oak')).toBe('*1\r\n:0\r\n');
  expect(raw('FT.AGGREGATE trees oak WITHCURSOR')).toBe('*2\r\n*1\r\n:0\r\n:0\r\n');
  expect(raw('FT.AGGREGATE trees oak LOAD 1 format')).toBe('*1\r\n:0\r\n');
  expect(raw('FT.AGGREGATE trees oak FORMAT XML')).toContain('FORMAT XML is not supported');
  expect(raw(`FT.HYBRID trees ${HYBRID}`)).toContain(`:0\r\n+results\r\n*0\r\n+warnings\r\n*1\r\n+${WARNING}`);
  raw('HELLO 3');
  for (const line of ['SEARCH trees oak', 'AGGREGATE trees oak WITHCURSOR', 'PROFILE trees SEARCH QUERY oak'])
    expect(raw(`FT.${line}`)).toContain(`+results\r\n*0\r\n+warning\r\n*1\r\n+${WARNING}`);
  expect(raw('INFO search')).toContain('search_coord_total_query_warnings_oom:7\r\n');
  raw('CONFIG SET maxmemory 0');
  expect(raw('FT.SEARCH trees oak')).toContain('+total_results\r\n:1\r\n');
});

test('with search-monitor-expiration no, expired keys and fields match until they are deleted', () => {
  const { node, call, raw } = startSearch('redis-8', 'enable-debug-command yes');
  const count = (index: string): string => raw(`FT.SEARCH ${index} oak LIMIT 0 0`).split('\r\n')[1];
  for (const line of ['DEBUG SET-ACTIVE-EXPIRE 0', 'FT.CREATE old SCHEMA t TEXT', 'HSET a t oak', 'HSET b t oak u 1'])
    call(line);
  call('PEXPIRE a 10');
  call('HPEXPIRE b 10 FIELDS 1 t');
  node.advance(20);
  expect(count('old')).toBe(':0');
  call('CONFIG SET search-monitor-expiration no');
  call('FT.CREATE new SCHEMA t TEXT');
  expect([count('old'), count('new')]).toEqual([':2', ':2']);
  expect(raw('FT.SEARCH old oak').match(/oak/g)).toHaveLength(2);
  call('GET a');
  expect(count('old')).toBe(':1');
  call('CONFIG SET search-monitor-expiration yes');
  expect([count('old'), count('new')]).toEqual([':0', ':0']);
});
