/** Random array commands, on the keys of set-cases.mjs. */
import { drawFrom, times } from './draw.mjs';
import { KEYS } from './set-cases.mjs';

const LAST = '18446744073709551614';
const EDGES = [4096n, 2n ** 32n, 2n ** 53n, 2n ** 63n, 2n ** 64n - 3n];
const WORDS = ['', 'a', 'Ab', 'abcdefg', 'abcdefgh', 'a\nb', 'é', 'aB '.repeat(30), '2026-01-02', '007', '1.', '.5'];
const NUMBERS = ['1e3', '1e-7', '0x10', 'inf', '-inf', 'nan', '1.0', '9223372036854775807', '-1152921504606846975'];

export function arrayCommands(seed, length) {
  const { random, below, pick, maybe } = drawFrom(seed);
  const some = (most, make) => times(1 + below(most), make).flat();
  const unusual = () => pick('-1', '+2', '03', ' 4', '', 'x', '-0', '-02', LAST, 0);
  const index = () =>
    random() < 0.85 ? below(40) : random() < 0.3 ? unusual() : String(pick(...EDGES) + BigInt(below(7) - 3));
  const decimal = () =>
    pick(below(99) - 20, (below(1e6) - 3e5) / pick(4, 64, 100, 1e6, 1e8, ...maybe(0.2, 7)), `${below(1e12)}.0`);
  const value = () => (seed % 4 === 0 ? decimal() : pick(decimal(), pick(...WORDS), pick(...WORDS, ...NUMBERS)));
  const limit = () => maybe(0.3, 'LIMIT', pick(1, 3, 9, 0, 'x'));
  const regex = () => pick('^a', 'b$', 'a.b', '^..$', '[[:digit:]]{3}', '(ab|0)+', '\\d\\.', '\\<aB', '', '(a)\\1');
  const predicate = () =>
    pick(['EXACT', value()], ['MATCH', pick('', 'b', 'B a', 1)], ['GLOB', pick('a*', '?', '*[0-4]')], ['RE', regex()]);
  const flags = () => ['AND', 'OR', 'NOCASE', 'WITHVALUES'].flatMap((flag) => maybe(0.3, flag));
  const makers = [
    () => ['ARSET', index(), ...some(20, value)],
    () => ['ARMSET', ...some(4, () => [index(), value()])],
    () => ['ARINSERT', ...some(4, value)],
    () => ['ARRING', pick(5, 30, 30, index()), ...some(9, value)],
    () => [pick('ARSEEK', 'ARGET'), index()],
    () => [pick('ARDEL', 'ARMGET', 'ARDELRANGE'), ...some(4, index)],
    () => [pick('ARLEN', 'ARCOUNT', 'ARNEXT', 'TYPE')],
    () => ['ARINFO', ...maybe(0.5, 'FULL')],
    () => ['ARGETRANGE', ...pick([below(40), below(40)], [0, LAST], [LAST, '18446744073709551610'], [unusual(), 1])],
    () => ['ARSCAN', ...pick([0, LAST], [index(), index()]), ...limit()],
    () => ['ARLASTITEMS', pick(below(50), unusual()), ...maybe(0.5, 'REV')],
    () => ['AROP', index(), index(), 'SUM'],
    () => ['AROP', index(), index(), pick('MIN', 'MAX', 'AND', 'OR', 'XOR', 'USED', ['MATCH', value()])].flat(),
    () => ['ARGREP', ...times(2, () => pick('-', '+', index())), ...some(2, predicate), ...flags(), ...limit()],
  ];
  const command = () => {
    if (random() < 0.02) return ['COPY', pick(...KEYS), pick(...KEYS), 'REPLACE'];
    const [name, ...args] = pick(...makers)();
    return [name, random() < 0.04 ? 'text' : pick(...KEYS), ...args, ...maybe(0.03, 'x')];
  };
  return [['HELLO', seed % 3 === 0 ? 3 : 2], ['SET', 'text', 1], ...times(length, command)];
}
