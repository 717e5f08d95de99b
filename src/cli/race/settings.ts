/** Finds the settings through which an application could reach its real Postgres database. */
import { statSync } from 'node:fs';
import util from 'node:util';
import { UsageError } from '../subcommand.js';
import { readText } from './http-file.js';

export const POSTGRES_URL = /^(jdbc:)?(postgres(ql)?|postgis|pgsql|psql|ecto)(\+\w+)?:\/\//i;
/** In the order of rising precedence. */
const ENV_FILES = ['.env', '.env.development', '.env.local'];

export function applicationSettings(): NodeJS.ProcessEnv {
  // A Python project may have a directory of this name.
  const files = ENV_FILES.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  return Object.assign({}, ...files.map((path) => util.parseEnv(readText(path))), process.env);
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
