/** Random queries in all dialects, for an index with `SCHEMA` and a command with `PARAMS`. */

export const SCHEMA = (
  't TEXT u TEXT NOSTEM e TEXT INDEXEMPTY INDEXMISSING g TAG n NUMERIC l GEO s GEOSHAPE FLAT ' +
  'v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2'
).split(' ');
export const PARAMS = ['PARAMS', '8', 'p', 'Dogs', 'k', '3', 'b', 'abcd', 'w', 'POINT(1 1)'];
const WORDS = ['x', 'dog', 'Cats', 'running', 'the', 'of', 'a_b', 'e\\-mail', '7', '-2.5', 'caf\xc3\xa9'];

/** Shorthands over a source of random numbers. */
export function choices(random) {
  const below = (n) => Math.floor(random() * n);
  const pick = (...items) => items[below(items.length)];
  const some = (max, make) => Array.from({ length: 1 + below(max) }, (_, i) => make(i));
  return { below, pick, some, oneOf: (...makers) => pick(...makers)() };
}

export function queryOf(random, { dialect, words = WORDS }) {
  const { pick, some, oneOf } = choices(random);
  const since2 = (...items) => (dialect > 1 ? items : []);
  const word = () => pick(...words, ...since2('$p'));
  const number = () => pick('0', '1', '2.5', '-3', '1e2', '-inf', '+inf', ...since2('$k'));
  const bound = () => pick('', '', '(') + number();
  const pattern = () => pick(`${word()}*`, `*${word()}`, `*${word()}*`, ...since2("w'd?g*'"));
  const tag = () => oneOf(word, () => some(3, word).join(' '), pattern, ...since2(() => '"a-B c"'));
  const attribute = () => pick('$weight:2', '$weight: 0.5', '$slop:1', '$inorder:true', '$inorder:false');
  const text = () => oneOf(word, word, word, pattern, () => pick(`"${some(3, word).join(' ')}"`, `%${word()}%`));
  const fieldClause = (depth) =>
    oneOf(
      () => `@${pick('t', 'u', 't|u', 'unknown')}:${clause(depth - 1, true)}`,
      () => `@g:{${some(3, tag).join(pick('|', ' | '))}}`,
      () => pick(`@n:[${bound()} ${bound()}]`, `@l:[1 2.5 ${pick(10, 500)} ${pick('m', 'km', 'MI', 'ft')}]`),
      ...since2(
        () => pick(`@n${pick('==', '!=', '<', '<=', ' > ', '>=')}${number()} `, `@n:[${number()}]`),
        () => pick('ismissing(@e)', '@e:""', '@s:[WITHIN $w]', '@v:[VECTOR_RANGE 0.5 $b]'),
      ),
    );
  function clause(depth, isText) {
    if (depth <= 0) return text();
    const inner = () => clause(depth - 1, isText);
    return oneOf(
      ...(isText ? [text] : [() => fieldClause(depth), () => fieldClause(depth)]),
      () => some(3, inner).join(' '),
      () => some(3, inner).join(pick('|', ' | ')),
      () => pick('-', '~') + inner(),
      () => `(${inner()})${pick('', '', `=>{${some(2, attribute).join('; ')}}`)}`,
    );
  }
  const query = clause(pick(1, 2, 3, 4), false);
  if (dialect === 1 || random() < 0.9) return query;
  return `${pick('*', query, `(${query})`)}=>[KNN ${pick(2, '$k')} @v $b${pick('', ' AS d', ' EF_RUNTIME 5')}]`;
}

/** Inserts, replaces or deletes one character, which usually makes a query or an expression invalid. */
export function mutate(random, text) {
  const { below, pick } = choices(random);
  const at = below(text.length + 1);
  return text.slice(0, at) + pick('', '', '', ...'(){}[]|-~*%:;@$,. z1') + text.slice(at + below(2));
}
