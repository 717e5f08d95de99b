/**
 * The common case of the sandbox's pcall, as a C function that lua-code.ts adds to the Lua binary.
 *
 * Lua 5.1 cannot yield across pcall, so a protected Lua function runs in a thread of its own (sandbox.ts). If the
 * function returns, the thread is kept for the next call. Otherwise, Lua code takes over the call's stack frame:
 *
 *   protected_call(f, …) ─┬─ f returned ─────────────▶ true, results
 *                         └─ f failed or yielded ────▶ tail call of  continuation(thread, ok, …)
 *
 * A C function could not go on after a yield of its own, but the continuation can. Its `thread` is nil if `f` was not a
 * Lua function, which needs no thread because C code cannot be suspended anyway. The exception is `protected_call`
 * itself, as in `pcall(pcall, g)`: without a thread, SCRIPT KILL could not stop `g`.
 *
 * HOT path (benchmark: lua).
 */
import { GLOBALS, TYPE } from '../lua.js';
import {
  CALL_BYTES,
  CALL_FUNCTION,
  CALL_RESULTS,
  CALL_SAVED_PC,
  CLOSURE_CODE,
  CLOSURE_IS_C,
  CLOSURE_UPVALUES,
  STATE_BASE,
  STATE_CALL,
  STATE_FIRST_CALL,
  STATE_JUMP,
  STATE_SAVED_PC,
  STATE_STATUS,
  STATE_TOP,
  VALUE_BYTES,
  VALUE_TYPE,
} from './lua-layout.js';
import { type AddedSource, argument, byteField, copyValue, field, plus, stackSize, typeOf } from './lua-macros.js';
import {
  AUXRESUME,
  INVOKE,
  LONGJMP,
  LUA_INSERT,
  LUA_NEWTHREAD,
  LUA_PUSHBOOLEAN,
  LUA_PUSHNIL,
  LUA_PUSHTHREAD,
  LUA_PUSHVALUE,
  LUA_RAWSET,
  LUA_REPLACE,
  LUAB_PCALL,
  LUAD_PRECALL,
  TAKES_1,
} from './lua-symbols.js';

/** The pseudo-indexes of the upvalues after the continuation: the sandbox's `hidden` table, and the kept thread. */
const HIDDEN = GLOBALS - 2;
const KEPT = GLOBALS - 3;
/** The result of a C function that has replaced its stack frame with that of a Lua function. -1 means a yield. */
const TAIL_CALL = -2;
/** PCRLUA, with which luaD_precall tells its caller to run the Lua function in the top frame. */
const RUN_LUA = 0;

const stackTop = (state: string): string => field(STATE_TOP, state);
const setFirst = (type: number, payload: number | string): string =>
  `(i32.store ${argument(1)} ${payload}) (i32.store offset=${VALUE_TYPE} ${argument(1)} ${type})`;

/** Sets `$thread` to the kept thread. That is replaced first if it is missing, or still serves an outer call. */
const findThread = (): string => `
  (local.set $kept ${plus('$upvalues', 2 * VALUE_BYTES)})
  (block $idle
    (if ${typeOf('$kept')} (then
      (local.set $thread (i32.load $kept))
      (br_if $idle (i32.and (i32.eq ${field(STATE_CALL, '$thread')} ${field(STATE_FIRST_CALL, '$thread')})
        (i32.eq ${stackTop('$thread')} ${field(STATE_BASE, '$thread')})))))
    (local.set $thread (call ${LUA_NEWTHREAD} $state))
    (call ${LUA_REPLACE} $state ${KEPT}))`;

/** Puts the continuation in the running function's place, goes back to the caller's frame, and calls it from there. */
const tailCall = (): string => `
  (local.set $function ${field(CALL_FUNCTION, `(local.tee $call ${field(STATE_CALL, '$state')})`)})
  (local.set $count ${field(CALL_RESULTS, '$call')})
  ${copyValue('$function', '$upvalues')}
  (i32.store offset=${STATE_CALL} $state (local.tee $call ${plus('$call', -CALL_BYTES)}))
  (i32.store offset=${STATE_BASE} $state (i32.load $call))
  (i32.store offset=${STATE_SAVED_PC} $state ${field(CALL_SAVED_PC, '$call')})
  (drop (call ${LUAD_PRECALL} $state $function $count))
  (return ${TAIL_CALL})`;

