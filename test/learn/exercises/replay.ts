import { assert, expect } from 'vitest';
import type { Failed } from '../../../src/learn/exercises/types.js';
import { readLink } from '../../../src/learn/playback/link.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import { compileLua } from '../../../src/server/lua-module.js';

/** Opens a link as the lab does. Unlike the grader, the lab has Lua, which changes the nodes' configuration. */
export function open(link: string): { playback: Playback; atMs: number } {
  const read = readLink(link);
  if ('wrong' in read) assert.fail(read.wrong);
  return { playback: new Playback(read.scenario, { lessons: [], lua: compileLua }), atMs: read.atMs };
}

export function expectReplay({ link, checksum }: Failed): void {
  const { playback, atMs } = open(link);
  const { marks } = playback.view(atMs);
  expect(checksum).not.toBe('');
  expect(playback.checksum(atMs)).toBe(checksum);
  expect(marks.map(({ kind }) => kind)).toContain('decision');
  expect(marks.filter(({ kind }) => kind === 'refusal')).toEqual([]);
}
