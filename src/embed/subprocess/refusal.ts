/**
 * Calls that need a server in the process of the test.
 * Each has its reason.
 */
import { TestError } from '../error.js';

// biome-ignore format: a table
const REASONS = {
  advance:   'its time is that of the machine',
  disturb:   'its commands are its own',
  partition: 'its network is that of the machine',
  cut:       'its network is that of the machine',
  pause:     'Windows cannot stop a process',
};

export function notApart(call: keyof typeof REASONS): Error {
  return new TestError(`${call} cannot be had with isolation: 'process', as ${REASONS[call]}`);
}