const protectedCall = (): string => `
  (param $state i32) (local $upvalues i32) (local $kept i32) (local $thread i32) (local $count i32) (local $call i32)
  (local $function i32) (local $self i32)
  (local.set $self (i32.load ${field(CALL_FUNCTION, field(STATE_CALL, '$state'))}))
  (local.set $upvalues ${plus('$self', CLOSURE_UPVALUES)})
  ;; Without arguments, Redis ends up calling its own status value.
  (if (i32.eqz ${stackSize()}) (then (call ${LUA_PUSHBOOLEAN} $state 1)))
  (block $inThread
    (if (i32.eq ${typeOf(argument(1))} ${TYPE.FUNCTION}) (then
      (local.set $function (i32.load ${argument(1)}))
      (br_if $inThread (i32.eqz ${byteField(CLOSURE_IS_C, '$function')}))
      (br_if $inThread (i32.eq ${field(CLOSURE_CODE, '$function')} ${field(CLOSURE_CODE, '$self')}))))
    (local.set $count (call ${LUAB_PCALL} $state))
    (if (i32.load ${argument(1)}) (then (return $count)))
    (call ${LUA_PUSHNIL} $state)
    (call ${LUA_INSERT} $state 1)
    ${tailCall()})
  ${findThread()}
  ${copyValue(stackTop('$thread'), argument(1))}
  (i32.store offset=${STATE_TOP} $thread ${plus(stackTop('$thread'), VALUE_BYTES)})
  ${setFirst(TYPE.THREAD, '$thread')}
  ;; hidden[thread] = the running thread
  (call ${LUA_PUSHVALUE} $state 1)
  (drop (call ${LUA_PUSHTHREAD} $state))
  (call ${LUA_RAWSET} $state ${HIDDEN})
  ;; The results or the error replace the arguments. The count is -1 after an error.
  (local.set $count (call ${AUXRESUME} $state $thread (i32.sub ${stackSize()} 1)))
  (if (i32.eqz (i32.or (i32.eq $count -1) ${byteField(STATE_STATUS, '$thread')})) (then
    ${setFirst(TYPE.BOOLEAN, 1)}
    (return ${plus('$count', 1)})))
  ;; A thread that has failed, or whose script is killed later, must not keep the values on its stack alive.
  (i32.store offset=${VALUE_TYPE} $kept ${TYPE.NIL})
  (call ${LUA_PUSHBOOLEAN} $state (i32.ne $count -1))
  (call ${LUA_INSERT} $state 2)
  ${tailCall()}`;

export const PROTECTED_CALL: AddedSource = { name: 'protected_call', type: TAKES_1, source: protectedCall };

/** Code for luaD_precall, after its call of a C function. `$frame` is its C stack frame, of 112 bytes. */
export const acceptTailCall = (): string => `
  (if (i32.eq (local.tee $results) ${TAIL_CALL}) (then (global.set 0 ${plus('$frame', 112)}) (return ${RUN_LUA})))
  (local.get $results)`;

/** The size of Lua's `struct lua_longjmp`, rounded up, and the offset of the status that luaD_throw stores in it. */
const JUMP_BYTES = 176;
const JUMP_STATUS = 160;
/** The address at which Emscripten's longjmp notes its target, before it throws a JavaScript exception. */
const JUMP_TARGET = 30256;

/**
 * Replaces luaD_rawrunprotected, which every script and every pcall goes through. Emscripten's setjmp allocates and
 * searches a table of jump targets, but Lua's own status already says whether an error is meant for this call. Global 0
 * is the C stack pointer.
 */
export const runProtected = (): string => `
  (param $state i32) (param $function i32) (param $data i32) (local $jump i32) (local $outer i32) (local $target i32)
  (global.set 0 (local.tee $jump (i32.sub (global.get 0) ${JUMP_BYTES})))
  (i32.store offset=${JUMP_STATUS} $jump 0)
  (local.set $outer ${field(STATE_JUMP, '$state')})
  (i32.store offset=${STATE_JUMP} $state $jump)
  (call ${INVOKE} $function $state $data)
  (if (local.tee $target (i32.load ${JUMP_TARGET})) (then
    (i32.store ${JUMP_TARGET} 0)
    (if (i32.eqz ${field(JUMP_STATUS, '$jump')}) (then (call ${LONGJMP} $target 1)))))
  (i32.store offset=${STATE_JUMP} $state $outer)
  (global.set 0 ${plus('$jump', JUMP_BYTES)})
  (return ${field(JUMP_STATUS, '$jump')})`;
