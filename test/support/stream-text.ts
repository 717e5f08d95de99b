/**
 * Formats a command stream for golden files: one command per line, with arguments separated by spaces.
 *
 *   SET k "a b" PXAT {now+10000}
 *
 * An argument with special characters is quoted, and unprintable bytes are written as \xNN. A millisecond timestamp
 * near the current time is written as an offset from it, rounded to 100 ms.
 */

const MARK = 42; // '*'
/** Timestamps within this distance of the current time are written as offsets. */
const NEAR_MS = 100_000_000;
const STEP_MS = 100;

export function linesOf(bytes: Buffer, now: number): string[] {
  return commandsIn(bytes).map((args) => args.map((arg) => formatArg(arg, now)).join(' '));
}

/** Parses all commands of a stream. Throws if the stream is not RESP. */
export function commandsIn(bytes: Buffer): Buffer[][] {
  const commands: Buffer[][] = [];
  for (let at = 0; at < bytes.length; ) {
    if (bytes[at] !== MARK) throw new Error(`Not a command: ${bytes.subarray(at, at + 40).toString('latin1')}`);
    const [count, first] = numberAt(bytes, at);
    at = first;
    const args: Buffer[] = [];
    for (let i = 0; i < count; i++) {
      const [length, start] = numberAt(bytes, at);
      args.push(bytes.subarray(start, start + length));
      at = start + length + 2;
    }
    commands.push(args);
  }
  return commands;
}

function numberAt(bytes: Buffer, at: number): [value: number, next: number] {
  const end = bytes.indexOf('\r\n', at);
  return [Number(bytes.toString('latin1', at + 1, end)), end + 2];
}

function formatArg(arg: Buffer, now: number): string {
  const text = arg.toString('latin1');
  if (/^\d{13}$/.test(text) && Math.abs(Number(text) - now) < NEAR_MS) {
    const offset = Math.round((Number(text) - now) / STEP_MS) * STEP_MS;
    return `{now${offset < 0 ? '' : '+'}${offset}}`;
  }
  if (/^[\x21\x23-\x5b\x5d-\x7e]+$/.test(text)) return text;
  const escaped = text.replace(/["\\]|[^\x20-\x7e]/g, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return `"${escaped}"`;
}
