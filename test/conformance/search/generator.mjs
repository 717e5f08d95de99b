/** Random schemas, writes and FT.SEARCH commands. All arguments are byte strings. */
import { seeded } from '../../golden/seeded.mjs';

const WORDS =
  'run runs running runner water waters later walk walked smith smyth north america international internationally the of 42 x caf\xc3\xa9'.split(
    ' ',
  );
const TAGS = ['red', 'Red', 'reed', 'green', 'light green', 'a-b', '7'];
const NUMBERS = [0, 1, 2, 2.5, -3, 10, 1e15, -0.125, 1234.56789012345];
const PLACES = ['13.4,52.5', '13.41,52.51', '2.35,48.85', '-122.4,37.8', '179.99,0', '-179.99,0'];
const TYPES = { t: 'TEXT', u: 'TEXT', g: 'TAG', n: 'NUMERIC', p: 'GEO' };
const NAMES = Object.keys(TYPES);
const SCORERS = ['TFIDF', 'TFIDF.DOCNORM', 'BM25', 'BM25STD', 'DISMAX', 'DOCSCORE'];
const BAD_OPTIONS = [
  'LIMIT 1',
  'LIMIT -1 1',
  'SORTBY z',
  'RETURN 9 t',
  'SCORER z',
  'SLOP z',
  'PARAMS 1 a',
  'NOPE',
  'FILTER n z 1',
  'TIMEOUT -1',
  'LANGUAGE z',
];

export class SearchGenerator {
  constructor(seed, keyCount = 24) {
    this.random = seeded(seed);
    this.keys = Array.from({ length: keyCount }, (_, i) => (i % 12 === 11 ? `other:${i}` : `doc:${i}`));
    this.isJson = this.maybe(0.4);
    this.hasArrays = this.isJson && this.maybe(0.5);
    this.fields = Object.fromEntries(NAMES.map((name) => [name, this.fieldOptions(TYPES[name])]));
    this.options = this.indexOptions();
  }

  maybe(probability) {
    return this.random() < probability;
  }

  pick(choices) {
    return choices[Math.floor(this.random() * choices.length)];
  }

  several(min, max, make) {
    return Array.from({ length: min + Math.floor(this.random() * (max - min + 1)) }, make);
  }

  optional(probability, ...args) {
    return this.maybe(probability) ? args : [];
  }

  path(name) {
    return this.isJson ? `$.${name}` : name;
  }

  fieldOptions(type) {
    const text = [
      this.optional(0.3, 'WEIGHT', this.pick([0.5, 2, 10, 300])),
      this.optional(0.2, 'NOSTEM'),
      this.optional(0.1, 'PHONETIC', 'dm:en'),
    ];
    const tag = [this.optional(0.3, 'SEPARATOR', this.pick([';', ','])), this.optional(0.3, 'CASESENSITIVE')];
    const both = [this.optional(0.15, 'WITHSUFFIXTRIE'), this.optional(0.15, 'INDEXEMPTY')];
    const missing = this.optional(0.3, 'INDEXMISSING');
    const sortable = this.optional(
      0.4,
      'SORTABLE',
      this.optional(0.3, 'UNF'),
      this.optional(missing.length > 0 ? 0 : 0.1, 'NOINDEX'),
    );
    return [{ TEXT: [text, both], TAG: [tag, both] }[type] ?? [], missing, sortable].flat(3);
  }

  indexOptions() {
    return [
      this.optional(0.7, 'PREFIX', 2, 'doc:', 'doc:1'),
      this.optional(0.1, 'FILTER', this.pick(['@__key != "doc:3"', 'exists(@t)', '!startswith(@__key, "doc:2")'])),
      this.optional(0.15, 'SCORE', 0.3),
      this.optional(0.2, 'SCORE_FIELD', this.path('rank')),
      this.optional(this.isJson ? 0 : 0.2, 'PAYLOAD_FIELD', 'extra'),
      this.optional(0.15, 'STOPWORDS', ...this.pick([[0], [2, 'Water', 'x']])),
      this.optional(0.2, this.pick(['NOOFFSETS', 'NOHL', 'NOFREQS', 'NOFIELDS', 'MAXTEXTFIELDS'])),
    ].flat();
  }

  schema(names) {
    return names.flatMap((name) => [this.path(name), 'AS', name, TYPES[name], ...this.fields[name]]);
  }

