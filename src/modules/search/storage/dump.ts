import { encodeAuxRecords } from '../../../persistence/module-aux.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { checkArity } from '../arguments.js';
import type { Search } from '../search.js';

/** FT._DUMP returns the aux records that an RDB file would get. FT.INFO does not show all parts of a definition. */
export function ftDump(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 1, 1);
  reply.bulkBytes(encodeAuxRecords(search.saveAux()));
}
