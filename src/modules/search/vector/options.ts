/** The options of a VECTOR field in FT.CREATE and FT.INFO. */

export const VECTOR_TYPES = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'] as const;
export const METRICS = ['L2', 'IP', 'COSINE'] as const;

export interface VectorOptions {
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly type: (typeof VECTOR_TYPES)[number];
  readonly dimension: number;
  readonly metric: (typeof METRICS)[number];
  readonly m: number;
  readonly efConstruction: number;
  readonly efRuntime: number;
  readonly epsilon: number;
}

export const DEFAULTS = { m: 16, efConstruction: 200, efRuntime: 10, epsilon: 0.01 };
const MISSING = 'Expected an argument, but none provided';
const UNKNOWN = 'Unknown argument';

type Parse = (text: string) => { readonly value: string | number } | string;

function oneOf(words: readonly string[]): Parse {
  return (text) => (words.includes(text.toUpperCase()) ? { value: text.toUpperCase() } : UNKNOWN);
}

function number(min: number, max = 2 ** 63, isValid = Number.isInteger): Parse {
  return (text) => {
    const value = Number(text);
    if (text.trim() === '' || !isValid(value)) return 'Could not convert argument to expected type';
    if (value < min) return 'Value is outside acceptable bounds';
    return value > max ? `Value is above the limit of ${max}` : { value };
  };
}

type Row = readonly [name: string, key: keyof VectorOptions | null, only: string | null, label: string, parse: Parse];

/** The limits bound the time of one insertion. The last two rows are allocation hints, which a store does not need. */
// biome-ignore format: a table
const PARAMETERS: readonly Row[] = [
  ['TYPE',            'type',           null,   'type',           oneOf(VECTOR_TYPES)],
  ['DIM',             'dimension',      null,   'dim',            number(1, 32_768)],
  ['DISTANCE_METRIC', 'metric',         null,   'metric',         oneOf(METRICS)],
  ['M',               'm',              'HNSW', 'm',              number(1, 1024)],
  ['EF_CONSTRUCTION', 'efConstruction', 'HNSW', 'efConstruction', number(1, 16_384)],
  ['EF_RUNTIME',      'efRuntime',      'HNSW', 'efRuntime',      number(1)],
  ['EPSILON',         'epsilon',        'HNSW', 'epsilon',        number(0, Infinity, Number.isFinite)],
  ['INITIAL_CAP',     null,             null,   'initial cap',    number(0)],
  ['BLOCK_SIZE',      null,             'FLAT', 'blocksize',      number(1)],
];

const parametersOf = (algorithm: string): Row[] => PARAMETERS.filter(([, , only]) => (only ?? algorithm) === algorithm);
const bad = (what: string, why: string): string => `Bad arguments for vector similarity ${what}: ${why}`;

/** Parses the arguments after the word VECTOR. Returns the text of an error as a string. */
export function parseVectorOptions(
  args: readonly string[],
  at: number,
): { options: VectorOptions; next: number } | string {
  const read = (parse: Parse): ReturnType<Parse> => (at < args.length ? parse(args[at++]) : MISSING);
  if (at >= args.length) return bad('algorithm', MISSING);
  const algorithm = args[at++].toUpperCase();
  if (algorithm === 'SVS-VAMANA') return bad('algorithm', 'SVS-VAMANA is not supported. Use HNSW or FLAT');
  if (algorithm !== 'FLAT' && algorithm !== 'HNSW') return bad('algorithm', UNKNOWN);
  const announced = read(number(0));
  if (typeof announced === 'string') return bad('number of parameters', announced);
  const count = Number(announced.value);
  if (count % 2 !== 0) {
    const reason = algorithm === 'FLAT' ? 'as algorithm parameters (' : '(as algorithm parameters ';
    const advice = `expected even number ${reason}should be submitted as named arguments)`;
    return `Bad number of arguments for vector similarity index: got ${count} but ${advice}`;
  }
  const options: Partial<Record<keyof VectorOptions, string | number>> = { algorithm, ...DEFAULTS };
  for (let seen = 0; seen < count; seen += 2) {
    if (at >= args.length) return `Expected ${count} parameters but got ${seen}`;
    const word = args[at++];
    const row = parametersOf(algorithm).find(([name]) => name === word.toUpperCase());
    if (row === undefined) return `Bad arguments for algorithm ${algorithm}: ${word}`;
    const [, key, , label, parse] = row;
    const parsed = read(parse);
    if (typeof parsed === 'string') return bad(`${algorithm} index ${label}`, parsed);
    if (key !== null) options[key] = parsed.value;
  }
  const missing = PARAMETERS.find(([, key]) => key !== null && !(key in options));
  if (missing === undefined) return { options: options as VectorOptions, next: at };
  return `Missing mandatory parameter: cannot create ${algorithm} index without specifying ${missing[0]} argument`;
}

/** The inverse of `parseVectorOptions`. */
export function vectorArguments(options: VectorOptions): string[] {
  const pairs = parametersOf(options.algorithm).flatMap(([name, key]) =>
    key === null ? [] : [name, String(options[key])],
  );
  return [options.algorithm, String(pairs.length), ...pairs];
}

/** The names and values that follow the field's type in FT.INFO. */
export function vectorInfo({
  algorithm,
  type,
  dimension,
  metric,
  m,
  efConstruction,
}: VectorOptions): (string | number)[] {
  const common = ['algorithm', algorithm, 'data_type', type, 'dim', dimension, 'distance_metric', metric];
  return algorithm === 'FLAT' ? common : [...common, 'M', m, 'ef_construction', efConstruction];
}
