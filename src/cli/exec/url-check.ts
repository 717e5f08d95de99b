/** Tries the URL of a deployment before `sextet exec` gives it to the command. */
import { LOCALHOST } from '../../deploy/ports.js';
import { type Deployment, environmentOf } from '../../embed/environment.js';
import { Connection } from '../../client/connection.js';
import { TlsError, tlsOf } from '../../client/tls.js';
import { refusalIn } from '../../deploy/up/launch.js';
import { defaultUserOf } from '../../deploy/directory/user-settings.js';
import { UserError } from '../../system/user-error.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { Plan } from './plans.js';

/** Without these directives the URL works, and the command finds no trace of another client in the statistics. */
const ACCESS = /^(bind|aclfile|user|requirepass|rename-command)$/;

export async function checkUrl(deployment: Deployment, plan: Plan, terminal: Terminal): Promise<void> {
  if (!plan.settings.some(([name]) => ACCESS.test(name))) return;
  const label = plan.name ? `[${plan.name}] ` : '';
  // The command may log in as another user, and still need the address.
  if (defaultUserOf(plan.settings).isOff)
    terminal.printError(`sextet: ${label}The default user is off, so a client must add a user to REDIS_URL.`);
  const problem = await problemOf(deployment, plan);
  if (problem !== null) throw new UserError(`${label}REDIS_URL would not work. ${problem}`);
}

async function problemOf(deployment: Deployment, { tls, tlsFiles, settings }: Plan): Promise<string | null> {
  const { REDIS_PORT, REDIS_PASSWORD: password } = environmentOf(deployment);
  const files = { cacert: null, cert: tlsFiles?.cert ?? null, key: tlsFiles?.key ?? null, insecure: true };
  let refusal = '';
  const prepare = async (connection: Connection): Promise<void> => {
    const login = password === undefined ? null : await connection.ask('AUTH', 'default', password);
    refusal = refusalIn(login) ?? refusalIn(await connection.ask('PING')) ?? '';
  };
  try {
    const address = { host: LOCALHOST, port: Number(REDIS_PORT) };
    (await Connection.reach(address, tls ? tlsOf(files) : null, { prepare })).close();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    // The command may have a client certificate that sextet lacks.
    return error instanceof TlsError ? null : `${error.message}. The directive bind must include ${LOCALHOST}.`;
  }
  if (['', 'NOPERM'].includes(refusal) || defaultUserOf(settings).isOff) return null;
  return `The server refuses its login (${refusal}). Give the default user's password with --password.`;
}
