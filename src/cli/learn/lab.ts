/**
 * `sextet lab`: serves the lab on 127.0.0.1 until Ctrl-C. The page simulates a cluster in the browser or, given an
 * address, shows a running cluster.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isLoopback } from '../../parsers/address.js';
import { serverCommand } from '../../deploy/spawn.js';
import type { Endpoint } from '../../client/access.js';
import { deploymentOn } from '../../deploy/running/deployments.js';
import { describePortOwner } from '../../deploy/up/port-owner.js';
import { UserError } from '../../system/user-error.js';
import { Deployment } from '../../learn/live/deployment.js';
import { Watch } from '../../learn/live/watch.js';
import { readExerciseLink } from '../../learn/exercises/link.js';
import { readLessonLink } from '../../learn/lessons/link.js';
import { readLink } from '../../learn/playback/link.js';
import { NO_COLOR_OPTION, PORT_RANGE } from '../../terminal/common-options.js';
import { namedServers, SERVER_OPTIONS, type Server } from '../../terminal/endpoints.js';
import { directoryOf, endpointOf, execCluster, refuseDevelopment, resolveServer } from '../servers.js';
import {
  flagOption,
  GIVEN,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  UsageError,
} from '../../terminal/subcommand.js';
import { currentShell, displayPath } from '../up/shell-command.js';
import { shellQuote } from '../../system/shell-quote.js';
import { catchStopSignals, onParentExit } from '../../terminal/stop-request.js';
import type { Terminal } from '../../terminal/terminal.js';
import { openBrowser } from '../../learn/lab-server/browser.js';
import { LiveApi } from '../../learn/lab-server/live-api.js';
import { PageServer } from '../../learn/lab-server/page-server.js';

/** A browser stores the student's progress by port, so the simulator's page prefers the same port every time. */
const PAGE_PORT = 8379;

/** In most programs that serve a page, --port is the page's port. */
const PORT_ADVICE = '--port names a running cluster to show. To choose the port of the page, use --page-port';

const OPTIONS = {
  ...SERVER_OPTIONS,
  port: integerOption('-p, --port <port>', 'port of the server', PORT_RANGE),
  pagePort: integerOption('--page-port <port>', 'port to serve the lab on', {
    ...PORT_RANGE,
    defaultText: `${PAGE_PORT} or a free port`,
  }),
  noOpen: flagOption('--no-open', 'do not open a browser'),
  noColor: NO_COLOR_OPTION,
};

type LabOptions = ParsedOptions<typeof OPTIONS>;

export const labCommand: Subcommand<typeof OPTIONS> = {
  name: 'lab',
  args: '[link | address...]',
  summary: 'explore a simulated or running cluster in the browser',
  description:
    'Serve the lab, a web page that shows the messages and elections of a simulated cluster and lets you inject ' +
    'faults. A link from the lab restores that simulation. With an address or --dir, the page shows a running sextet ' +
    'or Redis cluster.',
  options: OPTIONS,
  examples: [
    'lab',
    'lab lesson=election',
    'lab exercise=vote',
    'lab 7000',
    'lab 10.0.0.1:7000 --password secret --no-open',
  ],
  run: runLab,
};

