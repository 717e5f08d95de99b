/** Reads the end of a server's log file and follows it, like `tail -F`. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { isCode, withFile } from '../../system/user-error.js';

export interface LogLine {
  readonly text: string;
  /** The time in the line. A line without one, such as a stack trace, has the time of the line before it. */
  readonly writtenAt: number;
}

const BLOCK_BYTES = 64 * 1024;
const LF = 10;
/** The timestamp of `1:M 26 Dec 2026 11:32:25.123 * text`. */
const TIMESTAMP = /^\d+:\w (\d\d \w{3} \d{4} [\d:.]{12}) /;

export class LogFile {
  private position = 0;
  private inode = 0;
  private writtenAt = 0;

  constructor(readonly path: string) {}

  /** Returns the last `count` complete lines, and reads only as much of the file as they need. */
  tail(count: number): LogLine[] {
    this.withDescriptor((fd, size) => {
      this.position = startOfLastLines(fd, size, count);
    });
    return this.readNew();
  }

  /** Returns the lines that were completed since the last call. A truncated or replaced file is read from its start. */
  readNew(): LogLine[] {
    let text = '';
    this.withDescriptor((fd, size) => {
      const bytes = Buffer.alloc(size - this.position);
      const end = bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, this.position)).lastIndexOf(LF) + 1;
      this.position += end;
      text = bytes.toString('utf8', 0, end);
    });
    return text
      .split(/\r?\n/)
      .slice(0, -1)
      .map((line) => {
        this.writtenAt = Date.parse(TIMESTAMP.exec(line)?.[1] ?? '') || this.writtenAt;
        return { text: line, writtenAt: this.writtenAt };
      });
  }

  /** Calls `work` with the open file, unless the file does not exist. */
  private withDescriptor(work: (fd: number, size: number) => void): void {
    withFile(this.path, () => {
      let fd: number | null = null;
      try {
        fd = openSync(this.path, 'r');
        const { size, ino } = fstatSync(fd);
        if (ino !== this.inode || size < this.position) [this.inode, this.position] = [ino, 0];
        work(fd, size);
      } catch (error) {
        if (!isCode(error, 'ENOENT')) throw error;
      } finally {
        if (fd !== null) closeSync(fd);
      }
    });
  }
}

function startOfLastLines(fd: number, size: number, count: number): number {
  const block = Buffer.alloc(BLOCK_BYTES);
  let lineEnds = 0;
  for (let end = size; end > 0; end -= BLOCK_BYTES) {
    const start = Math.max(end - BLOCK_BYTES, 0);
    for (let i = readSync(fd, block, 0, end - start, start) - 1; i >= 0; i--)
      if (block[i] === LF && ++lineEnds > count) return start + i + 1;
  }
  return 0;
}
