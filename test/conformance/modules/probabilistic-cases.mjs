/**
 * Seeded random command sequences for the bloom module. Filters are small, so that they fill up and grow.
 *
 * The sequences avoid the differences in docs/data-types/MODULES.md: a t-digest never has exactly one observation, a
 * bad increment of TOPK.INCRBY is always the last, and the decay of a top-k list is 1 or nearly 0, so that chance plays
 * no part.
 */
import { seeded } from '../../golden/seeded.mjs';

export const FAMILIES = ['bf', 'cf', 'cms', 'topk', 'tdigest'];
export const KEYS = ['a', 'b'];

/**
 * Each template is a weight and a command. `$name` is replaced by a random value, `$name*` by one to eight of them, and
 * `[…]` is optional.
 */
// biome-ignore format: a table
const TEMPLATES = {
  bf: [
    [3, 'RESERVE $key $rate $size [EXPANSION $small] [NONSCALING]'], [8, 'ADD $key $item'], [8, 'MADD $key $item*'],
    [3, 'INSERT $key [CAPACITY $size] [ERROR $rate] [EXPANSION $small] [NOCREATE] [NONSCALING] ITEMS $item*'],
    [3, 'EXISTS $key $item'], [3, 'MEXISTS $key $item*'], [1, 'CARD $key'], [2, 'INFO $key [$field]'],
    [1, 'DEBUG $key'], [2, 'SCANDUMP $key $small'], [1, 'LOADCHUNK $key $size $item'],
  ],
  cf: [
    [3, 'RESERVE $key $size [BUCKETSIZE $small] [MAXITERATIONS $size] [EXPANSION $small]'], [6, 'ADD $key $item'],
    [2, 'ADDNX $key $item'], [6, 'INSERT $key [CAPACITY $size] [NOCREATE] ITEMS $item*'],
    [2, 'INSERTNX $key [CAPACITY $size] [NOCREATE] ITEMS $item*'], [10, 'DEL $key $item'], [1, 'EXISTS $key $item'],
    [2, 'MEXISTS $key $item*'], [2, 'COUNT $key $item'], [1, 'COMPACT $key'], [2, 'INFO $key'], [1, 'DEBUG $key'],
    [2, 'SCANDUMP $key $bit'],
  ],
  cms: [
    [2, 'INITBYDIM $key 7 3'], [1, 'INITBYDIM $key $size $small'], [1, 'INITBYPROB $key $fraction $rate'],
    [8, 'INCRBY $key $item $count [$item $count]'], [4, 'QUERY $key $item*'], [2, 'INFO $key'],
    [2, 'MERGE $key 2 $key $key [WEIGHTS $small $weight]'], [1, 'MERGE $key $small $key [WEIGHTS] [$small]'],
  ],
  topk: [
    [3, 'RESERVE $key $size $size $small $decay'], [8, 'ADD $key $item*'], [4, 'INCRBY $key [$item 3] $item $size'],
    [2, 'QUERY $key $item*'], [2, 'COUNT $key $item*'], [3, 'LIST $key [WITHCOUNT]'], [1, 'INFO $key'],
  ],
  tdigest: [
    [3, 'CREATE $key [COMPRESSION $size]'], [12, 'ADD $key $value $value* [$value* $value* $value*]'],
    [2, 'QUANTILE $key $fraction*'], [2, 'CDF $key $value*'], [1, 'RANK $key $value*'], [1, 'REVRANK $key $value*'],
    [1, 'BYRANK $key $size*'], [1, 'BYREVRANK $key $size*'], [2, 'TRIMMED_MEAN $key $fraction $fraction'],
    [1, 'MIN $key'], [1, 'MAX $key'], [2, 'INFO $key'], [0.3, 'RESET $key'],
    [1, 'MERGE a 1 b [COMPRESSION $size] OVERRIDE'], [0.5, 'MERGE $key $small s [x]'],
  ],
};

function valuesOf(random) {
  const below = (n) => Math.floor(random() * n);
  const pick = (...choices) => choices[below(choices.length)];
  const orInvalid = (value) => (random() < 0.02 ? pick('x', '-1', '0', '') : String(value));
  return {
    key: () => (random() < 0.03 ? 's' : pick(...KEYS)),
    item: () => 'an item of some length'.slice(0, below(3) * 9) + below(25),
    size: () => orInvalid(1 + below(30)),
    small: () => orInvalid(1 + below(3)),
    bit: () => String(below(2)),
    count: () => orInvalid(random() < 0.03 ? 2 ** 31 + below(9) : below(100)),
    weight: () => orInvalid(below(4) - 1),
    rate: () => orInvalid(pick(0.5, 0.1, 0.01, 0.00001, 0.001 + random())),
    decay: () => orInvalid(pick(1, 1e-300)),
    field: () => pick('CAPACITY', 'size', 'FILTERS', 'ITEMS', 'EXPANSION', 'other'),
    value: () => (random() < 0.002 ? 'x' : (random() ** 3 * 1000 - 100).toFixed(6)),
    fraction: () => orInvalid(pick(0, 1, 0.5, random().toFixed(3), random().toFixed(3))),
  };
}

/** Returns the commands of a case. The seed also selects the family and the protocol. */
export function commandsOfCase(seed, length) {
  const random = seeded(seed);
  const values = valuesOf(random);
  const family = FAMILIES[seed % FAMILIES.length];
  const templates = TEMPLATES[family];
  const total = templates.reduce((sum, [weight]) => sum + weight, 0);
  const expand = (word) => {
    if (!word.startsWith('$')) return [word];
    const count = word.endsWith('*') ? 1 + Math.floor(random() * 8) : 1;
    return Array.from({ length: count }, values[word.slice(1).replace('*', '')]);
  };
  const commands = [['SET', 's', 'a string']];
  while (commands.length < length) {
    let left = random() * total;
    const [, template] = templates.find(([weight]) => (left -= weight) < 0) ?? templates[0];
    const text = template.replace(/ \[(.*?)\]/g, (_, option) => (random() < 0.4 ? ` ${option}` : ''));
    const words = `${family.toUpperCase()}.${text}`.split(' ').flatMap(expand);
    commands.push(random() < 0.01 ? words.slice(0, 2) : words);
  }
  return { family, protocol: 2 + (seed % 2), commands };
}

/** Commands whose replies show the whole value of a key. */
export function readsOf(family, key) {
  const items = Array.from({ length: 25 }, (_, i) => String(i));
  const reads = {
    bf: [['DUMP', key]],
    cf: [['DUMP', key]],
    cms: [['DUMP', key]],
    topk: [
      ['TOPK.LIST', key, 'WITHCOUNT'],
      ['TOPK.COUNT', key, ...items],
    ],
    tdigest: [
      ['TDIGEST.CDF', key, '0'],
      ['DUMP', key],
    ],
  };
  return reads[family];
}