async function runLab(options: LabOptions, terminal: Terminal, root: string): Promise<number> {
  if (options.port === 0) throw new UsageError(PORT_ADVICE);
  const { servers, others } = namedServers(options);
  if ((servers.length > 0 || options[GIVEN].has('dir')) && others.length > 0)
    throw new UsageError(`"${others.join(' ')}" is not an address`);
  const link = fragmentOf(others);
  const dir = join(root, 'dist', 'lab');
  if (!existsSync(join(dir, 'index.html'))) throw new UserError(howToBuild(root));
  const seeds = async () => Promise.all((await liveServers(servers, options, root)).map(endpointOf));
  const withPortAdvice = (error: unknown): never => {
    const isUnanswered = error instanceof UserError && / is (unreachable|not responding)/.test(error.message);
    const mayMeanPage = isUnanswered && options.port !== null && options.pagePort === null;
    throw mayMeanPage ? new UserError(`${error.message}\n${PORT_ADVICE}`) : error;
  };
  const endpoints = link === '' ? await seeds() : [];
  const deployment = await deploymentAt(endpoints, options, root);
  const watch = endpoints.length === 0 ? null : await Watch.begin(endpoints, seeds, deployment).catch(withPortAdvice);
  const api = watch && new LiveApi(watch);
  const server = new PageServer(dir, api);
  const origin =
    options.pagePort === null && api === null
      ? await server.listen(PAGE_PORT).catch(() => listenElsewhere(server, terminal))
      : await listen(server, options.pagePort ?? 0);
  const address = `${origin}${api === null ? link : `#live=${api.key}`}`;
  const stopRequest = catchStopSignals();
  onParentExit(() => stopRequest.abort());
  terminal.print(`\n  The lab is running at ${terminal.paint('bold', address)}`);
  terminal.print(`  Press ${terminal.paint('bold', 'Ctrl-C')} to stop it.`);
  // If stdout is redirected, the caller is probably a script, so no browser is opened.
  if (!options.noOpen && terminal.isTTY) openBrowser(address);
  await aborted(stopRequest.signal);
  server.close();
  watch?.close();
  return 0;
}

/** Returns the running cluster to show, or nothing for a simulation. */
async function liveServers(named: readonly Server[], options: LabOptions, root: string): Promise<Server[]> {
  if (named.length > 0) return Promise.all(named.map((server) => resolveServer(server, options, root)));
  if (options[GIVEN].has('dir')) refuseDevelopment(null, options, root);
  const server = options[GIVEN].has('dir') ? await resolveServer(null, options, root) : await execCluster(options);
  return server === undefined ? [] : [server];
}

/** Returns the cluster of `sextet up` that has a node at the first address, in whichever directory it runs. */
async function deploymentAt(
  [first]: readonly Endpoint[],
  options: LabOptions,
  root: string,
): Promise<Deployment | null> {
  if (first === undefined || !isLoopback(first.address.host)) return null;
  const dir = options[GIVEN].has('dir') ? directoryOf(options) : deploymentOn(first.address.port)?.deployment.dir;
  return dir ? new Deployment(dir, serverCommand(root, process.env)) : null;
}

function fragmentOf(args: readonly string[]): string {
  const [link, ...more] = args;
  if (link === undefined) return '';
  if (more.length > 0) throw new UsageError(`expected one link, got the extra argument "${more.join(' ')}"`);
  const read = readExerciseLink(link) ?? readLessonLink(link) ?? readLink(link);
  if ('wrong' in read) throw new UsageError(read.wrong.slice(0, -1));
  return `#${link.slice(link.indexOf('#') + 1).trim()}`;
}

function howToBuild(root: string): string {
  const dir = displayPath(root, currentShell(root).cwd);
  return `The lab has not been built. Run "npm run build:lab${dir === '.' ? '' : ` --prefix ${shellQuote(dir)}`}" first.`;
}

async function listen(server: PageServer, port: number): Promise<string> {
  try {
    return await server.listen(port);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'EADDRINUSE') throw new UserError(`Cannot serve the lab on port ${port}: ${message}`);
    throw new UserError(
      `Port ${port} is in use by ${await describePortOwner(port)}. Omit --page-port to use a free port.`,
    );
  }
}

async function listenElsewhere(server: PageServer, terminal: Terminal): Promise<string> {
  terminal.print(
    `\n  Port ${PAGE_PORT} is in use by ${await describePortOwner(PAGE_PORT)}, so the lab uses another one.\n` +
      `  The browser shows the progress and code that it has saved only on port ${PAGE_PORT}.`,
  );
  return listen(server, 0);
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
