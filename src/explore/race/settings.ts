/** Finds the settings through which an application could reach its real stores. */
import { statSync } from 'node:fs';
import { UsageError } from '../../terminal/subcommand.js';
import { readText } from './http-file.js';

export const POSTGRES_URL = /^(jdbc:)?(postgres(ql)?|postgis|pgsql|psql|ecto)(\+\w+)?:\/\//i;
/** In the order of rising precedence. */
const ENV_FILES = ['.env', '.env.development', '.env.local', '.env.development.local'];
/** The groups are the name and the value. Only a quoted value may contain # or span lines. */
const ENV_SETTING =
  /^[ \t]*(?:export +)?([\w.-]+)(?:[ \t]*=|: )[ \t]*((["'`])(?:\\\3|(?!\3).)*\3(?=[ \t]*(?:#|$))|[^#\n]*)/gms;

/**
 * In Node 20, `util.parseEnv` loses the setting after a line of spaces or a line without "=", which the application's
 * loader does read. A comment in a legacy encoding does not disturb that loader either.
 */
export function readEnvFile(path: string): NodeJS.ProcessEnv {
  const text = readText(path, { fatal: false }).replace(/\r\n?/g, '\n');
  const settings: NodeJS.ProcessEnv = {};
  for (const [, name = '', written = ''] of text.matchAll(ENV_SETTING)) {
    const value = written.trim().replace(/^(["'`])(.*)\1$/s, '$2');
    settings[name] = written.startsWith('"') ? value.replaceAll('\\n', '\n') : value;
  }
  return settings;
}

export function applicationSettings(): NodeJS.ProcessEnv {
  // A Python project may have a directory of this name.
  const files = ENV_FILES.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const settings = { ...process.env };
  const written: NodeJS.ProcessEnv = Object.assign({}, ...files.map(readEnvFile));
  // Most loaders expand references in a file, but not in the variable that replaces its line.
  const expand = (text: string, parents: readonly string[]): string =>
    text.replace(/\$\{(\w+)(?::?-([^}]*))?\}|\$(\w+)/g, (reference, braced, fallback, bare) => {
      const name: string = braced ?? bare;
      const value = parents.includes(name) ? undefined : written[name];
      const missing = braced ? (fallback ?? '') : reference;
      return process.env[name] ?? (value ? expand(value, [...parents, name]) : missing);
    });
  for (const [name, value = ''] of Object.entries(written)) settings[name] ??= expand(value, [name]);
  return settings;
}

/** Returns the port of each Postgres URL among the values. */
export function postgresPortsIn(values: readonly (string | undefined)[]): number[] {
  const urls = values.filter((value = '') => POSTGRES_URL.test(value));
  return urls.map((url = '') => Number(/:(\d+)([/?][^@]*)?$/.exec(url)?.[1] ?? 5432));
}

/** Such a database is not copied unasked, because it may be on a production server. */
export function checkHasNoDatabase(): void {
  for (const [name, value = ''] of Object.entries(applicationSettings()))
    if (POSTGRES_URL.test(value) || (value && /^(DATABASE_URL|DB_NAME|DB_DATABASE|POSTGRES_DB|PGDATABASE)$/.test(name)))
      throw new UsageError(
        `${name} in ${name in process.env ? 'the environment' : 'a .env file'} names a database, which the requests ` +
          'would change. Pass its URL with --database, or pass --database= if the application does not use it',
      );
}
