/** The errors for methods that require an in-process server. */
import { SextetError } from '../error.js';

// biome-ignore format: a table
const REASONS = {
  advance:     'a child process uses the real clock',
  disturb:     'the command handlers of a child process cannot be replaced',
  startOutage: 'the command handlers of a child process cannot be replaced',
  partition:   'child processes use the real network',
  cut:         'child processes use the real network',
  pause:       'Windows has no SIGSTOP',
};

export function unsupportedError(method: keyof typeof REASONS): Error {
  return new SextetError(
    'UNSUPPORTED',
    `${method}() is not supported with isolation: 'process', because ${REASONS[method]}`,
  );
}
