/** Resolves the options `like`, `compat` and `modules` of the APIs and the CLI. They must have been validated. */
import { type Expansion, findLike } from '../node/config/like.js';
import { expandModules, parseModules } from '../base/modules.js';
import { isServiceHint } from '../base/services/names.js';
import type { Service } from '../base/services/rule.js';
import type { CommonOptions, LogEntry } from './public.js';
import { listValues } from '../deploy/directive-values.js';
import { settingOf } from '../deploy/redis-conf.js';
import { type DeploymentOptions, expansionOf, NO_OPTIONS } from '../deploy/spec.js';

export { describeNoSentinel, expectedLike, findLike, type Like } from '../node/config/like.js';

/** Returns the options that all `start…` functions have, in the form that the CLI has them. */
export function deploymentOptionsOf({
  like,
  compat,
  modules,
  password,
  config = {},
}: CommonOptions): DeploymentOptions {
  return {
    ...NO_OPTIONS,
    like: like === undefined ? null : findLike(like),
    compat: compat ?? null,
    modules: typeof modules === 'string' ? parseModules(modules) : modules ? expandModules(modules) : null,
    password: password ?? null,
    settings: Object.entries(config).flatMap(([name, values]) =>
      ((typeof values === 'object' && values.length > 0 && listValues(name, values)) || [values].flat()).map((value) =>
        settingOf(name, value),
      ),
    ),
  };
}

export function resolveLike(options: CommonOptions): Expansion {
  return expansionOf(deploymentOptionsOf(options));
}

/** The nodes of a cluster and the servers of `exec` get the directive instead of `like`. */
export function serviceOf({ like, config }: CommonOptions): Service | null {
  const name = [config?.['managed-service'] ?? like].flat().at(-1);
  return name === undefined ? null : (findLike(String(name))?.service ?? null);
}

const emitted = new Set<string>();

/** Reports an inexact match to `onLog`. Without a listener it emits a warning, once however many servers start. */
export function reportInexactLike(options: CommonOptions, port = 0): void {
  const { note } = resolveLike(options);
  // `redis:latest` is the default of Testcontainers, and a warning fails the suites that treat warnings as errors.
  if (note === null || findLike(options.like!)!.isFloating) return;
  if (options.onLog) options.onLog({ level: 'warning', message: note, port, role: 'primary' });
  else warnOnce(note);
}

/** Emits a log message of `warn-newer-than` or of a service's rule as a warning, for a server without `onLog`. */
export function warnOfDifference({ message }: LogEntry): void {
  if (message.includes('. It runs here, but would fail on ') || isServiceHint(message)) warnOnce(message);
}

export function warnOnce(message: string): void {
  if (!emitted.has(message)) process.emitWarning(message, 'SextetWarning');
  emitted.add(message);
}
