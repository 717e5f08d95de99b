/** The options of a VECTOR field in FT.CREATE and FT.INFO. */

export const VECTOR_TYPES = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'] as const;
export const METRICS = ['L2', 'IP', 'COSINE'] as const;

const COMPRESSIONS = ['LVQ8', 'LVQ4', 'LVQ4X4', 'LVQ4X8', 'LEANVEC4X8', 'LEANVEC8X8'] as const;
const ALGORITHMS = ['FLAT', 'HNSW', 'SVS-VAMANA'] as const;

/** SVS-VAMANA is served by HNSW. Its window sizes are `efConstruction` and `efRuntime`. */
export interface VectorOptions extends SvsOptions {
  readonly algorithm: (typeof ALGORITHMS)[number];
  readonly type: (typeof VECTOR_TYPES)[number];
  readonly dimension: number;
  readonly metric: (typeof METRICS)[number];
  readonly m: number;
  readonly efConstruction: number;
  readonly efRuntime: number;
  readonly epsilon: number;
}

/** The options that only SVS-VAMANA has. Those of its compression are kept, but have no effect. */
interface SvsOptions {
  readonly maxDegree?: number;
  readonly compression?: (typeof COMPRESSIONS)[number];
  readonly trainingThreshold?: number;
  readonly reduce?: number;
}

/** RediSearch 2.10 crashes after loading a file with an M of 1. */
const MIN_DERIVED_M = 2;

/** The M of a field's graph. A node of the bottom layer has up to twice as many links. */
export const mOf = ({ m, maxDegree }: VectorOptions): number =>
  maxDegree === undefined ? m : Math.max(MIN_DERIVED_M, Math.ceil(maxDegree / 2));

const DEFAULT_MAX_DEGREE = 32;
const MIN_TRAINING_THRESHOLD = 1024;
const DEFAULT_TRAINING_THRESHOLD = 10_240;
export const DEFAULTS = { m: 16, efConstruction: 200, efRuntime: 10, epsilon: 0.01 };
const MISSING = 'Expected an argument, but none provided';
const UNKNOWN = 'Unknown argument';
const ABOVE_LIMIT = 'Value is above the limit of';

type Parse = (text: string) => { readonly value: string | number } | string;

function oneOf(words: readonly string[]): Parse {
  return (text) => (words.includes(text.toUpperCase()) ? { value: text.toUpperCase() } : UNKNOWN);
}

function number(min: number, max = 2 ** 63, isValid = Number.isInteger): Parse {
  return (text) => {
    const value = Number(text);
    if (text.trim() === '' || !isValid(value)) return 'Could not convert argument to expected type';
    if (value < min) return 'Value is outside acceptable bounds';
    return value > max ? `${ABOVE_LIMIT} ${max}` : { value };
  };
}

/** `label` names the option in the errors of Search 2.10. */
type Row = readonly [name: string, key: keyof VectorOptions | null, algorithms: string, label: string, parse: Parse];

const notNegative = number(0, Infinity, Number.isFinite);
const ALL = ALGORITHMS.join(' ');
const SVS = 'SVS-VAMANA';

/** The limits bound the time of one insertion. The last two rows are allocation hints, which a store does not need. */
// biome-ignore format: a table
const PARAMETERS: readonly Row[] = [
  ['TYPE',                     'type',              ALL,           'type',           oneOf(VECTOR_TYPES)],
  ['DIM',                      'dimension',         ALL,           'dim',            number(1, 32_768)],
  ['DISTANCE_METRIC',          'metric',            ALL,           'metric',         oneOf(METRICS)],
  ['M',                        'm',                 'HNSW',        'm',              number(1, 1024)],
  ['EF_CONSTRUCTION',          'efConstruction',    'HNSW',        'efConstruction', number(1, 16_384)],
  ['EF_RUNTIME',               'efRuntime',         'HNSW',        'efRuntime',      number(1)],
  ['GRAPH_MAX_DEGREE',         'maxDegree',         SVS,           '',               number(1, 2048)],
  ['CONSTRUCTION_WINDOW_SIZE', 'efConstruction',    SVS,           '',               number(1, 16_384)],
  ['SEARCH_WINDOW_SIZE',       'efRuntime',         SVS,           '',               number(1)],
  ['COMPRESSION',              'compression',       SVS,           '',               oneOf(COMPRESSIONS)],
  ['TRAINING_THRESHOLD',       'trainingThreshold', SVS,           '',               number(1)],
  ['REDUCE',                   'reduce',            SVS,           '',               number(1)],
  ['EPSILON',                  'epsilon',           `HNSW ${SVS}`, 'epsilon',        notNegative],
  ['INITIAL_CAP',              null,                'FLAT HNSW',   'initial cap',    number(0)],
  ['BLOCK_SIZE',               null,                'FLAT',        'blocksize',      number(1)],
];
/** The options that decide the memory of one vector. */
const SIZES = ['DIM', 'M', 'GRAPH_MAX_DEGREE'];
const MANDATORY = PARAMETERS.filter(([, , algorithms]) => algorithms === ALL);

const parametersOf = (algorithm: string): Row[] => PARAMETERS.filter((row) => row[2].split(' ').includes(algorithm));
const bad = (what: string, why: string): string => `Bad arguments for vector similarity ${what}: ${why}`;

