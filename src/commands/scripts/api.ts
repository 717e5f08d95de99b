/** The node interface for EVAL, FCALL, SCRIPT and FUNCTION. It is implemented in `src/node/scripting/`. */
import type { Library } from '../../persistence/functions/library.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Program, Script } from '../../scripting/script-cache.js';
import type { Session } from '../handler.js';

/**
 * A script or function invocation. `keys` is the number of key arguments, which start at index 3. The remaining
 * arguments form ARGV.
 */
export interface ScriptCall {
  readonly program: Program;
  readonly request: Request;
  readonly keys: number;
  /** True for EVAL_RO, EVALSHA_RO and FCALL_RO. */
  readonly isReadOnly: boolean;
}

/** SCRIPT KILL stops only scripts, and FUNCTION KILL stops only functions. */
export type KillCommand = 'SCRIPT KILL' | 'FUNCTION KILL';

export interface RunningProgram {
  readonly name: string;
  readonly request: Request;
  readonly ranMs: number;
}

export interface FunctionInfo extends Program {
  readonly description: string | null;
}

export interface FunctionsApi {
  readonly count: number;
  find(name: string): Program | null;
  /** Loads the libraries that were stored while Lua was unavailable. Returns an error message or null. */
  loadPending(): string | null;
  /** Discards the Lua instance if no library is left. */
  releaseIfUnused(): void;
  /** Returns a library's functions in registration order. */
  of(library: Library): readonly FunctionInfo[];
}

export interface ScriptingApi {
  /** The BUSY error that other clients receive while a slow script is running, or null if none is running. */
  readonly busyReply: string | null;
  /** Returns the script whose source is argument i, compiling it if needed, or an error message. */
  scriptOf(request: Request, i: number): Script | string;
  /** Returns the cached script whose SHA-1 is argument i, or null. */
  knownScript(request: Request, i: number): Script | null;
  readonly functions: FunctionsApi;
  /**
   * Sends the EVAL or FCALL to MONITOR clients, even if it is invalid. Call this first, so that monitors see the call
   * before the commands that the script runs.
   */
  feedMonitors(request: Request, session: Session): void;
  /** Runs a script or function and writes its reply. If it is suspended, the handler is called again later. */
  run(call: ScriptCall, reply: ReplyWriter, session: Session): void;
  /** Runs an EVAL, which `evaluate` performs, under the debugger. The connection is closed afterwards. */
  debug(request: Request, reply: ReplyWriter, session: Session, evaluate: () => void): void;
  /** Implements SCRIPT FLUSH. */
  flushScripts(): void;
  /** Kills the running script or function. Returns an error message or null. */
  kill(how: KillCommand): string | null;
  /** The slow script or function that is suspended while other clients are served, or null if there is none. */
  readonly runningProgram: RunningProgram | null;
}
