/**
 * The entry point of `sextet-server`.
 *
 * The server parses the command line, changes to its working directory and opens the log. It then loads nodes.conf in
 * cluster mode, opens the listeners and logs "Ready to accept connections".
 *
 * The server leaves V8's tuning flags alone. Delaying or disabling its optimizers gains at most 8% at first, and costs
 * a warm server up to 16%. Giving V8's threads a low priority makes the garbage collector wait for them on a busy
 * machine. The server does not warm itself up either: that costs 1 s of CPU time and 15 to 20 MB, and V8 discards some
 * of the optimized code at the first real socket.
 */
import type { Server } from 'node:net';
import { decodeText } from '../base/text.js';
import type { LogLevel } from '../base/host.js';
import { isCommandName } from '../node/config/command-names.js';
import { Node } from '../node/node.js';
import { holdDistFiles } from './dist-files.js';
import { AofWatch } from './aof-watch.js';
import { logStartup, readyLines, showLogo, warnIfOpen } from './banner.js';
import { saveCodeCache } from './bundle/api.js';
import { reportCrashes } from './crash.js';
import { daemonize, StartReport, writePidFile } from './daemon.js';
import { FaultFollower } from './faults/follower.js';
import { enterNodeDirectory } from './start/home.js';
import { followLauncher, lockNodeFiles, protectLaunchedNode } from './start/launcher.js';
import { Restarter } from './start/restart.js';
import { recordRun } from './start/run-recorder.js';
import { readStartup, type Startup } from './start/startup.js';
import { cleanUp, openLog, print, refuseConfig, showTitle } from './start/steps.js';
import { TempFileCleaner } from './start/temp-files.js';
import { isSentinelMode, startSentinel } from './sentinel/main.js';
import { parseCommandLine } from '../node/config/command-line.js';
import { startRefusal, unsupportedWarnings } from '../node/config/unsupported.js';
import { openBusPort, openClientPorts } from './net/open-ports.js';
import { realConfigEnv } from './config-env.js';
import type { Log } from './logger.js';
import { installSignalHandlers, realMachine } from './machine.js';
import { RealHost } from './real-host.js';
import { reclaimMemory } from './memory/reclaim.js';
import { openMetricsPort } from './metrics/metrics-port.js';
import { nodeInfo } from './metrics/node-info.js';
import { fitOpenFiles } from './net/open-files.js';
import { nodeBackend } from './rest/node-backend.js';
import { openRestPort } from './rest/rest-port.js';
import { RealSupervisor } from './supervisor.js';
import { Tls } from './tls/tls.js';

const AOF_CHECK_MS = 500;

export function main(): void {
  holdDistFiles(process);
  void (isSentinelMode(process.argv) ? startSentinel : start)(installSignalHandlers(), readStartup());
}

/**
 * Runs a development server like `main`, and calls `onReady` once it has loaded its data. The server exits when its AOF
 * is gone, before it acknowledges another write. Its users then start a new one. A write reaches the AOF before its
 * reply even during a slow fsync, so a killed server loses nothing.
 */
export function runServer(onReady: () => void): void {
  holdDistFiles(process);
  void start(installSignalHandlers(), { ...readStartup(), like: undefined }, new Set(), (node, host) => {
    node.storage.aof.log.mayPostpone = false;
    const watch = new AofWatch(node.storage.aof);
    host.files.onAppend = () => {
      if (watch.isIntact()) return;
      node.log('warning', 'The files of the AOF were deleted or replaced. Exiting.');
      process.exit(0);
    };
    host.files.onAppend();
    host.every(AOF_CHECK_MS, host.files.onAppend);
    onReady();
  });
}

