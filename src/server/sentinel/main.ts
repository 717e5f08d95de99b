/** The entry point of `sextet-sentinel` and of `sextet-server --sentinel`. */
import { accessSync, constants } from 'node:fs';
import type { Server } from 'node:net';
import { basename } from 'node:path';
import type { LogLevel } from '../../base/host.js';
import { decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';
import { parseSentinelCommandLine } from '../../node/sentinel/config-file.js';
import { SentinelServer } from '../../node/sentinel/server.js';
import { logStartup, showLogo } from '../banner.js';
import { saveCodeCache } from '../bundle/api.js';
import { realConfigEnv } from '../config-env.js';
import { reportCrashes } from '../crash.js';
import { daemonize, StartReport, writePidFile } from '../daemon.js';
import { FaultFollower } from '../faults/follower.js';
import { asFileError } from '../file-error.js';
import { type installSignalHandlers, realMachine } from '../machine.js';
import { openMetricsPort } from '../metrics/metrics-port.js';
import { fitOpenFiles } from '../net/open-files.js';
import { openClientPorts } from '../net/open-ports.js';
import { RealHost } from '../real-host.js';
import { enterNodeDirectory } from '../start/home.js';
import { followLauncher } from '../start/launcher.js';
import type { Startup } from '../start/startup.js';
import { cleanUp, openLog, print, refuseConfig, showTitle } from '../start/steps.js';
import { RealSupervisor } from '../supervisor.js';
import { Tls } from '../tls/tls.js';
import { REAL_SYSTEM } from './system.js';

/** As in Redis, a link to the server that is named `redis-sentinel` also starts a sentinel. */
export function isSentinelMode([, program = '', ...args]: readonly string[]): boolean {
  return args.includes('--sentinel') || basename(program).includes('-sentinel');
}

export async function startSentinel(
  setSignalReceiver: ReturnType<typeof installSignalHandlers>,
  startup: Startup,
): Promise<void> {
  const env = realConfigEnv(() => true, startup);
  const line = parseSentinelCommandLine(enterNodeDirectory(process.argv.slice(2)), env);
  if (!line.ok) return refuseConfig(line.stderr, [...line.notes, line.log]);
  if (!line.run) return print(process.stdout, line.print);
  const { config, notes } = line;
  const log = openLog(config, () => 'X');
  config.onChange(() => log.setLevel(config.loglevel));
  const note = (text: string, level: LogLevel = 'warning'): void => log.log(level, text);
  const host = new RealHost(log, config.file ?? '');
  const listeners: Server[] = [];
  const faults = startup.home === undefined ? null : new FaultFollower(startup.home, host, listeners);
  const server = faults?.createSentinel(config, REAL_SYSTEM) ?? new SentinelServer(host, config, REAL_SYSTEM);
  // These checks precede `daemonize`, so that the caller sees their exit code.
  if (server.loadFailure !== null) return refuseConfig(server.loadFailure.stderr, notes);
  const restRefusal = config.restPort === 0 ? null : ['A sentinel cannot have a rest-port, because it has no keys'];
  const refusal = checkFile(config) ?? restRefusal ?? server.access.startupErrors;
  for (const text of refusal ?? []) note(text);
  if (refusal !== null) return process.exit(1);
  const supervisor = new RealSupervisor(config.supervised);
  if (supervisor.kind === 'no' && daemonize(config, startup.inputs, setSignalReceiver)) return;
  const report = new StartReport(log);
  for (const text of notes) note(text);
  supervisor.start(log);
  const die = reportCrashes(log, () => {});
  logStartup(config, process.argv.length - 2, log);
  server.machine = realMachine(die, () => cleanUp(config, log, listeners));
  server.supervisor = supervisor;
  setSignalReceiver((signal) => {
    note(`Received ${signal} scheduling shutdown...`);
    server.shutDown();
  });
  followLauncher(
    note,
    () => server.shutDown(),
    () => process.exit(1),
  );
  if (!fitOpenFiles(config, (level, text) => log.log(level, text))) return process.exit(1);
  const tls = new Tls(config, note);
  host.tls = tls;
  if (!tls.begin()) return process.exit(1);
  const opened = (listener: Server): void => void listeners.push(listener);
  if (!(await openClientPorts(server, { tls, isEmbedded: false, note, opened }))) return process.exit(1);
  if (!(await openMetricsPort(config, () => server.info(['all']), { note, opened }))) return process.exit(1);
  faults?.start();
  writePidFile(config);
  showTitle(config, 'sentinel');
  showLogo(config, log, 'sentinel');
  for (const [level, text] of server.access.startupLog) log.log(level, text);
  server.start();
  saveCodeCache('started');
  supervisor.ready(false);
  report.ready();
}

/** Returns the log line that explains why the state cannot be saved, or null. */
function checkFile({ file }: Config): [string] | null {
  if (file === null)
    return ["A sentinel can't start without a config file, where it stores its votes. Pass the path of one."];
  try {
    accessSync(decodeText(file), constants.W_OK);
    return null;
  } catch (error) {
    return [`A sentinel can't start unless it may write to ${file}: ${asFileError(error).message}`];
  }
}
