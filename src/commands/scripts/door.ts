/**
 * The part of the node that EVAL, FCALL, SCRIPT and FUNCTION use.
 *
 * `src/node/scripting/` fulfils it.
 */
import type { Library } from '../../persistence/functions/library.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Program, Script } from '../../scripting/script-cache.js';
import type { Session } from '../handler.js';

/**
 * A call of a script or a function: its keys are arguments 3 to 2 + `keys` of the request; those behind them are its
 * own.
 */
export interface ScriptCall {
  readonly program: Program;
  readonly request: Request;
  readonly keys: number;
  /** EVAL_RO, EVALSHA_RO, FCALL_RO. */
  readonly readsOnly: boolean;
}

/** The two KILL commands: each ends only what it is named after. */
export type KillCommand = 'SCRIPT KILL' | 'FUNCTION KILL';

export interface RunningProgram {
  readonly name: string;
  readonly request: Request;
  readonly ranMs: number;
}

export interface FunctionFacts extends Program {
  readonly description: string | null;
}

export interface FunctionsDoor {
  readonly count: number;
  find(name: string): Program | null;
  /** Runs the libraries that were stored while Lua was unavailable. Returns null, or the reason why that failed. */
  loadPending(): string | null;
  /** The functions of a library, in the order in which it registered them. */
  of(library: Library): readonly FunctionFacts[];
}

export interface ScriptingDoor {
  /** The answer to other clients while a script runs for long, unless they ask to end it; null if none does. */
  readonly busyReply: string | null;
  /** The script whose text is argument i, compiled if it is new; or what is wrong with it. */
  scriptOf(request: Request, i: number): Script | string;
  /** The script whose digest is argument i, or null. */
  knownScript(request: Request, i: number): Script | null;
  readonly functions: FunctionsDoor;
  /** Tells monitors of a call before its program's own commands, be it sound or not. */
  announce(request: Request, session: Session): void;
  /** Runs a program and writes its answer. A long one may be suspended: then the handler is called again. */
  run(call: ScriptCall, reply: ReplyWriter, session: Session): void;
  /** SCRIPT FLUSH. */
  forgetScripts(): void;
  /** Ends the running program; null, or why that is refused. */
  kill(how: KillCommand): string | null;
  /** The program that is suspended while the client that asks is served. */
  readonly present: RunningProgram | null;
}
