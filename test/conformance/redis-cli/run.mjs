/**
 * `npm run conformance:cli`: drives a server with the real redis-cli or valkey-cli, through each mode of the client.
 * `--help` has the options, and docs/CONFORMANCE.md the rest.
 */
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { redisCli } from '../cluster/nodes.mjs';
import { AREAS } from './areas.mjs';
import { findClient, findServer, Refusal } from './programs.mjs';
import { Report } from './report.mjs';
import { RunningServer, StartedServers } from './servers.mjs';
import { runChecks } from './session.mjs';

const USAGE = `Usage: npm run conformance:cli -- [options]

  --client PROGRAM  the client. Default: the first real redis-cli or valkey-cli on PATH
                    redis-8 and valkey-9 download that client with micromamba
  --server PROGRAM  a program with redis-server's command line, or "real" for the client's own server. Default: sextet
  --url URL         a running server without keys, as redis://[[user]:password@]host[:port]
  --only AREA,...   ${AREAS.map(({ name }) => name).join(', ')}
  --verbose         also print each check that passes`;

const OPTIONS = {
  client: { type: 'string' },
  server: { type: 'string' },
  url: { type: 'string' },
  only: { type: 'string' },
  verbose: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
};

function chooseAreas(only) {
  if (only === undefined) return AREAS;
  const names = only.split(',');
  const unknown = names.find((name) => !AREAS.some((area) => area.name === name));
  if (unknown !== undefined) throw new Refusal(`There is no area "${unknown}".\n\n${USAGE}`);
  return AREAS.filter(({ name }) => names.includes(name));
}

async function runArea(area, { client, servers, report, signal }) {
  report.begin(area);
  if (area.suite === undefined) return runChecks(area, { client, servers, report, signal });
  if (servers.options === undefined) return report.skip('all checks', '--url names one server, not a cluster');
  try {
    await area.suite(report, servers.options);
  } catch (error) {
    signal.throwIfAborted();
    report.fail('the setup of this area, without which its remaining checks cannot run', error);
  }
}

async function main(options, signal) {
  if (options.url !== undefined && options.server !== undefined) throw new Refusal('Use --url or --server, not both.');
  const areas = chooseAreas(options.only);
  const client = await findClient(options.client);
  const servers =
    options.url === undefined
      ? new StartedServers(await findServer(options.server, client))
      : await RunningServer.open(options.url);
  const { path: program, profile } = client;
  Object.assign(redisCli, { program, profile, signal, history: [], limitMs: 20_000, manageLimitMs: 120_000 });
  console.log(`client: ${client.title}\nserver: ${servers.title}\n`);
  const report = new Report({ isVerbose: options.verbose, areaCount: areas.length, signal });
  for (const area of areas) await runArea(area, { client, servers, report, signal });
  report.end();
}

// The running check unwinds and cleans up. npm forwards Ctrl-C, so the same signal can arrive twice.
const interruption = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort());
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
    else console.error(error instanceof Refusal ? error.message : error);
    printSummary(0, 1);
  }
} finally {
  await stopAll();
}