/** `locks` has the paths of the files that the process has locked. They stay locked during DEBUG RESTART. */
async function start(
  setSignalReceiver: ReturnType<typeof installSignalHandlers>,
  startup: Startup,
  locks = new Set<string>(),
  onReady = (_node: Node, _host: RealHost): void => {},
): Promise<void> {
  const line = parseCommandLine(enterNodeDirectory(process.argv.slice(2)), realConfigEnv(isCommandName, startup));
  if (!line.ok) return refuseConfig(line.stderr, [...line.notes, line.log]);
  if (!line.run) return print(process.stdout, line.print);
  const { config, notes } = line;
  const supervisor = new RealSupervisor(config.supervised);
  if (supervisor.kind === 'no' && daemonize(config, startup.inputs, setSignalReceiver)) return;
  let role = (): string => 'C'; // Redis' role character before initialization
  const log = openLog(config, () => role());
  const report = new StartReport(log);
  for (const note of notes) log.log('warning', note);
  supervisor.start(log);
  let beforeExit = (): void => {};
  const die = reportCrashes(log, () => beforeExit());
  logStartup(config, process.argv.length - 2, log);
  const host = new RealHost(log, config.file ?? '', locks);
  const listeners: Server[] = [];
  const faults = startup.home === undefined ? null : new FaultFollower(startup.home, host, listeners);
  const node = faults?.createNode(config) ?? new Node(host, config);
  if (process.env.SEXTET_FORCE_COMPACTION === '1') node.forceCompaction();
  node.fatal = (reason) => die(new Error(decodeText(reason)));
  beforeExit = () => node.storage.aof.finish();
  const restarter = new Restarter(
    node,
    host,
    setSignalReceiver,
    () => void start(setSignalReceiver, startup, locks, onReady),
  );
  node.machine = { ...realMachine(die, () => cleanUp(config, log, listeners)), restart: restarter.restart };
  node.supervisor = supervisor;
  setSignalReceiver((signal) => node.server.shutdown.signal(signal));
  followLauncherOf(node, log);
  protectLaunchedNode(node, host.files);
  role = () => (node.isReplica ? 'S' : 'M');
  const refusal = node.access.startupErrors ?? startRefusal(config) ?? lockNodeFiles(node, host.files);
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
    isEmbedded: false,
    note: (text: string, level: LogLevel = 'warning') => log.log(level, text),
    opened: (listener: Server) => void listeners.push(restarter.watch(listener)),
  };
  if (!(await openPorts(node, listenerDeps))) return process.exit(1);
  faults?.start();
  announce(node, log);
  report.listening();
  loadData(node, host, log, () => {
    supervisor.ready(node.isReplica);
    node.server.oomScore.apply();
    report.ready();
    onReady(node, host);
  });
  reclaimMemory(node);
}

function followLauncherOf(node: Node, log: Log): void {
  followLauncher(
    (line) => log.log('warning', line),
    () => process.emit('SIGTERM'),
    () => node.server.shutdown.force(),
  );
}

async function openPorts(node: Node, deps: Parameters<typeof openClientPorts>[1]): Promise<boolean> {
  return (
    (await openClientPorts(node, deps)) &&
    (await openBusPort(node, deps)) &&
    (await openMetricsPort(node.config, () => nodeInfo(node), deps)) &&
    (await openRestPort(nodeBackend(node), deps))
  );
}

function loadData(node: Node, host: RealHost, log: Log, onLoaded: () => void): void {
  const { config } = node;
  const tempFiles = new TempFileCleaner(config, host.files, (text) => log.log('notice', text));
  tempFiles.scan();
  node.replication.primaryLink.mayBatchReads = true;
  node.start(() => {
    tempFiles.clean();
    recordRun(node, host.files);
    if (node.engine.size > 0) node.memory.expiryCycle.runAtStartup();
    for (const line of readyLines(config)) log.log('notice', line);
    warnIfOpen(config, node.access.requiresAuth, log);
    onLoaded();
  });
}

function announce({ config, access }: Node, log: Log): void {
  writePidFile(config);
  showTitle(config);
  showLogo(config, log);
  for (const [level, text] of access.startupLog) log.log(level, text);
  for (const warning of unsupportedWarnings(config)) log.log('warning', warning);
  log.log('warning', 'Server initialized');
  saveCodeCache('started');
}

function join(node: Node, log: Log): boolean {
  const refusal = node.join();
  for (const line of refusal ?? []) log.log('warning', line);
  return refusal === null;
}
