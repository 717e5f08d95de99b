/** Compares the conversions between numbers and text with exact models, on seeded inputs and edge values. */
import { describe, expect, test } from 'vitest';
import { formatGrisu, MAX_HUMAN, writeHuman, writeScore, writeShortest } from '../../src/base/double-text.js';
import { addFloat } from '../../src/base/float-sum.js';
import { addLongDouble, formatLongDouble, parseLongDouble } from '../../src/base/long-double.js';
import { parseDouble, parseInteger } from '../../src/base/numbers.js';
import { Slice } from '../../src/base/slice.js';
import { Random } from '../../src/sim/random.js';
import { tries } from '../support/tries.js';
import * as reference from './reference-doubles.js';

const COUNT = tries(300_000, 3000);
const LIMIT = { timeout: 600_000 };
const random = new Random(Number(process.env.SEXTET_SEED ?? 1));
const below = (n) => random.below(n);
const word = () => below(65_536) * 65_536 + below(65_536);
const digits = (n) => Array.from({ length: n }, () => below(10)).join('');
const signed = (text) => ['', '', '-'][below(3)] + text;
const long = () => (BigInt(word()) << 32n) | BigInt(word());

const view = new DataView(new ArrayBuffer(8));
function fromBits(bits) {
  view.setBigUint64(0, bits);
  return view.getFloat64(0);
}
function near(x) {
  view.setFloat64(0, x);
  return fromBits(view.getBigUint64(0) + BigInt(below(5) - 2));
}

/** `expect` is too slow to call for each input. */
function expectSame(draw, actual, expected) {
  for (let i = 0; i < COUNT; i++) {
    const input = draw();
    if (!Object.is(actual(input), expected(input))) expect(actual(input), `${input}`).toBe(expected(input));
  }
}

const out = new Slice();
const withBytes = (parse) => (text) => parse(Buffer.from(`9${text}9`), 1, text.length);

const DOUBLES = {
  'any bits': () => fromBits(long()),
  subnormals: () => fromBits(long() >> BigInt(11 + below(53))),
  'everyday magnitudes': () => Number(`${digits(18)}e${below(30) - 27}`),
  'few digits': () => Number(`${digits(1 + below(9))}e${below(30) - 15}`),
  'up to 16 digits': () => Number(`${digits(10 + below(7))}e${below(20) - 19}`),
  'few binary places, which give ties': () => Number(long() >> BigInt(11 + below(50))) / 2 ** below(28),
  'powers of two': () => near(2 ** (below(2) === 0 ? below(2099) - 1074 : below(140) - 70)),
  'powers of ten': () => near(Number(`1e${below(2) === 0 ? below(634) - 324 : below(50) - 25}`)),
};

describe.each(Object.entries(DOUBLES))('%s', LIMIT, (_, drawSize) => {
  const draw = () => (below(4) === 0 ? -drawSize() : drawSize());
  const drawBelow = (limit) => () => draw() % limit || 1;
  const printed = (format) => (x) => out.double(x, format).toString();

  test('are printed with 17 digits', () => expectSame(draw, printed(writeScore), reference.formatScore));
  test('are printed by d2string', () => expectSame(draw, printed(writeShortest), reference.formatShortest));
  test('are printed by Grisu2', () => expectSame(drawBelow(Infinity), formatGrisu, reference.formatGrisu));
  test('are printed with 17 places', () =>
    expectSame(drawBelow(MAX_HUMAN), printed(writeHuman), reference.formatHuman));
  test('are parsed from any precision', () =>
    expectSame(() => drawBelow(1e308)().toPrecision(1 + below(33)), withBytes(parseDouble), Number));
});

/** Text at, or one last digit beside, the middle between two numbers whose mantissas have `bits` bits. */
function nearTie(bits) {
  const places = below(45);
  const odd = ((long() >> BigInt(64 - bits)) << 1n) | (1n << BigInt(bits)) | 1n;
  const exact = `${odd * 5n ** BigInt(places)}`;
  const kept = exact.slice(0, 30);
  return `${BigInt(kept) + BigInt(below(3) - 1)}e${exact.length - kept.length - places}`;
}

const scrap = () => Array.from({ length: 1 + below(6) }, () => '0012.eE+-'[below(9)]).join('');

describe('parsing', LIMIT, () => {
  test('rounds correctly near a tie', () => expectSame(() => nearTie(53), withBytes(parseDouble), Number));

  test('accepts only the syntax of a number', () =>
    expectSame(() => scrap().replace(/(e[+-]?\d\d)\d+/i, '$1'), withBytes(parseDouble), Number));

  test('tells safe, 64-bit and longer integers apart', () => {
    const draw = () =>
      signed([2n ** 53n, 2n ** 63n, 9n + (long() >> BigInt(below(16)))][below(3)] + BigInt(below(5) - 2));
    expectSame(draw, withBytes(parseInteger), (text) => {
      if (BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) return Number.NaN;
      return Number.isSafeInteger(Number(text)) ? Number(text) : Number(text) * Infinity;
    });
  });
});

test('a slice prints every 64-bit integer', LIMIT, () => {
  const edge = () => [2n ** 63n, 2n ** 53n, BigInt(word()) * 10n ** 9n][below(3)] + BigInt(below(5) - 2);
  const draw = () => BigInt.asIntN(64, BigInt(signed(below(2) === 0 ? edge() : long() >> BigInt(below(64)))));
  expectSame(draw, (n) => out.int64(Number(n >> 32n), Number(n & 0xffffffffn)).toString(), String);
});

describe('INCRBYFLOAT has the sums of the exact long double', LIMIT, () => {
  const sumOf = ([a, b]) => {
    const kind = addFloat(Slice.of(a), Slice.of(b), out);
    return kind === 'finite' ? out.toString() : kind;
  };
  const exactSumOf = (operands) => {
    const [a, b] = operands.map(withBytes(parseLongDouble));
    return a === null || b === null ? 'invalid' : formatLongDouble(addLongDouble(a, b));
  };
  const price = () => signed(`${digits(below(7))}.${digits(1 + below(4))}`);
  const any = () => signed(`${digits(below(15))}.${digits(1 + below(20))}`);
  const almost = () => signed(`${2 ** below(44) - below(2)}.${'09'[below(2)].repeat(below(20))}${digits(2)}`);
  const tiny = () => signed(`${digits(1 + below(18))}e-${below(60)}`);
  let counter = '0';

  test.each(
    Object.entries({
      prices: () => [price(), price()],
      'a running total': () => [(counter = exactSumOf([counter, price()])), price()],
      'many digits': () => [any(), any()],
      'numbers near powers of two': () => [almost(), [almost, tiny][below(2)]()],
      'different magnitudes': () => [[any, tiny][below(2)](), tiny()],
      'operands near a tie': () => [nearTie(64), '0'],
      'sums that cancel': () => ((text) => [text + digits(below(3)), `-${text}`])(any().replace('-', '')),
      'invalid text': () => [scrap(), scrap()],
    }),
  )('for %s', (_, draw) => expectSame(draw, sumOf, exactSumOf));
});
