/**
 * A TEMPORARY search index deletes its documents when nobody has used it for some time. Queries renew that timer only
 * where they run, so a copy of the index would delete documents that are in use. It is created without the timer.
 */
import type { Definition } from '../modules/module.js';
import { temporaryPositions } from '../modules/search/external.js';
import type { Report } from './job.js';

const REMOVED =
  'TEMPORARY search indexes are created as permanent ones, because queries at the source would not keep them and ' +
  'their documents alive in the target. Drop them when they are no longer needed, unless a cutover starts their timers.';

/** Returns a command without the option TEMPORARY. */
export function withoutTimer<Arg extends string | Buffer>(args: readonly Arg[], report: Report): readonly Arg[] {
  const positions = temporaryPositions(args.map((arg) => arg.toString('latin1')));
  if (positions.length === 0) return args;
  report.noteOnce(REMOVED);
  return args.filter((_, i) => !positions.includes(i) && !positions.includes(i - 1));
}

export function withoutTimers(definition: Definition, report: Report): Definition {
  return { ...definition, create: definition.create.map((args) => withoutTimer(args, report)) };
}

export function hasTimer({ create }: Definition): boolean {
  return create.some((args) => temporaryPositions(args).length > 0);
}

export function withLongerTimer(definition: Definition, seconds: number): Definition {
  const create = definition.create.map((args) => {
    const positions = temporaryPositions(args);
    return args.map((arg, i) => (positions.includes(i - 1) ? String(Number(arg) + seconds) : arg));
  });
  return { ...definition, create };
}
