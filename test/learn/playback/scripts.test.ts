/** Tests Lua scripts in a playback. Virtual time advances while a script runs. */
import { expect, it } from 'vitest';
import { compileLua } from '../../../src/server/lua-module.js';
import { THREE_PRIMARIES } from '../../../src/learn/lessons/helpers.js';
import { Playback } from '../../../src/learn/playback/playback.js';

it('an endless script causes BUSY replies, and SCRIPT KILL stops it', () => {
  const playback = new Playback({ ...THREE_PRIMARIES, lesson: null, steps: [] }, { lessons: [], lua: compileLua() });
  for (const line of ['CONFIG SET busy-reply-threshold 100', 'EVAL "while true do end" 0'])
    playback.act(0, { kind: 'type', node: '7001', line });
  for (const line of ['PING', 'SCRIPT KILL']) playback.act(200, { kind: 'visit', node: '7001', line });
  const answers = playback.view(2000).marks.filter(({ kind }) => kind === 'answer');
  expect(answers.map(({ text }) => text).join('\n')).toMatch(/BUSY Redis is busy.*Script killed by user/s);
});
