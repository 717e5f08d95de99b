/** The source lines of a debugged script, with its breakpoints and its current line. */
import type { DebuggerOutput } from './output.js';

const MAX_BREAKPOINTS = 64;

export class Listing {
  readonly breakpoints = new Set<number>();
  current = 0;
  private readonly lines: readonly string[];

  constructor(
    source: string,
    private readonly output: DebuggerOutput,
  ) {
    let end = source.length;
    while (source[end - 1] === '\n' || source[end - 1] === '\r') end--;
    this.lines = end === 0 ? [] : source.slice(0, end).split('\n');
  }

  format(line: number): string {
    const marks = (line === this.current ? '->' : '  ') + (this.breakpoints.has(line) ? '#' : ' ');
    return `${marks}${String(line).padEnd(3)} ${this.lines[line - 1] ?? '<out of range source code line>'}`;
  }

  list(around: number, context: number): void {
    const last = Math.min(this.lines.length, around + context);
    for (let line = Math.max(1, around - context); line <= last; line++) this.output.add(this.format(line));
  }

  listBreakpoints(): void {
    const { size } = this.breakpoints;
    this.output.add(size === 0 ? "No breakpoints yet. 'b <line>' sets one." : `${size} breakpoints set:`);
    for (const line of this.breakpoints) this.output.add(this.format(line));
  }

  /** A positive number adds a breakpoint, a negative one removes it, and 0 removes all. */
  changeBreakpoint(argument: string): void {
    const { breakpoints, output } = this;
    const line = Number(argument);
    if (!Number.isInteger(line) || String(line) !== argument) return output.add(`Invalid argument:'${argument}'`);
    if (line === 0) {
      breakpoints.clear();
      return output.add('All breakpoints removed.');
    }
    if (line < 0)
      return output.add(breakpoints.delete(-line) ? 'Breakpoint removed.' : 'No breakpoint in the specified line.');
    if (breakpoints.size === MAX_BREAKPOINTS) return output.add('Too many breakpoints set.');
    if (line > this.lines.length || breakpoints.has(line)) return output.add('Wrong line number.');
    breakpoints.add(line);
    this.list(line, 1);
  }
}
