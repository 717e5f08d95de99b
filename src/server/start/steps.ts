/** The steps of startup and shutdown that a server and a sentinel share. */
import { rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { decodeText, displayText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';
import { procTitle } from '../../node/config/proc-title.js';
import { TITLE } from '../banner.js';
import { removePidFile } from '../daemon.js';
import { Syslog } from '../log/syslog.js';
import { Log } from '../logger.js';
import { MAY_SPAWN, SPAWN_DENIED } from '../permissions.js';

/** Opens the configured log. `role` returns the character that follows the pid in each line. */
export function openLog(config: Config, role: () => string): Log {
  const log = new Log({
    path: decodeText(config.logfile),
    level: config.loglevel,
    format: config.logFormat === 'json' && !config.profile.valkeyLogFormats ? 'json' : 'text',
    style: () => ({ line: config.logFormat === 'text' ? 'legacy' : config.logFormat, time: config.logTimestampFormat }),
    role,
  });
  if (config.syslogEnabled && !MAY_SPAWN) log.log('warning', `Cannot write to syslog: ${SPAWN_DENIED}`);
  else if (config.syslogEnabled) log.copyTo(new Syslog(decodeText(config.syslogIdent), config.syslogFacility));
  return log;
}

/**
 * Removes the pid file and the Unix socket, and closes the listeners. If the listeners were left open until exit, the
 * OS could close the client connections first and then accept the clients' attempts to reconnect.
 */
export function cleanUp(config: Config, log: Log, listeners: readonly Server[]): void {
  removePidFile(config, log);
  for (const listener of listeners) listener.close();
  if (config.unixsocket === '') return;
  log.log('notice', 'Removing the unix socket file.');
  rmSync(decodeText(config.unixsocket), { force: true });
}

/** Sets the process title that `ps` shows. A script of `sextet shims` passes its own name. */
export function showTitle(config: Config, mode?: string): void {
  const shim = process.env.SEXTET_PROGRAM;
  if (config.setProcTitle) process.title = displayText(procTitle(config, shim || TITLE, mode));
  if (!shim || process.platform !== 'linux') return;
  try {
    // Node.js puts the first 15 bytes of the title here, but `killall` and `pgrep -x` need the bare name.
    writeFileSync('/proc/self/comm', shim);
  } catch {
    return; // /proc is not mounted or is read-only, and the name has no effect on the server
  }
}

/**
 * Reports a configuration error and sets the exit code. Parse errors go to stderr byte for byte, and a file that cannot
 * be opened is reported as a log line.
 */
export function refuseConfig(stderr: string, lines: readonly string[]): void {
  const log = new Log({ path: '', level: 'notice', format: 'text', role: () => 'C' });
  for (const line of lines) if (line !== '') log.log('warning', line);
  print(process.stderr, Buffer.from(stderr, 'latin1'));
  process.exitCode = 1;
}

/** Writes to stdout or stderr, ignoring errors because the reader may have exited. */
export function print(caller: NodeJS.WriteStream, text: string | Uint8Array): void {
  caller.on('error', () => {});
  caller.write(text);
}
