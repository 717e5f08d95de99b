/**
 * The Lua debugger of SCRIPT DEBUG and `redis-cli --ldb`. It takes the place of the interpreter for one script.
 *
 *   running ── a step, a breakpoint or the time limit ──▶ stopped ── print, list, eval, redis … ─┐
 *      ▲                                                  │  ▲───────────────────────────────────┘
 *      └───────────────────── step, continue ─────────────┘
 *
 * Redis reads commands inside Lua's line hook and blocks meanwhile. Here the hook yields, and a stopped script is like
 * any suspended script to the node. Lua cannot yield in a function that C has called, such as the comparator of
 * table.sort. The stop then happens at the next line outside of that function.
 */
import type { Profile } from '../../base/profiles.js';
import type { Request } from '../../resp/request.js';
import type { Interpreter, LineTracer, SliceResult } from '../interpreter.js';
import { DEBUG_RECORD } from '../wasm/lua-layout.js';
import type { CommandReply, ScriptObserver } from '../redis-library.js';
import { describeReply, describeValue } from './describe.js';
import { type Frame, Frames } from './frames.js';
import { Listing } from './listing.js';
import { type DebuggerOutput, MAX_OUTPUT_BYTES } from './output.js';

const SUSPENDED: SliceResult = { kind: 'suspended' };
const STEP = 'step over';
const LIST_CONTEXT = 5;
const SHOWN_ARGUMENTS = 10;
const EVAL_CHUNK = '@ldb_eval';
const MINUS = 45;

// biome-ignore format: a table
const COMMANDS = [
  ['help',     '',                 'Shows this list.'],
  ['step',     '',                 'Runs to the next line.'],
  ['next',     '',                 'The same as step.'],
  ['continue', '',                 'Runs to the next breakpoint or call of redis.breakpoint().'],
  ['list',     '[line] [context]', 'Shows the lines around a line. 0 is the current one.'],
  ['whole',    '',                 'Shows the whole script.'],
  ['print',    '[name]',           'Shows a local variable, KEYS or ARGV. Default: all locals.'],
  ['break',    '[line ...]',       'Lists or adds breakpoints. -line removes one, 0 removes all.'],
  ['trace',    '',                 'Shows the call stack.'],
  ['eval',     '<code>',           'Runs Lua code, which cannot see local variables.'],
  ['redis',    '<command>',        'Runs a command.'],
  ['maxlen',   '[length]',         'Sets the length at which values are cut. 0 means no limit.'],
  ['abort',    '',                 'Ends the script. In sync mode, its writes remain.'],
] as const;
const VALKEY_ALIASES: ReadonlySet<string> = new Set(['server', 'valkey', 'v']);

export interface DebuggerClient {
  readonly output: DebuggerOutput;
  /** Returns the next debugger command, or undefined if none has arrived. */
  nextCommand(): readonly string[] | undefined;
  /** Sends the collected output, followed by these lines. */
  flush(...last: string[]): void;
}

export class Debugger implements LineTracer, ScriptObserver {
  isAttached = true;
  private readonly output: DebuggerOutput;
  private readonly listing: Listing;
  private readonly frames: Frames;
  /** Why the script stops at its next line, or null if it runs on. */
  private stopReason: string | null = STEP;
  /** The thread that has yielded in the line hook, or 0 while the script runs. */
  private stopped = 0;
  private skipsLine = false;
  private showsCommands = false;
  private isEvaluating = false;
  /** The script's run time when it last went on. */
  private continuedMs = 0;

  constructor(
    private readonly interpreter: Interpreter,
    private readonly client: DebuggerClient,
    source: string,
    private readonly profile: Profile,
    private readonly timeLimitMs: number,
  ) {
    this.output = client.output;
    this.listing = new Listing(source, client.output);
    this.frames = new Frames(interpreter.lua);
  }

  get isStopped(): boolean {
    return this.stopped !== 0;
  }

  get isStopping(): boolean {
    return this.isStopped && !this.isEvaluating;
  }

  /** Lets the script run to its end like any other. */
  detach(): void {
    this.isAttached = this.showsCommands = false;
    this.stopped = 0;
  }

