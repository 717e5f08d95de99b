/** Opens a URL in the default browser, if there is a display. Failures are ignored because the URL is also printed. */
import { spawn } from 'node:child_process';

/** Returns the command that opens a URL, or null if there is no display. */
export function browserCommand(platform: NodeJS.Platform, environment: NodeJS.ProcessEnv): readonly string[] | null {
  if (platform === 'darwin') return ['open'];
  if (platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  // Without a display, xdg-open would start a text-mode browser in this terminal.
  return environment.DISPLAY || environment.WAYLAND_DISPLAY ? ['xdg-open'] : null;
}

export function openBrowser(address: string): void {
  const [program, ...args] = browserCommand(process.platform, process.env) ?? [];
  if (program === undefined) return;
  const opener = spawn(program, [...args, address], { stdio: 'ignore', detached: true });
  opener.on('error', () => {}); // the program is not installed
  opener.unref();
}
