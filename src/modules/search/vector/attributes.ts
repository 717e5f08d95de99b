/** The runtime parameters of KNN and range queries. */
import type { VectorOptions } from './options.js';

export type Attributes = readonly (readonly [name: string, value: string])[];

export interface RuntimeParameters {
  EF_RUNTIME?: number;
  SEARCH_WINDOW_SIZE?: number;
  SEARCH_BUFFER_CAPACITY?: number;
  USE_SEARCH_HISTORY?: string;
  EPSILON?: number;
  BATCH_SIZE?: number;
  HYBRID_POLICY?: string;
  /** Allows a shard to return fewer than K neighbors. Ours return all, so that a cluster answers as one server. */
  SHARD_K_RATIO?: number;
}

/** A hybrid query is a KNN query with a filter. */
export type QueryKind = 'knn' | 'hybrid' | 'range';

const INVALID_OPTION = 'Invalid option';
const INVALID_VALUE = 'Invalid value was given';
/** A search always remembers the vectors that it has seen, so USE_SEARCH_HISTORY is only checked. */
const SVS_NAMES = ['SEARCH_WINDOW_SIZE', 'SEARCH_BUFFER_CAPACITY', 'USE_SEARCH_HISTORY'];

function checkName(name: string, { algorithm }: VectorOptions, kind: QueryKind): string | null {
  if (name === 'BATCH_SIZE' || name === 'HYBRID_POLICY') return null;
  if (name === 'SHARD_K_RATIO') return kind === 'range' ? INVALID_OPTION : null;
  if (algorithm === 'FLAT') return INVALID_OPTION;
  if (name === 'EPSILON') return kind === 'range' ? null : 'range query attributes were sent for a non-range query';
  if (algorithm === 'SVS-VAMANA') return SVS_NAMES.includes(name) ? null : INVALID_OPTION;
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
    } else if (name === 'SHARD_K_RATIO') {
      parameters[name] = Number(text);
      if (!(parameters[name] > 0 && parameters[name] <= 1)) return 'Invalid shard k ratio value: it must be in (0, 1]';
    } else if (name === 'USE_SEARCH_HISTORY') {
      parameters[name] = text.toUpperCase();
      if (!['ON', 'OFF', 'AUTO'].includes(parameters[name])) return INVALID_VALUE;
    } else {
      const value = Number(text);
      if (!(value > 0 && (name === 'EPSILON' || Number.isInteger(value)))) return INVALID_VALUE;
      parameters[name] = value;
    }
  }
  if (parameters.HYBRID_POLICY !== 'ADHOC_BF') return parameters;
  if ('BATCH_SIZE' in parameters) return "'batch size' is irrelevant for 'ADHOC_BF' policy";
  return 'EF_RUNTIME' in parameters ? "'EF_RUNTIME' is irrelevant for 'ADHOC_BF' policy" : parameters;
}
