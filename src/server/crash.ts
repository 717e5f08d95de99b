/**
 * Handles fatal errors: logs a Redis-style bug report and exits with code 1.
 *
 * Exiting is safer than continuing with a half-applied, unreplicated write, since a cluster can fail over. SIGABRT also
 * triggers the report.
 */
import { byteString } from '../base/text.js';
import type { Log } from './logger.js';

/**
 * Installs the crash handlers in place of earlier ones, and returns the function that reports a crash. `beforeExit`
 * runs after the report, to persist any data that can still be saved.
 */
export function reportCrashes(log: Log, beforeExit: () => void): (error: unknown) => never {
  const die = (error: unknown): never => {
    const stack = error instanceof Error ? (error.stack ?? error.message) : String(error);
    log.log('warning', '=== REDIS BUG REPORT START: Cut & paste starting from here ===');
    for (const line of stack.split('\n')) log.log('warning', byteString(line.trimEnd()));
    log.log('warning', `node ${process.version}, ${process.platform}, up for ${Math.floor(process.uptime())} s`);
    log.log('warning', '=== REDIS BUG REPORT END. Include the steps that led to the crash. ===');
    try {
      beforeExit();
    } catch (further) {
      log.log('warning', `Error while exiting: ${byteString(String(further))}`);
    }
    process.exit(1);
  };
  for (const event of ['uncaughtException', 'unhandledRejection', 'SIGABRT']) process.removeAllListeners(event);
  process.on('uncaughtException', die);
  process.on('unhandledRejection', die);
  process.on('SIGABRT', () => die(new Error('crashed by signal: 6')));
  return die;
}
