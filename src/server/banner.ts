/**
 * Logs the startup banner: version, configuration, mode, port and pid.
 *
 * The logo is shown on a terminal, or with `always-show-logo yes`. Some tools wait for the text ` PID: n` in the logo.
 */
import type { Profile } from '../base/profiles.js';
import type { Config } from '../node/config/config.js';
import type { Log } from './logger.js';

export const TITLE = 'sextet-server';

export function logStartup({ profile }: Config, argumentCount: number, log: Log): void {
  const level = profile.startupLogLevel;
  log.log(level, `oO0OoO0OoO0Oo ${profile.title} is starting oO0OoO0OoO0Oo`);
  log.log(
    level,
    `${profile.title} version=${profile.version}, bits=64, commit=00000000, modified=0, pid=${process.pid}, just started`,
  );
  if (argumentCount > 0) log.log(level, 'Configuration loaded');
  else log.log('warning', noFile());
}

function noFile(): string {
  return `Starting without a config file. To use one, pass its path as the first argument of ${TITLE}.`;
}

/** Logs the logo or, if it is disabled, a one-line summary. */
export function showLogo(config: Config, log: Log, mode = config.clusterEnabled ? 'cluster' : 'standalone'): void {
  const port = config.port || config.tlsPort;
  const onTerminal = config.logfile === '' && !config.syslogEnabled && process.stdout.isTTY;
  if (config.alwaysShowLogo || onTerminal) log.raw(logo(config.profile, mode, port));
  else log.log('notice', `Running mode=${mode}, port=${port}.`);
}

function logo(profile: Profile, mode: string, port: number): string {
  return `
          o-----------o
         / \\         / \\        sextet, as ${profile.title} ${profile.version} (00000000/0) 64 bit
        /   \\       /   \\
       /     \\     /     \\      Running in ${mode} mode
      o-------o---o-------o     Port: ${port}
       \\     /     \\     /      PID: ${process.pid}
        \\   /       \\   /
         \\ /         \\ /
          o-----------o

`;
}

/** Warns that clients need no password, and says which clients can connect. */
export function warnIfOpen({ profile, protectedMode, bind }: Config, requiresAuth: boolean, log: Log): void {
  if (!profile.warnsWithoutAuth || requiresAuth) return;
  const warning = 'WARNING: Redis does not require authentication';
  const isEverywhere = bind.some((address) => /^-?(\*|::\*?|0\.0\.0\.0)$/.test(address));
  if (protectedMode) log.log('warning', `${warning}. Any local client can connect.`);
  else if (isEverywhere) log.log('warning', `${warning} and is not protected by network restrictions.`);
  else log.log('warning', `${warning}. Any client that reaches a configured network interface can connect.`);
}

/** Returns the "ready to accept connections" log lines. External tools wait for these exact texts. */
export function readyLines({ port, tlsPort, bind, unixsocket, profile }: Config): string[] {
  if (profile.logsEachListener) {
    const kinds = {
      tcp: port !== 0 && bind.length > 0,
      unix: unixsocket !== '',
      tls: tlsPort !== 0 && bind.length > 0,
    };
    return Object.entries(kinds).flatMap(([kind, isOpen]) => (isOpen ? [`Ready to accept connections ${kind}`] : []));
  }
  const lines = (port !== 0 || tlsPort !== 0) && bind.length > 0 ? ['Ready to accept connections'] : [];
  if (unixsocket !== '') lines.push(`The server is now ready to accept connections at ${unixsocket}`);
  return lines;
}
