/** Checks that the runtime can build an index, before its definition enters the catalog. */
import { MissingFeatureError } from '../../../keyspace/memory/segment-pool.js';
import type { ModuleContext } from '../../module.js';
import { compileKernel } from '../../vectors/kernels.js';
import { checkAddressSpace } from '../../vectors/memory.js';
import { SearchError } from '../search-error.js';
import { stemmerFor } from '../text/languages.js';
import type { IndexDefinition } from './definition.js';

/** Returns what the runtime lacks, or null. */
export function missingFeatureOf(
  { language, fields }: Pick<IndexDefinition, 'language' | 'fields'>,
  library: ModuleContext['library'],
): string | null {
  try {
    stemmerFor(language, library);
    for (const field of fields) {
      if (field.type !== 'VECTOR') continue;
      compileKernel(field.vector.type, 'dot');
      checkAddressSpace();
    }
    return null;
  } catch (error) {
    if (error instanceof SearchError || error instanceof MissingFeatureError) return error.message;
    throw error;
  }
}
