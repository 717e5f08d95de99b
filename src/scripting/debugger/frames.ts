/**
 * Reads the call stack of a script that has yielded in its line hook. The sandbox runs each pcall and coroutine in a
 * thread of its own, so the stack is a chain of threads, each of which waits in the sandbox for the next.
 */
import type { Lua } from '../lua.js';
import {
  CALL_FUNCTION,
  CLOSURE_PROTO,
  DEBUG_RECORD,
  INSTRUCTION_BYTES,
  PROTO_CODE,
  PROTO_LINE_INFO,
  STATE_CALL,
  STATE_SAVED_PC,
} from '../wasm/lua-layout.js';

const USER_SCRIPT = '@user_script';
/** Lua counts each tail call as a level, so a loop of them would give millions. */
const MAX_LEVELS = 1000;

export interface Frame {
  readonly thread: number;
  readonly level: number;
  readonly name: string;
  readonly line: number;
}

export class Frames {
  private readonly record: number;

  constructor(private readonly lua: Lua) {
    this.record = lua.allocateStatic(DEBUG_RECORD.bytes);
  }

  /** Returns true if the frame that the lua_Debug at `record` describes belongs to the debugged script. */
  isInScript(thread: number, record: number): boolean {
    const { lua } = this;
    lua.api.lua_getinfo(thread, lua.name('Snl'), record);
    return lua.cText(this.pointerAt(record + DEBUG_RECORD.source)) === USER_SCRIPT;
  }

  /**
   * A yield in a hook moves the program counter back by one instruction. Returns true if the resumed thread will
   * therefore report its line again: Lua does that for the first instruction of a line.
   */
  repeatsLine(thread: number): boolean {
    const closure = this.pointerAt(this.pointerAt(this.pointerAt(thread + STATE_CALL) + CALL_FUNCTION));
    const proto = this.pointerAt(closure + CLOSURE_PROTO);
    const offset = this.pointerAt(thread + STATE_SAVED_PC) - this.pointerAt(proto + PROTO_CODE);
    const line = this.pointerAt(proto + PROTO_LINE_INFO) + offset;
    return offset === 0 || this.pointerAt(line) !== this.pointerAt(line - INSTRUCTION_BYTES);
  }

  /** Calls `read` with the script's frames, innermost first, and with the program counter as the hook saw it. */
  inspect(root: number, stopped: number, read: (frames: readonly Frame[]) => void): void {
    const savedPc = this.pointerAt(stopped + STATE_SAVED_PC);
    this.lua.view.setUint32(stopped + STATE_SAVED_PC, savedPc + INSTRUCTION_BYTES, true);
    const threads = [root];
    while (threads[0] !== stopped) threads.unshift(this.awaitedBy(threads[0]!));
    try {
      read(threads.flatMap((thread) => this.framesOf(thread)));
    } finally {
      this.lua.view.setUint32(stopped + STATE_SAVED_PC, savedPc, true);
    }
  }

  /** The names of a frame's local variables, in the order of their declarations. */
  localsOf(frame: Frame): string[] {
    const names: string[] = [];
    for (let name = this.pushLocal(frame, 0); name !== null; name = this.pushLocal(frame, names.length)) {
      this.lua.api.lua_settop(this.lua.state, -2);
      if (name === '(*temporary)') break;
      names.push(name);
    }
    return names;
  }

  /** Pushes a local variable onto the main thread's stack and returns its name, or null if there is none. */
  pushLocal({ thread, level }: Pick<Frame, 'thread' | 'level'>, index: number): string | null {
    const { lua, record } = this;
    lua.api.lua_getstack(thread, level, record);
    const name = lua.api.lua_getlocal(thread, record, index + 1);
    if (name === 0) return null;
    lua.api.lua_xmove(thread, lua.state, 1);
    return lua.cText(name);
  }

  /** The first argument of the sandbox's `go_on` or `protect_on`, which has called `yield`. */
  private awaitedBy(thread: number): number {
    const { api, state } = this.lua;
    this.pushLocal({ thread, level: 1 }, 0);
    const awaited = api.lua_topointer(state, -1);
    api.lua_settop(state, -2);
    return awaited;
  }

  private framesOf(thread: number): Frame[] {
    const { lua, record } = this;
    const frames: Frame[] = [];
    for (let level = 0; level < MAX_LEVELS && lua.api.lua_getstack(thread, level, record) !== 0; level++) {
      if (!this.isInScript(thread, record)) continue;
      const name = this.pointerAt(record + DEBUG_RECORD.name);
      const line = lua.view.getInt32(record + DEBUG_RECORD.line, true);
      frames.push({ thread, level, line, name: name === 0 ? 'top level' : lua.cText(name) });
    }
    return frames;
  }

  private pointerAt(address: number): number {
    return this.lua.view.getUint32(address, true);
  }
}