  /** Runs one debugger command if the script is stopped, and then the script for a time slice if it is not. */
  resume(sliceMs: number, args: number): SliceResult {
    const { interpreter, client, listing } = this;
    if (this.isStopped) {
      const command = client.nextCommand();
      if (command === undefined) return SUSPENDED;
      if (this.execute(command) === 'abort') {
        const { location } = interpreter;
        return { kind: 'failed', error: { text: 'ERR script aborted for user request', location, isCounted: false } };
      }
      if (this.isStopped) client.flush();
      if (this.isStopped) return SUSPENDED;
    }
    const result = interpreter.resume(sliceMs, args);
    const ranMs = interpreter.ranMs - this.continuedMs;
    if (this.isStopped) {
      this.showsCommands = false;
      client.flush(
        `* Stopped at ${listing.current}, stop reason = ${this.stopReason}`,
        listing.format(listing.current),
      );
    } else if (ranMs >= this.timeLimitMs) {
      // A loop in code from `loadstring` reaches no line of the script. Without the debugger, SCRIPT KILL can end it.
      if (this.stopReason !== null) this.detach();
      this.stopReason = 'timeout reached, infinite loop?';
      this.continuedMs = interpreter.ranMs;
    }
    return result;
  }

  // ── events of the script ──────────────────────────────────────────────────

  stopsAtLine(thread: number, record: number): boolean {
    if (!this.isAttached || this.isEvaluating || !this.frames.isInScript(thread, record)) return false;
    if (this.skipsLine) return (this.skipsLine = false);
    const line = (this.listing.current = this.interpreter.lua.view.getInt32(record + DEBUG_RECORD.line, true));
    if (this.listing.breakpoints.has(line) && (this.stopReason ?? STEP) === STEP) this.stopReason = 'break point';
    if (this.stopReason !== null) this.stopped = thread;
    return this.isStopped;
  }

  cannotStop(hasYielded: boolean): void {
    if (!this.isStopping) return;
    this.skipsLine = hasYielded && this.frames.repeatsLine(this.stopped);
    this.stopped = 0;
  }

  breakpoint(): void {
    this.stopReason = `${this.profile.luaServer ? 'server' : 'redis'}.breakpoint() called`;
  }

  debug(state: number): void {
    const { lua } = this.interpreter;
    let text = `<debug> line ${this.listing.current}: `;
    for (let i = 1; i <= lua.api.lua_gettop(state) && text.length <= MAX_OUTPUT_BYTES; i++)
      text += (i === 1 ? '' : ', ') + describeValue(lua, state, i, MAX_OUTPUT_BYTES);
    this.output.add(text);
  }

  called(request: Request | null, reply: CommandReply | string): void {
    if (!this.showsCommands) return;
    const { output } = this;
    if (request !== null) {
      const { argc, buf, off, len } = request;
      const words = Array.from({ length: Math.min(argc, SHOWN_ARGUMENTS) }, (_, i) =>
        buf.toString('latin1', off[i], off[i]! + Math.min(len[i]!, MAX_OUTPUT_BYTES)),
      );
      if (argc > SHOWN_ARGUMENTS) words.push(`... (${argc - SHOWN_ARGUMENTS - 1} more)`); // Redis counts one too few
      output.add(`${this.profile.luaServer ? '<command>' : '<redis>'} ${words.join(' ')}`);
    }
    if (typeof reply === 'string')
      return output.add(`<error> ${reply.startsWith('ERR ') ? reply.slice('ERR '.length) : `-${reply}`}`);
    const { buf, at } = reply;
    if (buf[at] === MINUS) output.add(`<error> ${buf.toString('latin1', at, buf.indexOf('\r', at))}`);
    output.addTrimmed(`<reply> ${describeReply(buf, at, output.valueLimit)}`);
  }

  // ── commands of the client ────────────────────────────────────────────────

