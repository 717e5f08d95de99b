/** The REST endpoint that `up`, `exec`, the test API and development mode set up. */
import { randomBytes } from 'node:crypto';
import { inQuotes, linesOf, type Setting } from './redis-conf.js';

export interface RestEndpoint {
  readonly url: string;
  readonly port: number;
  readonly token: string;
  readonly readOnlyToken: string;
  /** The variables that @upstash/redis and @vercel/kv read. */
  readonly env: Readonly<Record<string, string>>;
}

export type RestChoices = { readonly [Name in 'port' | 'token' | 'readOnlyToken']?: RestEndpoint[Name] | undefined };

export function createRestEndpoint(
  port: number,
  { token = randomToken(), readOnlyToken = randomToken() }: RestChoices = {},
): RestEndpoint {
  const url = `http://127.0.0.1:${port}`;
  const env = {
    UPSTASH_REDIS_REST_URL: url,
    UPSTASH_REDIS_REST_TOKEN: token,
    KV_REST_API_URL: url,
    KV_REST_API_TOKEN: token,
    KV_REST_API_READ_ONLY_TOKEN: readOnlyToken,
  };
  return { url, port, token, readOnlyToken, env };
}

function randomToken(): string {
  return randomBytes(24).toString('hex');
}

/** The directives of a server or a proxy for the choices that have been made. */
export function restSettings({ port, token, readOnlyToken }: RestChoices): Setting[] {
  const values = { 'rest-port': port, 'rest-token': token, 'rest-readonly-token': readOnlyToken };
  return Object.entries(values).flatMap(([name, value]) => (value ? [[name, inQuotes(String(value))] as const] : []));
}

export function restLines(choices: RestChoices): string[] {
  return linesOf(restSettings(choices));
}
