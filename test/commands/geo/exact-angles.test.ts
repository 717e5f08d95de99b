/**
 * Compares exactAngles with results from Debian's C library. Most inputs are ones for which JavaScript's Math functions
 * differ from C in the last bit.
 *
 * Clients can see these digits in STOREDIST scores: see test/golden/replies/geo.txt.
 */
import { expect, test } from 'vitest';
import { exactAngles } from '../../../src/commands/geo/exact-angles.js';

// biome-ignore format: a table
test.each<[name: keyof typeof exactAngles, x: number, result: number]>([
  ['asin', 0.8636733732159598      , 1.0425124820331282],
  ['asin', 0.9094664245819253      , 1.1419989352012838],
  ['asin', 0.737109229060323       , 0.8287825975257447],
  ['asin', 0.5779987116447103      , 0.6162741084424778],
  ['cos',  0.7644626113447927      , 0.7217544147822683],
  ['cos',  0.6419641917776792      , 0.8009212050009468],
  ['cos',  1.0040287152574607      , 0.536907883348359],
  ['cos',  1.4531210840378714      , 0.11740384680885299],
  ['sin',  0.6004717167114176      , 0.5650317351615016],
  ['sin',  -0.6922169723318202     , -0.6382454476188512],
  ['sin',  -0.7087944630680632     , -0.6509190643324619],
  ['sin',  -0.6717679691321585     , -0.622370788312724],
  ['sin',  0, 0],
  ['cos',  0, 1],
  ['asin', 0, 0],
  ['asin', 1, Math.PI / 2],
  ['sin',  Math.PI, 1.2246467991473532e-16],
  ['sin',  -Math.PI, -1.2246467991473532e-16],
])('exactAngles.%s(%d) returns %d, as the C library does', (name, x, result) => expect(exactAngles[name](x)).toBe(result));