  private execute([typed = '', ...args]: readonly string[]): 'abort' | undefined {
    const { output, listing, profile } = this;
    const word = profile.luaServer && VALKEY_ALIASES.has(typed.toLowerCase()) ? 'redis' : typed.toLowerCase();
    const name = COMMANDS.find(([each]) => each === word || each[0] === word)?.[0];
    const [first = 0, second = LIST_CONTEXT] = args.map((text) => Number.parseInt(text, 10) || 0);
    if (name === 'abort') return name;
    if (name === 'step' || name === 'next' || name === 'continue') this.goOn(name !== 'continue');
    else if (name === 'list') listing.list(first > 0 ? first : listing.current, second);
    else if (name === 'whole') listing.list(1, Number.POSITIVE_INFINITY);
    else if (name === 'break' && args.length === 0) listing.listBreakpoints();
    else if (name === 'break') for (const argument of args) listing.changeBreakpoint(argument);
    else if (name === 'trace') this.inspect((frames) => this.trace(frames));
    else if (name === 'print' && args.length === 1) this.inspect((frames) => this.printVariable(frames, args[0]!));
    else if (name === 'print') this.inspect(([frame]) => this.printLocals(frame!));
    else if (name === 'eval') this.evaluate(args.join(' '), [], '<retval> ');
    else if (name === 'redis' && args.length > 0) this.evaluate('redis.pcall(...)', args, null);
    else if (name === 'maxlen') {
      if (args.length === 1) output.setMaxLength(first);
      const { maxLength } = output;
      output.add(`<value> replies are ${maxLength === 0 ? 'unlimited' : `truncated at ${maxLength} bytes`}.`);
    } else if (name === 'help') {
      for (const [each, usage, text] of COMMANDS) output.add(`[${each[0]}]${each.slice(1)} ${usage}`.padEnd(25) + text);
      output.add('In the script, redis.debug(value, ...) shows values, and redis.breakpoint() stops at the next line.');
    } else
      output.add(
        `<error> Unknown ${profile.luaServer ? '' : 'Redis Lua '}debugger command or wrong number of arguments.`,
      );
    return undefined;
  }

  private goOn(isStep: boolean): void {
    this.skipsLine = this.frames.repeatsLine(this.stopped);
    this.stopped = 0;
    this.stopReason = isStep ? STEP : null;
    this.showsCommands = isStep;
    this.continuedMs = this.interpreter.ranMs;
  }

  private inspect(read: (frames: readonly Frame[]) => void): void {
    const { lua, current } = this.interpreter;
    const error = lua.protect(() => this.frames.inspect(current, this.stopped, read));
    if (error !== null) this.output.add(`<error> ${error}`);
  }

  private trace(frames: readonly Frame[]): void {
    for (const [i, { name, line }] of frames.entries()) {
      this.output.add(`${i === 0 ? 'In' : 'From'} ${name}:`);
      this.output.add(this.listing.format(line));
    }
  }

  private printLocals(frame: Frame): void {
    const names = this.frames.localsOf(frame);
    if (names.length === 0) this.output.add('No local variable is in scope.');
    for (const index of names.keys()) this.popValue(`<value> ${this.frames.pushLocal(frame, index)} = `);
  }

  private printVariable(frames: readonly Frame[], name: string): void {
    for (const frame of frames) {
      const index = this.frames.localsOf(frame).indexOf(name);
      if (index < 0) continue;
      this.frames.pushLocal(frame, index);
      return this.popValue('<value> ');
    }
    if (name === 'KEYS' || name === 'ARGV') this.evaluate(name, [], '<value> ');
    else this.output.add('No such variable.');
  }

  /** Shows and removes the value on top of the main thread's stack. A null prefix only removes it. */
  private popValue(prefix: string | null): void {
    const { lua } = this.interpreter;
    const top = lua.api.lua_gettop(lua.state);
    if (prefix !== null) this.output.addTrimmed(prefix + describeValue(lua, lua.state, top, this.output.valueLimit));
    lua.api.lua_settop(lua.state, -2);
  }

  /** Runs an expression or statements. Without a prefix for the result, shows the commands that they call instead. */
  private evaluate(code: string, args: readonly string[], prefix: string | null): void {
    const { interpreter } = this;
    let chunk = interpreter.compile(Buffer.from(`return ${code}`, 'latin1'), EVAL_CHUNK);
    if (typeof chunk === 'string') chunk = interpreter.compile(Buffer.from(code, 'latin1'), EVAL_CHUNK);
    if (typeof chunk === 'string') return this.output.add(`<error> ${chunk}`);
    this.isEvaluating = true;
    this.showsCommands = prefix === null;
    const error = interpreter.callAside(chunk, args) ?? interpreter.lua.protect(() => this.popValue(prefix));
    this.isEvaluating = this.showsCommands = false;
    interpreter.forget(chunk);
    if (error !== null) this.output.add(`<error> ${error}`);
  }
}
