/** `sextet exec --dir`: runs the command with the development server of a directory. */
import { wantsRest } from '../../deploy/spec.js';
import { DevClient } from '../../embed/dev/client.js';
import { SextetError } from '../../embed/error.js';
import { withPortOwner } from '../../deploy/up/port-owner.js';
import { withOrigin } from '../../deploy/directory/user-settings.js';
import { UserError } from '../../system/user-error.js';
import { flagOf, GIVEN, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { configOf, given } from './deployments.js';
import { logListener } from './log.js';
import { EXEC_OPTIONS, type ExecOptions } from './options.js';
import type { Plan } from './plans.js';
import { execVariables } from './variables.js';

const SUPPORTED = 'dir port password like compat modules conf settings standalone rest restPort noRest noWarmUp';

export function validateDevelopment(options: ExecOptions): void {
  const other = [...options[GIVEN]].find((name) => !SUPPORTED.split(' ').includes(name));
  if (other !== undefined) {
    const flag = flagOf(EXEC_OPTIONS[other as keyof typeof EXEC_OPTIONS]);
    throw new UsageError(`${flag} is for temporary servers, and cannot be combined with --dir`);
  }
  if (options.dir === '') throw new UsageError('--dir expects the path of a directory');
}

export async function withDevServer(
  plan: Plan,
  terminal: Terminal,
  root: string,
  run: (variables: NodeJS.ProcessEnv) => Promise<number>,
): Promise<number> {
  const { dir, port, password, compat, modules, settings, restPort, tls } = plan;
  if (tls) throw new UsageError('--conf asks for TLS, which cannot be combined with --dir');
  const rest = wantsRest(plan);
  const restVariable = ['UPSTASH_REDIS_REST_URL', 'KV_REST_API_URL'].find((name) => process.env[name]);
  const startsRest = rest && restVariable === undefined;
  if (rest && !startsRest) terminal.printError(`sextet: ${restVariable} is already set, so the command uses that URL.`);
  if (process.env.REDIS_URL) {
    if (startsRest)
      throw new UserError(
        'REDIS_URL is set, so sextet starts no REST endpoint. Unset it, or set UPSTASH_REDIS_REST_URL too.',
      );
    terminal.printError('sextet: REDIS_URL is already set, so the command uses that server.');
    return run({});
  }
  const onLog = logListener(null, terminal);
  const client = new DevClient(
    root,
    (message, port) => onLog({ level: 'warning', message, port, role: 'primary' }),
    (message) => terminal.printError(`sextet: ${message}`),
  );
  try {
    const config = Object.fromEntries(configOf(settings));
    const server = await client.use({
      ...given({ dir, port, password, compat, modules }),
      config,
      rest: startsRest && (restPort === null || { port: restPort }),
    });
    // `--like` has already announced its profile and modules.
    const added = server.modules.filter((name) => !modules.some((wanted) => wanted === name));
    if (compat !== null && added.length > 0)
      terminal.printError(`sextet: The development server also has the modules ${added.join(', ')}.`);
    return await run(execVariables([server], [plan], undefined));
  } catch (error) {
    throw error instanceof SextetError
      ? new UserError(await withPortOwner(withOrigin(error.message, plan.origins)))
      : error;
  } finally {
    await client.close();
  }
}
