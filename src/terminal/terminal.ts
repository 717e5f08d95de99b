/**
 * Writes the CLI's output: results to stdout, progress and errors to stderr. Colors and animation are used only on a
 * TTY, so a log file or a pipe gets plain lines.
 *
 * Output can contain text from servers, clients and files, so all control characters are escaped.
 */
import { displayText, escapeControls } from '../base/text.js';
import type { Progress } from '../deploy/up/manager.js';
import { padTo, widthOf } from './text-width.js';

/**
 * ANSI codes that turn each style on and off. `util.styleText` is not used because its own TTY detection differs
 * between Node.js versions.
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

/** The subset of `process.stdout` that this module uses. */
export interface OutputStream {
  write(data: string | Uint8Array): unknown;
  readonly isTTY?: boolean;
  on?(event: 'error', listener: () => void): unknown;
}

export type Cell = string | { readonly text: string; readonly style: Style };

const FRAMES = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];
const FRAME_MS = 80;
const BAR_WIDTH = 24;
const CLEAR_LINE = '\r\x1b[2K';

export class Terminal {
  /**
   * True after a write to stdout has failed, for example with EPIPE. It is tracked here because
   * `process.stdout.destroyed` never becomes true.
   */
  isStdoutClosed = false;
  /** True once a message has said that a server rejects a login. Each tool reports that in its own way. */
  hasShownWrongPassword = false;
  private readonly useColor: boolean;

  constructor(
    private readonly out: OutputStream,
    private readonly err: OutputStream,
    environment: NodeJS.ProcessEnv,
    /** The command that starts this program in the user's shell, for use in suggestions. */
    readonly program = 'sextet',
  ) {
    this.useColor = shouldUseColor(out, environment);
    out.on?.('error', () => (this.isStdoutClosed = true));
  }

  /** Writes a line to stdout. */
  print(text = ''): void {
    this.out.write(`${this.escape(text)}\n`);
  }

  /** Writes data from a server to stdout. A pipe or a file gets the exact bytes. */
  writeBytes(bytes: Buffer): void {
    this.out.write(this.isTTY ? displayText(bytes.toString('latin1').replaceAll('\r\n', '\n')) : bytes);
  }

  /** Replaces the unfinished line of stdout. */
  rewriteLine(text: string): void {
    this.out.write(CLEAR_LINE + this.escape(text));
  }

  /** Writes a line to stderr. */
  printError(text: string): void {
    this.err.write(`${this.escape(text)}\n`);
  }

  /** True if stdout is a terminal, in which case the output can be redrawn. */
  get isTTY(): boolean {
    return this.out.isTTY === true;
  }

  /** Switches to the alternate screen and hides the cursor. */
  openScreen(): void {
    this.out.write('\x1b[?1049h\x1b[?25l');
  }

  redraw(text: string): void {
    this.out.write(`\x1b[H\x1b[2J${this.escape(text)}`);
  }

  /** Returns to the normal screen and shows the cursor. */
  closeScreen(): void {
    this.out.write('\x1b[?25h\x1b[?1049l');
  }

  paint(style: Style, text: string): string {
    if (!this.useColor || text === '') return text;
    const [on, off] = STYLES[style];
    return `\x1b[${on}m${text}\x1b[${off}m`;
  }

  /** Formats a table. Each column is as wide as its widest cell. */
  table(header: readonly string[], rows: readonly (readonly Cell[])[]): string {
    const widths = header.map((title, i) => Math.max(widthOf(title), ...rows.map((row) => widthOf(textOf(row[i])))));
    const headerLine = formatRow(header, widths, (_cell, padded) => this.paint('dim', padded));
    const lines = rows.map((row) => formatRow(row, widths, (cell, padded) => this.paintCell(cell, padded)));
    return [headerLine, ...lines].join('\n');
  }

  /** Starts a progress indicator. The caller must call `done`, even after an error. */
  progress(): ProgressIndicator {
    return this.err.isTTY ? new Spinner(this.err) : new PlainProgress(this.err);
  }

  /** Runs `work` with a progress indicator. */
  async withProgress<T>(work: (progress: ProgressIndicator) => Promise<T>): Promise<T> {
    const progress = this.progress();
    try {
      return await work(progress);
    } finally {
      progress.done();
    }
  }

  /** Escapes control characters, but keeps the ANSI style codes that `paint` adds. */
  private escape(text: string): string {
    this.hasShownWrongPassword ||= /WRONGPASS|rejected the username or password/.test(text);
    if (!this.useColor) return escapeControls(text);
    return text
      .split(STYLE_CODE)
      .map((part, i) => (i % 2 === 0 ? escapeControls(part) : part))
      .join('');
  }

  private paintCell(cell: Cell, padded: string): string {
    return typeof cell === 'string' ? padded : this.paint(cell.style, padded);
  }
}

export interface ProgressIndicator extends Progress {
  /** Shows a progress bar for `count` of `total` units of work. */
  bar(label: string, count: number, total: number): void;
  /** Hides the indicator until the next step, so that a line can be printed. */
  clear(): void;
  done(): void;
}

/** Follows https://no-color.org: any non-empty NO_COLOR disables colors. */
export function shouldUseColor(out: OutputStream, environment: NodeJS.ProcessEnv): boolean {
  if (environment.NO_COLOR) return false;
  if (environment.FORCE_COLOR) return !/^(0|false|no|off)$/i.test(environment.FORCE_COLOR);
  return out.isTTY === true;
}

function formatRow(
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

/** A one-line spinner that is erased when the work is done. */
class Spinner implements ProgressIndicator {
  private text = '';
  private frame = 0;
  private readonly timer: NodeJS.Timeout;

  constructor(private readonly err: OutputStream) {
    this.timer = setInterval(() => this.draw(), FRAME_MS);
    this.timer.unref();
  }

  step(text: string): void {
    if (text === this.text) return;
    this.text = text;
    this.draw();
  }

  bar(label: string, count: number, total: number): void {
    const filled = Math.floor((count / total) * BAR_WIDTH);
    this.text = `${label} ${'█'.repeat(filled)}${'░'.repeat(BAR_WIDTH - filled)} ${count}/${total}`;
    if (count === total) this.draw();
  }

  note(text: string): void {
    this.err.write(`${CLEAR_LINE}${escapeControls(text)}\n`);
    this.draw();
  }

  clear(): void {
    this.text = '';
    this.err.write(CLEAR_LINE);
  }

  done(): void {
    clearInterval(this.timer);
    this.clear();
  }

  private draw(): void {
    if (this.text === '') return;
    this.frame = (this.frame + 1) % FRAMES.length;
    this.err.write(`${CLEAR_LINE}${FRAMES[this.frame]} ${escapeControls(this.text)}`);
  }
}

/**
 * Reports progress when stderr is not a TTY, by printing one line per step. Any text after a colon is omitted, because
 * it changes too often for a log.
 */
class PlainProgress implements ProgressIndicator {
  private last = '';

  constructor(private readonly err: OutputStream) {}

  step(text: string): void {
    const [summary = ''] = text.split(': ');
    if (summary === this.last) return;
    this.last = summary;
    this.note(summary);
  }

  /** Prints a line for each quarter of the work. */
  bar(label: string, count: number, total: number): void {
    this.step(`${label} ${Math.floor((count / total) * 4) * 25}%`);
  }

  note(text: string): void {
    this.err.write(`${escapeControls(text)}\n`);
  }

  clear(): void {}

  done(): void {}
}
