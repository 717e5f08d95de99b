/** The log of the servers of `sextet exec`. Hints and warnings go to stderr, and every line goes to `logfile`. */
import { appendFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { moduleOfPath } from '../../base/modules.js';
import { isServiceHint } from '../../base/services/names.js';
import { byteString } from '../../base/text.js';
import { directiveText } from '../../embed/input-files.js';
import type { LogEntry } from '../../embed/public.js';
import { Log } from '../../server/logger.js';
import type { Setting } from '../../deploy/redis-conf.js';
import { withFile } from '../../system/user-error.js';
import type { Terminal } from '../../terminal/terminal.js';

export type Listener = (entry: LogEntry) => void;

const MAX_WARNINGS = 50;
const HINT = /'(compat|loadmodule) |It runs here, but would fail on /;
const ROLE_MARKS = { primary: 'M', replica: 'S', sentinel: 'X', proxy: 'P' } as const;

/** Redis 7.0 logs the normal steps of a start, a sync and a failover as warnings. They would bury the real ones. */
const ROUTINE = [
  /^(Server initialized|Sentinel ID is|CONFIG REWRITE saved|User requested shutdown|DB reloaded)|ready to exit/,
  /^[+-][a-z-]+ /, // Sentinel's events
  /^(Cluster state changed|Becoming a replica of|Peers reach this node|(New )?configEpoch set)/,
  /^(Start of election|Starting a failover|Replica rank|Failover (auth granted|election won)|The next failover)/,
  /^(Currently unable to failover: Waiting|\w{40} voted for )/,
  /^Manual failover(:| requested)/,
  /^(Connection with (master|replica).* lost|Replicas can resume history|The primary continues under)/,
  /^(Diskless rdb transfer, done|Background RDB transfer terminated with success)/,
];

/** Returns the absolute path of the `logfile` directive, or null. */
export function logFileOf(settings: readonly Setting[]): string | null {
  const path = directiveText({ config: Object.fromEntries(settings) }, 'logfile');
  return path === '' ? null : resolve(path);
}

/** `onlyHints` leaves out the warnings that injected faults are expected to cause. */
export function logListener(
  logFile: string | null,
  terminal: Pick<Terminal, 'printError'>,
  onlyHints = false,
): Listener {
  const write = logFile === null ? null : fileWriter(logFile);
  // The nodes of a cluster log the same warnings, and a restarted server repeats its own.
  const shown = new Set<string>();
  return (entry) => {
    write?.(entry);
    const { level, message } = entry;
    if (level !== 'warning' || shown.has(message) || ROUTINE.some((pattern) => pattern.test(message))) return;
    if (shown.size > MAX_WARNINGS || (onlyHints && !HINT.test(message) && !isServiceHint(message))) return;
    shown.add(message);
    const last = `Further warnings are not shown. ${logFile ?? '--config logfile=FILE'} gets the whole log.`;
    terminal.printError(`sextet: ${shown.size > MAX_WARNINGS ? last : withFlags(message)}`);
  };
}

/** All servers share the file and the pid, so each message starts with a port. */
function fileWriter(path: string): Listener {
  withFile(path, () => appendFileSync(path, ''));
  let mark = '';
  const log = new Log({ path, level: 'debug', format: 'text', role: () => mark });
  return ({ level, message, port, role }) => {
    mark = ROLE_MARKS[role];
    log.log(level, byteString(`[${port}] ${message}`));
  };
}

/** The server's hints name redis.conf directives, but the user of this command has flags. */
function withFlags(message: string): string {
  return message
    .replace(/'compat ([\w.-]+)'/g, '--compat $1')
    .replace(
      /Start the server with 'loadmodule (\S+)'.*/,
      (_, file) => `It is available with --modules ${moduleOfPath(file)} or --modules all.`,
    );
}
