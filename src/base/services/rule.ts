/** The form of a managed service's rules. table.ts has the rows, and src/node/service/ applies them. */
import type { LoadableModuleName } from '../modules.js';
import type { ProfileName } from '../profiles.js';
import type { EngineVersion, ServiceName } from './names.js';

/**
 * `documented`: the vendor says so. `observed`: a user's output shows it. A rule that is only `claimed`, or whose
 * evidence is `old`, never makes a command fail, because the application may well work in production.
 */
export type Evidence = 'documented' | 'observed' | 'claimed' | 'old';

/** What a client can do against a rule. */
export type Condition =
  | { readonly kind: 'unknown-command' | 'in-transaction' | 'in-script' | 'while-watching' | 'no-keys' }
  | { readonly kind: 'cross-slot' | 'script-slot' | 'script-channel' | 'watch-slot' | 'other-database' }
  | { readonly kind: 'notification-channel' | 'ignored' | 'rounded-cursor' }
  | { readonly kind: 'argument-count' | 'name-bytes' | 'script-bytes'; readonly max: number }
  | { readonly kind: 'argument'; readonly words: readonly string[] }
  | { readonly kind: 'error-reply'; readonly code: string };

/** What the service is like, whatever the client does. */
export type Trait =
  | { readonly kind: 'module'; readonly module: LoadableModuleName }
  | { readonly kind: 'settings' | 'single-shard' | 'info'; readonly values: Readonly<Record<string, string>> }
  | { readonly kind: 'short-version' | 'shared-channels' }
  | { readonly kind: 'named-nodes'; readonly busPort: number };

interface Row {
  /** Appears in the log, in the manual and in users' accept rules. */
  readonly name: string;
  /** Default: all services. */
  readonly only?: ServiceName;
  /** The first and the last engine version with the rule. */
  readonly since?: EngineVersion;
  readonly until?: EngineVersion;
  /** Completes a sentence whose subject is the service. `%s` stands for the command. */
  readonly summary: string;
  readonly evidence: Evidence;
  readonly source: string;
  /** The date of the evidence. For an undated source, the month in which it was read. */
  readonly date: string;
}

export type Restriction = Row &
  Condition & {
    /** Names such as `keys` or `client|list`. A container stands for its subcommands too. Default: all commands. */
    readonly commands?: readonly string[];
    /** The error reply. That of an unknown command is built from the request. */
    readonly error?: string;
    readonly cure: string;
  };

export type Rule = Restriction | (Row & Trait);

export interface Service {
  readonly name: ServiceName;
  readonly title: string;
  readonly version: EngineVersion;
  /** The value of the directive `managed-service`. */
  readonly directive: string;
  readonly compat: ProfileName;
  readonly modules: readonly LoadableModuleName[];
  /** The value for `warn-newer-than`, if the profile has commands that the engine lacks. */
  readonly olderRelease: string | null;
  /** True if the service is always a cluster with one primary. */
  readonly isSingleShard: boolean;
  /** False if the error for an unknown command has the name in lower case, and the arguments without quotes. */
  readonly hasRedisErrors: boolean;
  readonly rules: readonly Rule[];
}

export function isEnforced({ evidence }: Rule): boolean {
  return evidence === 'documented' || evidence === 'observed';
}

/** States the rule for a command such as `client|list`. The text has nothing else from the client's request. */
export function describeRule({ title }: Service, rule: Restriction, command: string): string {
  const summary = rule.summary.replace('%s', command.replace('|', ' ').toUpperCase());
  if (isEnforced(rule)) return `${title} ${summary}.`;
  const doubt = rule.evidence === 'old' ? `the evidence is from ${rule.date.slice(0, 4)}` : 'it is unconfirmed';
  return `${title} reportedly ${summary}. sextet does not imitate this, because ${doubt}.`;
}
