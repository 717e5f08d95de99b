/**
 * The entry point of `sextet-server`.
 *
 * The server parses the command line, changes to its working directory and opens the log. It then loads nodes.conf in
 * cluster mode, opens the listeners and logs "Ready to accept connections".
 */
import { rmSync } from 'node:fs';
import type { Server } from 'node:net';
import { decodeText, displayText } from '../base/text.js';
import type { LogLevel } from '../base/host.js';
import { isCommandName } from '../node/config/command-names.js';
import { Node } from '../node/node.js';
import { logStartup, showLogo, TITLE } from './banner.js';
import { reportCrashes } from './crash.js';
import { removePidFile, daemonize, writePidFile } from './daemon.js';
import { enterNodeDirectory } from './start/home.js';
import { followLauncher } from './start/launcher.js';
import { Syslog } from './log/syslog.js';
import type { Config } from '../node/config/config.js';
import { parseCommandLine } from '../node/config/command-line.js';
import { procTitle } from '../node/config/proc-title.js';
import { startRefusal, unsupportedWarnings } from '../node/config/unsupported.js';
import { openBusPort, openClientPorts } from './net/open-ports.js';
import { realConfigEnv } from './config-env.js';
import { Log } from './logger.js';
import { installSignalHandlers, realMachine } from './machine.js';
import { RealHost } from './real-host.js';
import { reclaimMemory } from './memory/reclaim.js';
import { fitOpenFiles } from './net/open-files.js';
import { RealSupervisor } from './supervisor.js';
import { Tls } from './tls/tls.js';

export function main(): void {
  void start(installSignalHandlers());
}

async function start(setSignalReceiver: ReturnType<typeof installSignalHandlers>): Promise<void> {
  const line = parseCommandLine(enterNodeDirectory(process.argv.slice(2)), realConfigEnv(isCommandName));
  if (!line.ok) return refuseConfig(line.stderr, [...line.notes, line.log]);
  if (!line.run) {
    print(process.stdout, line.print);
    return;
  }
  const { config, notes } = line;
  const supervisor = new RealSupervisor(config.supervised);
  if (supervisor.kind === 'no' && daemonize(config)) return;
  let role = (): string => 'C'; // Redis' role character before initialization
  const log = new Log({
    path: decodeText(config.logfile),
    level: config.loglevel,
    format: config.logFormat,
    role: () => role(),
  });
  if (config.syslogEnabled) log.copyTo(new Syslog(decodeText(config.syslogIdent), config.syslogFacility));
  for (const note of notes) log.log('warning', note);
  supervisor.start(log);
  let beforeExit = (): void => {};
  const die = reportCrashes(log, () => beforeExit());
  logStartup(process.argv.length - 2, log);
  const host = new RealHost(log, config.file ?? '');
  const node = new Node(host, config);
  node.fatal = (reason) => die(new Error(decodeText(reason)));
  beforeExit = () => node.storage.aof.finish();
  const listeners: Server[] = [];
  node.machine = realMachine(die, () => cleanUp(config, log, listeners));
  node.supervisor = supervisor;
  setSignalReceiver((signal) => node.server.shutdown.signal(signal));
  followLauncher(
    (line) => log.log('warning', line),
    () => node.server.shutdown.signal('SIGTERM'),
  );
  role = () => (node.isReplica ? 'S' : 'M');
  const refusal = node.access.startupErrors ?? startRefusal(config);
  for (const line of refusal ?? []) log.log('warning', line);
  if (refusal !== null) return process.exit(1);
  config.onChange(() => {
    showTitle(config);
    log.setLevel(config.loglevel);
  });
  if (!fitOpenFiles(config, (level, text) => log.log(level, text))) return process.exit(1);
  if (config.clusterEnabled && !join(node, log)) return process.exit(1);
  const tls = new Tls(config, (line) => log.log('warning', line));
  host.tls = tls;
  if (!tls.begin()) return process.exit(1);
  const listenerDeps = {
    tls,
    needsSockets: false,
    note: (text: string, level: LogLevel = 'warning') => log.log(level, text),
    opened: (listener: Server) => void listeners.push(listener),
  };
  if (!(await openClientPorts(node, listenerDeps))) return process.exit(1);
  if (!(await openBusPort(node, listenerDeps))) return process.exit(1);
  writePidFile(config);
  showTitle(config);
  showLogo(config, log);
  for (const [level, text] of node.access.startupLog) log.log(level, text);
  for (const warning of unsupportedWarnings(config)) log.log('warning', warning);
  log.log('warning', 'Server initialized');
  node.start(() => {
    for (const line of readyLines(config)) log.log('notice', line);
    supervisor.ready(node.isReplica);
    node.server.oomScore.apply();
  });
  reclaimMemory(node);
}

/** Returns the "ready to accept connections" log lines. External tools wait for these exact texts. */
function readyLines({ port, tlsPort, bind, unixsocket }: Config): string[] {
  const lines = (port !== 0 || tlsPort !== 0) && bind.length > 0 ? ['Ready to accept connections'] : [];
  if (unixsocket !== '') lines.push(`The server is now ready to accept connections at ${unixsocket}`);
  return lines;
}

/**
 * Removes the pid file and the Unix socket, and closes the listeners. If the listeners were left open until exit, the
 * OS could close the client connections first and then accept the clients' attempts to reconnect.
 */
function cleanUp(config: Config, log: Log, listeners: readonly Server[]): void {
  removePidFile(config, log);
  for (const listener of listeners) listener.close();
  if (config.unixsocket === '') return;
  log.log('notice', 'Removing the unix socket file.');
  rmSync(decodeText(config.unixsocket), { force: true });
}

/** Sets the process title that `ps` shows. */
function showTitle(config: Config): void {
  if (config.setProcTitle) process.title = displayText(procTitle(config, TITLE));
}

function join(node: Node, log: Log): boolean {
  const refusal = node.join();
  for (const line of refusal ?? []) log.log('warning', line);
  return refusal === null;
}

/**
 * Reports a configuration error and sets the exit code. Parse errors go to stderr byte for byte, and a file that cannot
 * be opened is reported as a log line.
 */
function refuseConfig(stderr: string, lines: readonly string[]): void {
  const log = new Log({ path: '', level: 'notice', format: 'text', role: () => 'C' });
  for (const line of lines) if (line !== '') log.log('warning', line);
  print(process.stderr, Buffer.from(stderr, 'latin1'));
  process.exitCode = 1;
}

/** Writes to stdout or stderr, ignoring errors because the reader may have exited. */
function print(caller: NodeJS.WriteStream, text: string | Uint8Array): void {
  caller.on('error', () => {});
  caller.write(text);
}
