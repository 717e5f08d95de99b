/**
 * Adds read-only tables to the Lua binary, as Redis does to its Lua. The sandbox marks every table that scripts share.
 *
 * The mark is a spare bit in the collector's byte. Every assignment finds its slot with luaH_set or luaH_setnum,
 * whether it comes from the VM, from a `__newindex` chain or from a function such as rawset or table.sort. Those two
 * functions and lua_setmetatable check the bit.
 */
import { TYPE } from '../lua.js';
import { READ_ONLY, TABLE_COLOR } from './lua-layout.js';
import { byteField } from './lua-macros.js';
import { LUA_TOPOINTER, LUA_TYPE, LUAG_RUNERROR, SCRATCH } from './lua-symbols.js';

const MESSAGE = 'Attempt to modify a readonly table';
const WORD_BYTES = 8;

/** Writes a C string to `SCRATCH`, because a patch cannot add to the binary's data. */
function storeText(text: string): string {
  const bytes = Buffer.alloc((Math.floor(text.length / WORD_BYTES) + 1) * WORD_BYTES);
  bytes.write(text);
  const store = (at: number): string => `(i64.store ${SCRATCH + at} (i64.const ${bytes.readBigInt64LE(at)}))`;
  return Array.from({ length: bytes.length / WORD_BYTES }, (_, i) => store(i * WORD_BYTES)).join(' ');
}

const refuseIfMarked = (table: string): string => `
  (if (i32.and ${byteField(TABLE_COLOR, table)} ${READ_ONLY}) (then
    ${storeText(MESSAGE)}
    (call ${LUAG_RUNERROR} $state ${SCRATCH} 0)))`;

/** luaH_set and luaH_setnum. */
export const checkAssignment = (): string =>
  `(param $state i32) (param $table i32) (param $key i32) ${refuseIfMarked('$table')}`;

/** lua_setmetatable. */
export const checkMetatable = (): string => `
  (param $state i32) (param $i i32)
  (if (i32.eq (call ${LUA_TYPE} $state $i) ${TYPE.TABLE}) (then
    ${refuseIfMarked(`(call ${LUA_TOPOINTER} $state $i)`)}))`;
