/**
 * The sizes and field offsets, in bytes, of the C structures that sextet accesses directly in Lua's memory. They are
 * those of Lua 5.1.5 with 32-bit pointers, and are valid only for the pinned binary. lua-code.ts describes the risk.
 *
 * HOT path: the bundler inlines plain constants, but not the fields of an object.
 */

// lua_State. The stack runs from base up to, but excluding, top.
export const STATE_STATUS = 6;
export const STATE_TOP = 8;
export const STATE_BASE = 12;
export const STATE_CALL = 20; // ci
export const STATE_SAVED_PC = 24;
export const STATE_FIRST_CALL = 40; // base_ci
export const STATE_OPEN_CALLS = 52; // nCcalls
export const STATE_BASE_CALLS = 54; // baseCcalls
export const STATE_HOOK_MASK = 56;
export const STATE_JUMP = 112; // errorJmp

// CallInfo. It starts with the base of its stack frame.
export const CALL_FUNCTION = 4;
export const CALL_TOP = 8; // the end of the stack space that the function may use
export const CALL_SAVED_PC = 12;
export const CALL_RESULTS = 16;
export const CALL_BYTES = 24;

// TValue. It starts with a number, a boolean or an address.
export const VALUE_UPPER_HALF = 4; // of a number
export const VALUE_TYPE = 8;
export const VALUE_BYTES = 16;

// TString
export const STRING_HASH = 8;
export const STRING_LENGTH = 12;
export const STRING_DATA = 16;

// Table
export const TABLE_COLOR = 5; // marked, the collector's bits
export const READ_ONLY = 128; // the bit of that byte which lua-read-only.ts uses
export const TABLE_FLAGS = 6;
export const TABLE_NODES_LOG = 7; // log₂ of the node count
export const TABLE_METATABLE = 8;
export const TABLE_ARRAY = 12;
export const TABLE_NODES = 16;
export const TABLE_LAST_FREE = 20;
export const TABLE_ARRAY_LENGTH = 28;

// Node, an entry of a table's hash part. It starts with its value.
export const NODE_KEY = 16;
export const NODE_NEXT = 28; // in the collision chain
export const NODE_BYTES = 32;

// LClosure and CClosure
export const CLOSURE_IS_C = 6;
export const CLOSURE_PROTO = 16; // of a Lua function
export const CLOSURE_CODE = 16; // of a C function
export const CLOSURE_UPVALUES = 24; // of a C function

// Proto
export const PROTO_CODE = 12;
export const PROTO_LINE_INFO = 20;
export const INSTRUCTION_BYTES = 4;

// luaL_Buffer. It starts with the address of its next free byte.
export const BUFFER_END = 1036;

/** lua_Debug, which only errors, suspensions and the debugger read. It starts with the hook's event. */
export const DEBUG_RECORD = { bytes: 100, name: 4, source: 16, line: 20 } as const;
