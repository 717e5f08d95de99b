/**
 * The interface that every directive's value implements.
 *
 * Configuration text is a byte string, with one character per byte, so that a password may contain any byte.
 * `decodeText` converts it to an ordinary string.
 *
 *   arguments ── set() ──▶ value ──┬── text()   the CONFIG GET reply
 *                                  ├── lines()  the CONFIG REWRITE output
 *                                  └── field()  the value of `config.x`
 */
import type { ModuleName } from '../../base/modules.js';
import type { Profile, ProfileName } from '../../base/profiles.js';
import { quote as quoteBytes, splitArguments as splitBytes } from '../../base/quoting.js';
import type { Act, DirectiveRow } from './table.js';

/** The result of setting a value. If `changed` is false, no hook needs to run. `note` is a warning to log. */
export type SetResult = { ok: true; changed: boolean; note?: string } | { ok: false; error: string };

/** A line for CONFIG REWRITE. If `needed` is true, it is written even if the file did not contain the directive. */
export interface Line {
  readonly text: string;
  readonly needed: boolean;
}

/** Where a value comes from, which affects how some directives interpret it. */
export interface SetContext {
  /**
   * True if the value comes from a configuration file. There, `save` lines accumulate, whereas CONFIG SET replaces the
   * save points.
   */
  readonly inFile: boolean;
  /** True for the file and the command line, which may use the values of every profile. */
  readonly atStartup?: boolean;
  /** True for an argument of `loadmodule`. */
  readonly isModuleArgument?: boolean;
  /** The profile of a running node. */
  readonly profile?: Profile;
}

export interface Setting {
  set(args: readonly string[], context: SetContext): SetResult;
  text(): string;
  /** Returns the lines for CONFIG REWRITE. An empty list removes the directive from the file. */
  lines(name: string): readonly Line[];
  field(): unknown;
  /** Saves the current value and returns a function that restores it. */
  checkpoint(): () => void;
}

export interface Directive {
  readonly name: string;
  readonly row: DirectiveRow;
  readonly setting: Setting;
  /** Name of the field in `Config`. */
  readonly field: string;
  readonly act: Act | '';
  readonly severalArgs: boolean;
  readonly live: boolean;
  readonly protected: boolean;
  readonly busy: boolean;
  readonly hidden: boolean;
  readonly secret: boolean;
  /** The profiles that have the directive. */
  readonly profiles: readonly ProfileName[];
  /** The module that must be on for clients to see the directive. */
  readonly module: ModuleName | null;
  /** True for values that may contain any character, such as passwords, paths and titles. */
  readonly isFreeText: boolean;
}

export const taken = (changed: boolean): SetResult => ({ ok: true, changed });
export const refused = (error: string): SetResult => ({ ok: false, error });

/** Truncates at the first zero byte, like a C string. */
export function cText(bytes: string): string {
  const end = bytes.indexOf('\0');
  return end < 0 ? bytes : bytes.slice(0, end);
}

/** Splits a line into arguments. Returns null if its quotes are unbalanced. */
export function splitArguments(line: string): string[] | null {
  return splitBytes(Buffer.from(line, 'latin1'))?.map((argument) => argument.toString('latin1')) ?? null;
}

/** Puts text in double quotes and escapes special characters. */
export function quote(text: string): string {
  return quoteBytes(Buffer.from(text, 'latin1'));
}
