/** Seeded random vector set commands. The sets are small, so that Redis' graph search is exact too. */
import { blobOf, drawFrom, times } from './draw.mjs';

export const KEYS = ['a', 'b'];
const NAMES = ['', 'a', 'ab', 'b', 'element:1', 'element:10', 'element:2', '\0', '\xff', '7'];
const VALUES = '0 1 2 -1.5 1e2 "2" "a" "ab" "" true false null [1,"a"] [] {"x":1} [{}] "a\\"b"'.split(' ');
const OPERANDS = `.x .x .y .y .z 0 1 2 -3 0.5 "a" 'ab' "2" null [1,2] ["a",0]`.split(' ');
const OPERATORS = '+ - * / % ** < <= > >= == != in and or && ||'.split(' ');
const BAD_FILTERS = ['', '1 +', '(1', '1)', '.x = 1', '.x == true', '"a', '[1 2]', '1 $ 2', '1e-2', '.x AND 1', '-.x'];

/** Redis does not recognize `null` directly before a parenthesis. */
function expression(draw, depth) {
  if (depth === 0) return draw.pick(...OPERANDS);
  const [a, b] = times(2, () => expression(draw, draw.below(depth)));
  const text = `${a} ${draw.pick(...OPERATORS)} ${b}`;
  return draw.pick(text, text, `(${text} )`, `not (${text} )`, `!.x ${draw.pick(...OPERATORS)} ${a}`);
}

export function setCommands(seed, length) {
  const draw = drawFrom(seed);
  const { random, below, pick, maybe } = draw;
  const dimension = pick(2, 3, 5, 9, 20, 70);
  // If REDUCE keeps the dimension, Redis projects the elements but not the queries.
  const reduce = maybe(0.25, 'REDUCE', 1 + below(dimension - 1));
  const format = [...[[], ['NOQUANT'], ['BIN'], ['Q8']][seed % 4], ...maybe(0.2, 'M', 8)];
  const name = () => pick(...NAMES);
  const json = () => (random() < 0.15 ? pick('', 'x', '{"x":1') : `{"x":${pick(...VALUES)}, "y" : ${pick(...VALUES)}}`);
  const bound = () => pick('-', '+', `[${name()}`, `[${name()}`, `(${name()}`, `(${name()}`);
  const vector = (size = dimension) => {
    const values = times(size + (random() < 0.03), () => (below(2001) - 1000) / 100);
    return pick(['FP32', blobOf(new Float32Array(values))], ['VALUES', values.length, ...values]);
  };
  const odd = () => maybe(0.08, ...pick(['BIN'], ['M', 5], ['M', 1], ['EF', 50], ['EF', 0], ['EF']));
  const reduction = () => (random() < 0.95 ? reduce : maybe(0.7, 'REDUCE', pick(0, 1, dimension - 1)));
  const add = () => [
    'VADD',
    ...reduction(),
    ...vector(),
    name(),
    ...format,
    ...maybe(0.7, 'SETATTR', json()),
    ...odd(),
  ];
  const similar = () => [
    ...[
      'VSIM',
      ...pick(vector(reduce.length > 0 ? pick(dimension, reduce[1]) : dimension), ['ELE', name()]),
      ...maybe(0.3, 'WITHATTRIBS'),
      ...maybe(0.2, pick('TRUTH', 'NOTHREAD')),
    ],
    ...maybe(0.7, 'WITHSCORES', ...maybe(0.3, 'COUNT', below(5))),
    ...maybe(0.2, 'EPSILON', pick(0, 0.2137, 0.4519, 2)),
    ...maybe(
      0.5,
      'FILTER',
      random() < 0.1 ? pick(...BAD_FILTERS) : expression(draw, 3),
      ...maybe(0.1, 'FILTER-EF', 99),
    ),
    ...odd(),
  ];
  const other = () =>
    pick(
      ['VREM', name()],
      ['VREM', name()],
      ['VSETATTR', name(), json()],
      ['VGETATTR', name()],
      ['VISMEMBER', name()],
      ['VEMB', name(), ...maybe(0.5, 'RAW')],
      ['VLINKS', name(), ...maybe(0.5, 'WITHSCORES')],
      [pick('VCARD', 'VDIM', 'VINFO')],
      ['VRANGE', bound(), bound(), ...maybe(0.5, below(6) - 1)],
      ['VRANDMEMBER', ...maybe(0.8, pick(-20, -1, 0, 1, 3, 99))],
    );
  const command = () => {
    const [verb, ...args] = pick(add, similar, other)();
    if (random() < 0.06) args.splice(below(args.length + 1), below(2), ...maybe(0.6, 'x'));
    return [verb, random() < 0.95 ? pick(...KEYS) : pick('text', 'missing'), ...args];
  };
  return [['SET', 'text', 'x'], ...times(length, command), ...KEYS.map((key) => ['DEBUG', 'DIGEST-VALUE', key])];
}
