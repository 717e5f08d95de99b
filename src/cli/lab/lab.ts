/**
 * `sextet lab`: the page on which one sees a cluster think, served from this machine until Ctrl-C.
 *
 *   sextet lab                     a cluster in the browser, on virtual time
 *   sextet lab LINK                the same at the moment of a link
 *   sextet lab --port 7000         a cluster that really runs; also of other machines, as `doctor` takes them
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
  if (doors.length > 0 && others.length > 0) throw new UsageError(`"${others.join(' ')}" is no address`);
  const link = fragmentOf(others);
  const folder = join(root, 'dist', 'lab');
  if (!existsSync(join(folder, 'index.html'))) throw new UserError(howToBuild(root));
  const watch = doors.length === 0 ? null : await Watch.begin(doors);
  const desk = watch && new LiveDesk(watch);
  const server = new PageServer(folder, desk);
  const address = `${await listen(server, told.pagePort ?? 0)}${desk === null ? link : `#live=${desk.key}`}`;
  const stopRequest = catchStopSignals();
  whenParentGoes(() => stopRequest.abort());
  terminal.say(`\n  The lab is at ${terminal.paint('bold', address)}`);
  terminal.say(`  ${terminal.paint('bold', 'Ctrl-C')} ends it.`);
  // Where the answer goes to a file or a pipe there is nobody to look at a page.
  if (!told.noOpen && terminal.isLive) openBrowser(address);
  await aborted(stopRequest.signal);
  server.close();
  watch?.close();
  return 0;
}

function fragmentOf(words: readonly string[]): string {
  const [link, ...more] = words;
  if (link === undefined) return '';
  if (more.length > 0) throw new UsageError(`one link at a time: what is "${more.join(' ')}"`);
  const read = readLink(link);
  if ('wrong' in read) throw new UsageError(read.wrong.slice(0, -1));
  return `#${link.slice(link.indexOf('#') + 1).trim()}`;
}

function howToBuild(root: string): string {
  const folder = shortest(root, deskOf(root).here);
  return `The page is not built yet: "npm run build:lab${folder === '.' ? '' : ` --prefix ${quoted(folder)}`}" makes it`;
}

async function listen(server: PageServer, port: number): Promise<string> {
  try {
    return await server.listen(port);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EADDRINUSE') throw new UserError(`The page cannot have port ${port}: ${message}`);
    throw new UserError(`Port ${port} is taken by ${await whoHolds(port)}: leave --page-port away to get a free one`);
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
