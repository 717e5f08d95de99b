/**
 * The indexes of the C functions that patches call, and the addresses that they use. Like the offsets in lua-layout.ts,
 * they are valid only for the pinned binary. lua-code.ts describes the risk.
 */

// Imports, which lua.ts implements. Only unreachable C code used the last two.
export const INVOKE = 1;
export const READ_DECIMAL = 12;
export const PUSH_JSON_SCALAR = 15;

export const LUA_CHECKSTACK = 28;
export const LUA_NEWTHREAD = 31;
export const LUA_INSERT = 35;
export const LUA_REPLACE = 36;
export const LUA_PUSHVALUE = 37;
export const LUA_TYPE = 38;
export const LUA_TOPOINTER = 55;
export const LUA_PUSHNIL = 56;
export const LUA_PUSHNUMBER = 57;
export const LUA_PUSHLSTRING = 59;
export const LUA_PUSHBOOLEAN = 64;
export const LUA_PUSHTHREAD = 66;
export const LUA_CREATETABLE = 71;
export const LUA_RAWSET = 76;
export const LUA_RAWSETI = 77;
export const LUAL_CHECKNUMBER = 109;
export const L_ALLOC = 132;
export const LUAB_PCALL = 152;
export const AUXRESUME = 167;
export const LUAG_RUNERROR = 228;
export const LUAD_PRECALL = 236;
export const LUAO_STR2D = 347;
export const LUAH_SETSTR = 420;
export const MEMCPY = 460;
export const MEMCMP = 491;
export const SPRINTF = 498;
export const STRLEN = 507;
export const REALLOC = 540;
export const LONGJMP = 548;
/** The index of the first function that is added. */
export const FIRST_ADDED = 566;

/** The type indexes of functions that take one to four i32 and return one. */
export const TAKES_1 = 0;
export const TAKES_2 = 4;
export const TAKES_3 = 1;
export const TAKES_4 = 2;

/** The address of "%.14g", Lua's number format. */
export const NUMBER_FORMAT = 3715;

// The C code uses no memory below 1024. The loop counters are at 512 and 516.
/** 64 bytes for a value or a text that is read before any other patch runs. */
export const SCRATCH = 520;
/** The heads of l_alloc's free lists. */
export const FREE_LISTS = 640;