  /** The commands that define the index. Each call defines the same one. */
  define(index) {
    this.isAltered ??= this.maybe(0.2);
    this.synonyms ??= this.optional(0.2, 'Walk', 'run');
    const first = this.isAltered ? 2 : NAMES.length;
    return [
      [
        'FT.CREATE',
        index,
        'ON',
        this.isJson ? 'JSON' : 'HASH',
        ...this.options,
        'SCHEMA',
        ...this.schema(NAMES.slice(0, first)),
      ],
      this.isAltered && ['FT.ALTER', index, 'SCHEMA', 'ADD', ...this.schema(NAMES.slice(first))],
      this.synonyms.length > 0 && ['FT.SYNUPDATE', index, 'move', ...this.synonyms],
    ].filter(Boolean);
  }

  scalar(name) {
    if (this.maybe(0.015)) {
      const odd = this.pick(this.isJson ? ['bad', 5, true, null, {}] : ['bad', '200,1']);
      this.hasNull ||= odd === null;
      return odd;
    }
    const word = () => (this.maybe(0.1) ? this.pick(['Water', 'RUNS']) : this.pick(WORDS));
    if (TYPES[name] === 'TEXT') return this.several(0, 7, word).join(this.pick([' ', ' ', ', ']));
    if (name === 'g') return this.several(0, 2, () => this.pick(TAGS)).join(this.pick([',', ' , ', ';']));
    return this.pick({ n: NUMBERS, p: PLACES, rank: [0.25, 0.5, 0.7], extra: ['aa', 'ab', 'zz', 'abc'] }[name]);
  }

  value(name) {
    return this.hasArrays && name in TYPES && this.maybe(0.2)
      ? this.several(1, 3, () => this.scalar(name))
      : this.scalar(name);
  }

  insert(key) {
    const isComplete = this.schema(NAMES).includes('NOINDEX'); // see `roundOf`
    const names = [...NAMES, 'rank'].filter(() => this.maybe(0.8) || isComplete).concat('extra');
    const entries = names.map((name) => [name, this.value(name)]);
    return this.isJson
      ? ['JSON.SET', key, '$', JSON.stringify(Object.fromEntries(entries))]
      : ['HSET', key, ...entries.flat()];
  }

  write() {
    const key = this.pick(this.keys);
    const other = this.pick(this.keys.filter((each) => each !== key));
    const name = this.pick(NAMES);
    const changes = this.isJson
      ? [
          ['JSON.SET', key, `$.${name}`, JSON.stringify(this.value(name))],
          ['JSON.DEL', key, `$.${name}`],
        ]
      : [
          ['HSET', key, name, this.value(name)],
          ['HDEL', key, name],
          ['HINCRBY', key, 'n', 1],
        ];
    if (this.maybe(0.7)) return this.pick([...changes, this.insert(key)]);
    return this.pick([
      ['DEL', key],
      ['COPY', key, other],
      ['SET', key, 'x'],
      ['EXPIRE', key, 0],
    ]);
  }

  /** Records in `uses` which features the query has. */
  text(uses) {
    const word = () => this.pick(WORDS.filter((each) => each.length > 3 && each !== 'water'));
    const single = this.pick(WORDS);
    if (this.maybe(0.65)) {
      if (['the', 'of', 'x', 'water'].includes(single)) uses.add('stop');
      return single;
    }
    if (this.maybe(0.4)) {
      uses.add('phrase');
      return `"${word()} ${word()}"`;
    }
    uses.add('pattern');
    return this.pick([
      'ru*',
      'wa*',
      'internationall*',
      '*ter',
      '*unn*',
      '%later%',
      '%%walk%%',
      '%cafe%',
      'x*',
      ...(uses.has('dialect-1') ? [] : ["w'?ate*'", "w'r*s'"]),
    ]);
  }

