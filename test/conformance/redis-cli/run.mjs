/**
 * `npm run conformance:cli`: drives a server with the real redis-cli or valkey-cli, through each mode of the client.
 * `--help` has the options, and docs/conformance/CONFORMANCE.md the rest.
 */
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { killAll } from '../../support/launcher.mjs';
import { redisCli } from '../cluster/nodes.mjs';
import { AREAS } from './areas.mjs';
import { runCluster } from './cluster.mjs';
import { KnownFailures, prepareOutput, writeJUnit } from './files.mjs';
import { Refusal, Stop } from './problems.mjs';
import { findClient, findServer, userPath } from './programs.mjs';
import { idOf, isProblem, printable, Report } from './report.mjs';
import { LIMIT_MS, RunningServer, StartedServers } from './servers.mjs';
import { runChecks } from './session.mjs';

const USAGE = `Usage: npm run conformance:cli -- [options]

  --client PROGRAM  the client. Default: the first real redis-cli or valkey-cli on PATH
                    redis-8 and valkey-9 download that client with micromamba
  --server PROGRAM  a program with redis-server's command line, or "real" for the client's own server. Default: sextet
  --url URL         a running server without keys, as redis://[[user]:password@]host[:port]
  --only AREA,...   ${AREAS.map(({ name }) => name).join(', ')}
  --verbose         also print each check that passes
  --known-failures FILE
                    exit with 1 only for a failure that FILE does not list, or for a listed check that passes
  --update          write the failures of this run to that file
  --junit FILE      write a JUnit report`;

const OPTIONS = {
  client: { type: 'string' },
  server: { type: 'string' },
  url: { type: 'string' },
  only: { type: 'string' },
  verbose: { type: 'boolean' },
  'known-failures': { type: 'string' },
  update: { type: 'boolean' },
  junit: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
};

function chooseAreas(only) {
  if (only === undefined) return AREAS;
  const names = only.split(',');
  const unknown = names.find((name) => !AREAS.some((area) => area.name === name));
  if (unknown !== undefined) throw new Refusal(`There is no area "${unknown}".\n\n${USAGE}`);
  return AREAS.filter(({ name }) => names.includes(name));
}

function runArea(area, context) {
  const { servers, report } = context;
  report.begin(area);
  if (area.suite === undefined) return runChecks(area, context);
  if (servers.options === undefined) return report.skip('all checks', '--url names one server, not a cluster');
  return servers.stopAll().then(() => runCluster(area, context));
}

function openFiles({ 'known-failures': knownFile, junit: junitFile, update }) {
  const [path, junit] = [knownFile, junitFile].map((file) => (file === undefined ? undefined : userPath(file)));
  if (update && path === undefined) throw new Refusal('--update needs --known-failures FILE.');
  if (junit !== undefined && junit === path) throw new Refusal('--junit and --known-failures name the same file.');
  const names = AREAS.map(({ name }) => name);
  const known = path === undefined ? undefined : new KnownFailures(path, names, { mayBeMissing: update });
  if (update) prepareOutput(path, '--known-failures');
  if (junit !== undefined) prepareOutput(junit, '--junit');
  return { known, junit };
}

async function main(options, signal) {
  if (options.url !== undefined && options.server !== undefined) throw new Refusal('Use --url or --server, not both.');
  const areas = chooseAreas(options.only);
  const { known, junit } = openFiles(options);
  const client = await findClient(options.client);
  const servers =
    options.url === undefined
      ? new StartedServers(await findServer(options.server, client))
      : await RunningServer.open(options.url);
  const { path: program, profile } = client;
  Object.assign(redisCli, { program, profile, signal, history: [], limitMs: LIMIT_MS, manageLimitMs: 120_000 });
  const named = servers.profile === undefined ? '' : `, with the replies of ${servers.profile}`;
  console.log(printable(`client: ${client.title}\nserver: ${servers.title}${named}\n`));
  const report = new Report({ isVerbose: options.verbose, areaCount: areas.length, signal, known: known?.ids });
  let isComplete = false;
  try {
    for (const area of areas) await runArea(area, { client, servers, report, signal });
    isComplete = true;
  } catch (error) {
    // An interrupted run reports no failure, but the user must still learn what is left.
    if (signal.aborted && servers.leftovers !== undefined) console.error(printable(servers.leftovers));
    if (signal.aborted || !(error instanceof Stop)) throw error;
    console.error(`\n${error.message}\n`);
  }

  const [passed, failed, notRun] = ['passed', 'failed', 'not run'].map((status) => report.count(status));
  let isSuccess = failed + notRun === 0;
  if (isComplete) {
    report.printTables();
    if (known !== undefined) isSuccess = known.settle(report.results, options.update);
  }
  if (junit !== undefined) {
    const listed = options.update ? new Set(report.results.filter(isProblem).map(idOf)) : known?.ids;
    writeJUnit(junit, report.results, isComplete ? listed : undefined);
  }
  if (passed + failed + notRun === 0) return printSummary(0, 0);
  // Programs read the last line, so it keeps its form, and "0 failed" means that no check is missing.
  if (notRun > 0) console.log(`The failures include ${notRun} not run.`);
  printSummary(passed, failed + notRun);
  process.exitCode = isSuccess ? 0 : 1;
}

// The running check unwinds and cleans up. npm forwards Ctrl-C, so the same signal can arrive twice.
const interruption = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort());
interruption.signal.addEventListener('abort', () => killAll());
process.stdout.on('error', () => interruption.abort());
// The user's settings would change the client's output or its login.
for (const name of Object.keys(process.env)) if (/^(REDIS|VALKEY)CLI_|^FAKETTY/.test(name)) delete process.env[name];

try {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) console.log(USAGE);
  else await main(values, interruption.signal);
} catch (error) {
  if (interruption.signal.aborted) {
    console.error('Interrupted.');
    process.exitCode = 130;
  } else {
    if (error.code?.startsWith?.('ERR_PARSE_ARGS')) console.error(`${error.message}\n\n${USAGE}`);
    else console.error(error instanceof Refusal ? printable(error.message) : error);
    printSummary(0, 1);
  }
} finally {
  await killAll();
}
