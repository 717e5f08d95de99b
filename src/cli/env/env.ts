/** `sextet env`: prints the variables that `sextet exec` would set, for the deployments that are running. */
import { fstatSync, statSync } from 'node:fs';
import { bytesOfText } from '../../base/raw-text.js';
import { KINDS, type Kind } from '../../deploy/defaults.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { createRestEndpoint } from '../../deploy/rest-endpoint.js';
import { type Published, serverUrlOf } from '../../embed/environment.js';
import { PRIMARY_NAME, sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import { ClusterDirectory, type Member } from '../../deploy/directory/cluster-directory.js';
import { UserError } from '../../system/user-error.js';
import { localRestOf } from '../up/local-rest.js';
import { DIR_OPTION, NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { kindIn } from '../deployment/layout.js';
import { serviceIn } from '../../terminal/like-option.js';
import { deploymentsOf, noDeploymentArgs, selectionOf } from '../deployment/selection.js';
import { applicationVariables } from '../exec/variables.js';
import { localProxyOf } from '../proxy/local.js';
import { directoriesOf, localTarget, mentionStrays, requirePrimaries, runningDevelopment } from '../servers.js';
import { choiceOption, type ParsedOptions, type Subcommand } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { FORMATS } from './formats.js';

type Format = keyof typeof FORMATS;

const OPTIONS = {
  format: choiceOption('--format <format>', 'syntax of the lines', Object.keys(FORMATS) as Format[], {
    defaultText: 'shell, or github for $GITHUB_ENV',
  }),
  dir: DIR_OPTION,
  noColor: NO_COLOR_OPTION,
};

type EnvOptions = ParsedOptions<typeof OPTIONS>;

export const envCommand: Subcommand<typeof OPTIONS> = {
  name: 'env',
  args: '[deployment...]',
  checkArgs: noDeploymentArgs,
  summary: 'print REDIS_URL and the other variables for running servers',
  description:
    'Print the variables that "sextet exec" sets, for the running deployments of this project. The output is for ' +
    'eval in a shell, for a .env file, or for $GITHUB_ENV.',
  options: OPTIONS,
  examples: ['env', 'env --format dotenv', 'env --dir my-data'],
  run: runEnv,
};

interface Running {
  readonly kind: Kind;
  readonly published: Published;
  readonly prefersProxy?: boolean;
  readonly caFile?: string | undefined;
  readonly isService?: boolean;
}

async function runEnv(options: EnvOptions, terminal: Terminal, root: string): Promise<number> {
  const selection = selectionOf(options);
  const dirs = selection
    ? deploymentsOf(options).map((one) => new ClusterDirectory(one.options.dir))
    : directoriesOf(options).map(({ dir }) => dir);
  mentionStrays(options, terminal, root, dirs);
  const [running, problems]: [Running[], string[]] = [[], []];
  for (const dir of dirs) {
    try {
      running.push(await (dir.isDevelopment ? readDevelopment(dir, root) : readDeployment(dir, root)));
    } catch (error) {
      if (!(error instanceof UserError) || selection?.names.length) throw error;
      problems.push(error.message);
    }
  }
  if (running.length === 0) throw new UserError(problems.join('\n'));
  for (const problem of problems) terminal.printError(`sextet: ${problem}`);
  running.sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
  const format = options.format ?? (writesTo(process.env.GITHUB_ENV) ? 'github' : 'shell');
  const lines = Object.entries(variablesOf(running, terminal)).flatMap(([name, value]) => {
    if (value !== undefined) return FORMATS[format](name, value);
    // The shell may still have the variables of another project.
    return format === 'shell' && name in process.env ? `unset ${name}` : [];
  });
  terminal.writeBytes(bytesOfText(`${lines.join('\n')}\n`));
  return 0;
}

/** The variables for other sextet commands are left out, because they would apply in every folder. */
function variablesOf(running: readonly Running[], terminal: Terminal): NodeJS.ProcessEnv {
  const [caFile, ...others] = new Set(running.flatMap((one) => one.caFile ?? []));
  if (others.length > 0) terminal.printError(`sextet: The other deployments have their own CA: ${others.join(', ')}`);
  const published = running.map((one) => one.published);
  const variables = applicationVariables(published, running[0]?.prefersProxy ?? false, caFile);
  const serviceCa = running.find((one) => one.isService && one.caFile)?.caFile;
  if (serviceCa === undefined) return variables;
  // Node.js reads only one such file. That of another data directory comes from an earlier `sextet env`.
  const { NODE_EXTRA_CA_CERTS: inherited, REDIS_CA_FILE: earlier } = process.env;
  if (!inherited || [serviceCa, earlier].includes(inherited)) return { ...variables, NODE_EXTRA_CA_CERTS: serviceCa };
  terminal.printError(`sextet: NODE_EXTRA_CA_CERTS is already set. Add ${serviceCa} to that file.`);
  return variables;
}

function writesTo(path: string | undefined): boolean {
  const file = path ? statSync(path, { bigint: true, throwIfNoEntry: false }) : undefined;
  const output = fstatSync(1, { bigint: true });
  return file?.dev === output.dev && file.ino === output.ino;
}

async function readDevelopment(dir: ClusterDirectory, root: string): Promise<Running> {
  const { port, password, rest } = await runningDevelopment(dir, root);
  const server = { host: LOCALHOST, port, password };
  const endpoint = rest && createRestEndpoint(rest.port ?? 0, rest);
  return { kind: 'standalone', published: { ...server, url: serverUrlOf(server, false), rest: endpoint } };
}

/** Asks the nodes, because the primary may have changed, and another server may have the port of a stopped one. */
async function readDeployment(dir: ClusterDirectory, root: string): Promise<Running> {
  const target = await localTarget(dir, root);
  const { description } = target;
  const primary = (await requirePrimaries(target, root))[0]!;
  const { password, tlsFiles } = dir.accessOf(description);
  const { clientHost } = dir;
  const addressOf = ({ host = clientHost, port }: Pick<Member, 'host' | 'port'>) => ({ host, port });
  const serverOn = (member: Pick<Member, 'host' | 'port'>) => {
    const server = { ...addressOf(member), password: password ?? undefined };
    return { ...server, url: serverUrlOf(server, tlsFiles !== null) };
  };
  const [kind, first, rest] = [kindIn(description), serverOn(primary.member), localRestOf(dir) ?? undefined];
  const common = { kind, caFile: tlsFiles?.cacert ?? tlsFiles?.cert ?? undefined, isService: serviceIn(dir) !== null };
  if (kind === 'standalone') return { ...common, published: { ...first, rest } };
  if (kind === 'sentinel') {
    const addresses = sentinelsOf(description).map(addressOf);
    return { ...common, published: { sentinels: addresses, addresses, primary: first, name: PRIMARY_NAME } };
  }
  const local = await localProxyOf(dir);
  const proxy = local?.running ? serverOn({ port: local.port }) : undefined;
  const keys = { ...description.applied?.file, ...description.applied?.flags };
  // A proxy may exist only for the REST endpoint.
  const wantsProxy = description.applied ? 'proxy' in keys || 'proxy-port' in keys : rest === undefined;
  const published = { nodes: [first], addresses: serversOf(description).map(addressOf), proxy, rest };
  return { ...common, published, prefersProxy: wantsProxy && !('cluster' in keys) };
}
