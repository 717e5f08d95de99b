/**
 * `sextet lab`: serves the lab on 127.0.0.1 until Ctrl-C. The page simulates a cluster in the browser or, given an
 * address, shows a running cluster.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { whoHolds } from '../../tools/port-owner.js';
import { UserError } from '../../tools/trouble.js';
import { Watch } from '../../tools/watch/watch.js';
import { readLink } from '../../sim/playback/link.js';
import { type CliOptions, UsageError } from '../arguments.js';
import { deskOf, quoted, shortest } from '../cluster/typed.js';
import { catchStopSignals, whenParentGoes } from '../cluster/stop-request.js';
import { doorsOf } from '../doors.js';
import type { Terminal } from '../terminal.js';
import { openBrowser } from './browser.js';
import { LiveDesk } from './live-desk.js';
import { PageServer } from './page-server.js';

export async function runLab(told: CliOptions, terminal: Terminal, root: string): Promise<number> {
  const { doors, others } = doorsOf(told);
  if (doors.length > 0 && others.length > 0) throw new UsageError(`"${others.join(' ')}" is not an address`);
  const link = fragmentOf(others);
  const folder = join(root, 'dist', 'lab');
  if (!existsSync(join(folder, 'index.html'))) throw new UserError(howToBuild(root));
  const watch = doors.length === 0 ? null : await Watch.begin(doors);
  const desk = watch && new LiveDesk(watch);
  const server = new PageServer(folder, desk);
  const address = `${await listen(server, told.pagePort ?? 0)}${desk === null ? link : `#live=${desk.key}`}`;
  const stopRequest = catchStopSignals();
  whenParentGoes(() => stopRequest.abort());
  terminal.say(`\n  The lab is running at ${terminal.paint('bold', address)}`);
  terminal.say(`  Press ${terminal.paint('bold', 'Ctrl-C')} to stop it.`);
  // Redirected output suggests a script, which does not need a browser.
  if (!told.noOpen && terminal.isLive) openBrowser(address);
  await aborted(stopRequest.signal);
  server.close();
  watch?.close();
  return 0;
}

function fragmentOf(words: readonly string[]): string {
  const [link, ...more] = words;
  if (link === undefined) return '';
  if (more.length > 0) throw new UsageError(`expected one link, got the extra argument "${more.join(' ')}"`);
  const read = readLink(link);
  if ('wrong' in read) throw new UsageError(read.wrong.slice(0, -1));
  return `#${link.slice(link.indexOf('#') + 1).trim()}`;
}

function howToBuild(root: string): string {
  const folder = shortest(root, deskOf(root).here);
  return `The lab has not been built. Run "npm run build:lab${folder === '.' ? '' : ` --prefix ${quoted(folder)}`}" first.`;
}

async function listen(server: PageServer, port: number): Promise<string> {
  try {
    return await server.listen(port);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EADDRINUSE') throw new UserError(`Cannot serve the lab on port ${port}: ${message}`);
    throw new UserError(`Port ${port} is in use by ${await whoHolds(port)}. Omit --page-port to use a free port.`);
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
