/** The runtime parameters of KNN and range queries. */
import type { VectorOptions } from './options.js';

export type Attributes = readonly (readonly [name: string, value: string])[];

export interface RuntimeParameters {
  EF_RUNTIME?: number;
  EPSILON?: number;
  BATCH_SIZE?: number;
  HYBRID_POLICY?: string;
}

/** A hybrid query is a KNN query with a filter. */
export type QueryKind = 'knn' | 'hybrid' | 'range';

const INVALID_OPTION = 'Invalid option';

function checkName(name: string, { algorithm }: VectorOptions, kind: QueryKind): string | null {
  if (name === 'BATCH_SIZE' || name === 'HYBRID_POLICY') return null;
  if (algorithm === 'FLAT') return INVALID_OPTION;
  if (name === 'EPSILON') return kind === 'range' ? null : 'range query attributes were sent for a non-range query';
  return name === 'EF_RUNTIME' && kind !== 'range' ? null : INVALID_OPTION;
}

/** Returns the reason as a string if the attributes are not valid for this kind of query. */
export function parseAttributes(
  attributes: Attributes,
  options: VectorOptions,
  kind: QueryKind,
): RuntimeParameters | string {
  const parameters: RuntimeParameters = {};
  for (const [word, text] of attributes) {
    const name = word.toUpperCase() as keyof RuntimeParameters;
    const error = checkName(name, options, kind);
    if (error !== null) return error;
    if (kind !== 'hybrid' && (name === 'BATCH_SIZE' || name === 'HYBRID_POLICY'))
      return 'hybrid query attributes were sent for a non-hybrid query';
    if (name in parameters) return 'Parameter was specified twice';
    if (name === 'HYBRID_POLICY') {
      parameters[name] = text.toUpperCase();
      if (parameters[name] !== 'BATCHES' && parameters[name] !== 'ADHOC_BF') return 'invalid hybrid policy was given';
    } else {
      const value = Number(text);
      if (!(value > 0 && (name === 'EPSILON' || Number.isInteger(value)))) return 'Invalid value was given';
      parameters[name] = value;
    }
  }
  if (parameters.HYBRID_POLICY !== 'ADHOC_BF') return parameters;
  if ('BATCH_SIZE' in parameters) return "'batch size' is irrelevant for 'ADHOC_BF' policy";
  return 'EF_RUNTIME' in parameters ? "'EF_RUNTIME' is irrelevant for 'ADHOC_BF' policy" : parameters;
}
