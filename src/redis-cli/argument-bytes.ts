/**
 * Keeps the bytes of arguments that are not UTF-8, which Node.js replaces with U+FFFD in `process.argv`.
 *
 * In a restored argument, each byte above 0x7f is the lone surrogate U+DC00 + byte, which no valid text contains.
 */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync } from 'node:fs';
import { UsageError } from '../terminal/subcommand.js';

const COMMAND_LINE_FILE = '/proc/self/cmdline';
const ESCAPED_BYTE = /[\udc80-\udcff]/u;

/** `args` are the last arguments of this process. Windows passes text, so nothing is lost there. */
export function restoreBytes(args: readonly string[]): readonly string[] {
  if (process.platform === 'win32' || !args.some((arg) => arg.includes('\ufffd'))) return args;
  const line = existsSync(COMMAND_LINE_FILE) ? readFileSync(COMMAND_LINE_FILE, 'latin1') : '';
  const originals = line.split('\0').slice(-args.length - 1, -1);
  return args.map((arg, i) => {
    const original = originals[i] ?? '';
    const bytes = Buffer.from(original, 'latin1');
    if (bytes.toString() !== arg)
      throw new UsageError('this system cannot pass an argument that is not UTF-8; use -x or --quoted-input');
    if (isUtf8(bytes)) return arg;
    return original.replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)));
  });
}

export function isBinary(arg: unknown): boolean {
  return typeof arg === 'string' && ESCAPED_BYTE.test(arg);
}

/** Latin-1 keeps the low byte of each character. */
export function bytesOf(arg: string): Buffer {
  return Buffer.from(arg, isBinary(arg) ? 'latin1' : 'utf8');
}
