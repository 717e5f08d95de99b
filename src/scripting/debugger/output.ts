/** The lines that the debugger has for its client. They are sent as one array of status replies. */

const DEFAULT_MAX_LENGTH = 256;
const LOWEST_MAX_LENGTH = 60;
/** The limit for the lines of one reply, and for one value. A loop around `redis.debug` could fill the heap. */
export const MAX_OUTPUT_BYTES = 4 * 1024 * 1024;

export class DebuggerOutput {
  /** The length at which values and replies are cut. 0 means no limit. */
  maxLength = DEFAULT_MAX_LENGTH;
  private hasHinted = false;
  private lines: string[] = [];
  private bytes = 0;
  private omitted = 0;

  /** The length beyond which formatting a value is wasted work. */
  get valueLimit(): number {
    return Math.min(this.maxLength || MAX_OUTPUT_BYTES, MAX_OUTPUT_BYTES);
  }

  setMaxLength(length: number): void {
    this.maxLength = length === 0 ? 0 : Math.max(LOWEST_MAX_LENGTH, length);
    this.hasHinted = true;
  }

  add(line: string): void {
    if (this.bytes > MAX_OUTPUT_BYTES) return void this.omitted++;
    this.lines.push(line.length > MAX_OUTPUT_BYTES ? `${line.slice(0, MAX_OUTPUT_BYTES)} ...` : line);
    this.bytes += line.length;
  }

  addTrimmed(line: string): void {
    if (this.maxLength === 0 || line.length <= this.maxLength) return this.add(line);
    this.add(`${line.slice(0, this.maxLength)} ...`);
    if (!this.hasHinted) this.add("<hint> Long values are cut. 'maxlen 0' shows them whole.");
    this.hasHinted = true;
  }

  /** Returns the reply as a byte string and starts the next one. The `last` lines are never omitted. */
  take(...last: string[]): string {
    const note = this.omitted === 0 ? [] : [`<error> ${this.omitted} more lines exceed the limit of 4 MiB per reply.`];
    const lines = [...this.lines, ...note, ...last];
    this.lines = [];
    this.bytes = this.omitted = 0;
    const replies = lines.map((line) => `+${line.replaceAll('\r', ' ').replaceAll('\n', ' ')}\r\n`);
    return `*${lines.length}\r\n${replies.join('')}`;
  }
}