/** Parses the arguments after the word VECTOR. Returns an error as a string, optionally in Search 8's words. */
export function parseVectorOptions(
  args: readonly string[],
  at: number,
  hasErrors8 = false,
): { options: VectorOptions; next: number } | string {
  const read = (parse: Parse): ReturnType<Parse> => (at < args.length ? parse(args[at++]) : MISSING);
  if (at >= args.length) return bad('algorithm', MISSING);
  const algorithm = args[at++].toUpperCase();
  if (!ALGORITHMS.some((known) => known === algorithm)) return bad('algorithm', UNKNOWN);
  const announced = read(number(0));
  if (typeof announced === 'string') return bad('number of parameters', announced);
  const count = Number(announced.value);
  if (hasErrors8 && algorithm === 'HNSW' && at + count > args.length)
    return 'Bad arguments for vector similarity: not enough arguments';
  if (count % 2 !== 0) {
    const reason = algorithm === 'FLAT' ? 'as algorithm parameters (' : '(as algorithm parameters ';
    const advice = `expected even number ${reason}should be submitted as named arguments)`;
    return `Bad number of arguments for vector similarity index: got ${count} but ${advice}`;
  }
  const options: Partial<Record<keyof VectorOptions, string | number>> = { algorithm, ...DEFAULTS };
  if (algorithm === SVS) options.maxDegree = DEFAULT_MAX_DEGREE;
  for (let seen = 0; seen < count; seen += 2) {
    if (at >= args.length) return `Expected ${count} parameters but got ${seen}`;
    const word = args[at++];
    const row = parametersOf(algorithm).find(([name]) => name === word.toUpperCase());
    if (row === undefined) return `Bad arguments for algorithm ${algorithm}: ${word}`;
    const [name, key, , label, parse] = row;
    const parsed = read(parse);
    if (hasErrors8 && typeof parsed === 'string' && parsed.startsWith(ABOVE_LIMIT) && SIZES.includes(name))
      return `Vector index element size is too large. ${name}: ${parsed}`;
    if (typeof parsed === 'string')
      return bad(`${algorithm} index ${hasErrors8 || algorithm === SVS ? `\`${name}\`` : label}`, parsed);
    if (key !== null) options[key] = parsed.value;
  }
  const missing = MANDATORY.find(([, key]) => !(key! in options));
  if (missing !== undefined)
    return `Missing mandatory parameter: cannot create ${algorithm} index without specifying ${missing[0]} argument`;
  const conflict = algorithm === SVS ? svsConflict(options as VectorOptions) : null;
  return conflict ?? { options: options as VectorOptions, next: at };
}

function svsConflict({ type, compression, trainingThreshold, reduce }: VectorOptions): string | null {
  if (type !== 'FLOAT32' && type !== 'FLOAT16') return 'Not supported data type is given. Expected: FLOAT16, FLOAT32';
  if (trainingThreshold !== undefined && trainingThreshold < MIN_TRAINING_THRESHOLD)
    return `Invalid TRAINING_THRESHOLD: it must be at least ${MIN_TRAINING_THRESHOLD}`;
  if (trainingThreshold !== undefined && compression === undefined)
    return 'TRAINING_THRESHOLD is irrelevant when compression was not requested';
  const isLeanVec = compression?.startsWith('LEANVEC');
  return reduce === undefined || isLeanVec ? null : 'REDUCE is irrelevant when compression is not of type LeanVec';
}

/** The inverse of `parseVectorOptions`. */
export function vectorArguments(options: VectorOptions): string[] {
  const pairs = parametersOf(options.algorithm).flatMap(([name, key]) =>
    key === null || options[key] === undefined ? [] : [name, String(options[key])],
  );
  return [options.algorithm, String(pairs.length), ...pairs];
}

/** The names and values that follow the field's type in FT.INFO. */
export function vectorInfo(options: VectorOptions): (string | number)[] {
  const {
    algorithm,
    type,
    dimension,
    metric,
    efConstruction,
    trainingThreshold = DEFAULT_TRAINING_THRESHOLD,
  } = options;
  const common = ['algorithm', algorithm, 'data_type', type, 'dim', dimension, 'distance_metric', metric];
  if (algorithm === 'FLAT') return common;
  if (algorithm === 'HNSW') return [...common, 'M', options.m, 'ef_construction', efConstruction];
  const graph = [...common, 'graph_max_degree', options.maxDegree!, 'construction_window_size', efConstruction];
  if (options.compression === undefined) return [...graph, 'compression', 'NO_COMPRESSION'];
  // Redis Open Source also lacks the proprietary methods, and reports its 8-bit substitute for each of them.
  return [...graph, 'compression', 'GlobalSQ8', 'training_threshold', trainingThreshold];
}

/** What the record of an HNSW field cannot hold of an SVS-VAMANA field. Empty for other fields. */
export function encodeSvs({ algorithm, maxDegree, compression, trainingThreshold, reduce }: VectorOptions): string {
  return algorithm === SVS ? [maxDegree, compression, trainingThreshold, reduce].join(':') : '';
}

/** The inverse of `encodeSvs`. The values are not validated. */
export function decodeSvs(options: VectorOptions, text: string): VectorOptions {
  const [maxDegree, compression, trainingThreshold, reduce] = text.split(':');
  return {
    ...options,
    algorithm: SVS,
    m: DEFAULTS.m,
    maxDegree: Number(maxDegree),
    ...(compression && { compression: compression as (typeof COMPRESSIONS)[number] }),
    ...(trainingThreshold && { trainingThreshold: Number(trainingThreshold) }),
    ...(reduce && { reduce: Number(reduce) }),
  };
}
