/** Finds the settings through which an application could reach its real stores. */
import { statSync } from 'node:fs';
import util from 'node:util';
import { UsageError } from '../subcommand.js';
import { readText } from './http-file.js';

export const POSTGRES_URL = /^(jdbc:)?(postgres(ql)?|postgis|pgsql|psql|ecto)(\+\w+)?:\/\//i;
/** In the order of rising precedence. */
const ENV_FILES = ['.env', '.env.development', '.env.local', '.env.development.local'];

export function applicationSettings(): NodeJS.ProcessEnv {
  // A Python project may have a directory of this name.
  const files = ENV_FILES.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  const settings = { ...process.env };
  const written: NodeJS.ProcessEnv = Object.assign({}, ...files.map((path) => util.parseEnv(readText(path))));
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
