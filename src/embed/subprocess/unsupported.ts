/** The errors for methods that require an in-process server. */
import { SextetError } from '../error.js';

const REASONS = {
  advance: 'a child process uses the real clock',
  pause: 'Windows has no SIGSTOP',
};

export function unsupportedError(method: keyof typeof REASONS): Error {
  return new SextetError(
    'UNSUPPORTED',
    `${method}() is not supported with isolation: 'process', because ${REASONS[method]}`,
  );
}
