/**
 * Output for people: answers on stdout, progress on stderr. Colour and motion only where a terminal shows them, so that
 * a log file or a pipe gets plain lines.
 *
 * Output quotes servers, clients and files, so control characters are escaped in everything that is written.
 */
import { escapeControls } from '../base/text.js';
import type { Progress } from '../tools/manager.js';
import { padTo, widthOf } from './text-width.js';

/**
 * ANSI's codes for on and off. Not util.styleText, which also checks the terminal itself, differently in each version
 * of Node.
 */
const STYLES = {
  bold: [1, 22],
  dim: [2, 22],
  red: [31, 39],
  green: [32, 39],
  yellow: [33, 39],
} as const;

type Style = keyof typeof STYLES;

const STYLE_CODE = new RegExp(`(\x1b\\[(?:${Object.values(STYLES).flat().join('|')})m)`);

/** The part of a process' streams that is used. */
export interface Stream {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  on?(event: 'error', listener: () => void): unknown;
}

export type Cell = string | { readonly text: string; readonly style: Style };

const FRAMES = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];
const FRAME_MS = 80;
const CLEAR_LINE = '\r\x1b[2K';

export class Terminal {
  /** True once an answer could not be written: the reader is gone. The streams of a process are never `destroyed`. */
  isGone = false;
  private readonly colourful: boolean;

  constructor(
    private readonly out: Stream,
    private readonly err: Stream,
    environment: NodeJS.ProcessEnv,
    /** The command by which people call this program, for texts that advise one. */
    readonly program = 'sextet',
  ) {
    this.colourful = wantsColour(out, environment);
    out.on?.('error', () => (this.isGone = true));
  }

  /** Writes an answer. */
  say(text = ''): void {
    this.out.write(`${this.escape(text)}\n`);
  }

  /** Writes something beside the answer: a warning, an error. */
  note(text: string): void {
    this.err.write(`${this.escape(text)}\n`);
  }

  /** True if output can be drawn over. */
  get isLive(): boolean {
    return this.out.isTTY === true;
  }

  /** Opens an empty screen beside the current one, without a cursor. */
  openScreen(): void {
    this.out.write('\x1b[?1049h\x1b[?25l');
  }

  redraw(text: string): void {
    this.out.write(`\x1b[H\x1b[2J${this.escape(text)}`);
  }

  /** Brings back the screen that `openScreen` has covered. */
  closeScreen(): void {
    this.out.write('\x1b[?25h\x1b[?1049l');
  }

  paint(style: Style, text: string): string {
    if (!this.colourful || text === '') return text;
    const [on, off] = STYLES[style];
    return `\x1b[${on}m${text}\x1b[${off}m`;
  }

  /** Columns as wide as their widest cell. */
  table(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
    const widths = head.map((title, i) => Math.max(widthOf(title), ...rows.map((row) => widthOf(textOf(row[i])))));
    const headLine = layOut(head, widths, (_cell, padded) => this.paint('dim', padded));
    const lines = rows.map((row) => layOut(row, widths, (cell, padded) => this.paintCell(cell, padded)));
    return [headLine, ...lines].join('\n');
  }

  /** Shows progress. End it by `done`, whatever happens in between. */
  progress(): ShownProgress {
    return this.err.isTTY ? new Spinner(this.err) : new PlainProgress(this.err);
  }

  /** Escapes control characters, except for the style codes of `paint`. */
  private escape(text: string): string {
    if (!this.colourful) return escapeControls(text);
    return text
      .split(STYLE_CODE)
      .map((part, i) => (i % 2 === 0 ? escapeControls(part) : part))
      .join('');
  }

  private paintCell(cell: Cell, padded: string): string {
    return typeof cell === 'string' ? padded : this.paint(cell.style, padded);
  }
}

export interface ShownProgress extends Progress {
  done(): void;
}

/** https://no-color.org: any text in NO_COLOR means no. */
export function wantsColour(out: Stream, environment: NodeJS.ProcessEnv): boolean {
  if (environment.NO_COLOR) return false;
  if (environment.FORCE_COLOR) return environment.FORCE_COLOR !== '0';
  return out.isTTY === true;
}

function layOut(
  cells: readonly Cell[],
  widths: readonly number[],
  paint: (cell: Cell, padded: string) => string,
): string {
  const padded = cells.map((cell, i) =>
    paint(cell, padTo(textOf(cell), i === cells.length - 1 ? 0 : (widths[i] ?? 0))),
  );
  return `  ${padded.join('  ')}`.trimEnd();
}

function textOf(cell: Cell | undefined): string {
  return typeof cell === 'string' ? cell : (cell?.text ?? '');
}

/** A single line that turns while something goes on, and leaves nothing on the screen. */
class Spinner implements ShownProgress {
  private text = '';
  private frame = 0;
  private readonly timer: NodeJS.Timeout;

  constructor(private readonly err: Stream) {
    this.timer = setInterval(() => this.draw(), FRAME_MS);
    this.timer.unref();
  }

  step(text: string): void {
    if (text === this.text) return;
    this.text = text;
    this.draw();
  }

  note(text: string): void {
    this.err.write(`${CLEAR_LINE}${escapeControls(text)}\n`);
    this.draw();
  }

  done(): void {
    clearInterval(this.timer);
    this.err.write(CLEAR_LINE);
  }

  private draw(): void {
    if (this.text === '') return;
    this.frame = (this.frame + 1) % FRAMES.length;
    this.err.write(`${CLEAR_LINE}${FRAMES[this.frame]} ${escapeControls(this.text)}`);
  }
}

/** Progress as plain lines, one a step; text after a colon is left out, since it changes too often for a log. */
class PlainProgress implements ShownProgress {
  private last = '';

  constructor(private readonly err: Stream) {}

  step(text: string): void {
    const [what = ''] = text.split(':');
    if (what === this.last) return;
    this.last = what;
    this.note(what);
  }

  note(text: string): void {
    this.err.write(`${escapeControls(text)}\n`);
  }

  done(): void {}
}
