/**
 * The server log, in Redis' line format or as JSON.
 *
 *   10654:M 21 Nov 2026 07:50:06.328 * Node abc joined          pid:role day month year time mark text
 *
 * role: X sentinel, C child, S replica, M primary. mark: `.` debug, `-` verbose, `*` notice, `#` warning. pino produces
 * the JSON, and `RedisLines` produces the line format.
 */
import pino from 'pino';
import { displayText } from '../base/text.js';
import type { LogLevel, LogSink } from '../base/host.js';
import { Destination } from './log/destination.js';

const LEVELS = { debug: 20, verbose: 30, notice: 35, warning: 40, nothing: 100 };
const MARKS = { debug: '.', verbose: '-', notice: '*', warning: '#' };
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

const LEVEL_NAMES = { debug: 'debug', verbose: 'info', notice: 'notice', warning: 'warning' };
const ROLE_NAMES: Record<string, string> = { X: 'sentinel', C: 'RDB/AOF', S: 'replica', M: 'primary' };

/** The values of Valkey's `log-format` and `log-timestamp-format`. */
export interface LineStyle {
  readonly line: 'legacy' | 'logfmt' | 'json';
  readonly time: 'legacy' | 'iso8601' | 'milliseconds';
}

const LEGACY: LineStyle = { line: 'legacy', time: 'legacy' };

export interface LogOptions {
  /** The path of the log file, or an empty string for stdout. */
  readonly path: string;
  readonly level: LogLevel | 'nothing';
  readonly format: 'text' | 'json';
  /** For the `text` format: Valkey's styles. They can change while the server runs. Default: `legacy` for both. */
  readonly style?: () => LineStyle;
  /** Returns the role character for the line prefix. It is called for each line, because the role can change. */
  readonly role: () => string;
}

export interface LogCopy {
  write(level: LogLevel, text: string): void;
}

export class Log implements LogSink {
  private readonly copies: LogCopy[] = [];
  private level: LogOptions['level'];
  private readonly json: pino.Logger<LogLevel> | null;
  private readonly lines: RedisLines;
  private readonly destination: Destination;

  constructor(private readonly options: LogOptions) {
    this.destination = new Destination(options.path);
    this.level = options.level;
    this.json = options.format === 'json' ? jsonLogger(this.destination, options.role) : null;
    this.lines = new RedisLines(this.destination, options.role, options.style ?? (() => LEGACY));
  }

  /** Logs a message. `message` is a byte string and may contain untrusted data from a client or peer. */
  log(level: LogLevel, message: string): void {
    if (LEVELS[level] < LEVELS[this.level]) return;
    const text = displayText(message);
    if (this.json !== null) this.json[level](text);
    else this.lines.write(level, this.options.style?.().line === 'json' ? forJson(message) : text);
    for (const copy of this.copies) for (const line of text.split('\n')) copy.write(level, line);
  }

  /** Also sends all subsequent lines to `copy`. */
  copyTo(copy: LogCopy): void {
    this.copies.push(copy);
  }

  setLevel(level: LogOptions['level']): void {
    this.level = level;
  }

  /** Writes text without the line prefix. Used for the logo. */
  raw(text: string): void {
    this.destination.write(text);
  }
}

function jsonLogger(destination: Destination, role: () => string): pino.Logger<LogLevel> {
  return pino<LogLevel>(
    {
      level: 'debug', // `Log` filters
      customLevels: LEVELS,
      base: null,
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      mixin: () => ({ pid: process.pid, role: role() }),
      formatters: { level: (label) => ({ level: label }) },
      useOnlyCustomLevels: true,
    },
    destination,
  );
}

/** Like `displayText`, but leaves the control characters that JSON has short escapes for to `JSON.stringify`. */
function forJson(message: string): string {
  return message.replace(/[^\r\f\b]+/g, (part) => displayText(part));
}

/** Writes Redis' line format and Valkey's variants of it. */
class RedisLines {
  private second = -1;
  private stampUpToSecond = '';

  constructor(
    private readonly destination: { write(text: string): void },
    private readonly role: () => string,
    private readonly style: () => LineStyle,
  ) {}

  write(level: LogLevel, message: string): void {
    const { line, time } = this.style();
    const timestamp = time === 'legacy' ? this.stamp() : time === 'iso8601' ? isoTime(new Date()) : String(Date.now());
    if (line !== 'legacy') return this.writeFields(line, timestamp, LEVEL_NAMES[level], message);
    const prefix = `${process.pid}:${this.role()} ${timestamp} ${MARKS[level]} `;
    // Prefix every line of the message, so that embedded newlines cannot be used to forge log entries.
    this.destination.write(`${prefix}${message.replaceAll('\n', `\n${prefix}`)}\n`);
  }

  private writeFields(line: 'logfmt' | 'json', timestamp: string, level: string, message: string): void {
    const [pid, role] = [process.pid, ROLE_NAMES[this.role()]];
    if (line === 'json') return this.destination.write(`${JSON.stringify({ pid, role, timestamp, level, message })}\n`);
    const text = message.replaceAll('"', "'").replace(/[\r\n]/g, ' ');
    this.destination.write(`pid=${pid} role=${role} timestamp="${timestamp}" level=${level} message="${text}"\n`);
  }

  private stamp(): string {
    const now = Date.now();
    const second = Math.floor(now / 1000);
    if (second !== this.second) {
      this.second = second;
      this.stampUpToSecond = describeSecond(new Date(now));
    }
    return `${this.stampUpToSecond}.${String(now % 1000).padStart(3, '0')}`;
  }
}

/** Formats the local time with its offset from UTC, such as `2026-11-21T07:50:06.328+01:00`. */
function isoTime(t: Date): string {
  const offsetMs = -t.getTimezoneOffset() * 60_000;
  const zone = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return new Date(t.getTime() + offsetMs).toISOString().replace('Z', `${offsetMs < 0 ? '-' : '+'}${zone}`);
}

function describeSecond(t: Date): string {
  const two = (n: number): string => String(n).padStart(2, '0');
  const day = `${two(t.getDate())} ${MONTHS[t.getMonth()]} ${t.getFullYear()}`;
  return `${day} ${two(t.getHours())}:${two(t.getMinutes())}:${two(t.getSeconds())}`;
}
