/** `--cluster import`: its options and the lines that scripts match. */
import { connect } from 'node:net';
import { type Address, parseServerAddress } from '../../parsers/address.js';
import { keyCountsOf } from '../../parsers/info.js';
import { answersPing } from '../../server/net/ping.js';
import { importKeys } from '../../admin/import.js';
import type { Problem } from '../../copy/job.js';
import { slotOf } from '../../copy/key-reader.js';
import { Connection, type Credentials } from '../../client/connection.js';
import { type Deployment, type Location, withDeployment } from '../../client/deployment.js';
import { formatKey } from '../../terminal/key-text.js';
import { readPassword } from '../line-editor.js';
import { printCheck } from './check.js';
import { type Context, nameOf, Refusal } from './context.js';

const KEY_COLUMNS = 1024;

export async function runImport(context: Context, entry: Address): Promise<boolean> {
  const { clusterFrom } = context.options;
  const from = parseServerAddress(clusterFrom ?? '');
  if (from === null) throw new Refusal('[ERR] import needs --cluster-from with the host:port of the source.', 'stderr');
  const source = locationOf(from, await sourceCredentialsOf(context, from));
  context.print(`>>> Importing from ${nameOf(from)} into the cluster of ${nameOf(entry)}`);
  if (!(await context.withCluster(entry, (cluster) => printCheck(context, cluster)))) return false;
  await printKeyCounts(context, from, source.credentials);
  return withDeployment(locationOf(entry, context.credentials), (to) =>
    withDeployment(source, (from) => transfer(context, from, to)),
  );
}

function locationOf(address: Address, credentials: Credentials): Location {
  return { addresses: [address], credentials, sentinel: null };
}

/** The cluster's login never goes to the source. redis-cli talks to the source in plaintext even with --tls. */
async function sourceCredentialsOf({ options, credentials }: Context, source: Address): Promise<Credentials> {
  const password = options.clusterFromAskpass
    ? await readPassword(process.stdin, process.stderr)
    : options.clusterFromPassword;
  const tls = credentials.tls !== null && !(await answersPing(connect(source))) ? credentials.tls : null;
  return { user: password === null ? null : options.clusterFromUser, password, tls };
}

async function printKeyCounts(context: Context, source: Address, credentials: Credentials): Promise<void> {
  const link = await Connection.open(source, credentials, { silenceMs: 60_000 });
  const info = await link.info('default').finally(() => link.close());
  const { program } = context.terminal;
  if (info.get('cluster_enabled') === '1')
    throw new Refusal(`[ERR] The source is a cluster node. "${program} copy" copies from one cluster to another.`);
  const counts = keyCountsOf(info);
  context.print(`*** Importing ${counts.get(0) ?? 0} keys from DB 0`);
  const others = [...counts.keys()].filter((database) => database !== 0);
  if (others.length > 0)
    context.terminal.printError(`The keys of these databases are not imported: ${others.join(', ')}.`);
}

function transfer(context: Context, source: Deployment, target: Deployment): Promise<boolean> {
  const { options, terminal } = context;
  const print = (key: Buffer, result: string): void =>
    context.print(`Migrating ${formatKey(key, KEY_COLUMNS)} to ${nameOf(target.ownerOf(slotOf(key)))}: ${result}`);
  return importKeys(source, target, {
    keepsSource: options.clusterCopies,
    replaces: options.clusterReplaces,
    onImported: (key) => print(key, 'OK'),
    onProblem(problem) {
      if (problem.key === null) terminal.printError(problem.reason);
      else print(problem.key, `failed, ${reasonOf(problem)}`);
    },
    onNote: (text) => terminal.printError(text),
  });
}

/** The writer's advice names the options of `sextet copy`. */
function reasonOf({ reason }: Problem): string {
  return reason.includes('--replace') ? 'BUSYKEY Target key name already exists. Use --cluster-replace' : reason;
}
