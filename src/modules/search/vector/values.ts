/** Reads the vectors of a document. A string result is the text of an indexing error. */
import { ELEMENTS } from '../../vectors/kernels.js';
import type { VectorOptions } from './options.js';

export function blobBytes({ type, dimension }: VectorOptions): number {
  return (dimension * ELEMENTS[type].bits) / 8;
}

export function vectorsOfBlob(options: VectorOptions, blob: Uint8Array): Uint8Array[] | string {
  const expected = blobBytes(options);
  return blob.length === expected
    ? [blob]
    : `Could not add vector with blob size ${blob.length} (expected size ${expected})`;
}

const WRONG_JSON_TYPE: Readonly<Record<string, string>> = {
  string: 'String type can represent only TEXT, TAG, GEO or GEOMETRY field',
  boolean: 'Boolean type can be represent only TAG field',
  object: 'Object type can represent only GEOMETRY fields',
};

/** `matches` are the values that the field's path selects. Each is a vector or null. */
export function vectorsOfJson(options: VectorOptions, matches: readonly unknown[]): Uint8Array[] | string {
  const { type, dimension } = options;
  const vectors: Uint8Array[] = [];
  for (const match of matches) {
    if (match === null) continue;
    if (!Array.isArray(match))
      return `Invalid JSON type: ${WRONG_JSON_TYPE[typeof match] ?? 'Numeric type can represent only NUMERIC field'}`;
    if (match.length === 0) return 'Empty array for vector field on JSON document';
    if (match.length !== dimension) return `Invalid vector length. Expected ${dimension}, got ${match.length}`;
    const numbers = match.map((x) => (typeof x === 'number' || typeof x === 'bigint' ? Number(x) : NaN));
    const elements = ENCODERS[type](numbers);
    const invalid = numbers.findIndex((x, i) =>
      elements.BYTES_PER_ELEMENT === 1 ? x !== elements[i] : Number.isNaN(x),
    );
    if (invalid >= 0) return `Invalid vector element at index ${invalid}`;
    vectors.push(new Uint8Array(elements.buffer));
  }
  return vectors;
}

const ENCODERS = {
  FLOAT32: (numbers: number[]) => new Float32Array(numbers),
  FLOAT64: (numbers: number[]) => new Float64Array(numbers),
  FLOAT16: (numbers: number[]) => Uint16Array.from(numbers, (x) => toHalf(x, 10, 15)),
  BFLOAT16: (numbers: number[]) => Uint16Array.from(numbers, (x) => toHalf(x, 7, 127)),
  INT8: (numbers: number[]) => new Int8Array(numbers),
  UINT8: (numbers: number[]) => new Uint8Array(numbers),
};

/** The bits of the nearest 16-bit float. A fraction that is rounded up carries into the exponent. */
function toHalf(x: number, fractionBits: number, bias: number): number {
  const exponent = Math.max(1 - bias, Math.floor(Math.log2(Math.abs(x))));
  const units = Math.abs(x) * 2 ** (fractionBits - exponent);
  const rounded = units % 2 === 0.5 ? units - 0.5 : Math.round(units);
  const infinity = (2 * bias + 1) << fractionBits;
  return (x < 0 ? 0x8000 : 0) | Math.min(infinity, ((exponent + bias - 1) << fractionBits) + rounded);
}
