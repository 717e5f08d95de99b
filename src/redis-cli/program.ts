/** The program that `sextet cli` replaces. The scripts of `sextet shims` name it in SEXTET_PROGRAM. */
import { type Identity, identityOf } from '../base/profiles.js';
import { LIKE_OPTION } from '../terminal/like-option.js';

export interface Program {
  /** True if the user has typed `redis-cli` or `valkey-cli`, and so expects its defaults and messages. */
  readonly isShim: boolean;
  readonly isValkey: boolean;
  readonly profile: Identity;
  /** The default of --count. */
  readonly scanCount: number | null;
  /** True if the key reports send READONLY. */
  readonly readsFromReplicas: boolean;
  /** What --bigkeys prints around a quoted key. */
  readonly keyQuote: string;
  readonly passwordWarning: string;
  /** The names of the roles in the lines that scripts match. */
  readonly words: Readonly<Record<'Primary' | 'primary' | 'primaries' | 'replicas', string>>;
}

export function isClientShim(env: NodeJS.ProcessEnv): boolean {
  return env.SEXTET_PROGRAM === 'redis-cli' || env.SEXTET_PROGRAM === 'valkey-cli';
}

export function programOf(env: NodeJS.ProcessEnv): Program {
  const isShim = isClientShim(env);
  const like = isShim && env.SEXTET_LIKE ? LIKE_OPTION.parse([env.SEXTET_LIKE]) : null;
  const name = like?.compat ?? (env.SEXTET_PROGRAM === 'valkey-cli' ? 'valkey-9' : 'redis-7.0');
  const profile = identityOf(name);
  const isValkey = profile.server === 'valkey';
  const isRedis7 = profile.version.startsWith('7.');
  return {
    isShim,
    isValkey,
    profile,
    scanCount: isRedis7 ? null : 10,
    readsFromReplicas: !isRedis7 || !isShim,
    keyQuote: isRedis7 || isValkey ? "'" : '',
    // Launchers treat any other text on stderr as a failure.
    passwordWarning: isShim
      ? "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe."
      : 'Warning: other users can see a password on the command line. Use REDISCLI_AUTH or --askpass.',
    words: isValkey
      ? { Primary: 'Primary', primary: 'primary', primaries: 'primaries', replicas: 'replicas' }
      : { Primary: 'Master', primary: 'master', primaries: 'masters', replicas: 'slaves' },
  };
}

export function cannotConnect({ profile }: Program, server: string, reason: string): string {
  const text = reason.includes('ECONNREFUSED') ? 'connection refused' : reason;
  return `Could not connect to ${profile.title} at ${server}: ${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}