  condition(uses) {
    const bound = () => this.pick(['', '', '(']) + this.pick([0, 1, 2, 2.5, -3, 10]);
    const tag = () => this.pick(TAGS).replace(/[- ]/, '\\$&');
    const kind = this.pick(['tag', 'tag', 'range', 'range', 'geo', 'pattern', 'special']);
    const name = this.pick(NAMES);
    uses.add(kind);
    if (kind === 'range') return `@n:[${this.pick([bound(), '-inf'])} ${this.pick([bound(), '+inf'])}]`;
    if (kind === 'geo') return `@p:[${this.pick(PLACES).replace(',', ' ')} ${this.pick(['5 m', '3 km', '600 mi'])}]`;
    if (kind === 'pattern') return `@g:{${this.pick(['re*', '*een', '*ee*'])}}`;
    if (kind === 'special' && !uses.has('dialect-1')) {
      if (this.fields[name].includes('INDEXEMPTY')) return name === 'g' ? '@g:{""}' : `@${name}:""`;
      if (this.fields[name].includes('INDEXMISSING')) return `(ismissing(@${name}))`;
    }
    const tags = this.several(1, 2, tag);
    if (tags.length > 1) uses.add('tags');
    return `@g:{${tags.join('|')}}`;
  }

  query(uses, depth) {
    if (depth === 0 || this.maybe(0.25)) {
      if (this.maybe(0.35)) return this.condition(uses);
      if (!this.maybe(0.25)) return this.text(uses);
      uses.add('field');
      return `(@${this.pick(['t', 'u', 't|u'])}:${this.text(uses)})`;
    }
    const part = () => this.query(uses, depth - 1);
    const kind = this.pick(['and', 'and', 'and', 'or', 'or', 'or', 'not', 'optional', 'weight', 'slop']);
    uses.add(kind);
    if (kind === 'not') return `(-(${part()}))`;
    if (kind === 'optional') return `(${part()} (~(${part()})))`;
    if (kind === 'weight') return `((${part()})=>{$weight:${this.pick([0.5, 3])}})`;
    if (kind === 'slop')
      return `((${this.text(uses)} ${this.text(uses)})=>{$slop:${this.pick([0, 1, 3])};$inorder:${this.maybe(0.5)}})`;
    return `(${this.several(2, 3, part).join(kind === 'and' ? ' ' : '|')})`;
  }

  /** `canScore(uses)` says whether the order and the reply may depend on a scorer. */
  search(index, canScore = () => true) {
    const dialect = this.pick([1, 2, 2, 3]);
    const uses = new Set([
      `dialect-${dialect}`,
      this.hasArrays && 'arrays',
      this.hasNull && 'null',
      ...this.define(index)
        .flat()
        .filter((word) => word !== 'FILTER'),
    ]);
    const query = this.maybe(0.1) ? '*' : this.query(uses, this.pick([0, 1, 1, 2]));
    const returned = this.several(0, 3, () => this.pick([...NAMES, [this.path('extra'), 'AS', 'e'], 'none'])).flat();
    const content = this.pick([['NOCONTENT'], ['NOCONTENT'], [], ['RETURN', returned.length, ...returned]]);
    const options = [
      content,
      this.optional(
        0.3,
        'SORTBY',
        this.pick(['t', 'g', 'n']),
        this.pick(['ASC', 'DESC']),
        ...this.optional(content.length > 0 ? 0.5 : 0, 'WITHSORTKEYS'),
      ),
      this.optional(0.6, 'LIMIT', this.pick([0, 0, 2]), this.pick([0, 3, 30, 30])),
      this.optional(0.5, 'VERBATIM'),
      this.optional(0.05, 'WITHPAYLOADS'),
      this.optional(0.05, 'INFIELDS', 1, 'u'),
      this.optional(0.05, 'INKEYS', 9, ...this.keys.slice(0, 9)),
      this.optional(0.05, 'SLOP', this.pick([0, 2]), ...this.optional(0.5, 'INORDER')),
      this.optional(0.04, 'FILTER', 'n', '(0', 10),
      this.optional(0.02, 'GEOFILTER', 'p', 13, 52, 100, 'km'),
    ].flat();
    const scorer = this.pick(SCORERS);
    const scores = this.optional(
      scorer.startsWith('TFIDF') ? 1 : 0.7,
      'WITHSCORES',
      ...this.optional(0.4, 'EXPLAINSCORE'),
    );
    for (const option of [...options, ...scores, scorer]) uses.add(option);
    if (!uses.has('VERBATIM')) uses.add('expansion');
    const scoring = canScore(uses) ? [scorer] : this.pick([['DOCSCORE'], ['HAMMING', 'PAYLOAD', 'ab']]);
    const bad = this.optional(0.02, ...this.pick(BAD_OPTIONS).split(' '));
    return {
      uses,
      args: ['FT.SEARCH', index, query, ...options, 'SCORER', ...scoring, ...scores, 'DIALECT', dialect, ...bad],
    };
  }
}
