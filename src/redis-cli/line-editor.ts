/** The prompt of `sextet cli`: Node's readline with a history file, completion, and a dimmed hint after the cursor. */
import { createInterface, type Interface } from 'node:readline';
import { splitArguments } from '../base/quoting.js';
import { escapeControls } from '../base/text.js';
import type { CommandDocs } from './session/command-docs.js';
import { UserError } from '../system/user-error.js';
import type { Terminal } from '../terminal/terminal.js';
import { HISTORY_LINES, type History, isSensitive } from './history.js';

export interface EditorStreams {
  readonly input: NodeJS.ReadableStream & { setRawMode?(isRaw: boolean): unknown };
  readonly output: NodeJS.WritableStream & { readonly columns?: number };
}

const CLEAR_TO_END = '\x1b[K';
const DEFAULT_COLUMNS = 80;

export class LineEditor {
  /** Called for Ctrl-C while no prompt is shown. */
  onInterrupt = (): void => {};
  private readonly readline: Interface;
  /** Lines that were entered and have not been read, such as the rest of a paste. */
  private readonly lines: string[] = [];
  private wake = (): void => {};
  private isPrompting = false;
  private isClosed = false;
  private hasHint = false;

  constructor(
    private readonly streams: EditorStreams,
    private readonly terminal: Terminal,
    private readonly history: History,
    private readonly docs: () => CommandDocs,
  ) {
    const completer = (line: string) => this.complete(line);
    this.readline = createInterface({
      ...streams,
      terminal: true,
      completer,
      history: history.load(),
      historySize: HISTORY_LINES,
    });
    this.readline.on('line', (line) => {
      this.lines.push(line);
      this.wake();
    });
    this.readline.on('history', (lines: string[]) => isSensitive(lines[0] ?? '') && lines.shift());
    this.readline.on('close', () => {
      this.isClosed = true;
      this.wake();
    });
    this.readline.on('SIGINT', () => {
      this.discardInput();
      if (this.isPrompting) this.close();
      else this.onInterrupt();
    });
    this.readline.on('SIGTSTP', () => this.suspend());
    streams.input.prependListener('keypress', () => this.clearHint());
    streams.input.on('keypress', (_, key) => key?.name !== 'return' && key?.name !== 'enter' && this.showHint());
  }

  /** Returns the next line, or null after Ctrl-C or Ctrl-D. */
  async read(prompt: string): Promise<string | null> {
    if (!this.isClosed) {
      this.readline.setPrompt(escapeControls(prompt));
      this.readline.prompt(true);
    }
    this.isPrompting = true;
    if (this.lines.length === 0 && !this.isClosed) await new Promise<void>((resolve) => (this.wake = resolve));
    this.isPrompting = false;
    const line = this.lines.shift() ?? null;
    if (line === null) this.streams.output.write('\n');
    else this.history.add(line);
    return line;
  }

  /** Drops what was typed ahead, including an unfinished line. */
  discardInput(): void {
    this.lines.length = 0;
    // Sending Ctrl-U would redraw the prompt, and does nothing on a dumb terminal.
    Object.assign(this.readline, { line: '', cursor: 0, prevRows: 0 });
  }

  clearScreen(): void {
    this.streams.output.write('\x1b[H\x1b[2J');
  }

  close(): void {
    this.readline.close();
  }

  /**
   * Handles Ctrl-Z. readline's own handler leaves the input paused, and stops only this process, so the shell would go
   * on waiting for a parent such as npx. Like a terminal, this stops the process group. `kill` returns after `fg`.
   */
  private suspend(): void {
    this.streams.input.setRawMode?.(false);
    process.kill(0, 'SIGTSTP');
    this.streams.input.setRawMode?.(true);
    if (this.isPrompting) this.readline.prompt(true);
  }

  private complete(line: string): [matches: string[], prefix: string] {
    const words = line.trimStart().split(/\s+/);
    const prefix = words.pop() ?? '';
    return [this.docs().complete(words, prefix).map(escapeControls), prefix];
  }

  private showHint(): void {
    const { line, cursor } = this.readline;
    if (this.isClosed || !this.isPrompting || cursor < line.length) return;
    const room = (this.streams.output.columns || DEFAULT_COLUMNS) - this.readline.getCursorPos().cols - 1;
    const syntax = this.docs().hint((splitArguments(Buffer.from(line)) ?? []).map(String));
    const hint = `${line.endsWith(' ') ? '' : ' '}${escapeControls(syntax)}`.slice(0, room);
    if (syntax === '' || room < 1) return;
    this.streams.output.write(`${this.terminal.paint('dim', hint)}\x1b[${hint.length}D`);
    this.hasHint = true;
  }

  private clearHint(): void {
    if (this.hasHint) this.streams.output.write(CLEAR_TO_END);
    this.hasHint = false;
  }
}

/** Asks for a password without showing it. Bytes after the line stay in the stream. */
export function readPassword(input: NodeJS.ReadStream, output: NodeJS.WritableStream): Promise<string> {
  if (input.isTTY) input.setRawMode(true);
  if (input.isTTY) output.write('Password: ');
  let typed = '';
  return new Promise((resolve, reject) => {
    const finish = (isCancelled = false) => {
      input.off('readable', read).off('end', finish);
      if (input.isTTY) input.setRawMode(false);
      if (input.isTTY) output.write('\n');
      if (isCancelled) reject(new UserError('No password was entered'));
      else resolve(Buffer.from(typed.replace(/\r$/, ''), 'latin1').toString());
    };
    const read = () => {
      for (let byte = input.read(1); byte !== null; byte = input.read(1)) {
        const char = byte.toString('latin1');
        if (char === '\n' || (input.isTTY && '\r\x03\x04'.includes(char))) return finish(!'\r\n'.includes(char));
        // Backspace removes a whole UTF-8 character.
        typed = input.isTTY && '\x7f\b'.includes(char) ? typed.replace(/[^\x80-\xbf][\x80-\xbf]*$/, '') : typed + char;
      }
    };
    input.on('readable', read).on('end', finish);
  });
}
