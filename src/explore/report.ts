/** The texts of `explore`. */
import { stripVTControlCharacters } from 'node:util';
import { escapeControls } from '../base/text.js';
import { SextetError } from '../embed/error.js';
import type { FailedCase } from '../embed/public.js';
import { describeValue } from '../embed/validate.js';
import { type CommandFault, FAULTS } from './faults.js';
import type { Run } from './run.js';
import { MAX_STALL_MS } from './schedule/keys.js';

export interface Case {
  readonly fault: CommandFault;
  /** The number of the command, from 1. */
  readonly at: number;
}

const COMMANDS_AROUND = 4;
const MAX_LISTED_CASES = 10;
const MAX_ERROR_LINES = 12;
const MAX_LINE_LENGTH = 200;

export function nameOf({ fault, at }: Case): string {
  return `${fault}@${at}`;
}

export function listCases(cases: readonly Case[]): string {
  return listNames(cases.map(nameOf));
}

export function listNames(names: readonly string[]): string {
  const rest = names.length - MAX_LISTED_CASES;
  return names.slice(0, MAX_LISTED_CASES).join(', ') + (rest > 0 ? ` and ${rest} more` : '');
}

export function longStallNote(fault: CommandFault, names: readonly string[]): string {
  return (
    `Left out ${listNames(names)}: the caller would have to stall for more than ${MAX_STALL_MS / 1000} s after this ` +
    `run has set the TTL. To include such cases, name the fault '${fault}'.`
  );
}

export function withNotes(text: string, notes: readonly string[]): string {
  return [text, ...notes.map((note) => `Note: ${note}`)].join('\n');
}

/** Compares the first `count` commands of two runs. The caller ends the sentence by naming the later run. */
export function firstDifference(earlier: Run, later: Run, count: number): string | null {
  for (let i = 0; i < count; i++) {
    const [before, after] = [earlier.commands[i], later.commands[i]];
    if (before?.name === after?.name) continue;
    const change = `was ${before?.text ?? 'missing'} at first, and ${after?.text ?? 'missing'}`;
    return `The commands differ between runs: command ${i + 1} ${change}`;
  }
  return null;
}

/** Returns the start of an error's message as an indented block. */
export function showError(error: unknown): string {
  return `  ${errorLines(error).join('\n  ')}`;
}

export function errorLines(error: unknown): string[] {
  const { message } = Object(error);
  const text = typeof message === 'string' && message !== '' ? message : describeValue(error);
  const lines = stripVTControlCharacters(text).split(/\r?\n/);
  return lines
    .filter((line) => line.trim() !== '')
    .slice(0, MAX_ERROR_LINES)
    .map((line) => escapeControls(line.slice(0, MAX_LINE_LENGTH)));
}

/** Describes a fault, and lists the commands around it. */
export function traceOf({ fault, at }: Case, run: Run, isDurable: boolean): string {
  const first = Math.max(1, at - COMMANDS_AROUND);
  const last = Math.min(run.commands.length, at + COMMANDS_AROUND);
  const lines = run.commands.slice(first - 1, last).map(({ text }, i) => {
    return `  ${first + i === at ? '>' : ' '} ${String(first + i).padStart(String(last).length)}  ${text}`;
  });
  if (run.count > last) lines.push(`    and ${run.count - last} more`);
  const name = run.commands[at - 1]?.text.split(' ')[0];
  const command = name === undefined ? 'the first connection' : `command ${at} (${name})`;
  return [FAULTS[fault].describe(command, isDurable), lines.join('\n')].join('\n\n').trimEnd();
}

/** `failures` is not enumerable, because runners would print the stack of every case. */
export function searchError(message: string, failures: readonly FailedCase[] = [], cause?: unknown): SextetError {
  const hidden = (value: unknown): PropertyDescriptor => ({ value, writable: true, configurable: true });
  return Object.defineProperties(new SextetError('EXPLORE_FAILED', message), {
    failures: hidden(failures),
    ...(cause !== undefined && { cause: hidden(cause) }),
  });
}
